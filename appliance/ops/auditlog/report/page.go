package report

import (
	"crypto/sha256"
	_ "embed"
	"encoding/base64"
	"fmt"
	"html/template"
	"io"
	"strconv"
	"strings"

	"gatehouse/store/audit"
	"gatehouse/ui/printable"
)

// page is the data for the template.
type page struct {
	Style                 template.CSS
	Policy                string
	Title, Command        string
	Test, Trial, Verified bool
	Glance                []keyFigure
	Sections              []section
}

// keyFigure is a headline figure, with the ID of the section that explains it.
type keyFigure struct{ Number, Text, Section string }

type section struct {
	ID, Title string
	Text      []string
	Items     []string // a list after the text
	Tables    []table
	Figure    *figure
}

type table struct {
	ID, Caption string
	Columns     []column
	Rows        [][]cell
	Cut         string // note on omitted rows
	Empty       string // shown instead of a table without rows
}

type column struct {
	Name string
	How  columnStyle
}

// columnStyle is how a column is displayed.
type columnStyle string

const (
	words  columnStyle = "words"
	code   columnStyle = "code" // an ID or code, exactly as in the log
	number columnStyle = "number"
	when   columnStyle = "when"
	share  columnStyle = "share" // a number with a bar
)

type cell struct {
	Name string // of the actor in Text
	Text string
	How  columnStyle
	Bar  int64 // thousandths
}

func newTable(id, caption, empty string, columns ...column) table {
	return table{ID: id, Caption: caption, Empty: empty, Columns: columns}
}

// addRow appends a row whose cells take the styles of their columns.
func (t *table) addRow(texts ...string) {
	cells := make([]cell, len(texts))
	for i, s := range texts {
		cells[i] = cell{Text: s, How: t.Columns[i].How}
	}
	t.Rows = append(t.Rows, cells)
}

// setShare shows n/of as a percentage with a bar in the last cell of the last row.
func (t *table) setShare(n, of int64) {
	last := t.Rows[len(t.Rows)-1]
	c := &last[len(last)-1]
	if of > 0 {
		c.Bar = n * 1000 / of
	}
	if n > 0 {
		c.Bar = max(c.Bar, 5) // keep small values visible
	}
	c.Text = fmt.Sprintf("%.1f %%", 100*float64(n)/float64(max(of, 1)))
}

// shareTable returns a table of the tally with each row's share of the total.
func (t *tally) shareTable(id, caption, noun, empty string, columns ...column) table {
	out := newTable(id, caption, empty, append(columns, column{"Events", number}, column{"Share", share})...)
	rows, cut := t.topRows(noun)
	for _, r := range rows {
		out.addRow(append(r.keyCells(len(columns)), formatInt(r.n), "")...)
		out.setShare(r.n, t.events)
	}
	out.Cut = cut
	return out
}

// timeTable returns a table of the tally with the first and last time of each row.
func (t *tally) timeTable(id, caption, noun, empty string, columns ...column) table {
	out := newTable(id, caption, empty, append(columns, column{"Events", number}, column{"First (UTC)", when}, column{"Last (UTC)", when})...)
	rows, cut := t.topRows(noun)
	for _, r := range rows {
		out.addRow(append(r.keyCells(len(columns)), formatInt(r.n), formatAuditTime(r.first), formatAuditTime(r.last))...)
	}
	out.Cut = cut
	return out
}

func (r *tallyRow) keyCells(n int) []string {
	texts := make([]string, n)
	for i := range texts {
		if texts[i] = r.tallyKey[i]; texts[i] == "" {
			texts[i] = "none given"
		}
	}
	return texts
}

// table returns a table of the list's events.
func (t *eventList) table(id, caption, empty string) table {
	out := newTable(id, caption, empty, column{"Time (UTC)", when}, column{"Number", number}, column{"What", words}, column{"Who", code},
		column{"Object", code}, column{"Result", words}, column{"Reason", code}, column{"Details", code})
	first, last, between := t.visibleEvents()
	for _, e := range append(first[:len(first):len(first)], last...) {
		out.addRow(formatAuditTime(e.at), strconv.FormatInt(e.seq, 10), e.what, e.who, e.object, string(e.result), e.reason, e.extra)
	}
	if between > 0 {
		out.Cut = fmt.Sprintf("Shortened: the first %d and the last %d of %s are shown; the %s in between are not.",
			keptPerEnd, keptPerEnd, formatInt(t.n), formatInt(between))
	}
	return out
}

