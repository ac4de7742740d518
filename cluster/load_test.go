package cluster_test

import (
	"context"
	"errors"
	"fmt"
	"runtime"
	"runtime/debug"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/cluster"
	"gatehouse/cluster/peer"
	"gatehouse/store/command"
	"gatehouse/store/testtier"
	"gatehouse/store/testwait"
)

// load is a set of goroutines that propose until they are stopped.
type load struct {
	*told
	latest atomic.Uint64 // the newest acknowledged entry
	stop   atomic.Bool
	all    sync.WaitGroup
}

func (l *load) from(t testing.TB, nodes ...*seat) {
	for i := range 8 {
		s := nodes[i%len(nodes)]
		s = &seat{member: s.member, id: s.id} // keep this node even if it is replaced
		l.all.Go(func() {
			for !l.stop.Load() {
				index := l.propose(t, s)
				for seen := l.latest.Load(); index > seen && !l.latest.CompareAndSwap(seen, index); seen = l.latest.Load() {
				}
				time.Sleep(2 * time.Millisecond)
			}
		})
	}
}

// answered returns how many proposals have been acknowledged so far.
func (l *load) answered() int {
	l.mu.Lock()
	defer l.mu.Unlock()
	return len(l.acked)
}

func (l *load) end() {
	l.stop.Store(true)
	l.all.Wait()
}

// Under constant leader changes, acknowledged commands are applied exactly once and others at most once, and
// a read on any node sees all earlier acknowledged writes.
func TestLeaderChangesUnderLoad(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	c := three(t)
	l := &load{told: &told{}}
	l.from(t, c.nodes[:]...)
	var reads, failed atomic.Int64
	for _, s := range c.nodes {
		l.all.Go(func() {
			for !l.stop.Load() {
				before := l.latest.Load()
				if err := s.node.Read(context.Background()); err != nil {
					assert.ErrorIs(t, err, cluster.ErrUnavailable)
					failed.Add(1)
					continue
				}
				reads.Add(1)
				if i, _ := s.state.Applied(); i < before {
					t.Errorf("%s read entry %d; %d was answered before", s.id, i, before)
				}
			}
		})
	}
	leaders := map[string]bool{}
	transfer := func() {
		time.Sleep(200 * time.Millisecond) // paces the changes of leader
		for _, s := range c.nodes {
			if s.node.IsLeader() {
				leaders[s.id] = true
				_ = s.node.TransferLeadership(t.Context(), "") // under load it may not succeed
			}
		}
	}
	for range 20 {
		transfer()
	}
	testwait.For(t, "enough writes, reads and changes of leader", func() bool {
		transfer()
		return len(leaders) >= 2 && l.answered() >= 50 && reads.Load() >= 20
	})
	l.end()
	t.Logf("%d answered, %d unknown; %d reads, %d failed; %d nodes led", len(l.acked), len(l.unknown), reads.Load(), failed.Load(), len(leaders))
	l.check(t, c)
}

// A node joins, is given a vote, and another is removed, while others write.
func TestMembersChangeUnderLoad(t *testing.T) {
	t.Parallel()
	c := three(t)
	leader := c.leader(t)
	l, rest := &load{told: &told{}}, c.others(leader)
	stays, gone := rest[0], rest[1]
	l.from(t, leader, stays)
	fresh := c.seat(t, 7)
	c.open(t, fresh, cluster.Join)
	must(t, leader.node.AddNonvoter(t.Context(), fresh.id))
	must(t, fresh.node.WaitReady(t.Context()))
	must(t, leader.node.Promote(t.Context(), fresh.id))
	l.insist(t, fresh)
	must(t, leader.node.RemoveServer(t.Context(), gone.id))
	c.remove(gone)
	gone.crash(t)
	for i, s := range c.nodes {
		if s == gone {
			c.nodes[i] = fresh
		}
	}
	servers, err := leader.node.Servers()
	require.NoError(t, err)
	assert.Len(t, servers, 3, "servers")
	before := l.answered()
	testwait.For(t, "writes after the change", func() bool { return l.answered() >= before+20 })
	l.end()
	l.check(t, c)
}

// remove deletes a node from the directory, as the appliance does after a removal.
func (c *threeNodes) remove(gone *seat) {
	c.mu.Lock()
	delete(c.key, gone.id)
	delete(c.address, gone.id)
	c.mu.Unlock()
	for _, s := range c.others(gone) {
		s.port.Disconnect(gone.id)
	}
}

