package state_test

import (
	"bytes"
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/store/audit"
	"gatehouse/store/command"
	"gatehouse/store/state"
	"gatehouse/store/state/eventlog"
	"gatehouse/store/testtier"
)

func (w *world) startEpoch(epoch uint64, beyond ...*command.Signed) *command.Command {
	return w.command(command.Type_START_EPOCH, "", &command.StartEpoch{Epoch: epoch, Reason: "quorum_lost", Beyond: beyond})
}

func (w *world) head(log string) (h eventlog.LogHead) {
	w.t.Helper()
	w.view(func(v *state.View) {
		var err error
		h, err = v.Head(log)
		must(w.t, err)
	})
	return h
}

func (w *world) decoded(log string, seq uint64) *audit.Leaf {
	w.t.Helper()
	l, err := audit.DecodeLeaf(w.leaf(log, seq))
	must(w.t, err)
	return l
}

// In a new epoch, each log continues as a new log whose first event records the closed one's head. The closed
// log stays readable and no longer grows.
func TestANewEpoch(t *testing.T) {
	for _, version := range []uint32{1, 2, 3, 4} { // a recovered cluster may be unable to finalise first
		t.Run(fmt.Sprint("version ", version), func(t *testing.T) { newEpoch(t, foundedAt(t, version), version) })
	}
}

func newEpoch(t *testing.T, w *world, version uint32) {
	w.collected("ses_1")
	w.ok(w.command(command.Type_RECORD, "ten_b", nil))
	w.ok(w.tick(w.now + 1))
	w.ok(w.evidence("ses_1", "selfie", 2))
	type closed struct {
		head   eventlog.LogHead
		root   string
		leaves [][]byte
	}
	read := func(log string) (c closed) {
		c.head = w.head(log)
		root, err := audit.Root(c.head.Size, w.s.Log(log))
		must(t, err)
		c.root = root.String()
		must(t, w.s.Log(log).Scan(t.Context(), 0, c.head.Size, func(_ int64, leaf []byte) error {
			c.leaves = append(c.leaves, bytes.Clone(leaf))
			return nil
		}))
		return c
	}
	before := map[string]closed{audit.System: read(audit.System), "ten_a": read("ten_a"), "ten_b": read("ten_b")}
	w.ok(w.startEpoch(2, &command.Signed{Log: "ten_b", Size: 99, Root: before["ten_a"].root}))

	for log, was := range before {
		l := w.decoded(log, 0)
		if l.Action != audit.LogEpochStart || l.Reason != "quorum_lost" || l.Log != "clu_a/"+log+"/e2" || l.Seq != 0 ||
			l.Data["origin"] != was.head.Origin || l.Data["size"] != fmt.Sprint(was.head.Size) || l.Data["root"] != was.root {
			t.Errorf("%s begins with %+v", log, l)
		}
		if signed := l.Data["signed_size"]; (log == "ten_b") != (signed == "99") {
			t.Errorf("%s: %v were signed", log, signed)
		}
	}
	if l := w.decoded(audit.System, 1); l.Action != audit.ClusterRecover {
		t.Errorf("the system's log goes on with %s", l.Action)
	}

	// Work continues, and is recorded only in the new logs.
	w.ok(w.submit("ses_1"))
	w.ok(w.complete("ses_1", 1, state.Approved))
	w.ok(w.tick(w.now + 1))
	w.ok(w.cosign("ten_a", 1, "witness"))
	for log, was := range before {
		old := eventlog.EpochLogName(log, 1)
		got := read(old)
		if version >= 4 && log != audit.System && was.head.Anchored < was.head.Size { // anchored to its end by the new system log
			anchor := w.decoded(audit.System, uint64(got.head.AnchorSeq))
			if anchor.Action != audit.AuditAnchor || anchor.Data["origin"] != was.head.Origin ||
				anchor.Data["size"] != fmt.Sprint(was.head.Size) || anchor.Data["root"] != was.root {
				t.Errorf("the anchor of %s: %+v", old, anchor)
			}
			was.head.Anchored, was.head.AnchorEpoch, was.head.AnchorSeq = was.head.Size, 2, got.head.AnchorSeq
		}
		if got.head != was.head || got.root != was.root || fmt.Sprint(got.leaves) != fmt.Sprint(was.leaves) {
			t.Errorf("%s has changed: %+v, was %+v", old, got.head, was.head)
		}
	}
	h := w.head("ten_a")
	assert.Equal(t, "clu_a/ten_a/e2", h.Origin, "Origin")
	assert.GreaterOrEqual(t, h.Size, int64(4), "Size")
	assert.EqualValues(t, 3, h.Anchored, "Anchored")
	w.view(func(v *state.View) {
		every, err := v.AllLogs()
		want := "[system ten_a ten_b system/e1 ten_a/e1 ten_b/e1]"
		if now, _ := v.Logs(); err != nil || fmt.Sprint(every) != want || fmt.Sprint(now) != "[system ten_a ten_b]" ||
			v.Epoch() != 2 || v.Version() != max(3, uint64(version)) {
			t.Errorf("logs %v, now %v, epoch %d, version %d: %v", every, now, v.Epoch(), v.Version(), err)
		}
		for _, log := range []string{"ten_a", "ten_a/e2"} {
			all, err := v.Cosignatures(log, 1)
			require.NoError(t, err, log)
			assert.Len(t, all, 1, "%s: Cosignatures", log)
		}
		all, err := v.Cosignatures("ten_a/e1", 1)
		require.NoError(t, err)
		assert.Empty(t, all, "Cosignatures")
		_, opening := v.Openings("ten_a", "sub_ses_1", "ten_a/e1", before["ten_a"].head.Size-1)
		_, none := v.Openings("ten_a", "sub_ses_1", "ten_a", before["ten_a"].head.Size-1)
		if opening != nil || !errors.Is(none, state.ErrNotFound) {
			t.Errorf("openings of the closed log: %v, of the new one: %v", opening, none)
		}
	})
	w.clean()
	w.reopen()
	w.clean()

	w.ok(w.startEpoch(3))
	if l := w.decoded("ten_a", 0); l.Data["origin"] != "clu_a/ten_a/e2" {
		t.Errorf("the third begins with %+v", l)
	}
	w.ok(w.erase("sub_ses_1")) // deletes its openings in all epochs
	w.view(func(v *state.View) {
		for _, log := range []string{"ten_a/e1", "ten_a/e2", "ten_a"} {
			h, err := v.Head(log)
			must(t, err)
			for seq := range h.Size {
				if _, err := v.Openings("ten_a", "sub_ses_1", log, seq); !errors.Is(err, state.ErrNotFound) {
					t.Errorf("an erased person's opening %d of %s: %v", seq, log, err)
				}
			}
		}
	})
	w.clean()
}

