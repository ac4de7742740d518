package appliance

import (
	"cmp"
	"context"
	"crypto/rand"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"gatehouse/appliance/base/datadir"
	"gatehouse/appliance/base/manual"
	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/base/task"
	"gatehouse/appliance/offline"
	"gatehouse/appliance/ops/membership"
	"gatehouse/appliance/web/gate"
	"gatehouse/appliance/web/https"
	"gatehouse/cluster/peer"
	"gatehouse/cluster/pki"
	"gatehouse/store/disk"
)

const (
	// askPeersEvery costs each peer one TLS handshake.
	askPeersEvery = time.Second
	// logWaitEvery keeps a reason whose text changes, such as one with a port number, from filling the log.
	logWaitEvery = 10 * time.Second
)

// findSelf takes the node's address and name from the list of peers, which is the same on all of them.
func (c *Config) findSelf() error {
	if c.Peer == "" {
		host, _ := os.Hostname()
		name := cmp.Or(c.Name, host)
		address, found := c.Peers.Find(name)
		if !found {
			label, _, _ := strings.Cut(name, ".")
			address, found = c.Peers.Find(label)
		}
		if !found {
			return fmt.Errorf("this node's name, %s, is not that of exactly one of the peers: name its own entry with --peer", name)
		}
		_, port, _ := net.SplitHostPort(address)
		c.Peer, c.PeerListen = address, cmp.Or(c.PeerListen, ":"+port) // its name may not resolve yet, or only to its former address
	}
	if !slices.Contains(c.Peers.Addresses, c.Peer) {
		return fmt.Errorf("the peers do not include this node's address, %s", c.Peer)
	}
	if name := membership.PeerName(c.Peer); c.Name == "" {
		if _, unique := c.Peers.Find(name); unique {
			c.Name = name
		}
	}
	return nil
}

// keyOwner is the name by which a peer claims the place of its key file.
func (c *Config) keyOwner() string { return cmp.Or(c.Name, c.Peer) }

// checkPeers checks the settings of a node that starts from a list of peers, and fills in its own address. node may be nil.
func (c *Config) checkPeers(node *datadir.NodeFile) (all settingErrors) {
	if err := c.Peers.Check(); err != nil {
		all.add("peers", err)
		return all
	}
	all.add("peers", c.findSelf())
	if node != nil && len(all) == 0 && node.Peer != c.Peer && slices.Contains(c.Peers.Addresses, node.Peer) {
		all.add("data", fmt.Errorf("%s holds the node of %s, but this is %s: give each node its own volumes", c.Data, node.Peer, c.Peer))
	}
	if c.Demo {
		all.add("demo", errors.New("a demo has no peers"))
	}

	data, _ := filepath.Abs(c.Data) // fails only without a working directory, and then so does every use of the paths
	key, _ := filepath.Abs(c.SealFile)
	if c.SealFile == "" || strings.HasPrefix(key, data+"/") {
		all.add("seal-file", errors.New("with --peers, --seal-file must name a place outside the data volume, so that a copy of that volume has no key"))
	}
	if len(all) == 0 && !offline.HasNode(c.Data) { // a member needs neither
		_, err := c.Peers.ReadSecret()
		all.add("peers-secret", err)
		all.add("seal-file", datadir.CheckKeyOwner(c.SealFile, c.keyOwner()))
	}
	return all
}

// Newcomer returns the node as one that has yet to find its cluster among its peers.
func (c Config) Newcomer() (*offline.Newcomer, error) {
	if refusals := c.checkPeers(nil); len(refusals) > 0 {
		return nil, refusals[0]
	}
	join := offline.JoinOptions{
		Data:     c.Data,
		Peer:     c.Peer,
		Listen:   c.PeerListen,
		Name:     c.Name,
		SealFile: c.SealFile,
		HSM:      offline.HSMOptions{Config: c.HSM},
		Version:  c.Version,
	}
	return &offline.Newcomer{JoinOptions: join, Peers: c.Peers}, nil
}

