package ruleset

import (
	"errors"
	"slices"
	"strings"
	"testing"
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
		if rating, why := risk.Rate(c.facts); rating != c.rating || !slices.Equal(why, c.why) {
			t.Errorf("%+v: %s %q", c.facts, rating, why)
		}
	}
	if risk.Months(HighRisk) != 6 || risk.Months(LowRisk) != 60 || len(risk.Sum()) == 0 {
		t.Errorf("%+v", risk)
	}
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
		if _, err := Compile([]byte(riskHead + section)); !errors.Is(err, ErrRules) || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v", section, err)
		}
	}
}
