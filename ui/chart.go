package ui

import (
	"fmt"
	"math"
	"slices"
	"strings"
)

// The vertical layout of a chart in pixels, as in parts-charts.html. Horizontal positions are in per cent, so that a
// chart fills its card while its text keeps its size.
const (
	plotTop    = 18.0
	plotBottom = 216.0
)

const (
	// outlierFactor is how many times the second largest value the largest must be for the axis to be cut. Uncut, the
	// others would get less than a fifth of the height.
	outlierFactor = 5
	// minForOutlier is the number of values that must exist before one of them can count as unusual.
	minForOutlier = 5
	// maxAxisLabels fit into half of a wide page. A phone shows every other one.
	maxAxisLabels = 6
	// maxColumnWidth, in per cent, keeps a single column from filling the chart.
	maxColumnWidth = 8
)

// Plot holds the data of a chart.
type Plot struct {
	Title   string
	Heading string // of the table's first column
	Measure Measure
	Slots   []Slot
	Series  []Series
	Empty   string // shown if there is nothing to draw
}

// Slot is a position on the horizontal axis.
type Slot struct {
	Short, Name string // on the axis, and in the table
}

// Series has one value for each slot. Series of columns are stacked.
type Series struct {
	Name   string
	Colour int // from 1 to 4
	Line   bool
	Total  string // shown in the legend; optional
	Values []float64
}

// Chart is a drawn plot, with a table of the same values.
type Chart struct {
	Title   string
	Badge   *Badge
	Note    string
	Empty   string // if set, it is shown instead of the drawing
	Legend  []Series
	Grid    []Mark
	Labels  []Mark
	Outlier *Mark // the value at which the axis is cut
	Columns []Column
	Strokes []Stroke
	Table   Table
}

// Mark is a text at a position of a chart.
type Mark struct {
	X, Y  float64
	Text  string
	Minor bool // left out on a phone
}

// Column is what a chart draws in one slot.
type Column struct {
	X, Width, Middle float64
	Tip              string
	Bars, Dots       []Shape
	Cut              bool
}

// Shape is a part of a column, or a point of a line.
type Shape struct {
	Y, Height float64
	Colour    int
}

// Stroke connects two points of a line.
type Stroke struct {
	X1, Y1, X2, Y2 float64
	Colour         int
}

// Draw lays out the plot.
func (p Plot) Draw() Chart {
	c := Chart{Title: p.Title, Legend: p.Series, Table: p.table()}
	heights := p.heights()
	if !slices.ContainsFunc(heights, func(h float64) bool { return h > 0 || h == 0 && p.Measure == Shares }) {
		c.Empty = p.Empty
		return c
	}
	reach, outlier := p.reach(heights)
	var top float64
	c.Grid, top = p.Measure.grid(reach)
	slot := 100 / float64(len(p.Slots))
	width := min(0.7*slot, maxColumnWidth)
	every := labelInterval(len(p.Slots))
	for i, s := range p.Slots {
		middle := (float64(i) + 0.5) * slot
		column := Column{X: round2(middle - width/2), Width: round2(width), Middle: round2(middle), Tip: p.tip(i)}
		column.Bars, column.Dots = p.bars(i, max(top, heights[i])), p.dots(i, top)
		if i == outlier && heights[i] > top {
			column.Cut = len(column.Bars) > 0
			c.Outlier = &Mark{X: round2(min(middle, 96)), Text: p.Measure.Format(heights[i])}
			c.Note = fmt.Sprintf("The axis is cut: %s reaches %s.", s.Name, c.Outlier.Text)
		}
		c.Columns = append(c.Columns, column)
		c.Strokes = append(c.Strokes, p.strokes(i, slot, top)...)
		if i%every == 0 && middle < 96 { // a label further right would leave the card
			c.Labels = append(c.Labels, Mark{X: column.Middle, Text: s.Short, Minor: i/every%2 == 1})
		}
	}
	return c
}

// heights returns how high each slot reaches, or NaN if it has no value.
func (p Plot) heights() []float64 {
	all := make([]float64, len(p.Slots))
	for i := range all {
		stack, line, found := 0.0, 0.0, false
		for _, s := range p.Series {
			switch v := s.Values[i]; {
			case math.IsNaN(v):
			case s.Line:
				line, found = max(line, v), true
			default:
				stack, found = stack+v, true
			}
		}
		if all[i] = max(stack, line); !found {
			all[i] = math.NaN()
		}
	}
	return all
}

// reach returns the largest value that the axis must hold, and the slot that towers over the others, or -1.
func (p Plot) reach(heights []float64) (reach float64, outlier int) {
	sorted := slices.DeleteFunc(slices.Clone(heights), func(h float64) bool { return !(h > 0) })
	slices.Sort(sorted)
	switch n := len(sorted); {
	case n == 0:
		return 1, -1
	case n >= minForOutlier && p.Measure != Shares && sorted[n-1] > outlierFactor*sorted[n-2]:
		return 1.25 * sorted[n-2], slices.Index(heights, sorted[n-1]) // with room for the gap that marks the cut
	default:
		return sorted[n-1], -1
	}
}

