package ruleset_test

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/kyc/ruleset"
	"gatehouse/engine"
)

func alertSignals(categories ...string) []engine.Signal {
	all := signals(nil)
	for _, name := range append(categories, ruleset.NoHit) {
		all = append(all, engine.Signal{Name: name, Status: engine.Failed})
	}
	return all
}

func TestCategorySetsReasonAndPriority(t *testing.T) {
	standard, silent := compiled(t, string(ruleset.DefaultSource())), compiled(t, bands)
	strict := standard.WithUrgency(ruleset.Urgency{Reasons: map[string]ruleset.ReasonTriage{ruleset.HitReason: {Priority: 1, Second: true}}})
	for _, c := range []struct {
		failed   []string
		reason   string
		priority int
	}{
		{nil, ruleset.HitReason, 1},
		{[]string{ruleset.PEP}, ruleset.PEPReason, 3},
		{[]string{ruleset.PEP, ruleset.AdverseMedia}, ruleset.AdverseMediaReason, 2},
		{[]string{ruleset.PEP, ruleset.Sanctions}, ruleset.HitReason, 1},
		{[]string{ruleset.OwnList}, ruleset.HitReason, 1},
	} {
		d := decided(t, standard, alertSignals(c.failed...))
		require.Len(t, d.Reasons, 1, "%v: Reasons", c.failed)
		assert.Equal(t, c.reason, d.Reasons[0].Code, "%v: Reasons[0].Code", c.failed)
		assert.Equal(t, c.priority, d.Triage.Priority, "%v: Triage.Priority", c.failed)
		if d := decided(t, silent, alertSignals(c.failed...)); d.Outcome != ruleset.Review || !d.Triage.Escalate || d.Triage.Priority != c.priority {
			t.Errorf("%v, with a set that has no rule for it: %+v", c.failed, d)
		}
		if d := decided(t, strict, alertSignals(c.failed...)); !d.Triage.Second || d.Triage.Priority != 1 {
			t.Errorf("%v, with the tenant's triage of all hits: %+v", c.failed, d.Triage)
		}
	}
}

func TestRuleOnPEP(t *testing.T) {
	source := []byte(`format: 1
name: bank
version: "1"
extends: default
rules:
  - {id: bank.foreign_pep, when: 'failed("screening.pep") && nationality != "AUT"', outcome: review, reason: bank.foreign_pep, text: a foreign PEP}
cases:
  - {name: foreign, signals: {screening.pep: failed}, nationality: FRA, outcome: review, reason: bank.foreign_pep}
  - {name: alert, signals: {screening.pep: failed}, nationality: AUT, outcome: review, reason: screening.pep}
  - {name: accepted before, signals: {screening.pep: failed, screening.no_hit: passed}, nationality: AUT, outcome: accepted}
  - {name: as in 0.3.0, signals: {screening.no_hit: failed}, outcome: review, reason: screening.hit}
`)
	thresholds := ruleset.Thresholds{ruleset.PossibleFace: 0.3, ruleset.Match: 0.4, ruleset.NoAttack: 0.3, ruleset.Liveness: 0.6}
	_, _, err := ruleset.Check(t.Context(), source, thresholds, ruleset.Admission{})
	assert.NoError(t, err, "the set and its cases")
}
