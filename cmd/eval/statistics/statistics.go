// Package statistics measures how long the report of a year takes to load.
package statistics

import (
	"context"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"time"

	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/proposal"
	"gatehouse/appliance/kyc/policy/ruleset"
	"gatehouse/appliance/kyc/verification/records"
	"gatehouse/appliance/kyc/verification/statistics"
	"gatehouse/cmd/eval/figure"
	"gatehouse/cmd/eval/machine"
	"gatehouse/store/audit"
	"gatehouse/store/command"
	"gatehouse/store/state"
)

const (
	branches = 200
	tenant   = "ten_a"
	// zone is 5:45 ahead of UTC, so that no day or hour of the report matches a row of whole days.
	zone = "Asia/Kathmandu"
	runs = 5
)

// alone is the read barrier of a node without peers.
type alone struct{}

func (alone) Read(ctx context.Context) error { return ctx.Err() }

// Run counts the given number of sessions, spread over a year, and times reports of that year.
func Run(ctx context.Context, r *figure.Report, sessions int) (err error) {
	name := func(what string) string { return fmt.Sprintf("statistics_%s_%s_ms", figure.Size(sessions), what) }
	queries := []struct {
		name, text string
		statistics.Query
	}{
		{name("days"), "all branches, by day", statistics.Query{Bucket: statistics.Day}},
		{name("hours"), "all branches, by hour", statistics.Query{Bucket: statistics.Hour}},
		{name("branch"), "one branch, by day", statistics.Query{Bucket: statistics.Day, Branch: "Branch 7"}},
	}
	for _, q := range queries {
		r.Declare(figure.Goal(q.name, "ms", 0, "<", 1000))
	}
	if err := os.MkdirAll(figure.BuildDir, 0o755); err != nil {
		return err
	}
	dir, err := os.MkdirTemp(figure.BuildDir, "statistics-")
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()
	path := filepath.Join(dir, "state.db")
	if err := fill(ctx, path, sessions); err != nil {
		return err
	}
	s, err := state.Open(path, false)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, s.Close()) }()

	fmt.Fprintf(r.Out, "%s, %d cores.\n\n", machine.CPUModel(), runtime.NumCPU())
	size, free := s.Size()
	t := figure.Table{Title: fmt.Sprintf("A year of %s sessions in %d branches", figure.Size(sessions), branches), Head: []string{"report", "ms"},
		Note: fmt.Sprintf("Medians of %d runs, from the query to the finished CSV, without HTTP and with the file in the page cache. The counters were "+
			"written without their sessions, into a file of %d MB; the year before is empty. Days are those of %s.", runs, (size-free)/1e6, zone)}
	service := statistics.New(&records.Store{Backend: proposal.Backend{Proposer: &proposal.Proposer{Now: time.Now}, Cluster: alone{}, State: s}})
	for _, q := range queries {
		q.From, q.To, q.Zone = "2025-01-01", "2025-12-31", zone
		ms, err := measure(ctx, service, q.Query, sessions)
		if err != nil {
			return err
		}
		r.Measure(q.name, ms)
		t.Add(q.text, fmt.Sprintf("%.0f", ms))
	}
	r.Table(t)
	return nil
}

// measure returns the median time of a report in milliseconds.
func measure(ctx context.Context, service *statistics.Service, q statistics.Query, sessions int) (float64, error) {
	var times []time.Duration
	for range runs {
		start := time.Now()
		report, err := service.Report(ctx, access.Caller{Tenant: tenant, Roles: []access.Role{access.Compliance}}, q)
		if err != nil {
			return 0, err
		}
		if err := statistics.WriteCSV(io.Discard, report); err != nil {
			return 0, err
		}
		times = append(times, time.Since(start))
		if q.Branch == "" && report.Current.Verifications != uint64(sessions) {
			return 0, fmt.Errorf("the report has %d verifications instead of %d", report.Current.Verifications, sessions)
		}
	}
	slices.Sort(times)
	return times[runs/2].Seconds() * 1000, nil
}

