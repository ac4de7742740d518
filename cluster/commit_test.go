package cluster_test

import (
	"context"
	"log/slog"
	"net"
	"sync"
	"testing"
	"time"

	"github.com/hashicorp/raft"
	"github.com/stretchr/testify/assert"

	"gatehouse/cluster/peer"
	"gatehouse/store/testwait"
)

// raftChannel lets a test speak Raft's protocol through a member's port.
type raftChannel struct {
	net.Listener
	port *peer.Port
}

func (p raftChannel) Dial(to raft.ServerAddress, _ time.Duration) (net.Conn, error) {
	return p.port.Dial(context.Background(), string(to), peer.Raft)
}

// A new leader's retried first request is empty, and its commit index may lie beyond it.
func TestFormerLeaderAppliesNothingUncommitted(t *testing.T) {
	t.Parallel()
	c := three(t)
	old := c.leader(t)
	committed := c.propose(t, old).Index
	c.same(t)
	others, term := c.others(old), old.node.Status().Term
	for _, s := range others {
		s.crash(t)
		s.port = nil
	}
	if a, err := old.node.Propose(t.Context(), kilobyte()); err == nil {
		t.Fatalf("without a majority: %v", a)
	}
	if old.node.Status().Index == committed {
		t.Skip("the machine was so busy that the leader stepped down before it wrote the entry")
	}

	next := others[0]
	transport := c.speakAs(t, next)
	request := &raft.AppendEntriesRequest{RPCHeader: raft.RPCHeader{ProtocolVersion: raft.ProtocolVersionMax, ID: []byte(next.id), Addr: []byte(next.id)},
		Term: term + 1, PrevLogEntry: committed, PrevLogTerm: term, LeaderCommitIndex: committed + 5}
	var response raft.AppendEntriesResponse
	must(t, transport.AppendEntries(raft.ServerID(old.id), raft.ServerAddress(old.id), request, &response))
	if applied := old.node.Status().Applied; !response.Success || applied != committed {
		t.Errorf("%+v; it has applied entry %d, and %d is committed", response, applied, committed)
	}
}

// speakAs returns a transport with the identity of a node that has crashed.
func (c *threeNodes) speakAs(t *testing.T, s *seat) *raft.NetworkTransport {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	must(t, err)
	port := peer.New(peer.Config{Listener: listener, Cluster: "clu_a", Node: s.id, Directory: directory{c, s.id},
		Log: slog.New(slog.DiscardHandler), Now: time.Now,
		Identity: func() (*peer.Identity, error) { return s.identity, nil }})
	t.Cleanup(func() { port.Close() })
	transport := raft.NewNetworkTransport(raftChannel{port.Listener(peer.Raft), port}, 1, time.Minute, t.Output())
	t.Cleanup(func() { transport.Close() })
	return transport
}

// If a heartbeat deposed a leader behind the back of Raft's main loop, the loop could log a command in the new term.
func TestOnlyTheMainLoopDeposesALeader(t *testing.T) {
	t.Parallel()
	c := assemble(t, &threeNodes{hangable: true, hurried: hurried{patience: time.Minute}})
	old := c.leader(t)
	c.same(t)
	next, term := c.others(old)[0], old.node.Status().Term
	next.crash(t)
	next.port = nil
	transport := c.speakAs(t, next)
	resume := old.hang()
	defer resume()
	var calls sync.WaitGroup
	calls.Go(func() { _, _ = old.node.Propose(t.Context(), kilobyte()) })
	testwait.For(t, "the main loop to hang", func() bool { return old.node.StallDuration() > time.Second })

	var response raft.AppendEntriesResponse
	calls.Go(func() {
		header := raft.RPCHeader{ProtocolVersion: raft.ProtocolVersionMax, ID: []byte(next.id), Addr: []byte(next.id)}
		heartbeat := &raft.AppendEntriesRequest{RPCHeader: header, Term: term + 1}
		assert.NoError(t, transport.AppendEntries(raft.ServerID(old.id), raft.ServerAddress(old.id), heartbeat, &response))
	})
	testwait.For(t, "the heartbeat to arrive", func() bool { return old.node.PromisedTerm(next.id) > term })
	assert.Equal(t, "leader", old.node.Status().Role, "the role while the main loop hangs")
	resume()
	calls.Wait()
	assert.Equal(t, term+1, response.Term, "the term afterwards")
}
