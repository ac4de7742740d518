package ruleset_test

import (
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"

	"gatehouse/appliance/kyc/ruleset"
	"gatehouse/engine"
)

func TestUnusableSelfieGetsOnlyItsOwnRetake(t *testing.T) {
	for name, rules := range map[string]*ruleset.Rules{"default": standard(t), "copied": copiedSet(t), "without any rule": compiled(t, bands)} {
		for i, code := range []string{"not_human", "grey", "mask", "dark_glasses", "turned"} {
			all := signals(map[string]engine.Status{ruleset.NoAttack: engine.Unavailable, ruleset.Liveness: engine.Unavailable,
				ruleset.PossibleFace: engine.Unavailable, ruleset.Match: engine.Unavailable})
			all = append([]engine.Signal{{Name: ruleset.VisibilitySignals()[i], Status: engine.Failed}}, slices.DeleteFunc(all, func(s engine.Signal) bool {
				return s.Name == ruleset.VisibilitySignals()[i]
			})...)
			assert.Equal(t, "retake selfie."+code, reasons(decided(t, rules, all)), "%s: reasons", name)
		}
	}
}

func TestMinorsPortraitIsReviewed(t *testing.T) {
	minor := engine.Signal{Name: ruleset.AdultPortrait, Status: engine.Failed}
	for name, rules := range map[string]*ruleset.Rules{"default": standard(t), "copied": copiedSet(t)} {
		stranger := signals(map[string]engine.Status{ruleset.PossibleFace: engine.Failed, ruleset.Match: engine.Failed})
		if d := decided(t, rules, stranger); d.Outcome != ruleset.Rejected {
			t.Errorf("%s, an adult: %s", name, reasons(d))
		}
		if d := decided(t, rules, append(stranger, minor)); d.Outcome != ruleset.Review || d.Reasons[0].Code != "match.minor" {
			t.Errorf("%s, a minor: %s", name, reasons(d))
		}
		expired := signals(map[string]engine.Status{ruleset.PossibleFace: engine.Failed, ruleset.Match: engine.Failed, ruleset.Unexpired: engine.Failed})
		if d := decided(t, rules, append(expired, minor)); d.Outcome != ruleset.Rejected {
			t.Errorf("%s, a minor's expired passport: %s", name, reasons(d))
		}
	}
}