// AwaitCluster returns when the data directory of a node with peers can be opened: it has joined their cluster, was told to
// found one, or was restored. Until then it answers its peers and the probes, and calls waiting once it does.
func AwaitCluster(ctx context.Context, c Config, waiting func(address string)) error {
	if !c.Peers.IsSet() || offline.HasNode(c.Data) {
		return nil
	}
	n, err := New(c) // for its defaults
	if err != nil {
		return err
	}
	c = n.Config
	if _, refusals := c.validate(); len(refusals) > 0 {
		return refusals[0]
	}
	newcomer, err := c.Newcomer()
	if err != nil {
		return err
	}
	newcomer.Process = rand.Text()
	claim, err := datadir.ClaimKeyPlace(c.SealFile, c.keyOwner())
	if err != nil {
		return err
	}
	defer claim.Close()
	if err := disk.MkdirAll(c.Data); err != nil {
		return err
	}

	var reason atomic.Pointer[string]
	reason.Store(new("it is asking its peers"))
	cert, err := newTemporaryCertificate(c.apiFiles().Names)
	if err != nil {
		return err
	}
	port, err := c.answerPeers(cert, newcomer)
	if err != nil {
		return err
	}
	defer port.Close()
	server, err := c.answerProbes(cert, &reason)
	if err != nil {
		return err
	}
	defer server.Close()
	waiting(server.Address())

	var logged string
	var loggedAt time.Time
	for range task.Every(ctx, askPeersEvery, nil) {
		err := newcomer.Step(ctx)
		if err == nil {
			return nil
		}
		reason.Store(new(err.Error()))
		if err.Error() != logged && time.Since(loggedAt) >= logWaitEvery && ctx.Err() == nil {
			c.Log.Warn("the node has no data, and waits for its cluster", "reason", err)
			logged, loggedAt = err.Error(), time.Now()
		}
	}
	return ctx.Err()
}

// newTemporaryCertificate returns a certificate that is never stored, because the data directory must stay empty.
func newTemporaryCertificate(names []string) (tls.Certificate, error) {
	key, err := pki.NewKey(rand.Reader)
	if err != nil {
		return tls.Certificate{}, err
	}
	chain, err := pki.IssueServer(nil, key, names, time.Now(), rand.Reader)
	return tls.Certificate{Certificate: chain, PrivateKey: key}, err
}

// noMembers is the directory of a node that has no cluster.
type noMembers struct{}

func (noMembers) Address(string) (string, error) { return "", peer.ErrUnknown }
func (noMembers) Admit(string, [32]byte) error   { return peer.ErrUnknown }

// answerPeers opens the peer port of a node without data, so that a founder can tell it from a member that is down.
func (c *Config) answerPeers(cert tls.Certificate, newcomer *offline.Newcomer) (*peer.Port, error) {
	l, err := net.Listen("tcp", cmp.Or(c.PeerListen, c.Peer))
	if err != nil {
		return nil, fmt.Errorf("cannot listen on the peer port: %w", err)
	}
	identity := func() (*peer.Identity, error) { return &peer.Identity{Certificate: cert}, nil }
	port := peer.New(peer.Config{Listener: l, Identity: identity, Directory: noMembers{}, Log: c.Log, Now: c.Now})
	port.Serve(peer.Join, c.Peers.WaitingHandler(newcomer.Describe))
	go func() { _ = port.Run() }() // returns nil when the port closes
	return port, nil
}

// answerProbes serves /livez and the manual, and refuses everything else with the reason.
func (c *Config) answerProbes(cert tls.Certificate, reason *atomic.Pointer[string]) (*https.Server, error) {
	pages, err := manual.NewServer(c.Manual)
	if err != nil {
		return nil, err
	}
	server, err := https.Listen(c.Listen)
	if err != nil {
		return nil, err
	}

	why := func() *problem.Problem {
		return problem.New(problem.Unavailable, "the node has no data, and waits for its cluster").WithAdvice(*reason.Load())
	}
	config := &tls.Config{MinVersion: tls.VersionTLS13, Certificates: []tls.Certificate{cert}}
	if c.Certificate != "" {
		own, _ := c.apiCertificate()
		config = own.TLSConfig(false)
	}
	server.Prepare(pages.Beside(gate.NewStartupHandler(why, func() string { return "" })), config, c.Log)
	go func() {
		if err := server.Serve(); err != nil {
			c.Log.Error("the node no longer answers its probes", "error", err)
		}
	}()
	return server, nil
}

// checkMayFound keeps a node with peers from founding a cluster in an empty directory without an order.
func (c *Config) checkMayFound() error {
	if code, err := datadir.ReadFounding(c.Data); c.Peers.IsSet() && code == "" {
		return errors.Join(fmt.Errorf("%w: %s is empty, and only 'gatehouse cluster found' founds a cluster with --peers", datadir.ErrData, c.Data), err)
	}
	return datadir.CheckNeverMember(c.Data, c.SealFile)
}
