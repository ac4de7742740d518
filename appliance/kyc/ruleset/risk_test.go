package ruleset

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

const riskHead = "format: 1\nname: bank\nversion: '1'\nextends: default\nrisk:\n"

func TestRisk(t *testing.T) {
	rules, err := Compile([]byte(riskHead + `  review_months: {high: 6}
  rules:
    - {rating: medium, when: 'nationality in ["PAN", "VUT"]', text: country}
    - {rating: high, when: 'metadata.product == "private banking" && branch != "north"', text: product}
`))
	if err != nil {
		t.Fatal(err)
	}
	risk, private := rules.Risk(), map[string]string{"product": "private banking"}
	for _, c := range []struct {
		facts  RiskFacts
		rating string
		why    []string
	}{
		{RiskFacts{}, LowRisk, nil},
		{RiskFacts{Attributes: Attributes{Nationality: "PAN"}}, MediumRisk, []string{"country"}},
		{RiskFacts{Attributes: Attributes{Nationality: "PAN"}, Metadata: private}, HighRisk, []string{"product"}},
		{RiskFacts{Metadata: private, Branch: "north"}, LowRisk, nil},
		{RiskFacts{Metadata: private, PEP: true}, HighRisk, []string{"politically exposed person", "product"}},
	} {
		rating, why := risk.Rate(c.facts)
		assert.Equal(t, c.rating, rating, "%+v: rating", c.facts)
		assert.Equal(t, c.why, why, "%+v: why", c.facts)
	}
	assert.Equal(t, 6, risk.Months(HighRisk), "Months")
	assert.Equal(t, 60, risk.Months(LowRisk), "Months")
	assert.NotEmpty(t, risk.Sum(), "Sum")
}

func TestRiskMistakes(t *testing.T) {
	for section, want := range map[string]string{
		`  rules: [{rating: high, when: 'nationality == "IRA"', text: a}]`: "three letters of the country",
		`  rules: [{rating: high, when: 'score < 50', text: a}]`:           "it can use nationality",
		`  rules: [{rating: low, when: 'true', text: a}]`:                  "medium or high",
		`  rules: [{rating: high, when: 'true'}]`:                          "needs a text",
		`  review_months: {high: 0}`:                                       "1 to 120 months",
		`  review_months: {low: 6}`:                                        "less often",
	} {
		_, err := Compile([]byte(riskHead + section))
		assert.ErrorIs(t, err, ErrRules, section)
		assert.ErrorContains(t, err, want, section)
	}
}
