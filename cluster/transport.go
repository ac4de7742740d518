package cluster

import (
	"context"
	"errors"
	"io"
	"net"
	"sync"
	"time"

	"github.com/hashicorp/raft"

	"gatehouse/cluster/peer"
)

const (
	// rpcTimeout limits a Raft request, in addition to its transfer time at minBandwidth. A snapshot gets
	// longer.
	rpcTimeout = 5 * time.Second
	// minBandwidth is the slowest supported link, in bytes per second. At 1 Mbit/s one verification's
	// pictures take half a minute, and on anything slower a node cannot keep up. The largest request, 64
	// commands of 256 KiB, takes 134 s.
	minBandwidth = 1_000_000 / 8
	// stallTimeout closes a stream that transfers nothing for this long, as in rqlite.
	stallTimeout = 30 * time.Second
	connPoolSize = 4
)

// newTransport returns Raft's transport over the peer port, or an unconnected in-memory transport if there is
// no port.
func (n *Node) newTransport(log *logger) raft.Transport {
	if n.config.Port == nil {
		_, t := raft.NewInmemTransport(raft.ServerAddress(n.config.ID))
		return t
	}
	return n.guardTransport(raft.NewNetworkTransportWithConfig(&raft.NetworkTransportConfig{
		Stream: streamLayer{n.config.Port.Listener(peer.Raft), n}, Logger: log, MaxPool: connPoolSize,
		// Send one request at a time per follower. With pipelining, a follower whose disk stalled stayed cut
		// off until the leader restarted.
		MaxRPCsInFlight: 1, Timeout: n.config.rpc,
	}))
}

// rpcHeader returns the header of a Raft message that this node sends without the library.
func (n *Node) rpcHeader() raft.RPCHeader {
	return raft.RPCHeader{ProtocolVersion: raft.ProtocolVersionMax, ID: []byte(n.config.ID), Addr: []byte(n.config.ID)}
}

// streamLayer implements raft.StreamLayer on the port's Raft channel. Raft addresses are node IDs.
type streamLayer struct {
	net.Listener
	node *Node
}

func (s streamLayer) Accept() (net.Conn, error) {
	c, err := s.Listener.Accept()
	if err != nil {
		return nil, err
	}
	from := ""
	if of, ok := c.(*peer.Conn); ok {
		from = of.Node
	}
	return &raftConn{Conn: c, stall: s.node.config.stall, accepted: true, handshake: sync.OnceValue(func() error {
		ctx, cancel := context.WithTimeout(context.Background(), s.node.config.rpc)
		defer cancel()
		return s.node.ensureHandshake(ctx, from)
	})}, nil
}

func (s streamLayer) Dial(address raft.ServerAddress, timeout time.Duration) (net.Conn, error) {
	ctx, cancel := context.WithTimeout(context.Background(), timeout)
	defer cancel()
	if err := s.node.ensureHandshake(ctx, string(address)); err != nil {
		return nil, err
	}
	c, err := s.node.config.Port.Dial(ctx, string(address), peer.Raft)
	if err != nil {
		return nil, err
	}
	return &raftConn{Conn: c, stall: s.node.config.stall}, nil
}

// raftConn is a connection that fails if the peer stalls in the middle of a message. Raft's own deadline for
// sending a snapshot is hours, and the receiver has none.
type raftConn struct {
	net.Conn
	stall     time.Duration
	accepted  bool
	handshake func() error // runs before the first read; nil on a dialled connection

	mu    sync.Mutex
	limit time.Time // Raft's deadline, extended for the bytes written since
	begun bool      // a message is partly received
}

func (s *raftConn) SetDeadline(t time.Time) error {
	s.mu.Lock()
	s.limit = t
	s.mu.Unlock()
	return s.Conn.SetDeadline(t)
}

// Read, on an accepted connection, waits without a deadline for the next message. After a stall it fails
// immediately, because Raft would otherwise block while draining the rest of a snapshot.
func (s *raftConn) Read(b []byte) (int, error) {
	if s.handshake != nil && s.handshake() != nil {
		return 0, io.EOF // the peer will redial
	}
	s.mu.Lock()
	begun := s.begun
	s.mu.Unlock()
	if s.accepted {
		var until time.Time
		if begun {
			until = time.Now().Add(s.stall)
		}
		if err := s.Conn.SetReadDeadline(until); err != nil {
			return 0, err
		}
	}
	n, err := s.Conn.Read(b)
	if err != nil && begun && s.accepted {
		s.Conn.Close()
	}
	if n > 0 && !begun {
		s.mu.Lock()
		s.begun = true
		s.mu.Unlock()
	}
	return n, err
}

func (s *raftConn) Write(b []byte) (int, error) {
	s.mu.Lock()
	s.begun = false
	until := time.Now().Add(s.stall)
	limit := s.limit
	if !limit.IsZero() {
		limit = limit.Add(time.Duration(len(b)) * time.Second / minBandwidth)
		s.limit = limit
		if limit.Before(until) {
			until = limit
		}
	}
	s.mu.Unlock()
	// The response comes only after everything written has arrived.
	if err := errors.Join(s.Conn.SetReadDeadline(limit), s.Conn.SetWriteDeadline(until)); err != nil {
		return 0, err
	}
	return s.Conn.Write(b)
}