// grid returns up to six lines at round values, and the value of the highest, which is at least reach.
func (m Measure) grid(reach float64) (lines []Mark, top float64) {
	size, suffix := m.axisUnit(reach)
	const tolerance = 1e-9 // keeps a rounding error from adding a line
	least := reach/size/5 - tolerance
	step := math.Pow10(int(math.Floor(math.Log10(max(least, 0.01)))))
	for _, factor := range []float64{1, 2, 5, 10} {
		if step*factor >= least {
			step *= factor
			break
		}
	}
	if m == Counts {
		step = max(step, 1/size)
	}
	steps := max(1, math.Ceil(reach/size/step-tolerance))
	lines = []Mark{{Y: plotBottom, Text: "0"}}
	for i := 1.0; i <= steps; i++ {
		lines = append(lines, Mark{Y: level(i, steps), Text: trimmed(i*step, 2) + suffix})
	}
	return lines, steps * step * size
}

// bars stacks the columns of a slot. Each is at least a pixel high, so that a single rejection shows.
func (p Plot) bars(slot int, top float64) (all []Shape) {
	base := plotBottom
	for _, s := range p.Series {
		if v := s.Values[slot]; !s.Line && v > 0 {
			height := max(1, plotBottom-level(v, top))
			base -= height
			if len(all) > 0 {
				height = max(1, height-1) // leaves a gap, which separates the series without relying on colour
			}
			all = append(all, Shape{Y: round2(base), Height: round2(height), Colour: s.Colour})
		}
	}
	return all
}

func (p Plot) dots(slot int, top float64) (all []Shape) {
	for _, s := range p.Series {
		if v := s.Values[slot]; s.Line && !math.IsNaN(v) {
			all = append(all, Shape{Y: level(v, top), Colour: s.Colour})
		}
	}
	return all
}

// strokes connects the points of a slot with those of the slot before it. A missing value leaves a gap.
func (p Plot) strokes(slot int, width, top float64) (all []Stroke) {
	for _, s := range p.Series {
		if s.Line && slot > 0 && !math.IsNaN(s.Values[slot-1]+s.Values[slot]) {
			all = append(all, Stroke{X1: round2((float64(slot) - 0.5) * width), Y1: level(s.Values[slot-1], top),
				X2: round2((float64(slot) + 0.5) * width), Y2: level(s.Values[slot], top), Colour: s.Colour})
		}
	}
	return all
}

func (p Plot) tip(slot int) string {
	var parts []string
	for _, s := range p.Series {
		parts = append(parts, s.Name+" "+p.Measure.Format(s.Values[slot]))
	}
	return p.Slots[slot].Name + ": " + strings.Join(parts, ", ")
}

func (p Plot) table() Table {
	t := Table{Title: p.Title + ", as a table", Head: []string{p.Heading}}
	for _, s := range p.Series {
		t.Head = append(t.Head, s.Name)
	}
	for i, slot := range p.Slots {
		row := TableRow{Name: slot.Name}
		for _, s := range p.Series {
			row.Cells = append(row.Cells, p.Measure.Format(s.Values[i]))
		}
		t.Rows = append(t.Rows, row)
	}
	return t
}

// labelInterval returns how many slots lie between two labels. It prefers parts of a day, whole weeks and whole years.
func labelInterval(slots int) int {
	for _, every := range []int{1, 2, 4, 7, 8, 12, 14, 21, 24} {
		if slots <= every*maxAxisLabels {
			return every
		}
	}
	return (slots/maxAxisLabels/12 + 1) * 12
}

// level returns the vertical position of a value on an axis that ends at top.
func level(v, top float64) float64 { return round2(plotBottom - min(1, v/top)*(plotBottom-plotTop)) }

func round2(v float64) float64 { return math.Round(v*100) / 100 }

// Sparkline returns the points of a small line of 64 × 28 pixels, or "" if there are too few values to show a trend.
func Sparkline(values []float64) string {
	const most = 12 // more points would be noise at this size
	values = slices.DeleteFunc(slices.Clone(values), math.IsNaN)
	n := min(len(values), most)
	if n < 3 || slices.Max(values) == 0 {
		return ""
	}
	means := make([]float64, n)
	for i := range means {
		group := values[i*len(values)/n : (i+1)*len(values)/n]
		for _, v := range group {
			means[i] += v / float64(len(group))
		}
	}
	low, high := slices.Min(means), slices.Max(means)
	span := max(high-low, high/20) // a steady figure must look steady
	var points []string
	for i, v := range means {
		points = append(points, fmt.Sprintf("%g,%g", round2(64*float64(i)/float64(n-1)), round2(24-20*(v-low)/span)))
	}
	return strings.Join(points, " ")
}
