package statistics_test

import (
	"encoding/csv"
	"errors"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/kyc/kyctest"
	"gatehouse/appliance/kyc/ruleset"
	"gatehouse/appliance/kyc/verification/statistics"
	"gatehouse/engine"
	"gatehouse/store/command"
	"gatehouse/store/id"
	"gatehouse/store/state"
	"gatehouse/store/state/tally"
)

func report(t *testing.T, c *kyctest.Cluster, role access.Role, q statistics.Query) *statistics.Report {
	t.Helper()
	r, err := statistics.New(c.Store).Report(t.Context(), kyctest.Caller(kyctest.Bank, "reader", role), q)
	if err != nil {
		t.Fatal(err)
	}
	return r
}

// setBranch labels the client that creates the sessions of kyctest.
func setBranch(c *kyctest.Cluster, branch string, create bool) {
	if create {
		c.Do(command.Type_CREATE_CLIENT, kyctest.Bank, &command.CreateClient{Client: &command.Client{Id: "cli_admin", Tenant: kyctest.Bank, Branch: branch}})
		return
	}
	c.Do(command.Type_SET_BRANCH, kyctest.Bank, &command.SetBranch{Client: "cli_admin", Branch: branch})
}

// rejectAttack adds a verification that takes three seconds and finds an attack.
func rejectAttack(c *kyctest.Cluster) {
	session := c.Store.NewID(id.Session)
	c.CreateSession(c.Store.NewID(id.Subject), session)
	c.Submit(session)
	c.Advance(3 * time.Second)
	signals := []engine.Signal{{Name: ruleset.NoAttack, Status: engine.Failed}, {Name: ruleset.SelfieSharp, Status: engine.Failed},
		{Name: ruleset.Match, Status: engine.Passed, Value: new(0.62)}}
	c.Do(command.Type_COMPLETE, kyctest.Bank, &command.Complete{Session: session, Attempt: 1, Outcome: state.Rejected, Result: &command.Result{},
		Reasons: []string{"liveness.attack", "liveness.attack"}, Observed: statistics.Observe(signals, new(100.0), 2*time.Second)})
}

func TestDaysFollowTheZone(t *testing.T) {
	c := kyctest.New(t)
	c.Advance(9*time.Hour + 14*time.Minute) // 23:59 in Kathmandu
	c.NewDecidedSession(state.Approved, nil)
	c.Advance(time.Minute)
	c.NewDecidedSession(state.Approved, nil)
	c.NewDecidedSession(state.Rejected, nil)
	for zone, want := range map[string][2]uint64{"UTC": {3, 0}, "Asia/Kathmandu": {1, 2}, "Pacific/Auckland": {0, 3}} {
		r := report(t, c, access.Compliance, statistics.Query{From: "2026-11-21", To: "2026-11-21", Zone: zone})
		if got := [2]uint64{r.Previous.Verifications, r.Current.Verifications}; got != want {
			t.Errorf("%s: got %v, want %v", zone, got, want)
		}
		for _, bucket := range []statistics.Bucket{statistics.Hour, statistics.Day, statistics.Week, statistics.Month} {
			r := report(t, c, access.Compliance, statistics.Query{From: "2026-10-07", To: "2026-12-02", Zone: zone, Bucket: bucket})
			sum := uint64(0)
			for _, in := range r.Series {
				sum += in.Verifications
			}
			if sum != 3 || r.Current.Verifications != 3 || !r.Series[0].Start.Equal(r.Current.Start) || !r.Series[len(r.Series)-1].End.Equal(r.Current.End) {
				t.Errorf("%s by %s: the series has %d of %d", zone, bucket, sum, r.Current.Verifications)
			}
		}
	}
}

func TestDaysOnWhichTheClockChanges(t *testing.T) {
	c := kyctest.New(t)
	for _, day := range []struct {
		zone, date string
		hours      int
	}{
		{"Europe/Berlin", "2026-03-29", 23}, {"Europe/Berlin", "2026-10-25", 25},
		{"America/Santiago", "2024-09-08", 23}, {"America/Santiago", "2024-09-07", 24},
	} {
		r := report(t, c, access.Compliance, statistics.Query{From: day.date, To: day.date, Zone: day.zone})
		if len(r.Series) != day.hours || r.Current.Start.Format(time.DateOnly) != day.date {
			t.Errorf("%v: %d hours from %v", day, len(r.Series), r.Current.Start)
		}
	}
}

func TestBadQueriesNameTheirField(t *testing.T) {
	c := kyctest.New(t)
	for q, field := range map[statistics.Query]string{
		{From: "20.11.2026"}: "from", {To: "2026-02-30"}: "to", {From: "2026-11-21"}: "from", {From: "2001-01-01"}: "from", {To: "9999-01-01"}: "to",
		{Zone: "Mars"}: "zone", {Zone: "Local"}: "zone", {Bucket: "year"}: "bucket", {From: "2024-01-01", Bucket: "hour"}: "bucket",
		{Branch: "Atlantis"}: "branch",
	} {
		_, err := statistics.New(c.Store).Report(t.Context(), kyctest.Caller(kyctest.Bank, "reader"), q)
		if p, ok := errors.AsType[*problem.Problem](err); !ok || p.Kind != problem.BadValue || p.Field != field {
			t.Errorf("%+v: got %v, want a bad %s", q, err, field)
		}
	}
}

