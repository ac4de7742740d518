// Package peer is the transport between cluster members. Each node has one port with mutual TLS, which
// carries several channels selected by ALPN, so that a busy channel does not block the others.
//
// It admits only certified nodes whose key is in the directory. The sole exception is the Join channel, where
// an invited node presents its token. Every wait has a timeout.
package peer

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"sync"
	"time"

	"gatehouse/cluster/pki"
)

// Channel is an ALPN protocol on the port.
type Channel string

// The channels. A version number is raised when a protocol changes in a way that cannot be detected in-band.
const (
	Raft Channel = "gatehouse-raft/1"
	RPC  Channel = "gatehouse-rpc/1"
	Blob Channel = "gatehouse-blob/1"
	Join Channel = "gatehouse-join/1" // for nodes that are not yet members
	// Renewal accepts a member's certificate whatever its dates. It serves only the time and a new certificate.
	Renewal Channel = "gatehouse-renewal/1"
)

const (
	handshakeTimeout = 10 * time.Second
	// Limits on concurrent handshakes, in total and per address. Each costs about a millisecond of CPU, and a
	// client that holds many open must not lock members out.
	maxHandshakes        = 64
	maxHandshakesPerAddr = 32
	// Limits on connections, in total and per node and channel. Raft uses a handful, and HTTP at most 64.
	maxConnections  = 512
	maxConnsPerNode = 160
	dialTimeout     = time.Second // a LAN round trip takes a millisecond
	keepAlive       = 5 * time.Second
)

var (
	// ErrUnknown reports that the directory has no member with this ID.
	ErrUnknown = errors.New("not a member of the cluster")
	// ErrRefused reports that the peer is not the expected node.
	ErrRefused = errors.New("the other node was not accepted")
	// ErrClosed reports that the port is closed.
	ErrClosed = errors.New("the port is closed")
)

// Directory looks up members. Its methods must not block.
type Directory interface {
	// Address returns the address of a member's port. Error: ErrUnknown.
	Address(node string) (string, error)
	// Admit returns ErrUnknown unless a node with this key is a member.
	Admit(node string, key [32]byte) error
}

// Identity holds the node's certificate and the CAs it trusts.
type Identity struct {
	Certificate tls.Certificate // followed by the CA's certificate
	Authorities []*x509.Certificate
}

// Config configures a Port.
type Config struct {
	Listener      net.Listener
	Cluster, Node string
	// Identity is called for each handshake.
	Identity  func() (*Identity, error)
	Directory Directory
	Log       *slog.Logger
	Now       func() time.Time
	// Sealed, if not nil, reports whether the node cannot issue certificates. It then accepts a member's certificate whatever
	// its dates, because a node is unsealed only once its cluster works.
	Sealed func() bool
}

// Port is a node's endpoint for peer connections. It is safe for concurrent use.
type Port struct {
	c        Config
	channels map[Channel]*channelListener
	client   httpTransports
	wait     sync.WaitGroup

	mu         sync.Mutex
	open       map[*Conn]bool
	handshakes map[net.Conn]string // handshakes in progress, with their source address
	closed     bool
}

// New returns a Port. Its listeners can be obtained before Run is called.
func New(c Config) *Port {
	p := &Port{c: c, channels: map[Channel]*channelListener{}, open: map[*Conn]bool{}, handshakes: map[net.Conn]string{}}
	for _, name := range []Channel{Raft, RPC, Blob, Join, Renewal} {
		p.channels[name] = &channelListener{name: name, port: p, conns: make(chan *Conn), done: make(chan struct{})}
	}
	p.client = p.newHTTPTransports()
	return p
}

// Conn is a connection between two members.
type Conn struct {
	net.Conn
	Node    string // the peer's ID; empty on Join
	Channel Channel
	port    *Port
	once    sync.Once
}

// Close closes the connection and unregisters it from the port.
func (c *Conn) Close() error {
	c.once.Do(func() { c.port.unregister(c) })
	return c.Conn.Close()
}