// A removed member gets no responses and cannot disrupt the cluster.
func TestAMemberThatWasRemoved(t *testing.T) {
	t.Parallel()
	c, said := assemble(t, &threeNodes{hurried: hurried{patience: patience}}), &told{}
	leader := c.leader(t)
	gone := c.others(leader)[0]
	said.insist(t, gone)
	must(t, leader.node.RemoveServer(t.Context(), gone.id))
	c.remove(gone)
	term := leader.node.Status().Term
	var both sync.WaitGroup
	both.Go(func() { unavailable(t, "a write", write(gone, kilobyte())) })
	both.Go(func() { unavailable(t, "a read", gone.node.Read) })
	both.Wait()
	if err := gone.node.AddNonvoter(t.Context(), "nod_9"); err == nil {
		t.Error("it adds a member")
	}
	testwait.For(t, "it to give up on the leader", func() bool { return gone.node.Status().Leader == "" })
	if s := leader.node.Status(); s.Term != term || s.Role != "leader" {
		t.Errorf("%+v, the term was %d", s, term)
	}
	_, err := leader.port.Dial(t.Context(), gone.id, peer.Raft)
	assert.ErrorIs(t, err, peer.ErrUnknown)
	for _, s := range c.others(gone) {
		said.insist(t, s)
	}
	gone.crash(t)
	gone.port = nil
	said.check(t, c)
}

// Concurrent forwarded commands of the maximum size use a bounded multiple of their size in memory, summed
// over three nodes.
func TestMemory(t *testing.T) {
	testtier.Full(t)
	// The peak includes garbage, so it must not depend on the environment's GOGC.
	defer debug.SetGCPercent(debug.SetGCPercent(50))
	c := three(t)
	from := c.others(c.leader(t))[0]
	var peak atomic.Uint64
	done := make(chan bool)
	var watch sync.WaitGroup
	watch.Go(func() {
		var m runtime.MemStats
		for {
			select {
			case <-done:
				return
			case <-time.After(5 * time.Millisecond):
				runtime.ReadMemStats(&m)
				peak.Store(max(peak.Load(), m.HeapAlloc))
			}
		}
	})
	runtime.GC()
	var m runtime.MemStats
	runtime.ReadMemStats(&m)
	before := m.HeapAlloc
	var all sync.WaitGroup
	var answered atomic.Int64
	proposed := make(chan string, 64)
	for i := range 64 {
		all.Go(func() {
			id := fmt.Sprint("ses_", i)
			cmd := commandOf(command.Type_CREATE_SESSION, &command.CreateSession{
				Session: &command.Session{Id: id, Tenant: "ten_a", ExpiresNs: time.Now().Add(time.Hour).UnixNano(), TtlNs: 1},
				Subject: &command.Subject{Id: "sub_" + id, Tenant: "ten_a", Key: make([]byte, 255<<10)}}, "session.create")
			cmd.Tenant = "ten_a"
			cmd.Events[0].ObjectType, cmd.Events[0].ObjectId = "session", id
			proposed <- cmd.Events[0].Id
			a, err := from.node.Propose(t.Context(), cmd)
			if err == nil && a.Refusal == "" {
				answered.Add(1)
			} else if !errors.Is(err, cluster.ErrUnavailable) {
				t.Errorf("proposing: %v, %v; want success or ErrUnavailable", a, err)
			}
		})
	}
	all.Wait()
	close(done)
	watch.Wait()
	const sum, bound = 64 * 256 << 10, 16 // 8 were measured
	t.Logf("%d answered, %d MiB more for %d MiB of commands", answered.Load(), (peak.Load()-before)>>20, sum>>20)
	if grown := peak.Load() - before; grown > bound*sum {
		t.Errorf("the heap grew by %d MiB, want at most %d", grown>>20, bound*sum>>20)
	}
	// On a slow machine some time out, and may or may not be applied.
	c.same(t)
	close(proposed)
	applied, there := from.events(t), 0
	for id := range proposed {
		there += applied[id]
		if applied[id] > 1 {
			t.Errorf("%s was applied %d times", id, applied[id])
		}
	}
	if int64(there) < answered.Load() {
		t.Errorf("%d were answered, %d are there", answered.Load(), there)
	}
}
