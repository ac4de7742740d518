// Package faulttest injects faults into the real binary under load, and compares it with everything that it has
// acknowledged. Crashes kills a single node at random moments. Run injects one fault after another into three
// nodes, each on a test bed machine. Both use the same workers and the same checker. The package must never pass a
// kill or a round that was not fully checked, nor break anything but its own processes and machines.
package faulttest

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"time"

	"gatehouse/cmd/chaos/history"
	"gatehouse/cmd/chaos/testbed"
	"gatehouse/cmd/internal/process"
)

const (
	// outageLimit is how long one faulty node may stop all writes.
	outageLimit = 15 * time.Second
	// recoveryTime is the time, chosen by us, within which a healed cluster must recover by itself. Picture
	// replicas get healTime.
	recoveryTime = 60 * time.Second
	look         = 200 * time.Millisecond
)

// Config configures a run.
type Config struct {
	Binary           string
	Dir              string // new or empty, and on a real disk; the caller removes it
	Document, Selfie []byte // JPEG pictures of one person
	Seed             uint64

	// For a single node.
	Kills    int
	Progress func(*CrashReport) // if not nil, it is called after each kill

	// For three nodes.
	Specimen []byte // JPEG that a test tenant approves
	Nemesis  string // comma-separated names; empty for all
	Rounds   int    // at most; 0: as many as there is time for
	Brief    bool   // see pace
	Time     time.Duration
	Tell     func(format string, args ...any)
}

// pace is the length and the load of a round.
type pace struct {
	calm            time.Duration // how long traffic runs before a fault and after it is healed
	longest         time.Duration // limits a fault's duration
	writeEvery      time.Duration // between new sessions, at each node in turn, which measure write outages
	workers         int           // a verification costs a second of a core (make bench)
	complianceEvery int           // the team works in one of so many rounds, which then waits for its last cycle
}

func (c Config) pace() pace {
	if c.Brief { // the longest fault still outlasts the watchdog and noticeTime
		return pace{calm: time.Second, longest: 7 * time.Second, writeEvery: 150 * time.Millisecond, workers: 1, complianceEvery: 4}
	}
	return pace{calm: 3 * time.Second, longest: time.Minute, writeEvery: 50 * time.Millisecond, workers: 2, complianceEvery: 1}
}

// Run runs rounds until there are enough, or until the time is up and every nemesis has had its round. A cluster
// with a violation is preserved under Dir, and the next round gets a new one. Errors: ErrNemesis, those of the
// test bed, or a cluster that cannot be formed.
func Run(ctx context.Context, c Config) (*Report, error) {
	report := &Report{Seed: c.Seed, Brief: c.Brief, Began: time.Now()}
	able, err := testbed.Probe(ctx, filepath.Join(c.Dir, "probe"))
	if err != nil {
		return nil, err
	}
	if err := able[testbed.Machines]; err != nil {
		return nil, err
	}
	for _, n := range nemeses() {
		if err := able[n.needs]; err != nil {
			report.Skipped = append(report.Skipped, Skip{n.name, err})
		}
	}
	plan, err := NewPlan(c.Seed, c.Nemesis, able)
	if err != nil {
		return nil, err
	}
	end := time.Now().Add(c.Time)
	more := func() bool {
		n := len(report.Rounds)
		return ctx.Err() == nil && (time.Now().Before(end) || n < len(plan.all)) && (c.Rounds == 0 || n < c.Rounds)
	}
	for number, dir := 1, c.Dir; err == nil && more(); number++ {
		c.Dir = filepath.Join(dir, fmt.Sprint("cluster-", number))
		err = runCluster(ctx, c, report, plan, more)
	}
	report.Took = time.Since(report.Began)
	if ctx.Err() != nil {
		err = nil // report what was measured so far
	}
	return report, err
}

// runCluster runs rounds on one cluster until it finds a violation.
func runCluster(ctx context.Context, c Config, report *Report, plan *Plan, more func() bool) (err error) {
	t, err := newTestCluster(ctx, c, report)
	if err != nil {
		return err
	}
	if slices.ContainsFunc(plan.all, func(n nemesis) bool { return n.name == clusterRollback }) {
		if err := t.enableBackup(ctx); err != nil {
			return errors.Join(err, t.close())
		}
	}
	found := len(report.Violations())
	defer func() {
		err = errors.Join(err, t.close(), t.scanDisks())
		if len(report.Violations()) > found {
			c.Tell("kept in %s", c.Dir)
		} else if err == nil {
			err = os.RemoveAll(c.Dir)
		}
	}()
	for again := true; again; again = more() && len(report.Violations()) == found {
		if err := t.round(ctx, plan.Next()); err != nil {
			return err
		}
	}
	if ctx.Err() == nil && (!c.Brief || len(report.Violations()) == found) {
		t.finalChecks(ctx)
	}
	return nil
}

