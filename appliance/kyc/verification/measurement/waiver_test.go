package measurement

import (
	"testing"

	"gatehouse/appliance/kyc/policy/ruleset"
	"gatehouse/engine"
)

func TestOnlyTheSpecimenCheckIsWaived(t *testing.T) {
	var signals []engine.Signal
	for _, s := range ruleset.Signals() {
		signals = append(signals, engine.Signal{Name: s.Name, Status: engine.Failed})
	}
	if !waiveSpecimen(signals) {
		t.Fatal("nothing was waived")
	}
	for _, s := range signals {
		if want := s.Name == ruleset.NotSpecimen || s.Name == ruleset.NotSampleName; (s.Status == engine.Passed) != want || (s.Note != "") != want {
			t.Errorf("%+v", s)
		}
	}
	if waiveSpecimen([]engine.Signal{{Name: ruleset.NotSpecimen, Status: engine.Passed}}) {
		t.Error("a check that passed counts as waived")
	}
}
