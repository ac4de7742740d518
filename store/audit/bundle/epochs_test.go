package bundle_test

import (
	"fmt"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/store/audit"
	"gatehouse/store/audit/bundle"
	"gatehouse/store/audit/trust"
)

// recovered returns a cluster after disaster recovery. Its log has a new epoch, whose first event records
// that the previous one ended with kept leaves. It grows to 9 leaves.
func recovered(t *testing.T, before *world, epoch int, kept int64, signed ...string) *world {
	t.Helper()
	w := inEpoch(t, epoch)
	l := event(w.log.origin, 0)
	l.Action, l.Reason, l.Object = audit.LogEpochStart, "quorum_lost", audit.Object{Type: "log", ID: tenant}
	l.Data = map[string]any{"origin": before.log.origin, "size": fmt.Sprint(kept)}
	if kept > 0 {
		l.Data["root"] = before.log.root(t, kept).String()
	}
	if len(signed) > 0 {
		l.Data["signed_size"], l.Data["signed_root"] = signed[0], signed[1]
	}
	if len(signed) > 2 {
		l.Data["shared_size"] = signed[2]
	}
	w.log.add(t, encode(t, l))
	return w.grow(t, 9, 5, 9)
}

// auditor verifies bundles of several epochs with one state file.
type auditor struct {
	policy *trust.Policy
	state  string
}

func newAuditor(t *testing.T, worlds ...*world) *auditor {
	t.Helper()
	text := "quorum none\n"
	for _, w := range worlds {
		text = fmt.Sprintf("log %s\nlog %s\n", w.log.vkey, w.system.vkey) + text
	}
	return &auditor{parsePolicy(t, text), filepath.Join(t.TempDir(), "state")}
}

// given verifies a bundle, and records it if it is valid.
func (a *auditor) given(t *testing.T, b []byte, code int, says string, change ...func(*bundle.Options)) *bundle.Verdict {
	t.Helper()
	o := bundle.Options{Policy: a.policy, Now: began.Add(48 * time.Hour)}
	var err error
	if o.State, err = trust.ReadState(a.state); err != nil {
		t.Fatal(err)
	}
	for _, c := range change {
		c(&o)
	}
	v := verify(t, b, o)
	said := strings.Join(v.Notes, "\n")
	if v.Finding != nil {
		said = v.Finding.Detail
	}
	if v.Code != code || !strings.Contains(said, says) {
		t.Errorf("code %d instead of %d: %s", v.Code, code, said)
	}
	if v.Good {
		if err := v.UpdateState(o.State, o.Now); err != nil {
			t.Fatal(err)
		}
		if err := o.State.Write(a.state); err != nil {
			t.Fatal(err)
		}
	}
	return v
}

func accepting(n int64) func(*bundle.Options) {
	return func(o *bundle.Options) { o.AcceptLoss = n }
}

// A recovery that lost verified events looks like a truncated log. The auditor accepts one loss at a time,
// and the state records it.
func TestALogThatLostWhatWasSeen(t *testing.T) {
	t.Parallel()
	first := newWorld(t).grow(t, 52, 10, 52)
	second := recovered(t, first, 2, 10)
	third := recovered(t, second, 3, 7)
	a := newAuditor(t, first, second, third)
	a.given(t, write(t, first.export(t, 0, 52)), 0, "")

	// The third epoch alone does not show what the second records.
	a.given(t, write(t, third.export(t, 0, 9)), bundle.CodeStart, "ask for a bundle of that epoch first", accepting(42))
	a.given(t, write(t, second.export(t, 2, 9)), bundle.CodeStart, "ask for a bundle from 0", accepting(42), func(o *bundle.Options) { o.FirstUse = true })

	b := write(t, second.export(t, 0, 9))
	for _, n := range []int64{0, 41, 43} {
		v := a.given(t, b, bundle.CodeLoss,
			"clu_a/ten_b/e1 had 52 events when you verified it on 2026-11-22, but this bundle states that it ended with 10: 42 are missing", accepting(n))
		require.NotNil(t, v.Loss, "Loss")
		assert.EqualValues(t, 52, v.Loss.Seen, "Loss.Seen")
		assert.EqualValues(t, 10, v.Loss.Kept, "Loss.Kept")
	}
	a.given(t, b, 0, "you accepted a loss: clu_a/ten_b/e1 had 52 events and kept 10", accepting(42))
	a.given(t, write(t, third.export(t, 0, 9)), bundle.CodeLoss,
		"e2 had 9 events when you verified it on 2026-11-22, but this bundle states that it ended with 7: 2 are missing", accepting(42))
	a.given(t, write(t, third.export(t, 0, 9)), 0, "", accepting(2))
	a.given(t, write(t, third.grow(t, 12, 12).export(t, 9, 12)), 0, "")
}

