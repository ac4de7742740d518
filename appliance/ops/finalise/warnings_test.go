package finalise

import (
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"

	"gatehouse/store/command"
)

func TestBranchesShareTheReadsOfThePreview(t *testing.T) {
	central := slices.Repeat([]*command.Client{{Roles: []string{"operator"}}}, 100)
	for branches, want := range map[int]int{0: 500, 20: 500, 200: 50, 5000: 10} {
		keys := slices.Repeat([]*command.Client{{Roles: []string{"operator"}, Branch: "north"}}, branches)
		assert.Equal(t, want, readsPerKey(slices.Concat(central, keys)), "the reads of each of %d keys", branches)
	}
}
