package egresstest

import (
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"sync"
	"testing"
)

// NewServer returns an unstarted server that only this network's dialer reaches, and that has no socket. A network
// has at most one. Its address is port 0 on loopback, at which a dialer that ignores the network would reach nothing.
func (n *Network) NewServer(t testing.TB, handler http.Handler) *httptest.Server {
	l := &listener{incoming: make(chan net.Conn), closed: make(chan struct{})}
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.server != nil {
		t.Fatal("the network already has a server")
	}
	n.server = l
	server := &httptest.Server{Listener: l, Config: &http.Server{Handler: handler}}
	t.Cleanup(server.Close)
	return server
}

// connect returns a connection to the server if a is its address, and nil otherwise.
func (n *Network) connect(a netip.AddrPort) net.Conn {
	n.mu.Lock()
	l := n.server
	if l == nil || a.String() != l.Addr().String() {
		n.mu.Unlock()
		return nil
	}
	n.attempts = append(n.attempts, a.String())
	n.mu.Unlock()
	client, server := bufferedPipe()
	select {
	case l.incoming <- server:
	case <-l.closed:
		server.Close()
	}
	return client
}

// bufferedPipe is like net.Pipe, but lets both ends write at the same time, as TLS does.
func bufferedPipe() (net.Conn, net.Conn) {
	client, near := net.Pipe()
	server, far := net.Pipe()
	relay := func(to, from net.Conn) {
		_, _ = io.Copy(to, from) // ends when either side closes
		to.Close()
	}
	go relay(near, far)
	go relay(far, near)
	return client, server
}

// listener accepts the connections that connect makes.
type listener struct {
	incoming chan net.Conn
	closed   chan struct{}
	once     sync.Once
}

func (l *listener) Accept() (net.Conn, error) {
	select {
	case c := <-l.incoming:
		return c, nil
	case <-l.closed:
		return nil, net.ErrClosed
	}
}

func (l *listener) Close() error {
	l.once.Do(func() { close(l.closed) })
	return nil
}

func (*listener) Addr() net.Addr { return &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1)} }