func TestBranchesAndTenantsStayApart(t *testing.T) {
	c := kyctest.New(t)
	c.NewDecidedSession(state.Approved, nil)
	setBranch(c, "Harbour", true)
	c.NewDecidedSession(state.Approved, nil)
	erased := c.NewDecidedSession(state.InReview, nil)
	setBranch(c, "Harbour East", false)
	before := report(t, c, access.Compliance, statistics.Query{})
	c.Do(command.Type_ERASE_SUBJECT, kyctest.Bank, &command.EraseSubject{Subject: erased.Subject, Reason: "withdrawn"})
	r := report(t, c, access.Compliance, statistics.Query{})
	if !reflect.DeepEqual(r.Current, before.Current) {
		t.Errorf("after an erasure: %+v, before: %+v", r.Current, before.Current)
	}
	if !slices.Equal(r.BranchNames, []string{tally.BranchNone, "Harbour", "Harbour East"}) || len(r.Branches) != 2 || r.Branches[0].Name != "Harbour" {
		t.Errorf("names %q, branches %+v", r.BranchNames, r.Branches)
	}
	if got := report(t, c, access.Compliance, statistics.Query{Branch: "Harbour"}).Current.ReviewRate(); got != (statistics.Rate{Part: 1, Whole: 2}) {
		t.Errorf("review rate %v", got)
	}
	other, err := statistics.New(c.Store).Report(t.Context(), kyctest.Caller(kyctest.OtherBank, "reader", access.Compliance), statistics.Query{})
	if err != nil || other.Current.Totals != (statistics.Totals{}) || len(other.BranchNames) > 0 {
		t.Errorf("the other tenant sees %+v, %v", other, err)
	}
}

func TestSuspicionsAndCostDependOnTheRole(t *testing.T) {
	c := kyctest.New(t)
	c.Do(command.Type_SET_TARIFF, kyctest.Bank, &command.SetTariff{Tariff: &command.Tariff{Currency: "EUR", ComputeHour: 3600e6, StorageMonths: 1}})
	rejectAttack(c)
	p := report(t, c, access.Compliance, statistics.Query{}).Current
	if p.Attacks != 1 || p.Suspected != 1 || !slices.Equal(p.FraudSignals, []statistics.Count{{Code: ruleset.NoAttack, Count: 1}}) ||
		!slices.Equal(p.RejectionReasons, []statistics.Count{{Code: "liveness.attack", Count: 1}}) ||
		len(p.Scores) != 2 || p.Scores[0].Bins[19] != 1 || p.Scores[1].Bins[12] != 1 || p.Scores[1].Drift != nil ||
		(p.TimeToResult.Median-3*time.Second).Abs() > 96*time.Millisecond || p.Cost == nil || p.Cost.Total < 1.99 || p.Cost.Total > 2.01 {
		t.Errorf("compliance sees %+v", p)
	}
	r := report(t, c, access.Operator, statistics.Query{})
	var file strings.Builder
	if err := statistics.WriteCSV(&file, r); err != nil {
		t.Fatal(err)
	}
	if r.Current.Rejected != 1 || r.Current.Attacks+r.Branches[0].Attacks+r.Series[29].Suspected > 0 {
		t.Errorf("an operator sees %+v", r)
	}
	for _, word := range []string{"attack", "suspected", "face.match", "EUR"} {
		if strings.Contains(file.String(), word) {
			t.Errorf("an operator's CSV has %q", word)
		}
	}
}

func TestDriftAndQuantiles(t *testing.T) {
	c := kyctest.New(t)
	for n := range 1000 {
		for day, bin := range []uint32{10, 14} {
			err := c.Store.State.SeedStatistics(kyctest.Bank, "", c.Now().AddDate(0, 0, day-1).UnixNano(),
				tally.ScoreTally("a", ruleset.Match, bin+uint32(n%5)), tally.ScoreTally("a", ruleset.Liveness, uint32(n%20)),
				tally.DurationTally(tally.CountTimeToDecide, int64(n+1)*int64(time.Minute)))
			if err != nil {
				t.Fatal(err)
			}
		}
	}
	p := report(t, c, access.Compliance, statistics.Query{From: "2026-11-20"}).Current
	if shifted, stable := *p.Scores[0].Drift, *p.Scores[1].Drift; shifted < 1 || stable != 0 {
		t.Errorf("drift %v and %v", shifted, stable)
	}
	for want, got := range map[time.Duration]time.Duration{500 * time.Minute: p.TimeToDecide.Median, 900 * time.Minute: p.TimeToDecide.P90} {
		if (got - want).Abs() > want*32/1000 {
			t.Errorf("got %v, want about %v", got, want)
		}
	}
}

