package figure

import (
	"cmp"
	"fmt"
	"html"
	"math"
	"slices"
	"strings"
)

// chart is a plot of horizontal bars, with one or two in each row.
type chart struct {
	title, across, down string   // the last two label the axes
	series              []string // empty if each row has one bar
	rows                []row
}

// row names one figure for each series. If KEY_low and KEY_high exist too, they are drawn as an interval.
type row struct {
	label string
	keys  []string
}

func newRow(label string, keys ...string) row { return row{label, keys} }

// The layout, in pixels.
const (
	width, left, right = 720, 230, 610 // the bars run from left to right
	barHeight, rowGap  = 16, 10
	footer             = 72
)

// darkTheme replaces the light colours. A plot has its own background, so it is legible on a page of either theme.
const darkTheme = `@media (prefers-color-scheme: dark) { .back { fill: #161b22; stroke: #3d444d } text { fill: #e6edf3 } .grid { stroke: #3d444d } ` +
	`.interval { stroke: #e6edf3 } .series0 { fill: #4c9be8 } }`

// canvas collects the elements of an SVG file.
type canvas struct{ strings.Builder }

func (c *canvas) add(format string, args ...any) { fmt.Fprintf(c, format+"\n", args...) }

func (c *canvas) text(x, y float64, attributes, text string) {
	c.add(`<text x="%.1f" y="%.1f"%s>%s</text>`, x, y, attributes, html.EscapeString(text))
}

// bar uses blue and orange, which people with a colour deficiency can tell apart.
func (c *canvas) bar(series int, x, y, length float64) {
	c.add(`<rect class="series%d" x="%.1f" y="%.1f" width="%.1f" height="%d" fill="%s"/>`,
		series, x, y, length, barHeight-2, []string{"#2f7bc4", "#d9822b"}[series])
}

func (c chart) svg(all publication) string {
	top, rowHeight := 44.0, float64(max(1, len(c.series))*barHeight+rowGap)
	if len(c.series) > 0 {
		top += 22
	}
	bottom := top + rowHeight*float64(len(c.rows))
	step, steps, source := c.scale(all)
	x := func(v float64) float64 { return left + (right-left)*v/(step*float64(steps)) }

	var out canvas
	out.add(`<svg xmlns="http://www.w3.org/2000/svg" width="%d" height="%.0f" viewBox="0 0 %[1]d %.0[2]f" role="img" font-family="sans-serif" `+
		`font-size="13" fill="#1f2328">`, width, bottom+footer)
	out.add("<title>%s</title>\n<style>%s</style>", html.EscapeString(c.describe(all)), darkTheme)
	out.add(`<rect class="back" x="0.5" y="0.5" width="%d" height="%.0f" rx="6" fill="#fff" stroke="#d1d9e0"/>`, width-1, bottom+footer-1)
	out.text(16, 27, ` font-size="15" font-weight="bold"`, c.title)
	for i, name := range c.series {
		out.bar(i, float64(left+170*i), 42, barHeight-2)
		out.text(float64(left+170*i+20), 54, "", name)
	}
	for i := range steps + 1 {
		v := step * float64(i)
		out.add(`<path class="grid" d="M%.1f %.0fV%.0f" stroke="#d1d9e0"/>`, x(v), top, bottom+4)
		out.text(x(v), bottom+18, ` text-anchor="middle"`, fmt.Sprintf("%.6g", v))
	}
	out.text((left+right)/2, bottom+38, ` text-anchor="middle" font-style="italic"`, c.across)
	out.text(left-10, bottom+38, ` text-anchor="end" font-style="italic"`, c.down)
	out.text(width-16, bottom+60, ` text-anchor="end" font-size="11"`, source)
	for i, r := range c.rows {
		y := top + rowHeight*float64(i)
		out.text(left-10, y+rowHeight/2+4, ` text-anchor="end"`, r.label)
		for series, key := range r.keys {
			y := y + rowGap/2 + float64(series*barHeight)
			f, _ := all.find(key)
			out.bar(series, left, y, x(f.value)-left)
			label := all.text(key)
			high, hasInterval := all.find(key + "_high")
			if low, _ := all.find(key + "_low"); hasInterval {
				label += " (" + low.text + "–" + high.text + ")"
				out.add(`<path class="interval" d="M%.1f %.0fv8m0 -4H%.1fm0 -4v8" fill="none" stroke="#1f2328"/>`, x(low.value), y+3, x(high.value))
			}
			out.text(x(max(f.value, high.value))+6, y+12, "", label)
		}
	}
	out.add("</svg>")
	return out.String()
}

