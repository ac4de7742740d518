package wording_test

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"gatehouse/appliance/kyc/measurement"
	"gatehouse/appliance/kyc/review/wording"
	"gatehouse/engine/chip"
)

func TestCaseAndReportNameTheProofOfAChip(t *testing.T) {
	for proof, want := range map[chip.Proof]string{
		chip.ActiveAuthentication: "Active authentication",
		chip.ChipAuthentication:   "Chip authentication",
		chip.PACECAM:              "PACE-CAM",
	} {
		facts := wording.Chip(&measurement.ChipReport{Status: chip.Authentic, Clone: chip.CloneExcluded, Proof: proof})
		assert.Contains(t, facts, wording.Fact{Name: "Proof", Value: want})
	}
}
