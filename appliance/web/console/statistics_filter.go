package console

import (
	"bytes"
	"cmp"
	"fmt"
	"maps"
	"net/url"
	"slices"
	"strconv"
	"time"

	"gatehouse/appliance/kyc/verification/statistics"
	"gatehouse/ui"
)

const (
	overviewPath = "/console/overview"
	reportsPage  = "/console/reports"
)

// preset is a range that ends today.
type preset struct {
	name string
	days string // their number, or "month" for those since the first
}

func presets() []preset {
	return []preset{{"Today", "1"}, {"7 days", "7"}, {"This month", "month"}, {"30 days", "30"}, {"90 days", "90"}, {"Year", "365"}}
}

// dates returns the first and the last day of the preset.
func (p preset) dates(now time.Time) (from, to string) {
	days, _ := strconv.Atoi(p.days)
	today := time.Date(now.Year(), now.Month(), now.Day(), 0, 0, 0, 0, time.UTC)
	return today.AddDate(0, 0, 1-cmp.Or(days, now.Day())).Format(time.DateOnly), today.Format(time.DateOnly)
}

// figures holds the statistics that a page shows, and what the page needs to describe them and link to others.
type figures struct {
	*statistics.Report
	now    time.Time  // in the report's time zone
	chosen url.Values // the parameters that links pass on

	shortReason, retakeReason func(code string) string // labels, also for the tenant's own rules
}

// loadFigures runs the query in the page's address.
func (v *requestContext) loadFigures() (*figures, error) {
	in := v.r.URL.Query()
	f := &figures{chosen: url.Values{}, now: v.Now().UTC(), shortReason: v.shortReason, retakeReason: v.retakeReason}
	for _, name := range []string{"days", "from", "to", "zone", "branch"} {
		if value := in.Get(name); value != "" {
			f.chosen.Set(name, value)
		}
	}
	q := statistics.Query{From: in.Get("from"), To: in.Get("to"), Zone: cmp.Or(in.Get("zone"), v.timeZone().String()), Branch: in.Get("branch")}
	if location, err := time.LoadLocation(q.Zone); err == nil { // if not, Report says what is wrong
		f.now = f.now.In(location)
	}
	for _, p := range presets() {
		if in.Get("days") == p.days {
			q.From, q.To = p.dates(f.now)
		}
	}
	report, err := v.Statistics.Report(v.ctx(), v.who, q)
	f.Report = report
	return f, err
}

// address returns a link that keeps the range and the branch. changes holds alternating names and values; an empty
// value removes its parameter.
func (f *figures) address(path string, changes ...string) string {
	q := maps.Clone(f.chosen)
	for pair := range slices.Chunk(changes, 2) {
		if q.Set(pair[0], pair[1]); pair[1] == "" {
			q.Del(pair[0])
		}
	}
	return (&url.URL{Path: path, RawQuery: q.Encode()}).String()
}

// filter returns the form that selects other figures for the same page.
func (f *figures) filter(path, view string) ui.ReportFilter {
	q := f.Query
	out := ui.ReportFilter{Path: path, View: view, From: q.From, To: q.To, TimeZone: q.Zone, Notice: toSentence(f.Notice)}
	for _, p := range presets() {
		from, to := p.dates(f.now)
		out.Presets = append(out.Presets, ui.Link{Text: p.name, Here: from == q.From && to == q.To,
			Address: f.address(path, "view", view, "days", p.days, "from", "", "to", "")})
	}
	options := []ui.Option{{Text: "All branches"}}
	for _, name := range f.BranchNames {
		options = append(options, ui.Option{Value: name, Text: statistics.BranchLabel(name)})
	}
	if q.Branch != "" && !slices.Contains(f.BranchNames, q.Branch) {
		options = append(options, ui.Option{Value: q.Branch, Text: statistics.BranchLabel(q.Branch)})
	}
	out.Branches = selectOption(q.Branch, options...)
	if len(f.Series) > 0 {
		out.Export = f.address(reportsPage+"/export", "days", "", "from", q.From, "to", q.To, "zone", q.Zone)
		last := f.Current.End.Add(-time.Second).In(f.now.Location()).Format(ui.DayLayout)
		out.Range, out.Compared = last, "Compared with the day before"
		if days := f.Current.End.Sub(f.Current.Start).Round(24*time.Hour) / (24 * time.Hour); days > 1 {
			out.Range = f.Current.Start.In(f.now.Location()).Format(ui.DayLayout) + " – " + last
			out.Compared = fmt.Sprintf("Compared with the previous %d days", days)
		}
	}
	return out
}

// exportStatistics responds with the API's CSV file.
func (v *requestContext) exportStatistics() error {
	f, err := v.loadFigures()
	if err != nil {
		return err
	}
	var b bytes.Buffer
	if err := statistics.WriteCSV(&b, f.Report); err != nil {
		return err
	}
	return v.sendFile(fmt.Sprintf("statistics-%s-%s.csv", f.Query.From, f.Query.To), "text/csv; charset=utf-8", b.Bytes())
}