// fill creates a state with the counters of the sessions. They are spread evenly over the hours and branches,
// which gives the most rows.
func fill(ctx context.Context, path string, sessions int) (err error) {
	s, err := state.Open(path, true)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, s.Close()) }()
	local, err := time.LoadLocation(zone)
	if err != nil {
		return err
	}
	start, random := time.Date(2025, 1, 1, 0, 0, 0, 0, local), rand.New(rand.NewPCG(1, 2))
	if err := setUp(s, start); err != nil {
		return err
	}
	for n := range sessions {
		if err := ctx.Err(); err != nil {
			return err
		}
		at := start.Add(365 * 24 * time.Hour / time.Duration(sessions) * time.Duration(n))
		if err := s.SeedStatistics(tenant, fmt.Sprint("Branch ", random.IntN(branches)), at.UnixNano(), tallies(random)...); err != nil {
			return err
		}
	}
	return nil
}

// setUp founds a cluster with one tenant.
func setUp(s *state.State, at time.Time) error {
	code := make([]byte, 32)
	found, err1 := command.New(command.Type_FOUND, &command.Found{Cluster: "clu_a", Node: "nod_a", SetupCode: code, Version: command.Version})
	setup, err2 := command.New(command.Type_SETUP, &command.Setup{SetupCode: code, Tenant: &command.Tenant{Id: tenant, Name: "Bank", Key: code},
		Admin: &command.Client{Id: "cli_a", Tenant: tenant, Roles: []string{state.PlatformAdmin}, Key: code}})
	if err := errors.Join(err1, err2); err != nil {
		return err
	}
	for i, c := range []*command.Command{found, setup} {
		c.Id, c.ProposedAtNs, c.Proposer, c.Actor = fmt.Sprint("cmd_", i), at.UnixNano(), "nod_a", &command.Actor{Type: "node"}
		c.Events = []*command.Event{{Id: fmt.Sprint("evt_", i), Action: string(audit.SetupComplete), Result: string(audit.OK)}}
		data, err := command.Encode(c)
		if err != nil {
			return err
		}
		answers, err := s.Apply([]state.Entry{{Index: uint64(i + 1), Term: 1, Data: data}})
		if err != nil {
			return err
		}
		if refusal := answers[0].Refusal; refusal != "" {
			return fmt.Errorf("%v was refused: %s", c.Type, refusal)
		}
	}
	return nil
}

// tallies returns what one session adds: 12 % go to review, 3 % are rejected, and 15 % need a retake.
func tallies(random *rand.Rand) []state.Tally {
	all := []state.Tally{state.DurationTally(state.CountTimeToResult, int64(1e9+random.ExpFloat64()*1e9))}
	add := func(c state.Counter, label string, n uint64) {
		all = append(all, state.Tally{Counter: c, Label: label, N: n})
	}
	reason := func() string { return fmt.Sprint("document.reason_", random.IntN(20)) }
	add(state.CountStarted, "", 1)
	add(state.CountAddedBytes, "", 2e6+random.Uint64N(4e6))
	add(state.CountComputeMS, "", 500+random.Uint64N(2000))
	for _, score := range []string{statistics.DecisionScore, ruleset.Match, ruleset.Liveness, ruleset.MRZTrusted} {
		all = append(all, state.ScoreTally("default", score, random.Uint32N(20)))
	}
	switch percent := random.IntN(100); {
	case percent < 12:
		add(state.CountReview, "", 1)
		add(state.CountReviewReason, reason(), 1)
		add(state.CountReviewApproved, "", 1)
		add(state.CountDeadlinesMet, "", 1)
		add(state.CountReviewMS, "", random.Uint64N(300_000))
		all = append(all, state.DurationTally(state.CountTimeToDecide, int64(random.ExpFloat64()*float64(time.Hour))))
	case percent < 15:
		add(state.CountRejected, "", 1)
		add(state.CountRejectionReason, reason(), 1)
		add(state.CountSuspected, "", 1)
		add(state.CountFraudSignal, ruleset.Match, 1)
	default:
		add(state.CountApproved, "", 1)
	}
	if random.IntN(100) < 15 {
		add(state.CountRetaken, "", 1)
		add(state.CountRetakeReason, reason(), 1)
	}
	return all
}
