package membership_test

import (
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/base/access"
	"gatehouse/appliance/ops/membership"
	"gatehouse/store/testtier"
	"gatehouse/store/testwait"
)

// stopOnceRemoved stops a node as soon as the successor knows of its removal, and checks that the successor can go on alone.
func stopOnceRemoved(t *testing.T, old, successor *node) {
	t.Helper()
	testwait.For(t, "the removal", func() bool { return len(successor.overview(t).Members) == 1 })
	if slices.Contains(successor.voters(t), old.id) {
		t.Fatal("the removed node still has a vote, which the other needs for a majority")
	}
	old.stop()
	testwait.For(t, "the successor to lead alone", func() bool { return len(ids(t, successor, false)) == 1 && successor.raft.Read(t.Context()) == nil })
}

// A removed node exits at once. The other of two voters goes on, whichever of them leads or is asked.
func TestRemoveOneOfTwoVoters(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	for name, c := range map[string]struct{ removed, asked int }{
		"the leader, by itself": {0, 0}, "the leader, by the follower": {0, 1}, "the follower, by the leader": {1, 0}, "the follower, by itself": {1, 1},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			h := founded(t)
			a, b := h.nodes[0], h.join(t, "b", "")
			testwait.For(t, "two voters", func() bool { return h.lead(t).raft.Promote(t.Context(), b.id) == nil })
			testwait.For(t, "both to know it", func() bool { return len(b.voters(t)) == 2 && a.IsUp(b.id) && b.IsUp(a.id) })
			old, successor := h.nodes[c.removed], h.nodes[1-c.removed]
			testwait.For(t, "the request to succeed", func() bool { // an election may get in the way
				return h.nodes[c.asked].Remove(t.Context(), access.Caller{}, old.id, false) == nil || len(successor.overview(t).Members) == 1
			})
			stopOnceRemoved(t, old, successor)
		})
	}
}

func TestReplaceTheOnlyVoter(t *testing.T) {
	t.Parallel()
	h := founded(t)
	successor := h.join(t, "b", "a")
	testwait.For(t, "its vote", func() bool { return slices.Contains(successor.voters(t), successor.id) })
	stopOnceRemoved(t, h.nodes[0], successor)
}

// A node is not removed with the last copy of a picture, unless the administrator accepts that.
func TestRemoveNamesLastCopies(t *testing.T) {
	t.Parallel()
	h := founded(t)
	a, b := h.nodes[0], h.join(t, "b", "")
	h.lastCopies.Store(7)
	testwait.For(t, "it to answer", func() bool { return a.IsUp(b.id) })
	err := a.Remove(t.Context(), access.Caller{}, "b", false)
	require.ErrorContains(t, err, "b has the last copy of pictures that no other reachable node has (7)")
	require.Len(t, a.overview(t).Members, 2, "members after the refusal")
	require.NoError(t, a.Remove(t.Context(), access.Caller{}, "b", true))
	require.Len(t, a.overview(t).Members, 1, "members after the loss was accepted")
}

// A replacement votes while it lacks pictures. The node that alone has them stays without a vote until they are copied.
func TestReplacedNodeStaysForItsPictures(t *testing.T) {
	t.Parallel()
	h := founded(t)
	a, b := h.nodes[0], h.join(t, "b", "a")
	b.says.Store(&membership.Report{Workers: 1, Missing: 84, CopyTime: 3 * time.Hour})
	testwait.For(t, "the only vote to be the new node's", func() bool { return slices.Equal(b.voters(t), []string{b.id}) })
	b.afterPolls(t, 2)

	var causes []string
	for _, p := range b.overview(t).Problems(nil) {
		causes = append(causes, p.Cause)
	}
	assert.ElementsMatch(t, []string{"a has been replaced. It is removed once another node has every picture.",
		"b lacks 84 pictures, and will have copied them in about 3 h."}, causes, "the problems")

	b.says.Store(nil)
	stopOnceRemoved(t, a, b)
}
