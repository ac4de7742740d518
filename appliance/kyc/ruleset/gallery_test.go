package ruleset_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/kyc/ruleset"
	"gatehouse/engine"
)

// A blocklist match is escalated to compliance; a duplicate is not.
func TestBlockedFaceIsEscalated(t *testing.T) {
	for name, want := range map[string]struct {
		code     string
		escalate bool
	}{ruleset.NotListed: {"blocklist.face", true}, ruleset.Unique: {"duplicate.face", false}} {
		d := decided(t, standard(t), signals(map[string]engine.Status{name: engine.Failed}))
		require.Len(t, d.Reasons, 1, "%s: Reasons", name)
		assert.Equal(t, want.code, d.Reasons[0].Code, "%s: Reasons[0].Code", name)
		assert.Equal(t, want.escalate, d.Reasons[0].Escalate, "%s: Reasons[0].Escalate", name)
		assert.Equal(t, ruleset.Review, d.Outcome, "%s: Outcome", name)
	}
}

// Without a gallery, its signals are not required, and all other rules still apply.
func TestAlone(t *testing.T) {
	rules := standard(t)
	alone := rules.WithoutGallery()
	if name, _, _ := strings.Cut(alone.Version(), "/"); name != "default-alone" || alone.Version() == rules.Version() {
		t.Errorf("%s, the set is %s", alone.Version(), rules.Version())
	}
	without := map[string]engine.Status{ruleset.Unique: "", ruleset.NotListed: ""}
	if d := decided(t, alone, signals(without)); d.Outcome != ruleset.Accepted || d.RuleSet.String() != alone.Version() {
		t.Errorf("alone: %+v", d)
	}
	if d := decided(t, rules, signals(without)); d.Outcome != ruleset.Review || len(d.Reasons) != 2 || d.RuleSet.String() != rules.Version() {
		t.Errorf("with a gallery that is not asked: %+v", d)
	}
	for _, n := range needed {
		if n == ruleset.Unique || n == ruleset.NotListed {
			continue
		}
		for _, status := range []engine.Status{"", engine.Unavailable, engine.Failed} {
			without[n] = status
			if d := decided(t, alone, signals(without)); d.Outcome == ruleset.Accepted {
				t.Errorf("alone, %s %q: accepted", n, status)
			}
			delete(without, n)
		}
	}
}
