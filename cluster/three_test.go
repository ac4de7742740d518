package cluster_test

import (
	"context"
	"crypto/rand"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"gatehouse/cluster"
	"gatehouse/cluster/peer"
	"gatehouse/cluster/pki"
	"gatehouse/store/command"
	"gatehouse/store/state"
	"gatehouse/store/testtier"
	"gatehouse/store/testwait"
)

// threeNodes is a cluster over real ports with real certificates.
type threeNodes struct {
	authority *pki.Authority
	nodes     [3]*seat

	network  *network // nil for direct connections
	hurried           // of its nodes
	hangable bool     // its seats can hang

	mu      sync.Mutex
	address map[string]string
	key     map[string][32]byte
}

// seat holds a node's folder, port and running instance.
type seat struct {
	*member
	id       string
	port     *peer.Port
	identity *peer.Identity
	replaced func() // may be nil
	hang     func() (resume func())
}

func (c *threeNodes) Address(node string) (string, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if a, ok := c.address[node]; ok {
		return a, nil
	}
	return "", peer.ErrUnknown
}

// hurried holds shortened timeouts. Zero means the default.
type hurried struct{ stall, patience, rpc time.Duration }

// directory holds a node's routes to its peers.
type directory struct {
	*threeNodes
	of string
}

func (d directory) Address(node string) (string, error) {
	a, err := d.threeNodes.Address(node)
	if err != nil || d.network == nil {
		return a, err
	}
	return d.network.link(d.of, node).listener.Addr().String(), nil
}

func (c *threeNodes) Admit(node string, key [32]byte) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	if k, ok := c.key[node]; ok && k == key {
		return nil
	}
	return peer.ErrUnknown
}

func (c *threeNodes) seat(t testing.TB, i int) *seat {
	id := fmt.Sprint("nod_", i)
	key, err := pki.NewKey(rand.Reader)
	must(t, err)
	request, err := pki.NewCSR(key, rand.Reader)
	must(t, err)
	cert, err := c.authority.Issue(request, "clu_a", id, time.Now(), rand.Reader)
	must(t, err)
	c.mu.Lock()
	c.key[id] = pki.Fingerprint(cert)
	c.mu.Unlock()
	s := &seat{member: &member{dir: t.TempDir()}, id: id, identity: &peer.Identity{
		Certificate: tls.Certificate{Certificate: [][]byte{cert.Raw, c.authority.Certificate.Raw}, PrivateKey: key, Leaf: cert},
		Authorities: []*x509.Certificate{c.authority.Certificate}}}
	t.Cleanup(func() { // before its folder is removed
		if s.port != nil {
			s.port.Close()
			s.node.Close()
			s.state.Close()
		}
	})
	return s
}

func (c *threeNodes) open(t testing.TB, s *seat, how cluster.StartMode) {
	t.Helper()
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	must(t, err)
	c.mu.Lock()
	c.address[s.id] = listener.Addr().String()
	c.mu.Unlock()
	log := slog.New(slog.DiscardHandler)
	if os.Getenv("GATEHOUSE_TEST_LOG") != "" {
		log = slog.New(slog.NewTextHandler(t.Output(), &slog.HandlerOptions{Level: slog.LevelDebug})).With("node", s.id)
	}
	s.port = peer.New(peer.Config{Listener: listener, Cluster: "clu_a", Node: s.id, Directory: directory{c, s.id}, Log: log, Now: time.Now,
		Identity: func() (*peer.Identity, error) { return s.identity, nil }})
	go func() { _ = s.port.Run() }()
	s.state, err = state.Open(filepath.Join(s.dir, "state.db"), how != cluster.Restart)
	must(t, err)
	config := cluster.Config{Cluster: "clu_a", Dir: filepath.Join(s.dir, "raft"), ID: s.id, State: s.state, Log: log,
		Port: s.port, Replaced: s.replaced, Slack: 4}
	config.Stall(c.stall)
	config.Patience(c.patience)
	config.RPC(c.rpc)
	if c.hangable {
		s.node, s.hang, err = cluster.OpenHanging(t.Context(), config, how)
	} else {
		s.node, err = cluster.Open(t.Context(), config, how)
	}
	must(t, err)
	mux := http.NewServeMux()
	s.node.RegisterHandlers(mux)
	s.node.RegisterProbes(mux)
	s.port.Serve(peer.RPC, mux)
	ctx, stop := context.WithCancel(context.Background())
	s.stop, s.ran = stop, make(chan error, 1)
	go func() { s.ran <- s.node.Run(ctx) }()
}

// crash disconnects the node and discards its in-memory state.
func (s *seat) crash(t testing.TB) {
	t.Helper()
	must(t, s.port.Close())
	s.close(t)
}

