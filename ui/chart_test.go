package ui

import (
	"fmt"
	"math"
	"slices"
	"strings"
	"testing"
)

func plotOf(m Measure, line bool, values ...float64) Plot {
	p := Plot{Measure: m, Empty: "nothing", Series: []Series{{Name: "A", Line: line, Values: values}}}
	for i := range values {
		p.Slots = append(p.Slots, Slot{Short: fmt.Sprint(i), Name: fmt.Sprint("day ", i)})
	}
	return p
}

// Whatever the values, the axis has round labels, everything stays inside the plot, and the table is complete.
func TestChartLayout(t *testing.T) {
	none := math.NaN()
	for name, c := range map[string]struct {
		plot Plot
		axis string
		cut  bool
	}{
		"one day":        {plotOf(Counts, false, 1), "0 1", false},
		"a year":         {plotOf(Counts, false, slices.Repeat([]float64{0, 21000, 38000, 5, 38000}, 73)...), "0 10k 20k 30k 40k", false},
		"an outlier":     {plotOf(Counts, false, 600, 640, 300, 4e6, 610, 0), "0 200 400 600 800", true},
		"few values":     {plotOf(Counts, false, 3, 900), "0 200 400 600 800 1000", false},
		"rates":          {plotOf(Shares, true, 1, none, 0.5), "0 20% 40% 60% 80% 100%", false},
		"rates of zero":  {plotOf(Shares, true, 0, 0), "0 20% 40% 60% 80% 100%", false},
		"one slow case":  {plotOf(Seconds, true, 200, 300, 400, 350, 9e5), "0 2 min 4 min 6 min 8 min 10 min", true},
		"under a second": {plotOf(Seconds, true, 0.3), "0 0.1 s 0.2 s 0.3 s", false},
	} {
		chart := c.plot.Draw()
		var axis []string
		for _, line := range chart.Grid {
			axis = append(axis, line.Text)
		}
		if got := strings.Join(axis, " "); got != c.axis || (chart.Outlier != nil) != c.cut || (chart.Note != "") != c.cut {
			t.Errorf("%s: axis %q, outlier %v, note %q", name, got, chart.Outlier, chart.Note)
		}
		if len(chart.Table.Rows) != len(c.plot.Slots) || len(chart.Labels) == 0 || len(chart.Labels) > maxAxisLabels {
			t.Errorf("%s: %d rows, %d labels", name, len(chart.Table.Rows), len(chart.Labels))
		}
		for _, column := range chart.Columns {
			for _, s := range append(column.Bars, column.Dots...) {
				if !(s.Y >= plotTop && s.Y+s.Height <= plotBottom+0.01 && column.X >= 0 && column.X+column.Width <= 100) {
					t.Errorf("%s: %+v leaves the plot", name, column)
				}
			}
		}
	}
	if c := plotOf(Shares, true, 1, none, 0.5, 0.6).Draw(); len(c.Strokes) != 1 || c.Table.Rows[1].Cells[0] != "–" {
		t.Errorf("a missing value leaves no gap: %+v", c)
	}
	for _, p := range []Plot{plotOf(Counts, false), plotOf(Counts, false, 0, 0), plotOf(Shares, true, none)} {
		if c := p.Draw(); c.Empty == "" {
			t.Errorf("drawn without data: %+v", c)
		}
	}
}

func TestFigures(t *testing.T) {
	for _, c := range [][2]string{
		{Counts.Format(18263), "18,263"}, {Shares.Format(0.875), "87.5%"}, {Shares.Format(0.99999), "99.9%"}, {Shares.Format(1e-6), "<0.1%"},
		{Shares.Format(1), "100%"}, {Seconds.Format(384), "6.4 min"}, {Seconds.Format(3 * 86400), "3 days"},
		{FormatAmount(1234567.891), "1,234,567.89"}, {FormatAmount(0.00042), "0.00042"}, {FormatAmount(0), "0.00"},
		{Sparkline([]float64{0, 0, 0}), ""}, {Sparkline([]float64{1, math.NaN(), 2, 3}), "0,24 32,14 64,4"},
	} {
		if c[0] != c[1] {
			t.Errorf("%q, want %q", c[0], c[1])
		}
	}
}
