package tiers_test

import (
	"testing"

	"gatehouse/cmd/eval/tiers"
)

func TestMostBytesLeaveTheNodesInAYear(t *testing.T) {
	got, err := tiers.Simulate(t.Context(), t.TempDir(), 26)
	t.Logf("%+v: %.1f %%", got, got.Left())
	if err != nil || got.Left() < 80 || got.Pictures == 0 {
		t.Errorf("%.1f %% have left: %v", got.Left(), err)
	}
}
