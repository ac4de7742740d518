package session

import (
	"testing"

	"gatehouse/engine/chip"
	"gatehouse/engine/picture"
	"gatehouse/store/state"
)

// The table of slots cannot import the engine's limits, so this test keeps them in step.
func TestSlotLimits(t *testing.T) {
	if got, want := state.LookupSlot(state.SlotFront).MaxBytes, int64(picture.DefaultLimits().Bytes); got != want {
		t.Errorf("a picture may have %d bytes, but the engine decodes %d", got, want)
	}
	if got := state.LookupSlot(state.SlotChip).MaxBytes; got <= chip.MaxSize {
		t.Errorf("%d bytes do not fit the archive of the largest chip", got)
	}
}
