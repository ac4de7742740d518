package ruleset_test

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"gatehouse/appliance/kyc/ruleset"
	"gatehouse/engine"
)

// No rule set approves a customer who was not screened at all; an outdated list is its own choice.
func TestUnscreenedIsNeverAccepted(t *testing.T) {
	lenient := compiled(t, bands)
	for note, want := range map[string]ruleset.Outcome{ruleset.NoName: ruleset.Review, ruleset.ListsUnloaded: ruleset.Review,
		"the list is old": ruleset.Accepted} {
		d := decided(t, lenient, append(signals(nil), engine.Signal{Name: ruleset.NoHit, Status: engine.Unavailable, Note: note}))
		assert.Equal(t, want, d.Outcome, "%s: Outcome", note)
		if want == ruleset.Review {
			assert.Equal(t, "screening.not_searched", d.Reasons[0].Code, "%s: Reasons[0].Code", note)
		}
	}
}
