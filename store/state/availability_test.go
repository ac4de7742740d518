package state_test

import (
	"fmt"
	"testing"
	"time"

	"gatehouse/store/command"
	"gatehouse/store/state"
)

// probe returns a TICK at a time with the changes that the leader has seen.
func (w *world) probe(at int64, changes ...int64) *command.Command {
	c := w.command(command.Type_TICK, "", &command.Tick{Probe: &command.Probe{ChangesNs: changes}})
	w.now, c.ProposedAtNs = at, at
	return c
}

func TestAvailability(t *testing.T) {
	w := foundedAt(t, 5)
	start := w.now
	s := func(seconds int64) int64 { return start + seconds*int64(time.Second) }
	want := func(from, to int64, measured, down, longest time.Duration, outages int) {
		t.Helper()
		w.view(func(v *state.View) {
			want := state.Availability{Measured: measured * time.Second, Down: down * time.Second, Longest: longest * time.Second, Outages: outages}
			if got, err := v.Availability(s(from), s(to)); err != nil || got != want {
				t.Errorf("from %d to %d: got %+v, %v; want %+v", from, to, got, err, want)
			}
		})
	}
	w.ok(w.probe(s(5))) // the first start is no outage
	want(0, 9000, 0, 0, 0, 0)
	w.ok(w.probe(s(60), s(10)))
	w.ok(w.probe(s(120), s(1), s(90), s(93))) // another leader, after an election
	want(0, 9000, 110, 3, 3, 1)
	w.reopen()
	w.ok(w.probe(s(1000))) // stopped, and then sealed
	w.ok(w.tick(s(1030)))  // of a follower
	w.ok(w.probe(s(1060)))
	want(0, 9000, 1050, 943, 940, 2)
	w.ok(w.probe(s(1120), s(1100)))
	w.ok(w.probe(s(1110), s(1100)))          // a clock that is behind
	w.ok(w.probe(s(1130), s(1125), s(1121))) // not in order
	w.ok(w.probe(s(1200), s(1100)))
	want(0, 9000, 1190, 983, 980, 2)
	want(91, 130, 39, 12, 10, 2)
	want(500, 600, 100, 100, 100, 1)
	want(1100, 1200, 100, 0, 0, 0)
	w.clean()
}

func TestDecidedCasesAreTheLatest(t *testing.T) {
	w := foundedAt(t, 5)
	for i := range 3 {
		w.inReview(fmt.Sprint("ses_", i), triage(2, time.Hour))
	}
	for _, session := range []string{"ses_1", "ses_2", "ses_0"} {
		w.ok(w.claim(session, "cli_1"))
		w.ok(w.vote(session, "cli_1", state.Rejected))
	}
	w.ok(w.erase("sub_ses_2"))
	w.view(func(v *state.View) {
		if all, err := v.DecidedCases("ten_a"); err != nil || len(all) != 2 || all[0].Session != "ses_0" || all[1].Session != "ses_1" {
			t.Errorf("got %v, %v", all, err)
		}
	})
	w.clean()
}
