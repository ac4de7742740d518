package membership_test

import (
	"bytes"
	"context"
	"crypto/rand"
	"crypto/sha256"
	"errors"
	"flag"
	"log/slog"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/clock"
	"gatehouse/appliance/base/proposal"
	"gatehouse/appliance/ops/membership"
	"gatehouse/cluster"
	"gatehouse/cluster/peer"
	"gatehouse/cluster/pki"
	"gatehouse/store/command"
	"gatehouse/store/id"
	"gatehouse/store/keys"
	"gatehouse/store/state"
	"gatehouse/store/testport"
	"gatehouse/store/testtier"
	"gatehouse/store/testwait"
)

// TestMain runs more parallel tests than there are cores, since they mostly wait. Under the race detector,
// that many would delay a leader's heartbeats.
func TestMain(m *testing.M) {
	flag.Parse()
	parallel := "12"
	if testtier.RaceDetector {
		parallel = "4"
	}
	if err := flag.Set("test.parallel", parallel); err != nil {
		panic(err)
	}
	m.Run()
}

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// house is a cluster that runs only the membership service, with one clock.
type house struct {
	cluster    string
	nodes      []*node
	ahead      atomic.Int64
	lastCopies atomic.Int64 // that any node has
}

func (h *house) now() time.Time { return time.Now().Add(time.Duration(h.ahead.Load())) }

// node holds a node's files and port, and its service while it runs.
type node struct {
	*membership.Service
	house     *house
	id, dir   string
	address   string
	name      string
	keys      *keys.Store
	state     *state.State
	raft      *cluster.Node
	port      *peer.Port
	identity  *membership.Identity
	directory *membership.Directory
	acts      *proposal.Proposer
	says      atomic.Pointer[membership.Report] // its own report; nil reports one worker
	distant   atomic.Pointer[string]            // a node whose requests are delayed
	log       *bytes.Buffer                     // to be read once it has stopped; nil: none
	ran       chan error                        // Raft's exit error
	end       func()
}

func (n *node) local() membership.Report {
	if r := n.says.Load(); r != nil {
		return *r
	}
	return membership.Report{Workers: 1}
}

// founded returns an initialised single-node cluster.
func founded(t testing.TB) *house {
	t.Helper()
	h := &house{cluster: id.New(id.Cluster, time.Now(), rand.Reader)}
	n := &node{house: h, id: id.New(id.Node, time.Now(), rand.Reader), dir: t.TempDir(), address: testport.Reserve(t), name: "a"}
	var err error
	n.keys, err = keys.Create(n.dir, h.cluster, rand.Reader, func(s *keys.Store) error { _, err := s.AddKeyFile(n.dir + ".seal"); return err })
	must(t, err)
	t.Cleanup(func() { os.Remove(n.dir + ".seal") })
	n.open(t, cluster.Bootstrap)
	code := sha256.Sum256([]byte("code"))
	n.mustPropose(t, command.Type_FOUND, &command.Found{Cluster: h.cluster, Node: n.id, SetupCode: code[:], Version: command.Version}, "cluster.found")
	tenant := id.New(id.Tenant, time.Now(), rand.Reader)
	n.mustPropose(t, command.Type_SETUP, &command.Setup{SetupCode: code[:], Tenant: &command.Tenant{Id: tenant}, Admin: &command.Client{
		Id: id.New(id.Client, time.Now(), rand.Reader), Tenant: tenant, Key: code[:], Roles: []string{string(access.PlatformAdmin)}}}, "setup.complete")
	must(t, n.Bootstrap(t.Context()))
	n.run()
	h.nodes = append(h.nodes, n)
	return h
}

