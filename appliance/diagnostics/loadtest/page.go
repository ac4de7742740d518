package loadtest

import (
	_ "embed"
	"fmt"
	"html/template"
	"io"
	"strings"

	"gatehouse/ui/printable"
)

//go:embed page.html
var layout string

// table is a table of strings, for the HTML page and the terminal.
type table struct {
	Caption string
	Look    string // CSS class of all columns but the first
	Head    []string
	Rows    [][]string
}

type barChart struct{ Name, Text, Path string }

// pageData holds the template's data.
type pageData struct {
	Style                                          template.CSS
	Profile, Summary, Minutes                      string
	Interrupted                                    bool
	CutOff                                         int
	Width                                          int
	Strips                                         []barChart
	Findings, Course, Phases, Times, Errors, Nodes table
	GPUs                                           table
}

// WriteHTML writes the result as a self-contained HTML file without scripts.
func (r *Result) WriteHTML(w io.Writer) error {
	t, err := template.New("load test").Parse(layout)
	if err != nil {
		return err
	}
	p := pageData{Style: template.CSS(printable.Style()), Profile: string(r.Profile), Summary: r.summary(),
		Minutes: fmt.Sprintf("%.1f", r.Seconds/60), Interrupted: r.Interrupted, CutOff: r.CutOff,
		Width: step * slicesShown, Strips: r.barCharts(), Findings: r.findingsTable(), Course: r.timelineTable(),
		Phases: r.phasesTable(), Times: r.timesTable(), Errors: r.errorsTable(), Nodes: r.nodesTable()}
	p.GPUs = r.gpusTable()
	return t.Execute(w, p)
}

func (r *Result) summary() string {
	return fmt.Sprintf("%s, %.0f seconds: %d verifications were due, %d decided (%.1f a minute, at most %.1f), %d refused, %d failed.",
		r.Started.Format("2006-01-02 15:04 UTC"), r.Seconds, r.Due, r.Decided, r.PerMinute, r.Most, r.Refused, r.Failed)
}

// Text formats the result for a terminal.
func (r *Result) Text() string {
	var w strings.Builder
	fmt.Fprintf(&w, "Load test: %s. %s\n", r.Profile, r.summary())
	if r.Interrupted {
		fmt.Fprintf(&w, "It was interrupted, and this is what had happened by then. %d verifications were under way.\n", r.CutOff)
	}
	for _, t := range []table{r.timesTable(), r.phasesTable(), r.errorsTable(), r.nodesTable(), r.gpusTable()} {
		t.writeText(&w)
	}
	w.WriteString("\n")
	for _, f := range r.Findings {
		fmt.Fprintf(&w, "  %-10s %s: %s\n", f.Verdict, f.What, f.Why)
	}
	return w.String()
}

// writeText writes the table with the first column left-aligned and the others right-aligned.
func (t *table) writeText(w *strings.Builder) {
	if len(t.Rows) == 0 {
		return
	}
	wide := make([]int, len(t.Head))
	rows := append([][]string{t.Head}, t.Rows...)
	for _, row := range rows {
		for i, s := range row {
			wide[i] = max(wide[i], len([]rune(s)))
		}
	}
	w.WriteString("\n")
	for _, row := range rows {
		fmt.Fprintf(w, "  %-*s", wide[0], row[0])
		for i, s := range row[1:] {
			fmt.Fprintf(w, "  %*s", wide[i+1], s)
		}
		w.WriteString("\n")
	}
}

func (r *Result) findingsTable() table {
	t := table{Caption: "What a cluster under load must keep", Look: "words", Head: []string{"promise", "verdict", "why"}}
	for _, f := range r.Findings {
		t.Rows = append(t.Rows, []string{f.What, string(f.Verdict), f.Why})
	}
	return t
}

func (r *Result) timesTable() table {
	t := table{Caption: "Times of the decided verifications, from when they were due", Look: "number", Head: []string{"stage", "p50 ms", "p95 ms", "p99 ms"}}
	if r.Decided == 0 {
		return t
	}
	for _, s := range r.Times {
		t.Rows = append(t.Rows, []string{s.Stage, formatRounded(s.P50), formatRounded(s.P95), formatRounded(s.P99)})
	}
	return t
}