// A state from before this check existed has no record of the loss, and the verdict reports that.
func TestAStateFromBefore(t *testing.T) {
	t.Parallel()
	first := newWorld(t).grow(t, 52, 52)
	second := recovered(t, first, 2, 10)
	a := newAuditor(t, first, second)
	m := &trust.AuditorState{}
	for _, note := range [][]byte{first.log.checkpoint(t, 52), second.log.checkpoint(t, 5), second.slice(t, 0, 5).End} {
		c, err := audit.ParseCheckpoint(note)
		if err == nil {
			err = m.SetHead(c, note, 0, began)
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	if err := m.Write(a.state); err != nil {
		t.Fatal(err)
	}
	a.given(t, write(t, second.export(t, 5, 9)), 0, "it was never checked")
	a.given(t, write(t, first.export(t, 0, 52)), bundle.CodeStart, "which closed clu_a/ten_b/e1")
}

// The new epoch's record of the closed one is compared with everything that was verified.
func TestHowAnEpochEnded(t *testing.T) {
	t.Parallel()
	first := newWorld(t).grow(t, 20, 10, 15, 20)
	other := rewritten(t, first, 3)
	root := func(w *world, n int64) string { return w.log.root(t, n).String() }
	for _, c := range []struct {
		name  string
		start *world
		code  int
		says  string
	}{
		{"all is kept", recovered(t, first, 2, 10), 0, ""},
		{"more is kept", recovered(t, first, 2, 15), 0, "ended with 15 events, and you have verified 10 of them"},
		{"others may have seen more", recovered(t, first, 2, 10, "20", root(first, 20)), 0, "once had 20 events"},
		{"less is kept, and said to have been signed", recovered(t, first, 2, 8, "10", root(first, 10)), bundle.CodeLoss, "2 are missing"},
		{"nothing is kept", recovered(t, first, 2, 0), bundle.CodeLoss, "10 are missing"},
		{"another history", recovered(t, other, 2, 10), bundle.CodeFork, "this bundle states a different one"},
		{"another history was signed", recovered(t, first, 2, 8, "10", root(other, 10)), bundle.CodeFork, "this bundle states a different one"},
		{"it does not go on from anything", inEpoch(t, 2).grow(t, 9, 9), bundle.CodeLoss, "ended with 0: 10 are missing"},
	} {
		t.Run(c.name, func(t *testing.T) {
			a := newAuditor(t, first, c.start)
			a.given(t, write(t, first.export(t, 0, 10)), 0, "")
			a.given(t, write(t, c.start.export(t, 0, 9)), c.code, c.says)
		})
	}
}

// A closed log is anchored by the system's log of a later epoch, where it had grown
// since. It is verified before what follows it, or after.
func TestClosedEpochs(t *testing.T) {
	t.Parallel()
	first := newWorld(t).grow(t, 20, 10, 15)
	second := recovered(t, first, 2, 20)
	second.system.add(t, encode(t, anchorOf(t, second.system, first.log, 20)))
	at := second.system.size() - 1
	rest := func(w *world, from, to int64) []byte {
		e := w.log.export(t, from, to)
		proof, err := audit.InclusionProof(at+1, at, second.system)
		if err != nil {
			t.Fatal(err)
		}
		e.System = &bundle.SystemLogRange{End: second.system.checkpoint(t, at+1),
			Anchors: []bundle.Anchor{{Leaf: second.system.leaves[at], Seq: at, Hashes: proof}}}
		if from > 0 {
			e.System.Start = e.System.End
		}
		return write(t, e)
	}
	next := write(t, second.export(t, 0, 9))

	a := newAuditor(t, first, second) // in order
	a.given(t, write(t, first.export(t, 0, 10)), 0, "")
	assert.True(t, a.given(t, rest(first, 10, 20), 0, "").Closed, "Closed")
	a.given(t, next, 0, "")
	a.given(t, rest(first, 10, 20), bundle.CodeStart, "")

	a = newAuditor(t, first, second) // afterwards
	a.given(t, write(t, first.export(t, 0, 10)), 0, "")
	a.given(t, next, 0, "ended with 20 events, and you have verified 10 of them")
	a.given(t, write(t, first.export(t, 10, 15)), bundle.CodeStart, "was closed at size 20")
	a.given(t, rest(first, 10, 20), 0, "")
	a.given(t, write(t, second.grow(t, 12, 12).export(t, 9, 12)), 0, "")

	a = newAuditor(t, first, second) // an auditor who started late
	a.given(t, next, 0, "")
	a.given(t, rest(first, 0, 20), 0, "")

	// The closed log appears with more leaves than the next epoch kept, or with different ones.
	longer := newWorld(t).grow(t, 25, 25)
	a = newAuditor(t, first, second)
	a.given(t, next, 0, "")
	a.given(t, write(t, longer.export(t, 0, 25)), bundle.CodeLoss, "5 are missing")
	a.given(t, write(t, rewritten(t, longer, 3).grow(t, 20).export(t, 0, 25)), bundle.CodeLoss, "5 are missing")
	other := rewritten(t, newWorld(t).grow(t, 20, 20), 3)
	a.given(t, write(t, other.export(t, 0, 20)), bundle.CodeFork, "but the next epoch states")
}

// A log is never recovered within an epoch, so a shorter bundle with a fresh nonce is a rollback, not an old
// export.
func TestALogThatWasPutBack(t *testing.T) {
	t.Parallel()
	w := newWorld(t).grow(t, 20, 10, 20)
	a := newAuditor(t, w)
	a.given(t, write(t, w.export(t, 0, 20)), 0, "")
	a.given(t, write(t, w.export(t, 0, 10)), bundle.CodeStart, "older bundle")
	put := newWorld(t).grow(t, 9)
	l := event(tenantLog, 9)
	l.Action, l.Data = audit.AuditChallenge, map[string]any{"nonce": "nonce-1234"}
	put.log.add(t, encode(t, l))
	put.anchor(t)
	e := put.export(t, 0, 10)
	e.Nonce, e.Challenge = "nonce-1234", 9
	a.given(t, write(t, e), bundle.CodeStart, "the log was rolled back, and at least 10 events are missing", func(o *bundle.Options) { o.Nonce = "nonce-1234" })
}

// Events that are written after a rollback take the places of lost ones, and must not hide the loss.
func TestALogThatGrewAfterARollback(t *testing.T) {
	t.Parallel()
	lost := newWorld(t).grow(t, 52, 10, 52)
	second := recovered(t, rewritten(t, lost, 40).grow(t, 60), 2, 60, "52", lost.log.root(t, 52).String(), "40")
	a, b := newAuditor(t, lost, second), write(t, second.export(t, 0, 9))
	a.given(t, write(t, lost.export(t, 0, 52)), 0, "")
	a.given(t, b, bundle.CodeLoss, "rolled back to 40: 12 are missing")
	a.given(t, b, 0, "you accepted a loss", accepting(12))
}