// Run accepts connections until the port is closed.
func (p *Port) Run() error {
	for {
		raw, err := p.c.Listener.Accept()
		if err != nil {
			p.mu.Lock()
			closed := p.closed
			p.mu.Unlock()
			if closed || errors.Is(err, net.ErrClosed) {
				return nil
			}
			p.c.Log.Warn("a connection to the peer port failed", "error", err)
			time.Sleep(50 * time.Millisecond) // probably out of file descriptors; do not spin
			continue
		}
		if !p.startHandshake(raw) {
			raw.Close()
		}
	}
}

// startHandshake starts a handshake in the background. It returns false if the port is closed or a handshake
// limit is reached.
func (p *Port) startHandshake(raw net.Conn) bool {
	from, _, _ := net.SplitHostPort(raw.RemoteAddr().String())
	p.mu.Lock()
	defer p.mu.Unlock()
	one := 0
	for _, of := range p.handshakes {
		if of == from {
			one++
		}
	}
	if p.closed || len(p.handshakes) >= maxHandshakes || one >= maxHandshakesPerAddr {
		return false
	}
	p.handshakes[raw] = from
	p.wait.Go(func() {
		conn, err := p.accept(raw)
		p.mu.Lock()
		delete(p.handshakes, raw)
		p.mu.Unlock()
		if err != nil {
			raw.Close()
			p.c.Log.Debug("a connection to the peer port was refused", "from", raw.RemoteAddr().String(), "error", err)
			return
		}
		p.channels[conn.Channel].deliver(conn)
	})
	return true
}

func (p *Port) accept(raw net.Conn) (*Conn, error) {
	if err := raw.SetDeadline(time.Now().Add(handshakeTimeout)); err != nil {
		return nil, err
	}
	c := tls.Server(raw, &tls.Config{MinVersion: tls.VersionTLS13, GetConfigForClient: p.serverConfig})
	ctx, cancel := context.WithTimeout(context.Background(), handshakeTimeout)
	defer cancel()
	if err := c.HandshakeContext(ctx); err != nil {
		return nil, err
	}
	if err := raw.SetDeadline(time.Time{}); err != nil {
		return nil, err
	}
	s := c.ConnectionState()
	conn := &Conn{Conn: c, Channel: Channel(s.NegotiatedProtocol), port: p}
	if p.channels[conn.Channel] == nil {
		return nil, fmt.Errorf("%w: no known ALPN protocol requested", ErrRefused)
	}
	if len(s.PeerCertificates) > 0 {
		_, node, err := pki.ParseIdentity(s.PeerCertificates[0])
		if err != nil {
			return nil, err
		}
		conn.Node = node
	}
	return conn, p.admit(conn)
}

// serverConfig returns the TLS configuration for one handshake. Every channel except Join requires a member's
// certificate.
func (p *Port) serverConfig(hello *tls.ClientHelloInfo) (*tls.Config, error) {
	id, err := p.c.Identity()
	if err != nil {
		return nil, err
	}
	c := &tls.Config{MinVersion: tls.VersionTLS13, Certificates: []tls.Certificate{id.Certificate}, SessionTicketsDisabled: true}
	if len(hello.SupportedProtos) == 1 && Channel(hello.SupportedProtos[0]) == Join {
		c.NextProtos = []string{string(Join)}
		return c, nil
	}
	c.NextProtos = []string{string(Raft), string(RPC), string(Blob), string(Renewal)}
	c.ClientAuth = tls.RequireAnyClientCert
	c.VerifyConnection = func(s tls.ConnectionState) error {
		_, err := p.verify(s, id)
		return err
	}
	return c, nil
}

// verify authenticates the peer and checks that it is a member.
func (p *Port) verify(s tls.ConnectionState, id *Identity) (node string, err error) {
	if len(s.PeerCertificates) == 0 {
		return "", fmt.Errorf("%w: no certificate presented", ErrRefused)
	}
	cert := s.PeerCertificates[0]
	node, err = pki.Verify(cert, p.c.Cluster, id.Authorities, p.c.Now())
	if errors.Is(err, pki.ErrExpired) && (Channel(s.NegotiatedProtocol) == Renewal || p.c.Sealed != nil && p.c.Sealed()) {
		node, err = pki.Verify(cert, p.c.Cluster, id.Authorities, cert.NotBefore)
	}
	if err != nil {
		return "", fmt.Errorf("%w: %w", ErrRefused, err)
	}
	if err := p.c.Directory.Admit(node, pki.Fingerprint(cert)); err != nil {
		return "", fmt.Errorf("%w: node %s: %w", ErrRefused, node, err)
	}
	return node, nil
}

