package cluster_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/cluster"
	"gatehouse/cluster/peer"
	"gatehouse/store/testwait"
)

func TestTransfer(t *testing.T) {
	t.Parallel()
	c := three(t)
	first := c.leader(t)
	require.NoError(t, first.node.TransferLeadership(t.Context(), ""))
	assert.NotEqual(t, first.id, c.leader(t).id, "the leader")
	c.propose(t, first)
	c.same(t)
}

func TestTransferIsRefused(t *testing.T) {
	t.Parallel()
	c := assemble(t, &threeNodes{hangable: true, hurried: hurried{patience: time.Minute}})
	leader := c.leader(t)
	target := c.others(leader)[0]
	assertRefused := func(id, what string) {
		assert.ErrorIs(t, leader.node.TransferLeadership(t.Context(), id), cluster.ErrNoSuccessor, what)
	}
	assertRefused(leader.id, "the leader itself")
	assertRefused("nod_unknown", "a stranger")

	resume := target.hang()
	defer resume()
	c.propose(t, leader)
	assertRefused(target.id, "a node whose disk hangs")
	resume()
	c.same(t)

	target.crash(t)
	target.port = nil
	assertRefused(target.id, "a dead node that has the whole log")
	assert.True(t, leader.node.IsLeader(), "the leader stays")
}

// leadAgain returns leadership to a node, and commits through it.
func (c *threeNodes) leadAgain(t *testing.T, s *seat) {
	t.Helper()
	testwait.For(t, "the former leader to lead again", func() bool {
		_ = c.leader(t).node.TransferLeadership(t.Context(), s.id) // refused until it has caught up
		return c.leader(t) == s
	})
	c.propose(t, s)
	c.same(t)
}

// The target has the whole log, but cannot store its new term.
func TestFailedTransferEndsTheTerm(t *testing.T) {
	t.Parallel()
	c := assemble(t, &threeNodes{hangable: true, hurried: hurried{patience: time.Minute}})
	old := c.leader(t)
	c.propose(t, old)
	c.same(t)
	target, term := c.others(old)[0], old.node.Status().Term
	resume := target.hang()
	defer resume()
	require.ErrorIs(t, old.node.TransferLeadership(t.Context(), target.id), cluster.ErrNotLeader)
	assert.Greater(t, c.leader(t).node.Status().Term, term, "the term")
	resume()
	c.leadAgain(t, old)
}

func TestResignWhileTheDiskHangs(t *testing.T) {
	t.Parallel()
	c := assemble(t, &threeNodes{hangable: true, hurried: hurried{patience: time.Minute}})
	old := c.leader(t)
	c.same(t)
	resume := old.hang()
	defer resume()
	stuck := make(chan error, 1)
	go func() {
		_, err := old.node.Propose(t.Context(), kilobyte())
		stuck <- err
	}()
	testwait.For(t, "the stall", func() bool { return old.node.StallDuration() > time.Second })
	old.node.Resign()
	assert.Equal(t, "follower", old.node.Status().Role, "the role, although Raft's main loop hangs")
	c.propose(t, c.leader(t))
	resume()
	assert.ErrorIs(t, <-stuck, cluster.ErrUnavailable, "the write that hung")
	c.leadAgain(t, old)
}

func TestCheckCommit(t *testing.T) {
	t.Parallel()
	c := assemble(t, &threeNodes{hangable: true, hurried: hurried{patience: patience}})
	leader := c.leader(t)
	c.same(t)
	const polls = 90
	before := leader.node.Status().Index
	for i := range polls {
		require.NoError(t, c.nodes[i%3].node.CheckCommit(t.Context()))
	}
	assert.Less(t, leader.node.Status().Index-before, uint64(polls/3), "entries that the polls have added")

	defer leader.hang()()
	follower := c.others(leader)[0].node
	testwait.For(t, "the check to fail", func() bool { return follower.CheckCommit(t.Context()) != nil })
	assert.NoError(t, follower.Read(t.Context()), "a read, which does not show the fault")
}

// Raft's connections outlive a certificate that the followers have begun to reject.
func TestLeaderThatNoFollowerReachesFailsItsProbe(t *testing.T) {
	t.Parallel()
	c := networked(t)
	leader := c.leader(t)
	rest := c.others(leader)
	c.network.link(rest[0].id, leader.id).refuse(peer.RPC)
	assert.NoError(t, leader.node.ProbeLeadership(t.Context()), "with one follower")
	c.network.link(rest[1].id, leader.id).refuse(peer.RPC)
	assert.ErrorIs(t, leader.node.ProbeLeadership(t.Context()), cluster.ErrUnavailable, "with none")
}
