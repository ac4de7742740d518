package grey

import (
	"slices"
	"testing"
)

func TestLevelAtRankAgreesWithSorting(t *testing.T) {
	g := Image{4, 2, []byte{255, 7, 0, 7, 200, 0, 255, 8}}
	for rank, want := range slices.Sorted(slices.Values(g.Pix)) {
		if got := g.LevelAtRank(rank); got != int(want) {
			t.Errorf("rank %d: got %d, want %d", rank, got, want)
		}
	}
}
