package console

import (
	"errors"
	"fmt"
	"net/url"
	"slices"
	"strings"

	"gatehouse/appliance/base/manual"
	"gatehouse/appliance/kyc/review"
	"gatehouse/appliance/kyc/verification/statistics"
	"gatehouse/ui"
)

// topRows is the length of the overview's lists. The reports have the rest.
const topRows = 5

func (v *requestContext) showOverview() error {
	f, err := v.loadFigures()
	if err != nil {
		return err
	}
	p := &ui.Overview{ReportFilter: f.filter(overviewPath, ""), MayStart: v.mayOpen("openNewVerification")}
	if p.Alarms, err = v.alarmViews(); err != nil {
		return err
	}
	p.Backlog = v.backlogTiles(f)
	m := metrics()
	times, last := m.median, m.deadlineRate
	if f.Current.CasesWithheld {
		times, last = m.timeToResult, m.retakeRate
	}
	p.Stats = f.stats(m.verifications, m.approvalRate, m.reviewRate, times, last)
	volume := f.volumeChart()
	branches := f.branchTable(overviewPath, "", m.verifications, m.approvalRate.named("Auto-approved"), m.reviewRate, last)
	branches.Rows = branches.Rows[:min(topRows, len(branches.Rows))]
	branches.More = &ui.Link{Text: "All branches", Address: f.address(reportsPage, "branch", "")}
	p.Volume, p.ByBranch = &volume, &branches

	top := func(r ui.Ranking, more string) {
		r.Rows, r.More = r.Rows[:min(topRows, len(r.Rows))], &ui.Link{Text: more, Address: f.address(reportsPage, "view", "reasons")}
		p.Rankings = append(p.Rankings, r)
	}
	if !f.Restricted {
		top(rank(ui.Ranking{Title: "Top review reasons", Unit: "Cases", Colour: amber, Empty: noReviews}, f.Current.ReviewReasons, nil, f.shortReason),
			"All review reasons")
	}
	top(rank(ui.Ranking{Title: "Top retake reasons", Unit: "Retake rate " + m.retakeRate.text(f.Current.Totals), Colour: grey, Empty: noRetakes},
		f.Current.RetakeReasons, nil, f.retakeReason), "All retake reasons")

	cluster, err1 := v.clusterGlance()
	lists, err2 := v.listsGlance()
	if err := errors.Join(err1, err2); err != nil {
		return err
	}
	p.Glances = slices.Concat(cluster, []ui.Glance{availabilityGlance(f)}, lists, fraudGlances(f))
	if v.mayOpen("openTariff") {
		p.Glances = append(p.Glances, costGlance(f))
	}
	return v.render("Overview", p)
}

// backlogTiles shows the open cases, with links for those who may see the queue.
func (v *requestContext) backlogTiles(f *figures) []ui.Stat {
	if f.Restricted {
		return nil
	}
	tile := func(name string, m ui.Measure, of func(statistics.OpenCases) float64, query url.Values) ui.Stat {
		s := ui.Stat{Name: name, Note: "None with compliance"}
		s.Value, s.Unit, _ = strings.Cut(m.Format(of(f.Backlog.All)), " ")
		if part := of(f.Backlog.Compliance); part > 0 {
			s.Note = "With compliance: " + m.Format(part)
		}
		if f.Query.Branch != "" {
			query.Set("branch", f.Query.Branch)
		}
		if v.mayOpen("openQueue") {
			s.Address = (&url.URL{Path: v.pages["openQueue"].Path, RawQuery: query.Encode()}).String()
		}
		return s
	}
	open := tile("Open cases", ui.Counts, func(o statistics.OpenCases) float64 { return float64(o.Open) }, url.Values{})
	overdue := tile("Overdue cases", ui.Counts, func(o statistics.OpenCases) float64 { return float64(o.Overdue) },
		url.Values{"view": {string(review.Overdue)}})
	overdue.Alarming = f.Backlog.All.Overdue > 0
	oldest := tile("Oldest open case", ui.Seconds, func(o statistics.OpenCases) float64 { return orMissing(o.LongestWait.Seconds(), o.Open > 0) },
		url.Values{"order": {review.ByAge}})
	return []ui.Stat{open, overdue, oldest}
}

