package membership_test

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"gatehouse/appliance/ops/membership"
	"gatehouse/cluster"
	"gatehouse/cluster/watch"
	"gatehouse/store/command"
	"gatehouse/store/testport"
	"gatehouse/store/testtier"
	"gatehouse/store/testwait"
)

// write commits some entries through the leader.
func (h *house) write(t testing.TB) {
	t.Helper()
	leader := h.lead(t)
	for range 20 {
		leader.mustPropose(t, command.Type_RECORD, nil, "node.start")
	}
}

// copied copies the node's directory, for a second process with the same identity.
func (n *node) copied(t testing.TB) *node {
	t.Helper()
	c := &node{house: n.house, id: n.id, name: n.name + "'", dir: filepath.Join(t.TempDir(), "copy"), address: testport.Reserve(t), keys: n.keys}
	must(t, os.CopyFS(c.dir, os.DirFS(n.dir)))
	return c
}

// again starts a node that was stopped.
func (n *node) again(t testing.TB) {
	t.Helper()
	n.open(t, cluster.Restart)
	n.run()
}

func (n *node) reads(t testing.TB) bool {
	ctx, cancel := context.WithTimeout(t.Context(), time.Second)
	defer cancel()
	return n.raft.Read(ctx) == nil
}

// Two of three nodes form a quorum, even if the lagging one has a new address that could not be committed
// without a quorum.
func TestTwoOfThreeWithANewAddress(t *testing.T) {
	t.Parallel()
	h := three(t)
	behind, off := h.others(t)[0], h.others(t)[1]
	left := h.lead(t)
	behind.stop()
	h.write(t)
	off.stop()
	behind.address = testport.Reserve(t)
	behind.again(t)
	testwait.For(t, "two of three agree, and know the address", func() bool {
		for _, n := range []*node{left, behind} {
			if a, err := n.directory.Address(behind.id); err != nil || a != behind.address || !n.reads(t) {
				return false
			}
		}
		return true
	})
	h.write(t)
	testwait.For(t, "the cluster's own word is the new address", func() bool {
		for _, m := range left.directory.All() {
			if m.Node == behind.id {
				return m.Address == behind.address
			}
		}
		return false
	})
	off.again(t)
	must(t, off.raft.WaitReady(t.Context()))
}

// A second process with the same node identity is rejected, and all nodes report it.
func TestACopyBesideItsNode(t *testing.T) {
	t.Parallel()
	h := three(t)
	n := h.others(t)[0]
	n.stop()
	second := n.copied(t)
	n.again(t)
	must(t, n.raft.WaitReady(t.Context()))
	h.write(t)

	second.open(t, cluster.Restart)
	if err := <-second.ran; !errors.Is(err, cluster.ErrDuplicateNode) {
		t.Errorf("a copy ends with %v", err)
	}
	told := 0
	for _, o := range h.nodes {
		if c := o.raft.LastDuplicate(); c != nil && c.Node == n.id && c.Address == second.address && c.RunsAt == n.address {
			told++
		}
		if a, err := o.directory.Address(n.id); err != nil || a != n.address {
			t.Errorf("%s looks for it at %s, %v", o.name, a, err)
		}
	}
	if told == 0 {
		t.Error("nobody knows of the copy")
	}
	h.write(t)
	must(t, n.raft.WaitReady(t.Context()))
}

// A node whose directory is older than what it has acknowledged votes only after catching up, so it cannot
// elect a leader that lacks those entries.
func TestAnOlderCopyHasNoVote(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	h := three(t)
	n, other := h.others(t)[0], h.others(t)[1]
	left := h.lead(t)
	n.stop()
	older := n.copied(t)
	n.again(t)
	must(t, n.raft.WaitReady(t.Context()))
	h.write(t)
	must(t, n.raft.WaitReady(t.Context()))
	n.stop()
	other.stop()
	testwait.For(t, "nobody leads", func() bool { return !left.raft.IsLeader() })

	older.address = n.address
	older.again(t)
	testwait.For(t, "it knows that it has forgotten something", older.raft.IsRolledBack)
	if left.reads(t) || older.reads(t) {
		t.Error("a node that has forgotten what it had promised makes a majority")
	}
	older.says.Store(&membership.Report{Workers: 1, Alarms: []watch.Kind{watch.VoteWithheld}})
	testwait.For(t, "the status says why nobody leads, though two of three answer", func() bool {
		return strings.HasPrefix(left.advice(t), "2 of 3 voters answer, but 1 of them cannot vote yet")
	})
	other.again(t)
	testwait.For(t, "it votes again", func() bool { return !older.raft.IsRolledBack() && older.reads(t) })
	other.stop()
	testwait.For(t, "its vote counts", func() bool { return left.reads(t) && older.reads(t) })
}
