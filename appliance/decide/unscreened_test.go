package decide_test

import (
	"testing"

	"gatehouse/appliance/decide"
	"gatehouse/engine"
)

// No rule set approves a customer who was not screened at all; an outdated list is its own choice.
func TestUnscreenedIsNeverAccepted(t *testing.T) {
	lenient := compiled(t, bands)
	for note, want := range map[string]decide.Outcome{decide.NoName: decide.Review, decide.ListsUnloaded: decide.Review, "the list is old": decide.Accepted} {
		d := decided(t, lenient, append(signals(nil), engine.Signal{Name: decide.NoHit, Status: engine.Unavailable, Note: note}))
		if d.Outcome != want || want == decide.Review && d.Reasons[0].Code != "screening.not_searched" {
			t.Errorf("%s: %+v", note, d)
		}
	}
}
