package policy_test

import (
	"testing"

	"gatehouse/appliance/kyc/policy"
	"gatehouse/appliance/kyc/ruleset"
)

// TestEverySettingHasAField makes sure that the form, from which the descriptions come, is complete.
func TestEverySettingIsDescribed(t *testing.T) {
	rules, err := ruleset.Default()
	if err != nil {
		t.Fatal(err)
	}
	all, err := policy.Describe(models(), rules)
	if err != nil || len(all) != len(newForm(t)) {
		t.Fatalf("%d settings: %v", len(all), err)
	}
	for _, s := range all {
		if s.Default == "" || s.Values == "" && s.Type != "boolean" {
			t.Errorf("the manual would lack the default or the range of %s: add it to allowedValues", s.Name)
		}
	}
}