// open opens a node's files without starting the service.
func (n *node) open(t testing.TB, how cluster.StartMode) {
	t.Helper()
	log := slog.New(slog.DiscardHandler)
	if os.Getenv("GATEHOUSE_TEST_LOG") != "" {
		log = slog.New(slog.NewTextHandler(t.Output(), &slog.HandlerOptions{Level: slog.LevelInfo})).With("node", n.name)
	}
	if n.log != nil {
		log = slog.New(slog.NewTextHandler(n.log, nil))
	}
	l, err := net.Listen("tcp", n.address)
	must(t, err)
	n.identity, err = membership.OpenIdentity(filepath.Join(n.dir, "peer"))
	must(t, err)
	n.directory, err = membership.OpenDirectory(filepath.Join(n.dir, "peer"), log)
	must(t, err)
	n.port = peer.New(peer.Config{Listener: l, Cluster: n.house.cluster, Node: n.id, Identity: n.directory.TLSIdentity(n.identity),
		Directory: n.directory, Log: log, Now: n.house.now})
	n.state, err = state.Open(filepath.Join(n.dir, "state.db"), how != cluster.Restart)
	must(t, err)
	ctx, stop := context.WithCancel(context.Background())
	told := make(chan struct{}, 1)
	n.raft, err = cluster.Open(t.Context(), cluster.Config{Dir: filepath.Join(n.dir, "raft"), Cluster: n.house.cluster,
		ID: n.id, State: n.state, Log: log, Port: n.port, Address: n.address, OnAddress: n.directory.ObserveAddress, Slack: 4,
		Applied: func([]*command.Answer) {
			select {
			case told <- struct{}{}:
			default:
			}
		}}, how)
	must(t, err)
	n.acts = &proposal.Proposer{Node: n.id, Cluster: n.raft, Now: n.house.now, Rand: rand.Reader}
	clusterTime := clock.New(n.house.now)
	clusterTime.Update(clock.Round{Voters: 1, Readings: []clock.Reading{{}}})
	n.Service = membership.New(membership.Config{
		Clock:           clusterTime,
		Proposer:        n.acts,
		Cluster:         n.house.cluster,
		Release:         "test",
		Address:         n.address,
		Name:            n.name,
		Raft:            n.raft,
		State:           n.state,
		Keys:            n.keys,
		Port:            n.port,
		Identity:        n.identity,
		Directory:       n.directory,
		Local:           n.local,
		Log:             log,
		CountLastCopies: func(context.Context, string) (int, error) { return int(n.house.lastCopies.Load()), nil },
	})
	n.directory.UpdateFromState(n.state)
	mux, join := http.NewServeMux(), http.NewServeMux()
	n.raft.RegisterHandlers(mux)
	n.Handle(mux)
	n.HandleJoin(join)
	n.port.Serve(peer.RPC, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if far := n.distant.Load(); far != nil && *far == peer.SenderID(r) {
			time.Sleep(11 * time.Millisecond)
		}
		mux.ServeHTTP(w, r)
	}))
	n.port.Serve(peer.Join, join)
	go func() { _ = n.port.Run() }()
	ran, raft := make(chan error, 1), n.raft // the node may be opened again before this ends
	n.ran = ran
	go func() { ran <- raft.Run(ctx) }()
	followed := make(chan struct{})
	go func() {
		defer close(followed)
		for {
			select {
			case <-ctx.Done():
				return
			case <-told:
				n.directory.UpdateFromState(n.state)
			}
		}
	}()
	n.end = func() {
		stop()
		<-followed
		n.port.Close()
		n.raft.Close()
		n.state.Close()
	}
	t.Cleanup(n.stop)
}

// run starts the service.
func (n *node) run() {
	ctx, stop := context.WithCancel(context.Background())
	ran, end := make(chan struct{}), n.end
	go func() { defer close(ran); n.Run(ctx) }()
	n.end = func() { stop(); n.port.Close(); <-ran; end() }
}

// afterPolls returns once the node has begun and completed that many polls.
func (n *node) afterPolls(t testing.TB, polls int64) {
	t.Helper()
	from := n.Polls()
	testwait.For(t, "more polls", func() bool { return n.Polls() > from+polls })
}

// stop stops the node and keeps its files.
func (n *node) stop() {
	if n.end != nil {
		n.end()
	}
	n.end = nil
}

func (n *node) mustPropose(t testing.TB, typ command.Type, payload proto.Message, action string) {
	t.Helper()
	_, err := n.acts.Propose(t.Context(), access.Caller{}, typ, payload, nil, &command.Event{Action: action, Result: "ok"})
	must(t, err)
}

// lead waits for a leader and returns it.
func (h *house) lead(t testing.TB) *node {
	t.Helper()
	var leader *node
	testwait.For(t, "a leader", func() bool {
		for _, n := range h.nodes {
			if n.end != nil && n.raft.IsLeader() && n.raft.Read(t.Context()) == nil {
				leader = n
			}
		}
		return leader != nil
	})
	return leader
}

// others returns the running followers.
func (h *house) others(t testing.TB) (all []*node) {
	leader := h.lead(t)
	for _, n := range h.nodes {
		if n != leader && n.end != nil {
			all = append(all, n)
		}
	}
	return all
}

// applicant is a node that has not been admitted yet.
type applicant struct {
	*node
	receiver *keys.Receiver
	membership.JoinRequest
}

