package evaluation

import (
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"

	"gatehouse/engine/calibrate"
)

// The plot area within the SVG's view box, which parts.html draws.
const plotLeft, plotRight, plotTop, plotBottom = 80, 690, 15, 365

// Chart holds the geometry of curves over the FMR.
type Chart struct {
	Caption, YTitle string
	X, Y            []tick
	Lines           []line
}

type tick struct {
	At    float64
	Label string
}

type line struct{ Name, Path, Colour, Dashes string }

// axis maps values to coordinates.
type axis struct {
	low, high float64
	isLog     bool
}

// newAxis returns an axis of whole decades, or of tenths, that holds the values.
func newAxis(values []float64, isLog bool) axis {
	a := axis{isLog: isLog}
	a.low, a.high = math.Floor(a.steps(slices.Min(values))), math.Ceil(a.steps(slices.Max(values)))
	a.low = min(a.low, a.high-1)
	return a
}

func (a axis) steps(value float64) float64 {
	if a.isLog {
		return math.Log10(value)
	}
	return 10 * value
}

func (a axis) position(steps, from, to float64) float64 {
	return math.Round(10*(from+(steps-a.low)/(a.high-a.low)*(to-from))) / 10
}

func (a axis) ticks(from, to float64) []tick {
	var ticks []tick
	for step := a.low; step <= a.high; step++ {
		label := strconv.FormatFloat(step/10, 'f', 1, 64)
		if a.isLog {
			label = strconv.FormatFloat(math.Pow(10, step+2), 'f', max(0, -int(step)-2), 64) + " %"
		}
		ticks = append(ticks, tick{a.position(step, from, to), label})
	}
	return ticks
}

// DET returns the chart of misses over false matches. It has no lines if nobody is missed.
func (m *Measurement) DET() *Chart {
	det := newChart(m.Curves, true, func(p calibrate.Point) float64 { return p.FNMR })
	det.Caption, det.YTitle = "Detection error trade-off (DET) by group; lower is better", "missed pairs of one person (FNMR)"
	return det
}

// charts returns the DET curves, if there are misses, and the thresholds, which need no mated pairs.
func (m *Measurement) charts() []*Chart {
	thresholds := newChart(m.Curves, false, func(p calibrate.Point) float64 { return p.Threshold })
	thresholds.Caption, thresholds.YTitle = "The threshold that each group needs; closer together is fairer", "threshold on the similarity"
	return slices.DeleteFunc([]*Chart{m.DET(), thresholds}, func(c *Chart) bool { return len(c.Lines) == 0 })
}

// newChart leaves out the points that rest on too few false matches, and zeros on a logarithmic axis.
func newChart(curves []calibrate.Curve, isLog bool, value func(calibrate.Point) float64) *Chart {
	xs, ys := make([][]float64, len(curves)), make([][]float64, len(curves))
	for i, c := range curves {
		for _, p := range c.Points {
			if math.Round(p.FMR*float64(c.ImpostorPairs)) >= minExpected && (!isLog || value(p) > 0) {
				xs[i], ys[i] = append(xs[i], p.FMR), append(ys[i], value(p))
			}
		}
	}
	if len(slices.Concat(xs...)) == 0 {
		return &Chart{}
	}
	x, y := newAxis(slices.Concat(xs...), true), newAxis(slices.Concat(ys...), isLog)
	c := &Chart{X: x.ticks(plotLeft, plotRight), Y: y.ticks(plotBottom, plotTop)}
	for i, curve := range curves {
		var points []string
		for k := range xs[i] {
			points = append(points, fmt.Sprint(x.position(x.steps(xs[i][k]), plotLeft, plotRight), y.position(y.steps(ys[i][k]), plotBottom, plotTop)))
		}
		if len(points) > 0 {
			colour, dashes := lineStyle(i)
			c.Lines = append(c.Lines, line{groupName(curve.Group, ""), "M" + strings.Join(points, "L") + "h0", colour, dashes})
		}
	}
	return c
}

// lineStyle returns Okabe and Ito's colours, which colour-blind readers can tell apart, with dashes for print.
func lineStyle(i int) (colour, dashes string) {
	if i == 0 {
		return "currentColor", "none"
	}
	colours := []string{"#e69f00", "#56b4e9", "#009e73", "#0072b2", "#d55e00", "#cc79a7", "#999999"}
	patterns := []string{"9 5", "1 5", "12 5 1 5", "4 5"}
	return colours[(i-1)%len(colours)], patterns[(i-1)%len(patterns)]
}
