package document

import (
	"slices"
	"testing"
)

func TestLevelAtRankAgreesWithSorting(t *testing.T) {
	g := greyImage{4, 2, []byte{255, 7, 0, 7, 200, 0, 255, 8}}
	for rank, want := range slices.Sorted(slices.Values(g.px)) {
		if got := g.levelAtRank(rank); got != int(want) {
			t.Errorf("rank %d: got %d, want %d", rank, got, want)
		}
	}
}
