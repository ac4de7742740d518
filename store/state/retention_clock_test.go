package state_test

import (
	"slices"
	"testing"
	"time"

	"gatehouse/store/command"
	"gatehouse/store/state"
)

// A clock that is a year ahead for some hours ends no legal hold. The hold ends on its real date.
func TestWrongClockEndsNoHold(t *testing.T) {
	w := foundedAt(t, command.Version)
	w.decidedAs("ses_1", state.Approved)
	w.ok(w.hold("sub_ses_1", w.now+10*day))
	w.days(3)
	right, before := w.now, w.size("ten_a")
	w.now += 365 * day
	for range 20 {
		w.now += int64(time.Hour)
		for due := true; due; w.view(func(v *state.View) { due = v.HasDueWork(w.now) }) {
			w.ok(w.tick(w.now))
		}
	}
	w.now = right
	w.days(5)
	refusedWith(t, w, w.erase("sub_ses_1"), state.OnHold, "ten_a")
	w.days(3)
	if got := w.after(before, "retention.hold.clear"); !slices.Equal(got, []string{"sub_ses_1"}) {
		t.Errorf("after its date, the log has %q", got)
	}
	w.clean()
}
