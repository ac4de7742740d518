package ruleset_test

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"gatehouse/appliance/kyc/ruleset"
	"gatehouse/engine"
	"gatehouse/store/state"
)

// doubtedByStarter returns the signals of a selfie to which the starter pack has given the lowest score.
func doubtedByStarter(alsoFailed ...string) []engine.Signal {
	all := failing(alsoFailed...)
	for i, signal := range all {
		switch signal.Name {
		case ruleset.NoAttack:
			all[i] = engine.Signal{Name: signal.Name, Status: engine.Unavailable, Note: ruleset.AttackUnknown}
		case ruleset.Liveness:
			all[i] = engine.Signal{Name: signal.Name, Status: engine.Failed, Value: new(0.0)}
		}
	}
	return all
}

func TestStarterIsOnlyADoubtUnderEverySet(t *testing.T) {
	sets := map[string]*ruleset.Rules{
		"default":          standard(t),
		"copied":           copiedSet(t),
		"without liveness": compiled(t, document(`failed("face.match")`)),
	}
	for _, when := range []string{`!passed("selfie.no_attack")`, `value("selfie.no_attack") < 0.3`, `value("selfie.liveness") < 0.3`} {
		rule := `{id: own, when: '` + when + `', outcome: rejected, reason: liveness.attack, text: an attack}`
		sets[when] = compiled(t, `{format: 1, name: bank, version: "1", extends: default, rules: [`+rule+`]}`)
	}

	for name, set := range sets {
		for _, kind := range []string{state.KindIdentity, state.KindReauthentication} {
			decision := decided(t, set.ForKind(kind), doubtedByStarter())
			assert.Equal(t, ruleset.Review, decision.Outcome, "%s, %s: outcome", name, kind)
			assert.Equal(t, "retake liveness.doubtful", reasons(decision), "%s, %s: reasons", name, kind)
		}
	}
}

func TestStarterExcusesNoOtherCheck(t *testing.T) {
	decision := decided(t, standard(t), doubtedByStarter(ruleset.Unexpired))
	assert.Equal(t, "no document.expired, retake liveness.doubtful", reasons(decision), "reasons")
}