func three(t testing.TB) *threeNodes {
	t.Helper()
	return assemble(t, &threeNodes{})
}

func assemble(t testing.TB, c *threeNodes) *threeNodes {
	t.Helper()
	authority, err := pki.NewAuthority("clu_a", time.Now(), rand.Reader)
	must(t, err)
	c.authority, c.address, c.key = authority, map[string]string{}, map[string][32]byte{}
	for i := range c.nodes {
		c.nodes[i] = c.seat(t, i)
	}
	c.open(t, c.nodes[0], cluster.Bootstrap)
	first := c.nodes[0].node
	code := sha256.Sum256([]byte("code"))
	for _, cmd := range []*command.Command{
		commandOf(command.Type_FOUND, &command.Found{Cluster: "clu_a", Node: "nod_0", SetupCode: code[:], Version: command.Version}, "cluster.found"),
		commandOf(command.Type_SETUP, &command.Setup{SetupCode: code[:], Tenant: &command.Tenant{Id: "ten_a"},
			Admin: &command.Client{Id: "cli_a", Tenant: "ten_a", Key: code[:], Roles: []string{"platform_admin"}}}, "setup.complete"),
	} {
		a, err := first.Propose(t.Context(), cmd)
		must(t, err)
		require.Empty(t, a.Refusal, "Refusal")
	}
	for _, s := range c.nodes[1:] {
		c.open(t, s, cluster.Join)
		must(t, first.AddNonvoter(t.Context(), s.id))
	}
	for _, s := range c.nodes[1:] {
		must(t, s.node.WaitReady(t.Context()))
		must(t, first.Promote(t.Context(), s.id))
	}
	// Raft refuses its vote to a candidate that it knows as a non-voter. If the leader crashed while a node had
	// missed both promotions, the other two could not elect a new one.
	for _, s := range c.nodes {
		testwait.For(t, s.id+" to know all voters", func() bool {
			servers, err := s.node.Servers()
			return err == nil && len(servers) == len(c.nodes) && !slices.ContainsFunc(servers, func(v cluster.Server) bool { return !v.Voter })
		})
	}
	return c
}

// leader waits for a leader that the other nodes know.
func (c *threeNodes) leader(t testing.TB) *seat {
	t.Helper()
	var leader *seat
	testwait.For(t, "a leader", func() bool {
		for _, s := range c.nodes {
			if s.port != nil && s.node.IsLeader() && s.node.Read(t.Context()) == nil {
				leader = s
				return true
			}
		}
		return false
	})
	return leader
}

func (c *threeNodes) propose(t testing.TB, s *seat) *command.Answer {
	t.Helper()
	a, err := s.node.Propose(t.Context(), kilobyte())
	must(t, err)
	require.Empty(t, a.Refusal, "Refusal")
	return a
}

// same waits until all running nodes have the leader's state.
func (c *threeNodes) same(t testing.TB) {
	t.Helper()
	var index uint64
	var hash [32]byte
	// A read may time out after a fault, and a command whose outcome was unknown may still commit.
	testwait.For(t, "a read on every node while nothing commits", func() bool {
		leader := c.leader(t)
		index, hash = leader.state.Applied()
		unread := slices.ContainsFunc(c.nodes[:], func(s *seat) bool { return s.port != nil && s.node.Read(t.Context()) != nil })
		now, _ := leader.state.Applied()
		return !unread && now == index
	})
	for _, s := range c.nodes {
		if s.port == nil {
			continue
		}
		if i, h := s.state.Applied(); i != index || h != hash {
			t.Errorf("%s has the state of entry %d (%x), the leader of %d (%x)", s.id, i, h[:4], index, hash[:4])
		}
	}
}

func TestAnyNodeAnswers(t *testing.T) {
	t.Parallel()
	c := three(t)
	for range 5 {
		for _, s := range c.nodes {
			a := c.propose(t, s)
			// An acknowledged write is readable on the node that acknowledged it, and on all others.
			if i, _ := s.state.Applied(); i < a.Index {
				t.Errorf("%s answered with entry %d and holds %d", s.id, a.Index, i)
			}
			for _, other := range c.nodes {
				must(t, other.node.Read(t.Context()))
				if i, _ := other.state.Applied(); i < a.Index {
					t.Errorf("after a read %s holds entry %d, %s has answered with %d", other.id, i, s.id, a.Index)
				}
			}
		}
	}
	c.same(t)
}

