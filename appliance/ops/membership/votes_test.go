package membership_test

import (
	"errors"
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"

	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/ops/membership"
	"gatehouse/cluster"
	"gatehouse/cluster/pki"
	"gatehouse/store/command"
	"gatehouse/store/testtier"
	"gatehouse/store/testwait"
)

// The number of voters is odd: of two nodes one votes, of three all.
func TestAnOddNumberVotes(t *testing.T) {
	t.Parallel()
	h := founded(t)
	a := h.nodes[0]
	h.join(t, "b", "")
	a.afterPolls(t, 3)
	joined := a.Polls()
	h.join(t, "c", "")
	testwait.For(t, "another voter", func() bool { return len(a.voters(t)) > 1 })
	if polls := a.Polls() - joined; polls < membership.StablePolls-1 { // the last poll may not be complete
		t.Errorf("%v vote %d polls after the third node joined", a.voters(t), polls)
	}
	testwait.For(t, "all three vote", func() bool { return len(a.voters(t)) == 3 })
	if _, err := a.NextVersion(t.Context()); err != nil {
		t.Error(err)
	}
}

// While a voter is down, no other node is promoted.
func TestNoVoteWhileOneIsAway(t *testing.T) {
	t.Parallel()
	h := three(t)
	away := h.others(t)[0]
	away.stop()
	h.join(t, "d", "")
	h.join(t, "e", "")
	testwait.For(t, "the leader sees it", func() bool { return !h.lead(t).IsUp(away.id) })
	h.lead(t).afterPolls(t, membership.StablePolls+2)
	if v := h.lead(t).voters(t); len(v) != 3 {
		t.Fatalf("%v vote", v)
	}
	away.open(t, cluster.Restart)
	away.run()
	testwait.For(t, "five vote", func() bool { return len(h.lead(t).voters(t)) == 5 })
}

// A replacement node takes over the vote of a node that is permanently down.
func TestReplace(t *testing.T) {
	t.Parallel()
	h := three(t)
	lost := h.others(t)[0]
	lost.stop()
	testwait.For(t, "the leader sees it", func() bool { return !h.lead(t).IsUp(lost.id) })
	if _, err := h.lead(t).Invite(t.Context(), access.Caller{}, "nobody", false); !errors.Is(err, problem.New(problem.NotFound, "")) {
		t.Errorf("a node takes the place of nobody: %v", err)
	}
	d := h.join(t, "d", lost.name) // by its name
	testwait.For(t, "the new one votes, the lost one is gone", func() bool {
		leader := h.lead(t)
		v := leader.voters(t)
		return len(v) == 3 && slices.Contains(v, d.id) && !slices.Contains(h.servers(t), lost.id)
	})
	if err := h.lead(t).Directory.Admit(lost.id, [32]byte{}); err == nil {
		t.Error("the lost one is let in")
	}
	o := h.lead(t).overview(t)
	assert.Len(t, o.Members, 3, "Members")
	assert.True(t, o.Quorum, "Quorum")
}

// A replacement may reuse the lost node's name and address. The lost node is removed first, but not while it
// responds, nor for a node that would be refused.
func TestReplaceUnderTheSameName(t *testing.T) {
	t.Parallel()
	h := three(t)
	lost := h.others(t)[0]
	token, d := h.lead(t).invited(t, lost.name), h.applicant(t, lost.name)
	apply := func(why string) {
		t.Helper()
		_, err := membership.Join(t.Context(), token, d.JoinRequest)
		refused(t, err, why)
		assert.Len(t, h.lead(t).overview(t).Members, 3, "Members")
	}
	apply("still answers")
	lost.stop()
	testwait.For(t, "the leader sees it", func() bool { return !h.lead(t).IsUp(lost.id) })
	d.Address = h.lead(t).address
	apply("already has the address")
	d.Address, d.Commands = lost.address, command.Version-1
	apply("version")
	d.address, d.Commands = lost.address, command.Version
	n := h.enter(t, d, token)
	testwait.For(t, "the new one votes", func() bool { return slices.Contains(h.lead(t).voters(t), n.id) })
	if s := h.servers(t); len(s) != 3 || slices.Contains(s, lost.id) {
		t.Errorf("the servers are %v", s)
	}
	if err := h.lead(t).Directory.Admit(lost.id, pki.Fingerprint(lost.identity.Leaf())); err == nil {
		t.Error("the lost one is let in")
	}
}