func TestEpochsThatAreRefused(t *testing.T) {
	w := foundedAt(t, 3)
	root := strings.Repeat("A", 43) + "="
	for what, c := range map[string]*command.Command{
		"the one that is there": w.startEpoch(1),
		"one is left out":       w.startEpoch(3),
		"of a tenant":           w.command(command.Type_START_EPOCH, "ten_a", &command.StartEpoch{Epoch: 2, Reason: "r"}),
		"without a reason":      w.command(command.Type_START_EPOCH, "", &command.StartEpoch{Epoch: 2}),
		"no root":               w.startEpoch(2, &command.Signed{Log: "ten_a", Size: 1, Root: "x"}),
		"a log twice":           w.startEpoch(2, &command.Signed{Log: "ten_a", Size: 1, Root: root}, &command.Signed{Log: "ten_a", Size: 1, Root: root}),
	} {
		a := w.do(c)
		assert.Equal(t, string(state.Malformed), a.Refusal, "%s: Refusal", what)
	}
	if a := w.do(w.command(command.Type_START_EPOCH, "", &command.StartEpoch{Epoch: 2, Reason: "free text"})); a.Refusal != string(state.LeafRefused) {
		t.Errorf("a reason that is no code: %v", a)
	}
	w.view(func(v *state.View) {
		if v.Epoch() != 1 {
			t.Errorf("epoch %d", v.Epoch())
		}
	})
	w.clean()
}

// A closed log's segments are sealed, read and checked like any other's.
func TestSealingAClosedLog(t *testing.T) {
	testtier.Full(t)
	testtier.Sequential(t)
	w, all := grown(t)
	w.ok(w.startEpoch(2))
	n := 0
	for end := len(all) &^ (1<<16 - 1); n < end; { // in parts, as always
		n = min(n+eventlog.MaxLeavesPerSeal, end)
		w.ok(w.seal("ten_a/e1", n))
	}
	h := w.head("ten_a/e1")
	require.Equal(t, int64(n), h.Sealed, "Sealed")
	require.NotZero(t, n, "min")
	must(t, w.s.Log("ten_a/e1").CheckSegments())
	seq := int64(0)
	must(t, w.s.Log("ten_a/e1").Scan(t.Context(), 0, h.Size, func(_ int64, leaf []byte) error {
		if !bytes.Equal(leaf, all[seq]) {
			return fmt.Errorf("leaf %d is another one", seq)
		}
		seq++
		return nil
	}))
	w.clean()
}