func (v *requestContext) clusterGlance() ([]ui.Glance, error) {
	if !v.mayOpen("openCluster") {
		return nil, nil
	}
	d, err := v.Health.Diagnose(v.ctx(), v.who)
	if err != nil {
		return nil, err
	}
	verdict, why := clusterVerdict(d)
	badge := map[ui.Verdict]*ui.Badge{ui.Safe: {Text: "Safe", Tone: "good", Icon: "check"}, ui.AtRisk: {Text: "At risk", Tone: "warn", Icon: "warning"},
		ui.Down: {Text: "Down", Tone: "bad", Icon: "warning"}}[verdict]
	return []ui.Glance{{Name: "Cluster", Icon: "cluster", Detail: toSentence(why), Address: v.pages["openCluster"].Path, Badge: badge}}, nil
}

func availabilityGlance(f *figures) ui.Glance {
	a := f.Current.Availability
	g := ui.Glance{Name: "Availability", Icon: "clock", Detail: notMeasured, Address: f.address(reportsPage, "view", "availability")}
	if share, measured := a.Share(); measured {
		during := " in " + ui.Seconds.Format(a.Measured.Seconds()) + " measured."
		g.Detail, g.Badge = "No outage"+during, &ui.Badge{Text: ui.FormatShare(share, availabilityDecimals), Tone: "good", Icon: "check"}
		if a.Outages > 0 {
			g.Detail, g.Badge.Tone, g.Badge.Icon = "Down for "+ui.Seconds.Format(a.Down.Seconds())+during, "", ""
		}
	}
	return g
}

func (v *requestContext) listsGlance() ([]ui.Glance, error) {
	if !v.mayOpen("openLists") {
		return nil, nil
	}
	all, err := v.Screening.Lists(v.ctx(), v.who)
	if err != nil {
		return nil, err
	}
	g := ui.Glance{Name: "Watchlists", Icon: "list", Detail: "None is active.", Address: v.pages["openLists"].Path}
	active := 0
	for _, l := range all {
		switch view := v.listView(l); {
		case view.Bad:
			g.Detail, g.Badge = fmt.Sprintf("The list %s is out of date.", l.Name), &ui.Badge{Text: "Overdue", Tone: "warn", Icon: "clock"}
			return []ui.Glance{g}, nil
		case view.State == "active":
			active++
			g.Detail, g.Badge = fmt.Sprintf("%d active.", active), &ui.Badge{Text: "Current", Tone: "good", Icon: "check"}
		}
	}
	return []ui.Glance{g}, nil
}

func fraudGlances(f *figures) []ui.Glance {
	if f.Restricted {
		return nil
	}
	var indexes []float64
	for _, h := range f.Current.Scores {
		if h.Drift != nil {
			indexes = append(indexes, *h.Drift)
		}
	}
	m, at := metrics(), f.address(reportsPage, "view", "fraud")
	drift := ui.Glance{Name: "Score drift", Icon: "model", Detail: "Too few scores to compare.", Address: at}
	if len(indexes) > 0 {
		worst := slices.Max(indexes)
		drift.Detail, drift.Badge = "The largest of all scores.", driftBadge(&worst)
	}
	return []ui.Glance{{Name: "Fraud signals", Icon: "shield", Address: at,
		Detail: fmt.Sprintf("In %s of %s verifications.", m.suspected.text(f.Current.Totals), m.verifications.text(f.Current.Totals))}, drift}
}

func costGlance(f *figures) ui.Glance {
	e := f.Current.Cost
	g := ui.Glance{Name: "Cost per verification", Icon: "sliders", Detail: "There is no tariff yet.", Address: f.address(reportsPage, "view", "cost")}
	switch {
	case e == nil:
	case f.Current.Verifications == 0:
		g.Detail = noVerifications
	default:
		g.Detail, g.Badge = "By your tariff.", &ui.Badge{Text: money(e.PerVerification, e.Currency)}
		if e.Comparison != nil {
			g.Detail = "Against " + money(*e.Comparison, e.Currency) + " per check."
		}
	}
	return g
}

// alarmViews returns the anomaly alarms that the user may see.
func (v *requestContext) alarmViews() (all []ui.Alarm, err error) {
	platform, err := v.isPlatformTenant()
	if err != nil {
		return nil, err
	}
	for _, a := range v.Anomalies.Active(v.who, platform) {
		title, _, _ := strings.Cut(a.Kind.Description(), ".")
		all = append(all, ui.Alarm{Title: title, Detail: toSentence(a.Detail), Advice: a.Kind.Advice(), Runbook: manual.URL(a.Kind.Runbook()), Since: a.Since})
	}
	return all, nil
}
