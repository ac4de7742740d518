package console

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	"gatehouse/appliance/kyc/review/wording"
	"gatehouse/appliance/kyc/verification/statistics"
	"gatehouse/ui"
)

const noVerifications = "No verifications in this range."

// The colours of the series, which mean the same in every chart.
const (
	blue = 1 + iota
	amber
	red
	grey
)

// metric is a figure that every interval and branch has.
type metric struct {
	name    string
	measure ui.Measure
	colour  int
	better  int // 1 if a rise is good, -1 if it is bad, 0 if it is neither
	of      func(statistics.Totals) float64
}

// metricSet names the metrics of the pages.
type metricSet struct {
	reauthentications, documentChecks                                   metric
	started, verifications, approved, review, rejected, expired, failed metric
	approvalRate, reviewRate, rejectionRate, retakeRate                 metric
	decided, median, slowest, deadlineRate, inTime, late, timeToResult  metric
	suspected, attacks, attackRate                                      metric
}

func metrics() metricSet {
	type totals = statistics.Totals
	count := func(name string, colour, better int, of func(totals) uint64) metric {
		return metric{name, ui.Counts, colour, better, func(t totals) float64 { return float64(of(t)) }}
	}
	rate := func(name string, colour, better int, of func(totals) statistics.Rate) metric {
		return metric{name, ui.Shares, colour, better, func(t totals) float64 { return orMissing(of(t).Value()) }}
	}
	duration := func(name string, colour int, of func(totals) (time.Duration, uint64)) metric {
		return metric{name, ui.Seconds, colour, -1, func(t totals) float64 { d, n := of(t); return orMissing(d.Seconds(), n > 0) }}
	}
	return metricSet{
		started:           count("Sessions started", grey, 0, func(t totals) uint64 { return t.Started }),
		verifications:     count("Verifications", blue, 0, func(t totals) uint64 { return t.Verifications }),
		approved:          count("Auto-approved", blue, 0, func(t totals) uint64 { return t.Approved }),
		review:            count("Sent to review", amber, 0, func(t totals) uint64 { return t.Review }),
		rejected:          count("Auto-rejected", red, 0, func(t totals) uint64 { return t.Rejected }),
		expired:           count("Not submitted", grey, -1, func(t totals) uint64 { return t.Expired }),
		reauthentications: count("Re-authentications", grey, 0, func(t totals) uint64 { return t.Reauthentications }),
		documentChecks:    count("Document checks", grey, 0, func(t totals) uint64 { return t.DocumentChecks }),
		failed:            count("Failed", red, -1, func(t totals) uint64 { return t.Failed }),
		approvalRate:      rate("Automatic approval rate", blue, 1, totals.ApprovalRate),
		reviewRate:        rate("Review rate", amber, -1, totals.ReviewRate),
		rejectionRate:     rate("Rejection rate", red, 0, totals.RejectionRate),
		retakeRate:        rate("Retake rate", grey, -1, totals.RetakeRate),
		decided:           count("Cases decided", blue, 0, totals.Decided),
		median:            duration("Median time to decide", blue, func(t totals) (time.Duration, uint64) { return t.TimeToDecide.Median, t.Decided() }),
		slowest:           duration("90% decided within", grey, func(t totals) (time.Duration, uint64) { return t.TimeToDecide.P90, t.Decided() }),
		timeToResult:      duration("Median time to result", blue, func(t totals) (time.Duration, uint64) { return t.TimeToResult.Median, t.Verifications }),
		deadlineRate:      rate("Deadlines met", blue, 1, totals.DeadlineRate),
		inTime:            count("In time", blue, 0, totals.InTime),
		late:              count("Late", red, -1, totals.Late),
		suspected:         count("With a fraud signal", red, -1, func(t totals) uint64 { return t.Suspected }),
		attacks:           count("Presentation attacks", red, -1, func(t totals) uint64 { return t.Attacks }),
		attackRate:        rate("Attack rate", red, -1, totals.AttackRate),
	}
}

// orMissing returns the value, or NaN if it does not exist.
func orMissing(value float64, exists bool) float64 {
	if !exists {
		return math.NaN()
	}
	return value
}

func (m metric) named(name string) metric { m.name = name; return m }

func (m metric) text(t statistics.Totals) string { return m.measure.Format(m.of(t)) }

// stat returns a tile that compares two values of the metric.
func (m metric) stat(now, before float64) ui.Stat {
	s := ui.Stat{Name: m.name, Note: "from " + m.measure.Format(before)}
	s.Value, s.Unit, _ = strings.Cut(m.measure.Format(now), " ")
	change := ui.Badge{Icon: "up", Text: m.measure.Format(math.Abs(now - before))}
	switch {
	case math.IsNaN(now):
		s.Note = "Nothing to measure"
		return s
	case math.IsNaN(before):
		s.Note = "Nothing to compare with"
		return s
	case m.measure.Format(now) == m.measure.Format(before):
		s.Note = "Unchanged"
		return s
	case m.measure == ui.Shares:
		change.Text = strings.TrimSuffix(change.Text, "%") + " pts"
	case m.measure == ui.Counts && before > 0 && now < 10*before:
		change.Text = ui.Shares.Format(math.Abs(now/before - 1))
	}
	better := m.better
	if now < before {
		change.Icon, better = "down", -better
	}
	change.Tone = map[int]string{1: "good", -1: "warn"}[better]
	s.Change = &change
	return s
}