func TestALeaderThatIsGone(t *testing.T) {
	t.Parallel()
	c := three(t)
	gone := c.leader(t)
	last := c.propose(t, gone).Index
	gone.crash(t)
	gone.port = nil
	for _, s := range c.nodes {
		if s != gone {
			// Over a connection that has just ended the outcome is unknown.
			if index, _ := new(told).insist(t, s); index <= last {
				t.Errorf("entry %d after %d", index, last)
			}
		}
	}
	c.open(t, gone, cluster.Restart)
	must(t, gone.node.WaitReady(t.Context()))
	c.propose(t, gone)
	c.same(t)
}

func TestWithoutQuorumNothingIsPromised(t *testing.T) {
	t.Parallel()
	c := three(t)
	keep := c.leader(t)
	for _, s := range c.nodes {
		if s != keep {
			s.crash(t)
			s.port = nil
		}
	}
	ctx, cancel := context.WithTimeout(t.Context(), time.Second)
	defer cancel()
	if _, err := keep.node.Propose(ctx, kilobyte()); !errors.Is(err, cluster.ErrUnavailable) {
		t.Errorf("a write: %v", err)
	}
	ctx, cancel = context.WithTimeout(t.Context(), time.Second)
	defer cancel()
	if err := keep.node.Read(ctx); !errors.Is(err, cluster.ErrUnavailable) {
		t.Errorf("a read: %v", err)
	}
}

// A node that lacks compacted entries receives a snapshot.
func TestTheStateIsSent(t *testing.T) {
	t.Parallel()
	c := three(t)
	leader := c.leader(t)
	behind := c.nodes[0]
	if behind == leader {
		behind = c.nodes[1]
	}
	behind.crash(t)
	behind.port = nil
	for range 50 {
		c.propose(t, leader)
	}
	must(t, leader.node.Forget(5))
	for range 20 {
		c.propose(t, leader)
	}
	c.open(t, behind, cluster.Restart)
	must(t, behind.node.WaitReady(t.Context()))
	c.propose(t, behind)
	c.same(t)
	if s := behind.node.Status(); s.SnapshotIndex < 50 {
		t.Errorf("the snapshot of the node is of entry %d", s.SnapshotIndex)
	}
	behind.crash(t)
	c.open(t, behind, cluster.Restart)
	must(t, behind.node.WaitReady(t.Context()))
	c.same(t)
}

// An empty node receives a snapshot and then votes.
func TestANewNodeGetsTheState(t *testing.T) {
	t.Parallel()
	c := three(t)
	leader := c.leader(t)
	for range 50 {
		c.propose(t, leader)
	}
	for _, s := range c.nodes {
		must(t, s.node.Read(t.Context()))
		must(t, s.node.Forget(5))
	}
	gone := c.nodes[1]
	if gone == leader {
		gone = c.nodes[2]
	}
	gone.crash(t)
	gone.port = nil
	must(t, leader.node.RemoveServer(t.Context(), gone.id))
	for i, s := range c.nodes {
		if s == gone {
			c.nodes[i] = c.seat(t, 7)
			c.open(t, c.nodes[i], cluster.Join)
			must(t, leader.node.AddNonvoter(t.Context(), "nod_7"))
			must(t, c.nodes[i].node.WaitReady(t.Context()))
			must(t, leader.node.Promote(t.Context(), "nod_7"))
			c.propose(t, c.nodes[i])
		}
	}
	c.same(t)
}

// After a power failure, any two of three nodes continue at once: peers never record more of a node than it
// has on disk.
func TestAPowerCutOfAll(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	c := three(t)
	for _, gone := range c.nodes {
		ctx, stop := context.WithCancel(t.Context())
		var writers sync.WaitGroup
		for _, s := range c.nodes {
			writers.Go(func() {
				for ctx.Err() == nil {
					_, _ = s.node.Propose(ctx, kilobyte()) // the outcome does not matter here
				}
			})
		}
		for range 20 {
			c.propose(t, gone)
		}
		for _, s := range c.nodes {
			must(t, s.port.Close())
		}
		stop()
		writers.Wait()
		for _, s := range c.nodes {
			s.close(t)
			s.port = nil
		}
		for _, s := range c.nodes {
			if s != gone {
				c.open(t, s, cluster.Restart)
			}
		}
		for _, s := range c.nodes {
			if s == gone {
				continue
			}
			must(t, s.node.WaitReady(t.Context()))
			if s.node.IsRolledBack() {
				t.Errorf("%s is said to have an older copy of its directory", s.id)
			}
			c.propose(t, s)
		}
		c.open(t, gone, cluster.Restart)
		must(t, gone.node.WaitReady(t.Context()))
		if gone.node.IsRolledBack() {
			t.Errorf("%s, which was away, is said to have an older copy of its directory", gone.id)
		}
		c.same(t)
	}
}
