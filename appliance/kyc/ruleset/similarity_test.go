package ruleset_test

import (
	"slices"
	"testing"

	"gatehouse/appliance/kyc/ruleset"
)

func TestSimilarityRules(t *testing.T) {
	r, err := ruleset.Compile([]byte(`format: 1
name: own
version: "1"
extends: default
rules:
  - {id: raw, when: 'passed("face.match") && value("face.match") < 0.6', outcome: review, reason: own.raw, text: low}
  - {id: any, when: 'available.exists(s, value(s) < 0.0)', outcome: review, reason: own.any, text: negative}
  - {id: other, when: 'passed("face.match") && value("` + ruleset.EyeDistance + `") < 60.0', outcome: review, reason: own.other, text: small}
`))
	if err != nil {
		t.Fatal(err)
	}
	if got := r.SimilarityRules(); !slices.Equal(got, []string{"raw", "any"}) {
		t.Errorf("got %v", got)
	}
}
