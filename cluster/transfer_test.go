package cluster_test

import (
	"context"
	"errors"
	"sync"
	"testing"
	"time"

	"gatehouse/cluster"
	"gatehouse/store/testwait"
)

func TestTransfer(t *testing.T) {
	t.Parallel()
	c := three(t)
	first := c.leader(t)
	must(t, first.node.TransferLeadership(t.Context(), ""))
	if second := c.leader(t); second == first {
		t.Error("the same node leads")
	}
	c.propose(t, first)
	c.same(t)
}

// Raft cannot transfer leadership while its write hangs. The others must serve meanwhile, and the node must follow afterwards.
func TestTransferFromADiskThatHangs(t *testing.T) {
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
	testwait.For(t, "the stall", func() bool { return old.node.StallDuration() > 2*time.Second })
	for _, id := range []string{old.id, "nod_unknown"} {
		if err := old.node.TransferLeadership(t.Context(), id); !errors.Is(err, cluster.ErrUnavailable) {
			t.Errorf("a transfer to %s: %v", id, err)
		}
	}
	rest := c.others(old)
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	must(t, old.node.TransferLeadership(ctx, rest[0].id))
	for _, s := range rest {
		c.propose(t, s)
	}
	resume()
	if err := <-stuck; !errors.Is(err, cluster.ErrUnavailable) {
		t.Errorf("the write that hung: %v", err)
	}
	c.propose(t, old)
	c.same(t)
}

// A leader whose disk hangs sees a follower come back, and can then hand over to a majority.
func TestAFollowerReturnsToADiskThatHangs(t *testing.T) {
	t.Parallel()
	c := assemble(t, &threeNodes{hangable: true, hurried: hurried{patience: time.Minute}})
	old := c.leader(t)
	c.same(t)
	rest := c.others(old)
	restart := func() {
		c.open(t, rest[0], cluster.Restart)
		testwait.For(t, "the follower's return", func() bool { return old.node.HasReturned(rest[0].id) })
	}
	crash := func() {
		rest[0].crash(t)
		rest[0].port = nil
		testwait.For(t, "the follower's absence", func() bool { return !old.node.HasReturned(rest[0].id) })
	}
	crash()
	resume := old.hang()
	defer resume()
	var stuck sync.WaitGroup
	stuck.Go(func() { _, _ = old.node.Propose(t.Context(), kilobyte()) })
	testwait.For(t, "the stall", func() bool { return old.node.StallDuration() > 2*time.Second })
	restart()
	crash()
	restart()
	must(t, old.node.TransferLeadership(t.Context(), rest[1].id))
	c.propose(t, rest[1])
	resume()
	stuck.Wait()
	c.propose(t, old)
	c.same(t)
}
