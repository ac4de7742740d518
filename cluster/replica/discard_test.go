package replica_test

import (
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/cluster/replica"
	"gatehouse/store/testwait"
)

func TestDiscardRemovesOnlyUnreferencedCopies(t *testing.T) {
	t.Parallel()
	var isReferenced atomic.Bool
	c := buildWith(t, 2, nil, func(c *replica.Config) { c.IsReferenced = func(string) bool { return isReferenced.Load() } })
	a, b := c.nodes[0], c.nodes[1]
	for _, referenced := range []bool{false, true} {
		isReferenced.Store(referenced)
		ref, err := a.put(random(100))
		require.NoError(t, err, "storing")
		require.NoError(t, a.Discard(ref.Name), "discarding")
		assert.False(t, a.whole(ref.Name), "the node's own copy")
		testwait.For(t, "the other node to keep only a referenced copy", func() bool { return b.whole(ref.Name) == referenced })
	}
}
