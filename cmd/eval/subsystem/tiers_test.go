package subsystem

import (
	"testing"
)

func TestMostBytesLeaveTheNodesInAYear(t *testing.T) {
	got, err := simulateYear(t.Context(), t.TempDir(), 26)
	t.Logf("%+v: %.1f %%", got, got.Left())
	if err != nil || got.Left() < 80 || got.Pictures == 0 {
		t.Errorf("%.1f %% have left: %v", got.Left(), err)
	}
}
