package models

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/proposal"
	"gatehouse/appliance/kyc/kyctest"
	"gatehouse/appliance/kyc/records"
	"gatehouse/cluster"
	"gatehouse/store/audit"
	"gatehouse/store/command"
	"gatehouse/store/state"
)

// world is a cluster with an imported pack, whose clock moves only with Advance.
type world struct {
	*kyctest.Cluster
	t    *testing.T
	busy bool
}

func newWorld(t *testing.T) *world {
	w := &world{Cluster: kyctest.New(t), t: t}
	w.Do(command.Type_IMPORT_PACK, "", &command.ImportPack{Active: &command.ModelPack{Name: "old", Model: "a", Dimension: 4},
		Pack: &command.ModelPack{Name: "new", Model: "b", Dimension: 2}})
	return w
}

func (w *world) must(err error) {
	w.t.Helper()
	if err != nil {
		w.t.Fatal(err)
	}
}

func (w *world) models() (m *command.Models) {
	w.must(w.Store.State.View(func(v *state.View) (err error) { m, err = v.Models(); return err }))
	return m
}

func (w *world) step(c access.Caller, p *command.ChangeModels) error {
	_, err := w.Store.Propose(w.t.Context(), c, command.Type_CHANGE_MODELS, p, nil, proposal.Event(c, audit.ModelPropose, "", ""))
	return err
}

// enter takes a step as two administrators, and returns a session of the new stage.
func (w *world) enter(step string, percent uint32, budget time.Duration) Session {
	for _, who := range []string{"one", "other"} {
		w.must(w.step(kyctest.Caller("", who),
			&command.ChangeModels{Step: step, Revision: w.models().Revision, Percent: percent, BudgetNs: int64(budget), Tenant: kyctest.Bank}))
	}
	return Session{Tenant: kyctest.Bank, ID: "ses_a", Models: w.models()}
}

// node returns a new node's monitor.
func (w *world) node() *Monitor {
	return NewMonitor(MonitorConfig{Store: w.Store, IsBusy: func() bool { return w.busy },
		RollBack: func(_ context.Context, revision uint64, reason string) error {
			return w.step(access.Caller{}, &command.ChangeModels{Step: state.StepRollback, Revision: revision, Reason: reason})
		}})
}

// wantRollback flushes the nodes and lets a new leader judge. says is part of the expected reason, or "" for no rollback.
func (w *world) wantRollback(says string, nodes ...*Monitor) {
	w.t.Helper()
	for _, m := range nodes {
		w.must(m.Flush(w.t.Context()))
	}
	w.must(w.node().Check(w.t.Context()))
	if m := w.models(); (m.Stage == state.StageCanary) != (says == "") || says != "" && !strings.Contains(m.Rollback.GetReason(), says) {
		w.t.Fatalf("stage %s, %v; want the reason %q", m.Stage, m.Rollback, says)
	}
}

// spend times a verification that takes d.
func (w *world) spend(m *Monitor, d time.Duration, control bool) Timing {
	timer := m.StartTimer(false, control)
	w.Advance(d)
	return timer.Stop()
}

func (w *world) statistics() *Statistics {
	s, err := w.node().Statistics()
	w.must(err)
	return s
}

func answer(s Session, c *Comparison, err error) Repeat {
	return Repeat{Session: s, Run: func(context.Context) (*Comparison, error) { return c, err }}
}

func TestErrorsOfThreeNodesAddUp(t *testing.T) {
	w := newWorld(t)
	s := w.enter(state.StepCanary, 5, 0)
	for _, says := range []string{"", "", "failed on 3 of its last 3"} {
		w.node().RecordFailure(t.Context(), s, Errored, Timing{}, Timing{})
		w.wantRollback(says)
	}
	s = w.enter(state.StepCanary, 5, 0)
	w.wantRollback("")
	w.node().RecordFailure(t.Context(), s, Errored, Timing{}, Timing{})
	w.wantRollback("")
	if f := w.statistics().Canary; f.Errors != 1 || f.Decided != 1 {
		t.Errorf("a new canary inherited figures: %+v", f)
	}
}

func TestHangsAndCrashes(t *testing.T) {
	w := newWorld(t)
	s, m := w.enter(state.StepCanary, 5, 0), w.node()
	w.spend(m, time.Minute, true)
	hung := Timing{Took: m.deadline(s)}
	if 2*(hung.Took+DefaultBudget)+2*checkEvery > time.Minute {
		t.Errorf("two hangs of %v take too long", hung.Took)
	}
	for range 5 {
		m.RecordFailure(t.Context(), s, Hung, hung, hung) // the node is overloaded
		m.RecordFailure(t.Context(), s, Hung, Timing{Took: hung.Took, Yielded: true}, Timing{})
		m.RecordFailure(t.Context(), s, Crashed, Timing{}, Timing{}) // one crash interrupted them all
	}
	w.wantRollback("")
	m.RecordFailure(t.Context(), s, Hung, hung, Timing{Took: time.Second})
	w.wantRollback("failed on 2 of")
}

