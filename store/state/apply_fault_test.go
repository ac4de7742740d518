package state_test

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	bolt "go.etcd.io/bbolt"

	"gatehouse/store/command"
	"gatehouse/store/state"
)

// faulty applies a command whose rules must fail, as a cluster that agrees on the fault does.
func (w *world) faulty(c *command.Command) (*command.Answer, *state.Fault) {
	w.t.Helper()
	index, hash := w.s.Applied()
	entry := []state.Entry{w.entry(c)}
	_, err := w.s.Apply(entry)
	var f *state.Fault
	if !errors.As(err, &f) {
		w.t.Fatalf("%v: %v, want a fault", c.Type, err)
	}
	if i, h := w.s.Applied(); i != index || h != hash {
		w.t.Fatalf("entry %d was applied before its fault was accepted", i)
	}
	w.s.AcceptFault(f)
	answers, err := w.s.Apply(entry)
	must(w.t, err)
	return answers[0], f
}

// tamper changes the file behind the state's back.
func (w *world) tamper(do func(*bolt.Tx)) {
	w.t.Helper()
	must(w.t, w.s.Close())
	alter(w.t, w.path, do)
	var err error
	w.s, err = state.Open(w.path, false)
	must(w.t, err)
}

func (w *world) parked() (all string) {
	w.view(func(v *state.View) { all = fmt.Sprint(v.ParkedTasks(10)) })
	return all
}

func (w *world) isDue() (due bool) {
	w.view(func(v *state.View) { due = v.HasDueWork(w.now) })
	return due
}

func TestFaultRefusesTheCommand(t *testing.T) {
	for name, tc := range map[string]struct {
		spoil func(*testing.T, *bolt.Tx)
		cause string
	}{
		"an error": {func(t *testing.T, tx *bolt.Tx) { remove(t, tx, "sessions", k("ten_a", "ses_1")) }, "not found"},
		"a panic": {func(t *testing.T, tx *bolt.Tx) {
			change(t, tx, "cases", k("ten_a", "ses_1"), func(c *command.Case) { c.Triage = nil })
		}, "nil pointer"},
	} {
		t.Run(name, func(t *testing.T) {
			w := foundedAt(t, command.Version)
			w.inReview("ses_1", triage(1, time.Hour))
			w.ok(w.claim("ses_1", "cli_reviewer"))
			w.tamper(func(tx *bolt.Tx) { tc.spoil(t, tx) })
			before := rows(t, w)
			a, f := w.faulty(w.vote("ses_1", "cli_reviewer", state.Approved))
			if a.Refusal != string(state.Faulted) || !strings.Contains(f.Error(), tc.cause) {
				t.Errorf("answer %v, fault %v", a, f)
			}
			if l := w.decoded(a.Log, a.Seq); l.Action != "command.refused" || l.Reason != "fault" || strings.Contains(string(w.leaf(a.Log, a.Seq)), tc.cause) {
				t.Errorf("event %s", w.leaf(a.Log, a.Seq))
			}
			for table, after := range rows(t, w) {
				if after != before[table] && !slices.Contains([]string{"meta", "heads", "leaves", "hashes"}, table) {
					t.Errorf("the table %s has changed", table)
				}
			}
			w.reopen()
			w.decidedAs("ses_2", state.Approved)
			w.view(func(v *state.View) {
				r, err := v.Fault(f.Index)
				last, _ := v.LastFault()
				if err != nil || r.Digest != f.Digest || r.Type != command.Type_DECIDE_CASE || *last != *r {
					t.Errorf("record %+v, last %+v, %v", r, last, err)
				}
				if _, err := v.Fault(f.Index + 1); !errors.Is(err, state.ErrNotFound) {
					t.Errorf("the next entry: %v", err)
				}
			})
		})
	}
}

