package measurement_test

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/kyc/measurement"
	"gatehouse/appliance/kyc/ruleset"
	"gatehouse/engine/enginetest"
	"gatehouse/store/state"
)

// The models take the portrait of a document for a print, which it is.
func TestDocumentInTheWrongSlotIsNoAttack(t *testing.T) {
	v := measurement.New(enginetest.Cached(t), rules(t), clock(today)).WithSpecimenWaiver()
	document, selfie := passport(t).jpeg, photo(t, "obama2")

	arrived, err := v.CheckSelfie(t.Context(), measurement.Evidence{Selfie: document})
	require.NoError(t, err, "checking the selfie on arrival")
	if !enginetest.Pack(t).IsStarter() { // that takes the portrait for a live face, so only the decision notices
		assert.Equal(t, measurement.SelfieCheck{Advice: "selfie.document", Judged: state.JudgedDoubt}, arrived, "what the customer is told")
	}

	swapped := verified(t, v, measurement.Evidence{Document: selfie, Selfie: document})
	assert.False(t, swapped.HasAttack, "whether swapped pictures are an attack")
	require.True(t, swapped.AsksForRetake(), "whether swapped pictures are asked for again; the reasons are %v", reasons(swapped))

	corrected := verified(t, v, measurement.Evidence{Document: document, Selfie: selfie, ReplacedSelfies: [][]byte{document, []byte("no picture")}})
	assert.Equal(t, ruleset.Accepted, corrected.Decision, "decision after the correction; the reasons are %v", reasons(corrected))
}
