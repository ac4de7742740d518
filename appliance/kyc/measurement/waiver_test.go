package measurement

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"gatehouse/appliance/kyc/ruleset"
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
		want := s.Name == ruleset.NotSpecimen || s.Name == ruleset.NotSampleName
		assert.Equal(t, want, s.Status == engine.Passed, "Status == engine.Passed: %+v", s)
		assert.Equal(t, want, s.Note != "", "Note != : %+v", s)
	}
	if waiveSpecimen([]engine.Signal{{Name: ruleset.NotSpecimen, Status: engine.Passed}}) {
		t.Error("a check that passed counts as waived")
	}
}
