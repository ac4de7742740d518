package appliance

import "testing"

func TestGCPercent(t *testing.T) {
	t.Parallel()
	for live, want := range map[uint64]int{0: 100, 100 << 20: 100, 256 << 20: 50, 512 << 20: 25, 20 << 30: 15} {
		if got := gcPercent(live); got != want {
			t.Errorf("%d MiB: %d %%, want %d %%", live>>20, got, want)
		}
	}
}