func (h *house) applicant(t testing.TB, name string) *applicant {
	t.Helper()
	n := &node{house: h, id: id.New(id.Node, time.Now(), rand.Reader), dir: t.TempDir(), address: testport.Reserve(t), name: name}
	identity, err := membership.OpenIdentity(filepath.Join(n.dir, "peer"))
	must(t, err)
	key, err := identity.Key()
	must(t, err)
	n.identity = identity
	a := &applicant{node: n}
	a.Request, err = pki.NewCSR(key, rand.Reader)
	must(t, err)
	a.receiver, err = keys.NewReceiver(rand.Reader)
	must(t, err)
	a.Node, a.Name, a.Address, a.Receiver, a.Release, a.Commands, a.Clock = n.id, name, n.address, a.receiver.Public(), "test", command.Version, h.now()
	return a
}

// invited creates a join token through this node.
func (n *node) invited(t testing.TB, replaces string) *membership.Token {
	t.Helper()
	var token *membership.Token
	testwait.For(t, "an invitation", func() bool {
		var err error
		if token, err = n.Invite(t.Context(), access.Caller{}, replaces, false); !errors.Is(err, cluster.ErrUnavailable) {
			must(t, err)
		}
		return err == nil
	})
	again, err := membership.ParseToken(token.String())
	must(t, err)
	return again
}

// join adds a node as a non-voter and opens it.
func (h *house) join(t testing.TB, name, replaces string) *node {
	t.Helper()
	return h.enter(t, h.applicant(t, name), h.lead(t).invited(t, replaces))
}

// enter admits an applicant and opens it.
func (h *house) enter(t testing.TB, a *applicant, token *membership.Token) *node {
	t.Helper()
	w, err := membership.Join(t.Context(), token, a.JoinRequest)
	must(t, err)
	must(t, a.identity.InstallCertificate(w.Certificate, w.Authority))
	n := a.node
	d, err := membership.OpenDirectory(filepath.Join(n.dir, "peer"), nil)
	must(t, err)
	must(t, d.Set(w.Index, w.Members, w.Trusted))
	n.keys, err = keys.Receive(n.dir, h.cluster, a.receiver, w.Keys, n.id, rand.Reader, func(s *keys.Store) error {
		_, err := s.AddKeyFile(n.dir + ".seal")
		return err
	})
	must(t, err)
	t.Cleanup(func() { os.Remove(n.dir + ".seal") })
	n.open(t, cluster.Join)
	n.run()
	h.nodes = append(h.nodes, n)
	must(t, n.raft.WaitReady(t.Context()))
	return n
}

// three returns three voters, skipping the wait until they are stable.
func three(t testing.TB) *house {
	t.Helper()
	h := founded(t)
	for _, name := range []string{"b", "c"} {
		n := h.join(t, name, "")
		testwait.For(t, "the leader knows it", func() bool { return slices.Contains(h.servers(t), n.id) })
	}
	for _, n := range h.nodes[1:] {
		testwait.For(t, "it has a vote", func() bool { return h.lead(t).raft.Promote(t.Context(), n.id) == nil })
	}
	testwait.For(t, "all answer", func() bool {
		for _, n := range h.nodes {
			if o := n.overview(t); !o.Quorum || len(o.Members) != 3 ||
				slices.ContainsFunc(o.Members, func(m membership.MemberStatus) bool { return !m.Up || m.Role == "joining" }) {
				return false
			}
		}
		return true
	})
	return h
}

func (n *node) overview(t testing.TB) *membership.Overview {
	t.Helper()
	o, err := n.Overview()
	must(t, err)
	return o
}

// servers returns the servers in Raft's configuration.
func (h *house) servers(t testing.TB) (all []string) { return ids(t, h.lead(t), false) }

// voters returns the Raft voters that the node knows.
func (n *node) voters(t testing.TB) []string { return ids(t, n, true) }

func ids(t testing.TB, n *node, voters bool) (all []string) {
	t.Helper()
	servers, err := n.raft.Servers()
	must(t, err)
	for _, s := range servers {
		if s.Voter || !voters {
			all = append(all, s.ID)
		}
	}
	return all
}

// refused fails the test unless the cluster refused for the given reason.
func refused(t testing.TB, err error, why string) {
	t.Helper()
	if !errors.Is(err, membership.ErrRefused) || !strings.Contains(err.Error(), why) {
		t.Errorf("%v, want it refused: %s", err, why)
	}
}