// round runs one round: traffic, faults, healing and checks.
func (t *testCluster) round(ctx context.Context, r Round) (err error) {
	for i, f := range r.Faults {
		r.Faults[i].For = min(f.For, t.pace().longest)
	}
	out := &Result{Round: r, Began: time.Now()}
	t.result = out
	t.Tell("round %d: %s: %v", r.Number, r.Nemesis, r.Faults)
	if r.Nemesis == clusterRollback {
		if err := t.rollBackCluster(ctx); err != nil && ctx.Err() == nil {
			t.found(Trouble, "%v", err)
			return t.saveResult() // the checker no longer knows what the nodes should have
		}
	}
	load := &traffic{testCluster: t, prefix: fmt.Sprintf("r%d-", r.Number)}
	if err := load.begin(ctx); err != nil {
		return err
	}
	process.Sleep(ctx, t.pace().calm)
	if out.Struck, err = t.injectAll(ctx, r.Faults); err != nil && ctx.Err() == nil {
		t.found(Trouble, "%v", err)
	}
	healed := time.Now()
	unsteady := process.Await(ctx, "a whole cluster", recoveryTime, t.steady)
	out.Return = time.Since(healed)
	process.Sleep(ctx, t.pace().calm)
	load.finish()
	if ctx.Err() != nil {
		return nil
	}
	t.checkStatus(load.clean, t.measure())
	if r.HitsOneNode() && out.Gap > outageLimit {
		t.found(Outage, "no write succeeded for %v", out.Gap)
	}
	if unsteady != nil {
		t.found(NotRecovered, "%v after everything was healed: %v", recoveryTime, unsteady)
	} else {
		t.checkRound(ctx)
	}
	if ctx.Err() != nil {
		return nil // an unchecked round is not counted
	}
	t.checkExits(out.Struck)
	t.report.Cases += t.team.decided
	return t.saveResult()
}

// saveResult adds the present round to the report and to the cluster's directory.
func (t *testCluster) saveResult() error {
	out := t.result
	t.report.Rounds = append(t.report.Rounds, out)
	t.Tell("round %d: no write for %.2f s at most, recovered after %.1f s, %d writes, %d verifications, %d clean statuses, %d violations",
		out.Number, out.Gap.Seconds(), out.Return.Seconds(), out.Writes, out.Verified, out.Clean, len(out.Violations))
	f, err := os.OpenFile(filepath.Join(t.Dir, "rounds.jsonl"), os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600)
	if err != nil {
		return err
	}
	return errors.Join(json.NewEncoder(f).Encode(out), f.Close())
}

// measure computes the figures that the clients observed in the present round, and returns the write outages.
func (t *testCluster) measure() history.Gaps {
	r := t.result
	writes := slices.DeleteFunc(t.ops.Ops()[t.checked:], func(o history.Op) bool { return o.Client != writerClient })
	for _, o := range writes {
		if o.Outcome == history.OK {
			r.Writes++
		}
	}
	outages := history.Unavailable(writes, 0)
	r.Gap = outages.At(1)
	for _, w := range t.workers {
		r.Verified, r.Failed = r.Verified+w.verified, r.Failed+w.failed
	}
	return outages
}

// checkRound checks the healed cluster after its traffic has ended.
func (t *testCluster) checkRound(ctx context.Context) {
	for _, w := range t.workers {
		for _, s := range w.unfinished() {
			t.found(Unfinished, "verification %s is %s %v after everything was healed", s.key, s.state, finishTime)
		}
	}
	if err := errors.Join(t.checkCompliance(ctx), t.check(ctx, false)); err != nil {
		t.found(Trouble, "%v", err)
	}
}

// Exit codes of a node whose disk is full, or has failed or hangs
// (gatehouse run --help).
const (
	exitFull = 10
	exitDisk = 11
)

// checkExits reports unexplained exits. A node with a full, frozen or slow disk is meant to exit, with code
// 10 or 11.
func (t *testCluster) checkExits(met []injectedFault) {
	disk := map[string]bool{}
	for _, f := range met {
		for _, name := range f.Nodes {
			disk[name] = disk[name] || f.Kind.affectsDisk()
		}
	}
	for _, n := range t.nodes {
		for _, e := range n.takeExits() {
			t.result.Exits = append(t.result.Exits, e)
			if !disk[e.Node] || e.Code != exitFull && e.Code != exitDisk {
				t.found(Ended, "%v", e)
			}
		}
	}
}
