package state_test

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/store/state"
)

// Before version 5, the chip's slot is as unknown as it is to earlier releases. It is never asked for again.
func TestChipSlot(t *testing.T) {
	w := retaking(t, 4)
	w.refusedWith(w.evidence("ses_1", state.SlotChip, 1), state.TriesUsedUp)

	w = retaking(t, 5)
	w.ok(w.refused(state.SlotChip, 1, "unusable"))
	w.ok(w.submit("ses_1"))
	w.refusedWith(w.again(1, map[string]string{state.SlotChip: "retake"}), state.EvidenceMissing)
	w.ok(w.again(1, map[string]string{state.SlotSelfie: "retake"}))
	s := w.session("ses_1")
	e := state.EvidenceIn(s, state.SlotChip)
	require.NotNil(t, e, "EvidenceIn")
	assert.Empty(t, e.Refused, "Refused")
	assert.Len(t, state.Pictures(s.Evidence), 2, "Pictures")
	w.clean()
}