func TestDamageIsNoFault(t *testing.T) {
	for name, next := range map[string]func(*world) *command.Command{
		"in a command": func(w *world) *command.Command { return w.erase("sub_ses_1") },
		"in a TICK":    func(w *world) *command.Command { return w.tick(w.now + day) },
	} {
		t.Run(name, func(t *testing.T) {
			w := foundedAt(t, command.Version)
			w.collected("ses_1")
			w.tamper(func(tx *bolt.Tx) { must(t, tx.Bucket([]byte("sessions")).Put(k("ten_a", "ses_1"), []byte{0xff})) })
			assert.ErrorIs(t, w.s.Replay([]state.Entry{w.entry(next(w))}), state.ErrUnusable)
			if err := w.s.View(func(*state.View) error { return nil }); !errors.Is(err, state.ErrUnusable) {
				t.Errorf("it can still be read: %v", err)
			}
		})
	}
}

// More bad rows than one TICK looks at lie before the good ones.
func TestBadRowsBlockNobodyElse(t *testing.T) {
	const bad = 300
	w := foundedAt(t, command.Version)
	w.s.DisableSync()
	for i := range bad {
		w.decidedAs(fmt.Sprintf("ses_%03d", i), state.Rejected)
	}
	w.decidedAs("ses_good", state.Rejected)
	w.ok(w.create("ses_abandoned", "sub_ses_abandoned", ""))
	var subject []byte
	w.tamper(func(tx *bolt.Tx) {
		subject = slices.Clone(tx.Bucket([]byte("subjects")).Get(k("ten_a", "sub_ses_000")))
		for i := range bad {
			remove(t, tx, "subjects", k("ten_a", fmt.Sprintf("sub_ses_%03d", i)))
		}
	})
	pass := func(ns int64) (ticks int) {
		for w.now += ns; w.isDue() && ticks < 10; ticks++ {
			must(t, w.s.Replay([]state.Entry{w.entry(w.tick(w.now))}))
		}
		return ticks
	}
	from := w.size("ten_a")
	if n := pass(31 * day); n == 10 {
		t.Fatal("TICKs without end")
	}
	pass(day / 2)
	applicants := strings.Fields(w.lists()["applicants"])
	if len(applicants) != bad || slices.Contains(applicants, "ses_good") || w.session("ses_abandoned").State != state.Expired {
		t.Errorf("%d applicants are left; the abandoned session is %s", len(applicants), w.session("ses_abandoned").State)
	}
	if n := len(w.after(from, "command.refused")); n != bad || !strings.HasPrefix(w.parked(), "[face of ses_000 in ten_a face of ses_001") {
		t.Errorf("%d events; parked: %s", n, w.parked())
	}

	// A day later each is tried again, and one whose cause is gone succeeds.
	w.tamper(func(tx *bolt.Tx) { must(t, tx.Bucket([]byte("subjects")).Put(k("ten_a", "sub_ses_000"), subject)) })
	pass(day)
	if n := len(w.after(from, "command.refused")); n != 2*bad-1 || !strings.HasPrefix(w.parked(), "[face of ses_001") {
		t.Errorf("%d events; parked: %s", n, w.parked())
	}
}

// A failed task's partial changes are undone, and its erasure is not reported as done.
func TestParkedErasureIsNotFinished(t *testing.T) {
	w := foundedAt(t, command.Version)
	for i := range 5 {
		id := fmt.Sprint("ses_", i)
		w.ok(w.create(id, "sub_1", "regular"))
		w.ok(w.evidence(id, "selfie", 1))
	}
	w.days(1)
	w.s.SetBudget(16)
	w.ok(w.erase("sub_1"))
	w.tamper(func(tx *bolt.Tx) { remove(t, tx, "sessions", k("ten_a", "ses_3")) })
	a, _ := w.faulty(w.tick(w.now + 1))
	if a.Refusal != "" || len(a.Blobs)+len(a.Sessions) > 0 || len(w.session("ses_2").Evidence) != 1 {
		t.Errorf("answer %v, session %v", a, w.session("ses_2"))
	}
	w.view(func(v *state.View) {
		if u, err := v.Subject("ten_a", "sub_1"); err != nil || !v.IsErasureInProgress(u) {
			t.Errorf("the erasure counts as done: %v", err)
		}
	})
	if got := w.parked(); got != "[erase of sub_1 in ten_a]" || w.isDue() {
		t.Errorf("parked: %s; due: %v", got, w.isDue())
	}
}
