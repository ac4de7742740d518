package cluster_test

import (
	"context"
	"errors"
	"testing"

	"github.com/stretchr/testify/assert"

	"gatehouse/cluster"
)

// A follower refuses every membership change as not being the leader.
func TestChangesAreForTheLeader(t *testing.T) {
	t.Parallel()
	c := three(t)
	leader := c.leader(t)
	follower := c.others(leader)[0].node
	for name, change := range map[string]func(context.Context, string) error{
		"add": follower.AddNonvoter, "promote": follower.Promote, "remove": follower.RemoveServer, "transfer": follower.TransferLeadership,
	} {
		assert.ErrorIs(t, change(t.Context(), leader.id), cluster.ErrNotLeader, name)
	}
	if err := follower.TransferLeadership(t.Context(), ""); !errors.Is(err, cluster.ErrNotLeader) {
		t.Errorf("transfer to any: %v", err)
	}
	c.same(t)
}