func TestWindowForgetsReusedMinutes(t *testing.T) {
	c := kyctest.New(t)
	first := c.Now()
	c.NewDecidedSession(state.Rejected, nil)
	c.Advance(tally.RecentSpan)
	service := statistics.New(c.Store)
	check := func(from, to time.Time, approved, rejected uint64) {
		t.Helper()
		if got, err := service.Window(kyctest.Bank, from, to); err != nil || got.Approved != approved || got.Rejected != rejected {
			t.Errorf("from %v to %v: %+v, %v", from, to, got, err)
		}
	}
	check(c.Now(), c.Now().Add(time.Second), 0, 0)
	c.NewDecidedSession(state.Approved, nil)
	c.Advance(time.Second)
	check(c.Now().Add(-5*time.Minute), c.Now(), 1, 0)
	check(first, first.Add(time.Hour), 0, 1)
}

func TestAnUpgradeSaysSinceWhenFiguresExist(t *testing.T) {
	c := kyctest.NewAt(t, 4)
	c.NewDecidedSession(state.Approved, nil)
	c.Do(command.Type_FINALISE, "", &command.Finalise{Version: command.Version})
	if r := report(t, c, access.Compliance, statistics.Query{Zone: "Europe/Berlin"}); !strings.Contains(r.Notice, "since 20 Nov 2026 10:00 (Europe/Berlin)") {
		t.Errorf("after: %q", r.Notice)
	}
	if r := report(t, c, access.Compliance, statistics.Query{From: "2026-11-22", To: "2026-11-22"}); r.Notice != "" {
		t.Errorf("for a later range: %q", r.Notice)
	}
}

func TestCSVKeepsLabelsAsText(t *testing.T) {
	c := kyctest.New(t)
	setBranch(c, `=SUM(1,"2")`, true)
	rejectAttack(c)
	var file strings.Builder
	if err := statistics.WriteCSV(&file, report(t, c, access.Compliance, statistics.Query{})); err != nil {
		t.Fatal(err)
	}
	rows, err := csv.NewReader(strings.NewReader(file.String())).ReadAll()
	if err != nil {
		t.Fatal(err)
	}
	branch := rows[slices.IndexFunc(rows, func(row []string) bool { return row[0] == "branch" })]
	cells := map[string]string{"branch": `'=SUM(1,"2")`, "verifications": "1", "rejection_rate": "1", "deadline_rate": "", "compute_seconds": "2"}
	for column, want := range cells {
		if got := branch[slices.Index(rows[0], column)]; got != want {
			t.Errorf("%s is %q, want %q", column, got, want)
		}
	}
}

func TestOverdueOpenCasesMissTheirDeadline(t *testing.T) {
	c := kyctest.New(t)
	open := func(queue string, within time.Duration) {
		c.NewDecidedSession(state.InReview, &command.Triage{Priority: 1, WithinNs: int64(within), Desk: queue})
	}
	open(state.QueueReview, 90*24*time.Hour) // the oldest, although the last in its queue
	c.Advance(time.Hour)
	setBranch(c, "Harbour", true)
	open(state.QueueCompliance, time.Minute)
	open(state.QueueReview, time.Minute)
	c.Advance(40 * 24 * time.Hour) // both deadlines are now before the range
	err := c.Store.State.SeedStatistics(kyctest.Bank, "", c.Now().UnixNano(),
		tally.Tally{Counter: tally.CountOtherDecisions, Label: state.DecidedInTime, N: 4},
		tally.Tally{Counter: tally.CountOtherDecisions, Label: state.DecidedLate, N: 1})
	if err != nil {
		t.Fatal(err)
	}

	r := report(t, c, access.TenantAdmin, statistics.Query{})
	if b := r.Backlog; b.All.Open != 3 || b.All.Overdue != 2 || b.All.LongestWait.Round(time.Hour) != (40*24+1)*time.Hour || b.Compliance.Overdue != 1 {
		t.Errorf("the backlog is %+v", b)
	}
	if got := r.Current.DeadlineRate(); got != (statistics.Rate{Part: 4, Whole: 7}) || r.Current.OtherDecisions != 5 {
		t.Errorf("deadlines met: %v, with %d other decisions", got, r.Current.OtherDecisions)
	}
	if r.Previous.Overdue != 2 || r.Series[0].Overdue != 2 || len(r.Branches) != 2 || r.Branches[0].Overdue != 0 || r.Branches[1].Overdue != 2 {
		t.Errorf("previous %+v, first day %+v, branches %+v", r.Previous.Totals, r.Series[0], r.Branches)
	}
	if r := report(t, c, access.TenantAdmin, statistics.Query{Branch: tally.BranchNone}); r.Backlog.All.Open != 1 || r.Current.Overdue != 0 {
		t.Errorf("without a branch: %+v, %+v", r.Backlog, r.Current.Totals)
	}
	for _, day := range []string{"2026-11-19", "2030-01-01"} {
		if n := report(t, c, access.TenantAdmin, statistics.Query{To: day, From: day}).Current.Overdue; n != 0 {
			t.Errorf("%d cases are overdue on %s", n, day)
		}
	}
	if b := report(t, c, access.Operator, statistics.Query{}).Backlog; b != (statistics.Backlog{}) {
		t.Errorf("an operator sees %+v", b)
	}
}
