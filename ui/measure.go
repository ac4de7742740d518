package ui

import (
	"math"
	"strconv"
	"strings"
)

// Measure is the kind of a figure, which decides how it is written. NaN stands for a figure that does not exist,
// such as the rate of no verifications.
type Measure int

// The measures.
const (
	Counts  Measure = iota
	Shares          // from 0 to 1
	Seconds         // a duration
)

// Format writes a value, as in "18,263", "87.5%" or "6.4 min".
func (m Measure) Format(v float64) string {
	switch {
	case math.IsNaN(v):
		return "–"
	case m == Shares:
		return FormatShare(v, 1)
	case m == Seconds:
		if v > 0 && v < 0.1 {
			return "<0.1 s"
		}
		size, name := timeUnit(v)
		return trimmed(v/size, 1) + " " + name
	}
	return formatCount(int64(math.Round(v)))
}

// FormatShare writes a share in per cent. It never rounds to all or nothing, because that would hide a missed deadline
// or an outage.
func FormatShare(share float64, decimals int) string {
	percent, least := 100*share, math.Pow10(-decimals)
	switch {
	case share == 0 || share == 1:
		decimals = 0
	case percent < least:
		return "<" + strconv.FormatFloat(least, 'f', decimals, 64) + "%"
	case share < 1:
		percent = min(percent, 100-least)
	}
	return strconv.FormatFloat(percent, 'f', decimals, 64) + "%"
}

// FormatAmount writes money with two decimals, or with up to six where a small amount needs them for two digits.
func FormatAmount(amount float64) string {
	decimals := 2
	if amount > 0 && amount < 0.1 {
		decimals = min(6, 1-int(math.Floor(math.Log10(amount))))
	}
	whole, fraction, _ := strings.Cut(strconv.FormatFloat(amount, 'f', decimals, 64), ".")
	for i := len(whole) - 3; i > 0; i -= 3 {
		whole = whole[:i] + "," + whole[i:]
	}
	return whole + "." + fraction
}

// axisUnit returns the unit in which an axis that reaches top is labelled.
func (m Measure) axisUnit(top float64) (size float64, suffix string) {
	switch {
	case m == Shares:
		return 0.01, "%"
	case m == Seconds:
		size, name := timeUnit(top)
		return size, " " + name
	case top >= 1e6:
		return 1e6, "M"
	case top >= 1e4:
		return 1e3, "k"
	}
	return 1, ""
}

func timeUnit(seconds float64) (size float64, name string) {
	switch {
	case seconds >= 48*3600:
		return 24 * 3600, "days"
	case seconds >= 90*60:
		return 3600, "h"
	case seconds >= 90:
		return 60, "min"
	}
	return 1, "s"
}

// trimmed writes v with at most the given number of decimals.
func trimmed(v float64, decimals int) string {
	scale := math.Pow10(decimals)
	return strconv.FormatFloat(math.Round(v*scale)/scale, 'f', -1, 64)
}