func TestTry(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := NewMonitor(MonitorConfig{Store: &records.Store{Backend: proposal.Backend{Proposer: &proposal.Proposer{Now: time.Now}}}})
		s, release := Session{Models: &command.Models{}}, make(chan struct{})
		defer close(release)
		for name, c := range map[string]struct {
			verify func(context.Context, func()) error
			took   time.Duration
			says   string
		}{
			"ignores its context": {func(context.Context, func()) error { <-release; return nil }, minDeadline, "in time"},
			"obeys its context":   {func(ctx context.Context, _ func()) error { <-ctx.Done(); return ctx.Err() }, minDeadline, "in time"},
			"panics":              {func(context.Context, func()) error { panic("no output") }, 0, "panic"},
			"commits slowly": {func(ctx context.Context, measured func()) error {
				time.Sleep(time.Second)
				measured()
				time.Sleep(time.Hour)
				return ctx.Err()
			}, time.Second, "<nil>"},
		} {
			if timing, err := m.Try(t.Context(), s, false, c.verify); timing.Took != c.took || !strings.Contains(fmt.Sprint(err), c.says) {
				t.Errorf("%s: %v after %v", name, err, timing.Took)
			}
		}
	})
}

func TestBudget(t *testing.T) {
	w := newWorld(t)
	s, m := w.enter(state.StepCanary, 5, 0), w.node()
	decide := func(d time.Duration) {
		for range 5 {
			m.RecordDecided(s, w.spend(m, d, false))
		}
	}
	running := m.StartTimer(false, true) // a sudden overload: the active pack has finished nothing yet
	decide(8 * time.Second)
	running.Stop()
	decide(8 * time.Second)
	w.wantRollback("", m)

	for range paceSessions {
		w.spend(m, time.Second, true)
	}
	decide(DefaultBudget)
	for range 5 {
		batch := m.StartTimer(true, false)
		w.spend(m, time.Second, true)
		w.Advance(time.Minute)
		m.RecordDecided(s, batch.Stop())
	}
	w.wantRollback("", m)
	decide(4 * time.Second)
	w.wantRollback("p95 over budget", m)

	s = w.enter(state.StepCanary, 5, time.Millisecond)
	decide(time.Second)
	w.wantRollback("p95 over budget", m)
}

func TestBusyNodeStillChecksTheCanary(t *testing.T) {
	w := newWorld(t)
	s, m := w.enter(state.StepCanary, 5, 0), w.node()
	w.busy = true
	for range 5 {
		m.repeat(t.Context(), answer(s, &Comparison{Active: Verdict{Match: Passed}, Next: Verdict{Match: Refuted}}, nil))
	}
	w.wantRollback("shifted scores", m)
}

// forgetful commits commands, but reports their outcome as unknown.
type forgetful struct{ proposal.Cluster }

func (f forgetful) Propose(ctx context.Context, c *command.Command) (*command.Answer, error) {
	_, err := f.Cluster.Propose(ctx, c)
	return nil, errors.Join(err, cluster.ErrUnavailable)
}

func TestShadowFigures(t *testing.T) {
	w := newWorld(t)
	s, m := w.enter(state.StepShadow, 0, 0), w.node()
	approved := Verdict{Outcome: "approved", Match: Passed, FMR: 1e-4, Took: time.Second}
	doubted := Verdict{Outcome: "review", Match: Doubtful, FMR: 1e-2, Duplicate: true, Took: 3 * time.Second}
	for _, r := range []Repeat{answer(s, &Comparison{approved, approved}, nil), answer(s, &Comparison{approved, doubted}, nil),
		answer(s, nil, ErrSkipped), answer(s, nil, errors.New("no output"))} {
		m.repeat(t.Context(), r)
	}
	w.busy = true
	m.repeat(t.Context(), Repeat{Session: s})
	for range maxRepeats + 1 {
		m.Enqueue(Repeat{Session: s})
	}

	logSize := func(tenant string) (n int64) {
		w.must(w.Store.State.View(func(v *state.View) error { h, err := v.Head(tenant); n = h.Size; return err }))
		return n
	}
	own, other := logSize(kyctest.Bank), logSize(kyctest.OtherBank)
	w.Store.Proposer.Cluster = forgetful{w.Cluster}
	require.ErrorIs(t, m.Flush(t.Context()), cluster.ErrUnavailable)
	w.Store.Proposer.Cluster = w.Cluster
	w.must(m.Flush(t.Context()))

	f := w.statistics().Shadow
	assert.EqualValues(t, 2, f.Compared, "Compared")
	assert.EqualValues(t, 1, f.Different, "Different")
	assert.EqualValues(t, 3, f.Skipped, "Skipped")
	assert.EqualValues(t, 1, f.Errors, "Errors")
	assert.EqualValues(t, 1, f.MatchOnlyActive, "MatchOnlyActive")
	assert.Zero(t, f.MatchOnlyNext, "MatchOnlyNext")
	assert.EqualValues(t, 1, f.DuplicateOnlyNext, "DuplicateOnlyNext")
	assert.Equal(t, float64(-1), f.ScoreShift, "ScoreShift")
	assert.Equal(t, time.Second, f.ActiveTime, "ActiveTime")
	assert.Equal(t, 2*time.Second, f.NextTime, "NextTime")
	assert.Equal(t, []OutcomePair{{"approved", "approved", 1}, {"approved", "review", 1}}, f.Outcomes, "Outcomes")
	if logSize(kyctest.Bank) != own+1 || logSize(kyctest.OtherBank) != other {
		t.Error("the differing session must be named once, in its own tenant's log")
	}
}
