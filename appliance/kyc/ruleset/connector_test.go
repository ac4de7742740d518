package ruleset_test

import (
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/kyc/ruleset"
	"gatehouse/engine"
)

const creditRules = `{format: 1, name: bank, version: "1", extends: default, rules: [
  {id: blocked, when: 'failed("connector.credit")', outcome: rejected, reason: credit.blocked, text: blocked},
  {id: low, when: 'passed("connector.credit") && value("connector.credit") < 500', outcome: review, reason: credit.low, text: low}],
 cases: [
  {name: good, signals: {connector.credit: 700}, outcome: accepted},
  {name: low, signals: {connector.credit: 400}, outcome: review, reason: credit.low},
  {name: no score, signals: {connector.credit: passed}, outcome: review, reason: unjudged},
  {name: own rule, signals: {connector.credit: failed}, outcome: rejected, reason: credit.blocked},
  {name: silent, signals: {connector.credit: unavailable}, outcome: review, reason: connector.unavailable},
  {name: no rule, signals: {connector.credit: 700, connector.registry: failed}, outcome: review, reason: connector.failed}]}`

func TestConnectorsInRules(t *testing.T) {
	thresholds := ruleset.Thresholds{ruleset.PossibleFace: 0.3, ruleset.Match: 0.4, ruleset.NoAttack: 0.3, ruleset.Liveness: 0.6}
	r, _, err := ruleset.Check(t.Context(), []byte(creditRules), thresholds, ruleset.Admission{})
	if err != nil {
		t.Fatal(err)
	}
	// The settings have lost "credit", and have gained "registry" after the connectors were asked.
	p := ruleset.Policy{Rules: r, Connectors: []string{"registry"}}
	all := p.WithConnectorAnswers(nil, []engine.Signal{{Name: "connector.credit", Status: engine.Passed}}, "")
	require.Len(t, all, 2, "WithConnectorAnswers")
	assert.Equal(t, engine.Unavailable, all[0].Status, "WithConnectorAnswers[0].Status: %+v", all)
	assert.Equal(t, engine.Unavailable, all[1].Status, "WithConnectorAnswers[1].Status: %+v", all)
}

// The manual's rules pass their own cases, and an answer without a score is explained.
func TestConnectorManual(t *testing.T) {
	page, err := os.ReadFile("../../../docs/reference/session-details.md")
	if err != nil {
		t.Fatal(err)
	}
	_, text, _ := strings.Cut(string(page), "### Rules with a connector")
	_, text, _ = strings.Cut(text, "\n```yaml\n")
	text, _, _ = strings.Cut(text, "```")
	thresholds := ruleset.Thresholds{ruleset.PossibleFace: 0.3, ruleset.Match: 0.4, ruleset.NoAttack: 0.3, ruleset.Liveness: 0.6}
	r, _, err := ruleset.Check(t.Context(), []byte(text), thresholds, ruleset.Admission{})
	if err != nil {
		t.Fatal(err)
	}
	d, err := r.Decide(t.Context(), []engine.Signal{{Name: "connector.credit", Status: engine.Passed}, {Name: "connector.registry", Status: engine.Failed}})
	got := fmt.Sprint(d.Reasons)
	require.NoError(t, err, "%s", got)
	assert.Contains(t, got, "the score of the connector credit, which gave none")
	assert.NotContains(t, d.Reasons[0].Customer, "picture")
}