// Address returns a member's address from the directory. Error: ErrUnknown.
func (p *Port) Address(node string) (string, error) { return p.c.Directory.Address(node) }

// Dial connects to a channel of a member. Errors: ErrUnknown, ErrRefused, or a network error.
func (p *Port) Dial(ctx context.Context, node string, channel Channel) (*Conn, error) {
	address, err := p.c.Directory.Address(node)
	if err != nil {
		return nil, err
	}
	id, err := p.c.Identity()
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, dialTimeout)
	defer cancel()
	raw, err := (&net.Dialer{KeepAlive: keepAlive}).DialContext(ctx, "tcp", address)
	if err != nil {
		return nil, err
	}
	c := tls.Client(raw, &tls.Config{
		MinVersion: tls.VersionTLS13, NextProtos: []string{string(channel)}, Certificates: []tls.Certificate{id.Certificate},
		// Host names are irrelevant here: VerifyConnection checks the node's ID.
		InsecureSkipVerify: true,
		VerifyConnection: func(s tls.ConnectionState) error {
			who, err := p.verify(s, id)
			if err == nil && who != node {
				err = fmt.Errorf("%w: %s is node %s, not %s", ErrRefused, address, who, node)
			}
			return err
		},
	})
	if err := c.HandshakeContext(ctx); err != nil {
		raw.Close()
		return nil, err
	}
	conn := &Conn{Conn: c, Node: node, Channel: channel, port: p}
	if err := p.admit(conn); err != nil {
		raw.Close()
		return nil, err
	}
	return conn, nil
}

func (p *Port) admit(c *Conn) error {
	if err := p.register(c); err != nil || c.Node == "" {
		return err
	}
	// The node may have been removed, and its connections dropped, since the handshake.
	s := c.Conn.(*tls.Conn).ConnectionState()
	if err := p.c.Directory.Admit(c.Node, pki.Fingerprint(s.PeerCertificates[0])); err != nil {
		p.unregister(c)
		return fmt.Errorf("%w: node %s: %w", ErrRefused, c.Node, err)
	}
	return nil
}

func (p *Port) register(c *Conn) error {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.closed {
		return ErrClosed
	}
	of := 0
	for o := range p.open {
		if o.Node == c.Node && o.Channel == c.Channel {
			of++
		}
	}
	if len(p.open) >= maxConnections || of >= maxConnsPerNode {
		return fmt.Errorf("%w: too many connections", ErrRefused)
	}
	p.open[c] = true
	return nil
}

func (p *Port) unregister(c *Conn) {
	p.mu.Lock()
	defer p.mu.Unlock()
	delete(p.open, c)
}

// Disconnect closes all connections with a node, for example after its removal.
func (p *Port) Disconnect(node string) {
	p.mu.Lock()
	var theirs []*Conn
	for c := range p.open {
		if c.Node == node {
			theirs = append(theirs, c)
		}
	}
	p.mu.Unlock()
	for _, c := range theirs {
		p.abort(c)
	}
}

// abort closes a connection without a TLS shutdown, which could block on a peer that does not read.
func (p *Port) abort(c *Conn) {
	c.once.Do(func() { p.unregister(c) })
	c.Conn.(*tls.Conn).NetConn().Close()
}

// Close closes the port and all its connections.
func (p *Port) Close() error {
	p.mu.Lock()
	if p.closed {
		p.mu.Unlock()
		return nil
	}
	p.closed = true
	var all []*Conn
	for c := range p.open {
		all = append(all, c)
	}
	for raw := range p.handshakes {
		raw.Close()
	}
	p.mu.Unlock()
	err := p.c.Listener.Close()
	for _, l := range p.channels {
		l.Close()
	}
	for _, c := range all {
		p.abort(c)
	}
	p.client.close()
	p.wait.Wait()
	return err
}