// stats returns a tile for each metric.
func (f *figures) stats(all ...metric) (tiles []ui.Stat) {
	for _, m := range all {
		s := m.stat(m.of(f.Current.Totals), m.of(f.Previous.Totals))
		s.Trend = ui.Sparkline(f.values(m))
		tiles = append(tiles, s)
	}
	return tiles
}

// values returns the metric for each interval. Those in the future have none.
func (f *figures) values(m metric) (all []float64) {
	for _, i := range f.Series {
		all = append(all, orMissing(m.of(i.Totals), !i.Start.After(f.now)))
	}
	return all
}

// chart draws metrics of one measure over the range: counts as stacked columns, the others as lines.
func (f *figures) chart(title, empty string, all ...metric) ui.Chart {
	p := f.plot(title, empty, all[0].measure)
	for _, m := range all {
		p.Series = append(p.Series, ui.Series{Name: m.name, Colour: m.colour, Line: m.measure != ui.Counts,
			Total: m.text(f.Current.Totals), Values: f.values(m)})
	}
	return p.Draw()
}

// plot returns a plot with a slot for each interval, and no series yet.
func (f *figures) plot(title, empty string, measure ui.Measure) ui.Plot {
	bucket := string(f.Query.Bucket)
	p := ui.Plot{Title: title + " per " + bucket, Heading: wording.Capitalise(bucket), Measure: measure, Empty: empty}
	for _, i := range f.Series {
		start, last := i.Start.In(f.now.Location()), i.End.Add(-time.Second).In(f.now.Location())
		slot := ui.Slot{Short: start.Format("2 Jan"), Name: start.Format(ui.DayLayout) + " – " + last.Format(ui.DayLayout)}
		switch f.Query.Bucket {
		case statistics.Hour:
			slot.Name = start.Format(ui.DayLayout + ", 15:04 MST") // the time zone tells apart the hour that repeats in autumn
			if f.Query.From == f.Query.To || start.Hour() > 0 {
				slot.Short = start.Format("15:04")
			}
		case statistics.Day:
			slot.Name = start.Format(ui.DayLayout)
		case statistics.Month:
			slot.Short = start.Format("Jan 2006")
		}
		p.Slots = append(p.Slots, slot)
	}
	return p
}

func (f *figures) volumeChart() ui.Chart {
	m := metrics()
	return f.chart("Verifications", noVerifications, m.approved, m.review, m.rejected)
}

// branchTable lists the metrics of each branch. A branch's name leads to the page at path, filtered by it.
func (f *figures) branchTable(path, view string, all ...metric) ui.Table {
	t := ui.Table{Title: "By branch", Empty: noVerifications, Head: []string{"Branch"}}
	for _, m := range all {
		t.Head = append(t.Head, m.name)
	}
	for _, b := range f.Branches {
		row := ui.TableRow{Name: statistics.BranchLabel(b.Name), Address: f.address(path, "view", view, "branch", b.Name)}
		for _, m := range all {
			row.Cells = append(row.Cells, m.text(b.Totals))
		}
		t.Rows = append(t.Rows, row)
	}
	return t
}

// rank fills r with the counts of now, beside those of before if there are any. Codes that share a label share a row.
func rank(r ui.Ranking, now, before []statistics.Count, label func(code string) string) ui.Ranking {
	sum := func(counts []statistics.Count) map[string]float64 {
		byLabel := map[string]float64{}
		for _, c := range counts {
			byLabel[label(c.Code)] += float64(c.Count)
		}
		return byLabel
	}
	counts, earlier := sum(now), sum(before)
	for name, n := range counts {
		row := ui.RankedRow{Name: name, Value: ui.Counts.Format(n)}
		if len(before) > 0 {
			row.Before = ui.Counts.Format(earlier[name])
		}
		r.Rows = append(r.Rows, row)
	}
	slices.SortFunc(r.Rows, func(a, b ui.RankedRow) int {
		return cmp.Or(cmp.Compare(counts[b.Name], counts[a.Name]), cmp.Compare(a.Name, b.Name))
	})
	for i, row := range r.Rows {
		r.Rows[i].Width = barWidth(counts[row.Name], counts[r.Rows[0].Name])
	}
	return r
}

// barWidth returns a part's share in whole per cent, rounded up so that a small part still shows.
func barWidth(part, whole float64) float64 {
	if part == 0 {
		return 0
	}
	return min(100, math.Ceil(100*part/whole))
}

// The usual limits of the population stability index in credit scoring.
const (
	slightDrift = 0.1
	strongDrift = 0.25
)

// driftBadge judges a score's population stability index, which is nil if there are too few values.
func driftBadge(index *float64) *ui.Badge {
	switch {
	case index == nil:
		return &ui.Badge{Text: "Too few to compare"}
	case *index >= strongDrift:
		return &ui.Badge{Text: fmt.Sprintf("Shifted (%.2f)", *index), Tone: "bad", Icon: "warning"}
	case *index >= slightDrift:
		return &ui.Badge{Text: fmt.Sprintf("Drifting (%.2f)", *index), Tone: "warn", Icon: "warning"}
	}
	return &ui.Badge{Text: fmt.Sprintf("Stable (%.2f)", *index), Tone: "good", Icon: "check"}
}