// If a leader stops after promoting the new node, the next leader completes the replacement.
func TestReplaceGoesOn(t *testing.T) {
	t.Parallel()
	h := three(t)
	lost := h.others(t)[0]
	lost.stop()
	testwait.For(t, "the leader sees it", func() bool { return !h.lead(t).IsUp(lost.id) })
	d := h.join(t, "d", lost.name)
	testwait.For(t, "it has a vote", func() bool { return h.lead(t).raft.Promote(t.Context(), d.id) == nil })
	testwait.For(t, "the lost one is gone", func() bool { return !slices.Contains(h.servers(t), lost.id) })
	if v := h.lead(t).voters(t); len(v) != 3 || !slices.Contains(v, d.id) {
		t.Errorf("%v vote", v)
	}
}

// A node was down while a replacement joined and became leader. It learns of the new leader from the peers
// that it knows, instead of rejecting it.
func TestAwayWhileAnotherCameToLead(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	h := three(t)
	leader, others := h.lead(t), h.others(t)
	away, replaced := others[0], others[1]
	away.stop()
	testwait.For(t, "the leader sees it", func() bool { return !leader.IsUp(away.id) })
	d := h.join(t, "d", replaced.name)
	testwait.For(t, "the new one leads", func() bool {
		if !slices.Contains(leader.voters(t), d.id) || slices.Contains(leader.voters(t), replaced.id) {
			return false
		}
		if !d.raft.IsLeader() {
			_ = leader.raft.TransferLeadership(t.Context(), d.id)
		}
		return d.raft.IsLeader()
	})
	replaced.stop()
	leader.afterPolls(t, 10) // until then, the old leader may still reach it with the new member list
	away.open(t, cluster.Restart)
	away.run()
	testwait.For(t, "it follows the new one", func() bool {
		return away.raft.Status().Leader == d.id && d.IsUp(away.id) && away.Directory.Name(d.id) == "d"
	})
	must(t, away.raft.WaitReady(t.Context()))
}

// A leader that is removed transfers leadership first, and learns that it is no longer a member.
func TestRemoveTheLeader(t *testing.T) {
	t.Parallel()
	h := three(t)
	leader := h.lead(t)
	by := h.others(t)[0]
	must(t, by.Remove(t.Context(), access.Caller{}, leader.id, false))
	testwait.For(t, "another one leads, without it", func() bool {
		now, err := by.raft.Servers()
		must(t, err)
		return by.raft.Status().Leader != leader.id && by.raft.Status().Leader != "" &&
			!slices.Contains(now, cluster.Server{ID: leader.id, Voter: true}) && len(now) == 2
	})
	must(t, by.raft.WaitReady(t.Context()))
	if err := leader.CheckMember(); !errors.Is(err, membership.ErrRemoved) {
		t.Errorf("the removed one: %v", err)
	}
	if err := leader.Announce(t.Context()); !errors.Is(err, membership.ErrRemoved) {
		t.Errorf("the removed one: %v", err)
	}
	// Of the two that are left one may be removed, and then no other.
	last := h.nodes[slices.IndexFunc(h.nodes, func(n *node) bool { return n != by && n != leader })]
	must(t, by.Remove(t.Context(), access.Caller{}, last.id, false))
	testwait.For(t, "one is left", func() bool { return len(by.overview(t).Members) == 1 })
	if err := by.Remove(t.Context(), access.Caller{}, by.id, false); err == nil {
		t.Error("the last one was removed")
	}
}

// Without a majority nobody is removed.
func TestRemoveNeedsAMajority(t *testing.T) {
	t.Parallel()
	h := three(t)
	others := h.others(t)
	others[0].stop()
	leader := h.lead(t)
	testwait.For(t, "the leader sees it", func() bool { return !leader.IsUp(others[0].id) })
	if err := leader.Remove(t.Context(), access.Caller{}, others[1].id, false); !errors.Is(err, problem.New(problem.ClusterState, "")) {
		t.Errorf("one of two that answer was removed: %v", err)
	}
	if err := leader.Remove(t.Context(), access.Caller{}, others[0].id, false); err != nil {
		t.Errorf("the one that is away: %v", err)
	}
}