// figure has one bar chart for each series, each on its own scale. Series are identified by labels, never by
// colour.
type figure struct {
	ID, Caption, Axis string
	Strips            []barChart
	Table             table
}

type barChart struct {
	ID, Name, Title, Text string
	Width                 int
	Path                  string
}

// buildFigure returns a figure of the series that have events, or nil if none has.
func (c *timeHistogram) buildFigure(id, caption string, names []string, of []int) *figure {
	starts := c.periodStarts()
	if len(starts) == 0 {
		return nil
	}
	unit := c.unit.String()
	f := &figure{ID: id, Caption: caption + " by " + unit,
		Axis: fmt.Sprintf("From left to right: %s to %s, one bar per %s.", c.unit.name(starts[0]), c.unit.name(starts[len(starts)-1]), unit)}
	if c.unit == week {
		f.Axis += " Weeks are labelled with their Monday."
	}
	f.Table = newTable(id+"-table", f.Caption, "", column{strings.ToUpper(unit[:1]) + unit[1:], when})
	rows := make([][]string, len(starts))
	for i, d := range starts {
		rows[i] = []string{c.unit.name(d)}
	}
	for i, s := range of {
		one, counts := c.buildBarChart(starts, s)
		if one.Path == "" {
			continue
		}
		one.ID, one.Name = id+"-"+strconv.Itoa(i), names[i]
		one.Title = names[i] + " by " + unit
		f.Strips = append(f.Strips, one)
		f.Table.Columns = append(f.Table.Columns, column{names[i], number})
		for j, n := range counts {
			rows[j] = append(rows[j], formatInt(n))
		}
	}
	if len(f.Strips) == 0 {
		return nil
	}
	for _, r := range rows {
		f.Table.addRow(r...)
	}
	return f
}

// buildBarChart returns the bar chart and the counts of one series. Its Path is empty if all counts are zero.
func (c *timeHistogram) buildBarChart(starts []int64, s int) (barChart, []int64) {
	const step, thick, high = 10, 8, 100
	counts := make([]int64, len(starts))
	var total, most, peak int64
	for i, d := range starts {
		counts[i] = c.countAt(d, s)
		if total += counts[i]; counts[i] > most {
			most, peak = counts[i], d
		}
	}
	var b strings.Builder
	for i, n := range counts {
		if n > 0 {
			h := max(n*high/most, 2) // keep small values visible
			fmt.Fprintf(&b, "M%d %dv-%dh%dv%dz", i*step, high, h, thick, h)
		}
	}
	text := fmt.Sprintf("%s in total; the highest bar is %s (%s).", formatInt(total), formatInt(most), c.unit.name(peak))
	// Reserve the width of a dozen bars, or a few bars would fill the page.
	return barChart{Text: text, Width: max(len(starts), 12) * step, Path: b.String()}, counts
}

// formatLag formats how far a clock was behind, in seconds.
func formatLag(t audit.Time) string {
	return strconv.FormatFloat(float64(t)/1e9, 'f', 3, 64) + " s"
}

//go:embed report.html
var layout string

// Render writes the page for the leaves added so far. The output is deterministic.
func (r *Report) Render(w io.Writer) error {
	t, err := template.New("report").Parse(layout)
	if err != nil {
		return err
	}
	p := r.buildPage()
	p.Style = template.CSS(printable.Style())
	sum := sha256.Sum256([]byte(printable.Style()))
	// The CSP allows only this style sheet: no scripts, pictures or forms.
	p.Policy = "default-src 'none'; style-src 'sha256-" + base64.StdEncoding.EncodeToString(sum[:]) + "'; base-uri 'none'; form-action 'none'"
	return t.Execute(w, p)
}
