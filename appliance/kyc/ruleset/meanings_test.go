package ruleset_test

import (
	"testing"

	"gatehouse/appliance/kyc/ruleset"
)

func TestEverySignalHasAMeaning(t *testing.T) {
	meanings := ruleset.Meanings()
	for _, s := range ruleset.Signals() {
		if meanings[s.Name] == "" {
			t.Errorf("the manual would lack %s: add it to Meanings", s.Name)
		}
		delete(meanings, s.Name)
	}
	for name := range meanings {
		t.Errorf("%s has a meaning, but is not among the Signals", name)
	}
}
