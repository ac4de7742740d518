// Package figure collects and prints the results of a measurement: figures with their goals, tables and test
// vectors. It writes them into the page of measurements, with a summary and plots. It measures nothing itself.
package figure

import (
	"fmt"
	"math"
	"slices"
	"sort"
	"strconv"
)

// Figure is one measured number and its goal.
type Figure struct {
	name   string
	unit   string
	digits int     // decimal places
	op     string  // ">=", "<=" or "<"; empty if there is no goal
	goal   float64 // in the unit

	value   float64
	status  status
	because string // why it was skipped
}

type status int

const (
	pending status = iota
	measured
	skipped
)

// Info returns a figure without a goal.
func Info(name, unit string, digits int) Figure {
	return Figure{name: name, unit: unit, digits: digits}
}

// Goal returns a figure with a goal. op is ">=", "<=" or "<".
func Goal(name, unit string, digits int, op string, value float64) Figure {
	return Figure{name: name, unit: unit, digits: digits, op: op, goal: value}
}

// rounded returns the value as printed, which is also the value compared with the goal.
func (f *Figure) rounded() float64 {
	k := math.Pow(10, float64(f.digits))
	return math.Round(f.value*k)/k + 0 // never -0
}

func (f *Figure) met() bool {
	switch v := f.rounded(); f.op {
	case ">=":
		return v >= f.goal
	case "<=":
		return v <= f.goal
	case "<":
		return v < f.goal
	}
	return true
}

// String returns the figure's output line.
func (f *Figure) String() string {
	value, op, limit, outcome := "-", "-", "-", "info"
	if f.op != "" {
		op, limit = f.op, strconv.FormatFloat(f.goal, 'f', -1, 64)
	}
	switch {
	case f.status != measured:
		outcome = "skipped:" + f.because
	case f.op != "" && f.met():
		outcome = "met"
	case f.op != "":
		outcome = "missed"
	}
	if f.status == measured {
		value = strconv.FormatFloat(f.rounded(), 'f', f.digits, 64)
	}
	return fmt.Sprintf("figure %s %s %s goal %s %s %s", f.name, value, f.unit, op, limit, outcome)
}

// fewCases is the number of cases below which one case is more than a percentage point.
const fewCases = 100

// Percent formats a percentage of so many cases. That of few cases has no decimal, which would feign precision.
func Percent(value float64, cases int) string {
	if cases < fewCases {
		return strconv.FormatFloat(value, 'f', 0, 64)
	}
	return strconv.FormatFloat(value, 'f', 1, 64)
}

// Size formats a number of rows, such as "100k" for 100,000.
func Size(rows int) string {
	switch {
	case rows%1_000_000 == 0:
		return fmt.Sprintf("%dm", rows/1_000_000)
	case rows%1000 == 0:
		return fmt.Sprintf("%dk", rows/1000)
	}
	return fmt.Sprint(rows)
}

// MeanAndDeviation returns the mean and the population standard deviation of v.
func MeanAndDeviation(v []float64) (mean, deviation float64) {
	for _, x := range v {
		mean += x / float64(len(v))
	}
	for _, x := range v {
		deviation += (x - mean) * (x - mean) / float64(len(v))
	}
	return mean, math.Sqrt(deviation)
}

// Median returns the median of v, which must not be empty.
func Median(v []float64) float64 {
	v = append([]float64(nil), v...)
	sort.Float64s(v)
	if n := len(v); n%2 == 0 {
		return (v[n/2-1] + v[n/2]) / 2
	}
	return v[len(v)/2]
}

// Percentile returns the nearest-rank percentile p of v, which must not be empty.
func Percentile(v []float64, p float64) float64 {
	v = slices.Sorted(slices.Values(v))
	return v[max(0, int(math.Ceil(p/100*float64(len(v))))-1)]
}