// scale returns a round step for the axis, how many steps hold all bars, and a line that names the run.
func (c chart) scale(all publication) (step float64, steps int, source string) {
	most := 0.0
	for _, r := range c.rows {
		for _, key := range r.keys {
			if f, ok := all.find(key); ok {
				high, _ := all.find(key + "_high")
				most, source = max(most, f.value, high.value), "go run ./cmd/eval "+f.command+", "+f.day
			}
		}
	}
	const maxSteps = 6
	most = cmp.Or(most, 1)
	unit := math.Pow10(int(math.Floor(math.Log10(most / maxSteps))))
	factors := []float64{1, 2, 5, 10, 20}
	step = unit * factors[slices.IndexFunc(factors, func(f float64) bool { return f*unit*maxSteps >= most })]
	return step, int(math.Ceil(most / step)), source
}

// describe returns the plot in words, for those who cannot see it.
func (c chart) describe(all publication) string {
	var rows []string
	for _, r := range c.rows {
		var values []string
		for _, key := range r.keys {
			values = append(values, all.text(key))
		}
		rows = append(rows, r.label+", "+strings.Join(values, "/"))
	}
	unit := c.across
	if len(c.series) > 0 {
		unit += "; " + strings.Join(c.series, "/")
	}
	return fmt.Sprintf("Bar chart. %s (%s): %s.", c.title, unit, strings.Join(rows, "; "))
}

// charts returns the plots by the names of their files.
func charts() map[string]chart {
	var groups []row
	for _, g := range []string{"Black", "East Asian", "Indian", "Latino", "Middle Eastern", "Southeast Asian", "White"} {
		key := "accuracy/fmr_" + strings.ToLower(strings.ReplaceAll(g, " ", "_"))
		groups = append(groups, newRow(g, key+"_female", key+"_male"))
	}
	writes := func(clients string) row {
		return newRow(clients+" at a time", "cluster/cluster_writes_"+clients+"_gatehouse", "cluster/cluster_writes_"+clients+"_etcd")
	}
	search := func(label, size string) row {
		return newRow(label, "gallery/gallery_ms_p50_"+size, "gallery/gallery_ms_p99_"+size)
	}
	return map[string]chart{
		"approvals": {title: "Whole verifications that are approved without a review", across: "approved, %", down: "kind of attempt", rows: []row{
			newRow("honest customers", "decisions/honest_accepted"),
			newRow("impostors", "decisions/impostors_accepted"),
			newRow("portrait copied as the selfie", "decisions/copied_portraits_accepted"),
			newRow("altered documents", "decisions/forgeries_accepted"),
			newRow("photocopied documents", "decisions/photocopies_accepted"),
			newRow("documents on a screen", "decisions/screens_accepted"),
		}},
		"false-matches": {title: "False matches within a group and sex", across: "false matches per 1,000 pairs, with 95 % intervals",
			down: "group in FairFace", series: []string{"women", "men"}, rows: groups},
		"search-misses": {title: "Returning faces that the duplicate search misses", across: "missed at the default threshold, %",
			down: "faces enrolled", rows: []row{
				newRow("about 1,000 real faces", "accuracy/openset_default_fnir_pct"),
				newRow("plus 10,000 synthetic", "accuracy/openset_10k_default_fnir_pct"),
				newRow("plus 100,000 synthetic", "accuracy/openset_100k_default_fnir_pct"),
				newRow("plus 1,000,000 synthetic", "accuracy/openset_1m_default_fnir_pct"),
			}},
		"screening": {title: "Alerts on the OFAC and UN lists", across: "queries that raise an alert, %", down: "who is screened",
			series: []string{"with a date of birth", "by name alone"}, rows: []row{
				newRow("listed, with a shortened name", "screening/screening_published_shortened_day", "screening/screening_published_shortened_undated"),
				newRow("listed, under an unlisted alias", "screening/screening_published_aliases", "screening/screening_published_aliases_undated"),
				newRow("not listed (false alerts)", "screening/screening_published_false_alerts", "screening/screening_published_false_alerts_undated"),
			}},

		"search-time": {title: "Time of an exact face search", across: "ms", down: "faces and cores", series: []string{"median", "99th percentile"},
			rows: []row{
				search("100,000 on one core", "100k_1core"), search("100,000 on two cores", "100k_2core"),
				search("1,000,000 on one core", "1m_1core"), search("1,000,000 on two cores", "1m_2core"),
			}},
		"writes": {title: "Replicated writes of 1 KiB on three nodes", across: "writes per second", down: "writes in flight",
			series: []string{"Gatehouse", "etcd"}, rows: []row{writes("1"), writes("16"), writes("64")}},
		"recovery": {title: "Recovery of a node with a million sessions", across: "seconds, without pictures", down: "event", rows: []row{
			newRow("restart", "scale/restart_1m_ready"),
			newRow("restart after a crash", "scale/restart_1m_ready_after_kill"),
			newRow("start without a face snapshot", "scale/restart_1m_first_ready"),
			newRow("restore from the backup", "scale/restore_1m_s"),
		}},
	}
}