func (r *Result) phasesTable() table {
	t := table{Caption: "By phase", Look: "number", Head: []string{"phase", "seconds", "due a minute", "decided a minute", "refused", "p50 ms", "p99 ms"}}
	for _, p := range r.Phases {
		t.Rows = append(t.Rows, []string{p.Name, formatRounded(p.Seconds), fmt.Sprintf("%.1f", p.Due), fmt.Sprintf("%.1f", p.Decided),
			fmt.Sprint(p.Refused), formatRounded(p.P50), formatRounded(p.P99)})
	}
	return t
}

func (r *Result) errorsTable() table {
	t := table{Caption: "Not decided", Look: "number", Head: []string{"kind", "verifications"}}
	for _, e := range r.Errors {
		t.Rows = append(t.Rows, []string{e.Kind, fmt.Sprint(e.Count)})
	}
	return t
}

func (r *Result) nodesTable() table {
	t := table{Caption: "Nodes", Look: "number", Head: []string{"node", "most waiting", "memory at first, MB", "most, MB", "at the end, MB"}}
	for _, n := range r.Nodes {
		t.Rows = append(t.Rows, []string{n.Node, fmt.Sprint(n.Waiting), formatRounded(n.First / 1e6), formatRounded(n.Most / 1e6), formatRounded(n.Last / 1e6)})
	}
	return t
}

func formatRounded(v float64) string { return fmt.Sprintf("%.0f", v) }

// series is one time series in the charts and their table.
type series struct {
	name, unit string
	value      func(Interval) float64
}

func (r *Result) series() []series {
	all := []series{
		{"due", "", func(s Interval) float64 { return float64(s.Due) }},
		{"decided", "", func(s Interval) float64 { return float64(s.Decided) }},
		{"refused", "", func(s Interval) float64 { return float64(s.Refused) }},
		{"failed", "", func(s Interval) float64 { return float64(s.Failed) }},
		{"p50", " ms", func(s Interval) float64 { return s.P50 }},
		{"p99", " ms", func(s Interval) float64 { return s.P99 }},
	}
	if len(r.Nodes) > 0 {
		all = append(all, series{"waiting at the nodes", "", func(s Interval) float64 { return float64(s.Waiting) }})
	}
	for i, n := range r.Nodes {
		all = append(all, series{"memory of " + n.Node, " MB", func(s Interval) float64 { return s.Memory[i] / 1e6 }})
	}
	return all
}

// Bar geometry: spacing, width and maximum height.
const step, thick, high = 10, 8, 100

func (r *Result) barCharts() []barChart {
	var all []barChart
	for _, s := range r.series() {
		most, sum := 0.0, 0.0
		for _, x := range r.Slices {
			most, sum = max(most, s.value(x)), sum+s.value(x)
		}
		if most == 0 {
			continue
		}
		var b strings.Builder
		for i, x := range r.Slices {
			if v := s.value(x); v > 0 {
				h := max(int(v*high/most), 2) // keep small values visible
				fmt.Fprintf(&b, "M%d %dv-%dh%dv%dz", i*step, high, h, thick, h)
			}
		}
		text := fmt.Sprintf("the highest bar is %.0f%s.", most, s.unit)
		if s.unit == "" && s.name != "waiting at the nodes" {
			text = fmt.Sprintf("%.0f in total; %s", sum, text)
		}
		all = append(all, barChart{s.name, text, b.String()})
	}
	return all
}

func (r *Result) timelineTable() table {
	t := table{Caption: "Timeline", Look: "number", Head: []string{"from second"}}
	of := r.series()
	for _, s := range of {
		t.Head = append(t.Head, s.name+s.unit)
	}
	for _, x := range r.Slices {
		row := []string{formatRounded(x.Second)}
		for _, s := range of {
			row = append(row, formatRounded(s.value(x)))
		}
		t.Rows = append(t.Rows, row)
	}
	return t
}
