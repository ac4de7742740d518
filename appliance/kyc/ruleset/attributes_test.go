package ruleset_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"gatehouse/appliance/kyc/ruleset"
)

func holder(age int, documentType string) ruleset.Attributes {
	return ruleset.Attributes{Age: &age, Nationality: "AUT", Issuer: "DEU", DocumentType: documentType}
}

func TestRulesUseAttributes(t *testing.T) {
	for when, want := range map[string]string{
		`age < 21`:                      "review code",
		`age >= 21`:                     "",
		`nationality in ["AUT", "CHE"]`: "review code",
		`"DEU" != issuer`:               "",
		`issuer != nationality`:         "review code",
		`document_type == "passport" && passed("face.match")`: "review code",
	} {
		rules := compiled(t, "format: 1\nname: bank\nversion: 1\nextends: default\nrules: [{id: own, when: '"+when+
			"', outcome: review, reason: code, text: text}]")
		if got := reasons(decided(t, rules.WithAttributes(holder(20, "passport")), signals(nil))); got != want {
			t.Errorf("%s: %q, want %q", when, got, want)
		}
		if got := reasons(decided(t, rules, signals(nil))); got != "review unjudged" {
			t.Errorf("%s, of a document that was not read: %q", when, got)
		}
	}
}

func TestImpossibleAttributesAreRefused(t *testing.T) {
	for when, says := range map[string]string{
		`issuer == "DE"`:                "three letters",
		`nationality in ["AUT", "GER"]`: `"GER" is unknown`,
		`document_type != "pasport"`:    "must be one of passport",
		`age == "18"`:                   "no matching overload",
		`failed("DEU")`:                 "unknown signal",
	} {
		_, err := ruleset.Compile([]byte(document(when)))
		assert.ErrorIs(t, err, ruleset.ErrRules, when)
		assert.ErrorContains(t, err, says, when)
	}
}

func TestAdmission(t *testing.T) {
	none, twentyOne := 0, 21
	for name, c := range map[string]struct {
		by   ruleset.Admission
		of   ruleset.Attributes
		want string
	}{
		"of age":          {ruleset.Admission{}, holder(18, "passport"), ""},
		"a minor":         {ruleset.Admission{}, holder(17, "passport"), "review document.under_age"},
		"no known age":    {ruleset.Admission{}, ruleset.Attributes{DocumentType: "passport"}, "review document.under_age"},
		"no minimum":      {ruleset.Admission{MinimumAge: &none}, holder(3, "passport"), ""},
		"a higher one":    {ruleset.Admission{MinimumAge: &twentyOne}, holder(20, "passport"), "review document.under_age"},
		"a visa":          {ruleset.Admission{}, holder(30, "visa"), "retake document.not_taken"},
		"visas are taken": {ruleset.Admission{Accepts: func(kind, _ string) bool { return kind == "visa" }}, holder(30, "visa"), ""},
	} {
		p := &ruleset.Policy{Admission: c.by}
		if got := reasons(decided(t, standard(t), p.Reevaluate(signals(nil), c.of))); got != c.want {
			t.Errorf("%s: %q, want %q", name, got, c.want)
		}
	}
}

func TestExamplesHaveAttributes(t *testing.T) {
	const set = `format: 1
name: bank
version: 1
extends: default
rules:
  - {id: foreign, when: 'document_type == "identity_card" && issuer != "DEU"', outcome: review, reason: foreign, text: a foreign card}
cases:
  - {name: a foreign card, document_type: identity_card, issuer: AUT, outcome: review, reason: foreign}
  - {name: our card, document_type: identity_card, issuer: DEU, outcome: accepted}
  - {name: a child, age: 12, outcome: review, reason: document.under_age}
  - {name: a visa, document_type: visa, outcome: review, reason: document.not_taken}
`
	checked(t, set)
	for wrong, says := range map[string]string{"age: 40": `case "a child" is accepted`, "age: -1": "age must be 0 to 130",
		"nationality: Austria": "three letters"} {
		_, _, err := ruleset.Check(t.Context(), []byte(strings.Replace(set, "age: 12", wrong, 1)), thresholds(), ruleset.Admission{})
		assert.ErrorContains(t, err, says, wrong)
	}
}
