package state_test

import (
	"bytes"
	"encoding/gob"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"gatehouse/store/audit"
	"gatehouse/store/audit/segment"
	"gatehouse/store/command"
	"gatehouse/store/earlier"
	"gatehouse/store/state"
	"gatehouse/store/testtier"
)

// everythingElse applies the types that every, everyMember and everyEpoch omit, except SEAL_SEGMENT, and an
// event of each action.
func everythingElse(w *world) {
	w.ok(w.rotate("certificate", step{next: "next"}))
	for _, a := range audit.Actions() {
		c := w.command(command.Type_RECORD, "ten_b", nil)
		c.Events[0].Action = string(a)
		w.ok(c)
	}
}

// oldRelease applies logs with the state machine of a released version.
type oldRelease struct {
	version uint32 // command version
	program string
	tried   map[command.Type]bool
}

func buildRelease(t *testing.T, commit string, version uint32) *oldRelease {
	dir := t.TempDir()
	earlier.ExtractSource(t, commit, dir, "go.mod", "go.sum", "store")
	must(t, os.CopyFS(filepath.Join(dir, "store", "replay"), os.DirFS("testdata/replay")))
	replay := filepath.Join(dir, "replay")
	build := exec.Command("go", "build", "-trimpath", "-ldflags=-s -w", "-o", replay, "./store/replay")
	build.Dir = dir
	out, err := build.CombinedOutput()
	require.NoError(t, err, "%s", out)
	return &oldRelease{version, replay, map[command.Type]bool{}}
}

// compare applies a log with the release and with this build. The hashes must match after each entry, and the
// release must stop exactly at this build's first fault.
func (r *oldRelease) compare(t *testing.T, name string, log []state.Entry) {
	t.Run(name, func(t *testing.T) {
		w := empty(t)
		var sums []string
		var stream, errs bytes.Buffer
		var fault *state.Fault
		to := gob.NewEncoder(&stream)
		for _, e := range log {
			c, _, err := command.Decode(e.Data)
			must(t, err)
			if c, err = command.Downgrade(c, r.version); err != nil {
				continue // never proposed
			}
			r.tried[c.Type] = true
			e.Data, err = command.Encode(c)
			must(t, err)
			must(t, to.Encode(e))
			if _, err = w.s.Apply([]state.Entry{e}); errors.As(err, &fault) {
				break
			}
			must(t, err)
			_, sum := w.s.Applied()
			sums = append(sums, fmt.Sprintf("entry %d, %v: %x", e.Index, c.Type, sum))
		}
		c := exec.Command(r.program, filepath.Join(t.TempDir(), "state.db"))
		c.Stdin, c.Stderr = &stream, &errs
		out, err := c.Output()
		theirs := strings.Fields(string(out))
		if (err != nil) != (fault != nil) || len(theirs) != len(sums) || len(sums) == 0 {
			t.Fatalf("the release has applied %d entries (%v: %s), this program %d (%v)", len(theirs), err, &errs, len(sums), fault)
		}
		for i, ours := range sums {
			if !strings.HasSuffix(ours, theirs[i]) {
				t.Fatalf("%s, by the release %s", ours, theirs[i])
			}
		}
	})
}

// untried returns the release's commands that no compared log has held.
func (r *oldRelease) untried() (types []command.Type) {
	for n := range command.Type_name {
		if typ := command.Type(n); typ != command.Type_NONE && command.MinVersion(typ) <= r.version && !r.tried[typ] {
			types = append(types, typ)
		}
	}
	return types
}

// Each release and this build must apply a log identically. Any difference would make states diverge in a
// rolling upgrade, unless it is gated on a version that the release does not know.
func TestTheReleaseAppliesTheSame(t *testing.T) {
	testtier.Sequential(t)
	testtier.Full(t)
	logs := map[string][]state.Entry{}
	w := empty(t)
	every(w)
	everyMember(w)
	everyEpoch(w)
	everythingElse(w)
	logs["every command and action"] = w.log
	w, _ = grown(t)
	for until := state.MaxLeavesPerSeal; until <= segment.Leaves; until += state.MaxLeavesPerSeal {
		w.ok(w.seal("ten_a", until))
	}
	logs["a segment"] = w.log
	for seed := range uint64(3) { // founded at the versions 1, 1 and 2
		st, _ := tell(t, seed, 1500)
		logs[fmt.Sprint("story ", seed)] = st.entries
	}
	compareAll := func(t *testing.T, r *oldRelease) {
		for name, log := range logs {
			r.compare(t, name, log)
		}
	}
	t.Run("0.2.0", func(t *testing.T) {
		r := buildRelease(t, earlier.Version3, 3)
		compareAll(t, r)
		require.Empty(t, r.untried(), "commands that were not tried")
	})

	for _, d := range defects() {
		w, fatal := d.provoke(t, 4)
		if fatal != nil {
			w.entry(fatal)
		}
		logs[d.name] = w.log
	}
	t.Run("0.3.0", func(t *testing.T) {
		r := buildRelease(t, earlier.Version4, 4)
		compareAll(t, r)
		const seeds = 60
		for seed := range seeds {
			if seed >= testtier.Sweep(10, seeds) && len(r.untried()) == 0 {
				break
			}
			g := newGenerator(t, uint64(seed))
			g.s.SetBudget(4096) // the release's fixed budget
			g.lenient, g.noRestore = true, true
			must(t, play(func() { g.found(4); g.moves(2 * movesPerRun) }))
			must(t, g.s.Close())
			r.compare(t, fmt.Sprint("generated ", seed), g.log)
		}
		require.Empty(t, r.untried(), "commands that were not tried")
	})
}

// Until the upgrade is finalised, this build and 0.4.0 reach the same state from the same log.
func TestStateOfVersion5(t *testing.T) {
	testtier.Sequential(t)
	testtier.Full(t)
	compareGenerated(t, buildRelease(t, earlier.Version5, 5))
}

// So do this build and 0.5.0.
func TestStateOfVersion6(t *testing.T) {
	testtier.Sequential(t)
	testtier.Full(t)
	compareGenerated(t, buildRelease(t, earlier.Version6, 6))
}

// So do this build and 0.6.0.
func TestStateOfVersion7(t *testing.T) {
	testtier.Sequential(t)
	testtier.Full(t)
	compareGenerated(t, buildRelease(t, earlier.Version7, 7))
}

func compareGenerated(t *testing.T, release *oldRelease) {
	for seed := range uint64(testtier.Sweep(10, 40)) {
		g := newGenerator(t, seed)
		g.s.SetBudget(4096) // the release's fixed budget
		g.noRestore = true
		must(t, play(func() { g.found(release.version); g.moves(2 * movesPerRun) }))
		must(t, g.s.Close())
		release.compare(t, fmt.Sprint("generated ", seed), g.log)
	}
}
