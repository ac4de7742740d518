package cluster_test

import (
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"gatehouse/cluster/peer"
	"gatehouse/store/testtier"
	"gatehouse/store/testwait"
)

// A node catches up even if a full batch takes longer than the base request timeout.
func TestASlowLink(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	const (
		rpc   = time.Second
		of    = 16 << 10 // a command
		many  = 160      // more than two batches of 64
		delay = 40 * time.Millisecond
	)
	c := over(t, hurried{rpc: rpc})
	leader := c.leader(t)
	behind := c.others(leader)[0]
	c.network.link(leader.id, behind.id).gate(peer.Raft, false).slow(delay) // each 16 KiB: a batch takes 2.6 s
	begun := time.Now()
	var all sync.WaitGroup
	for range many {
		all.Go(func() {
			large := kilobyte()
			large.Events[0].Facts["padding"] = strings.Repeat("x", of)
			if _, err := leader.node.Propose(t.Context(), large); err != nil {
				t.Error(err)
			}
		})
	}
	all.Wait()
	written, _ := leader.state.Applied()
	testwait.For(t, "the follower to catch up", func() bool { has, _ := behind.state.Applied(); return has >= written })
	if time.Since(begun) < rpc {
		t.Error("the link was not slow: the test shows nothing")
	}
	c.same(t)
}

// A read needs only the responsive voter, even if the silent one was being asked for an earlier read.
func TestAReadWaitsForNoSilentVoter(t *testing.T) {
	t.Parallel()
	// Waiting for the silent voter would last until the timeout.
	c := over(t, hurried{patience: time.Minute, rpc: time.Hour})
	leader := c.leader(t)
	rest := c.others(leader)
	var answered atomic.Int64
	stop := make(chan struct{})
	var readers sync.WaitGroup
	for range 4 {
		readers.Go(func() {
			for {
				select {
				case <-stop:
					return
				default:
				}
				if err := leader.node.Read(t.Context()); err != nil {
					t.Error(err)
				}
				answered.Add(1)
			}
		})
	}
	for i := range 2 {
		near, far := rest[i%2], rest[1-i%2]
		c.network.link(leader.id, near.id).gate(peer.RPC, false).slow(0)
		c.network.link(leader.id, far.id).gate(peer.RPC, false).slow(20 * time.Millisecond)
		time.Sleep(100 * time.Millisecond)
		c.network.link(leader.id, near.id).gate(peer.RPC, false).shut(0)
		time.Sleep(time.Second)
		for from := answered.Load(); answered.Load() < from+100; {
			time.Sleep(time.Millisecond)
		}
		c.heal()
	}
	close(stop)
	readers.Wait()
	if leader != c.leader(t) {
		t.Error("another one leads")
	}
}
