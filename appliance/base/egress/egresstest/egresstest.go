// Package egresstest provides a dialer for tests of outbound requests. It resolves names in memory and records each
// connection instead of opening it, so that a test reaches no other socket even if the check under test fails.
// Servers that a test needs can run in memory too.
package egresstest

import (
	"context"
	"encoding/binary"
	"errors"
	"io"
	"net"
	"net/netip"
	"slices"
	"strings"
	"sync"

	"golang.org/x/net/dns/dnsmessage"

	"gatehouse/appliance/base/egress"
)

// ErrIntercepted means that a connection was recorded and not opened.
var ErrIntercepted = errors.New("the test intercepted the connection")

// Network holds the names that resolve, and what was asked of it. It is safe for concurrent use.
type Network struct {
	mu                          sync.Mutex
	names                       map[string]netip.Addr
	server                      *listener // nil until NewServer
	admitted, lookups, attempts []string
}

// New returns a network that knows only the names of the hosts file, and admits no connection.
func New() *Network { return &Network{names: map[string]netip.Addr{}} }

// Resolve makes name resolve to one IP address from now on.
func (n *Network) Resolve(name, address string) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.names[name] = netip.MustParseAddr(address)
}

// Admit lets connections through to a server that the test has started. The address is an IP address, with or
// without a port. Only loopback addresses take effect.
func (n *Network) Admit(address string) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.admitted = append(n.admitted, address)
}

// Lookups returns the names that were asked for, once for each query.
func (n *Network) Lookups() []string {
	n.mu.Lock()
	defer n.mu.Unlock()
	return slices.Clone(n.lookups)
}

// Attempts returns the address and port of each connection that was asked for, admitted or not.
func (n *Network) Attempts() []string {
	n.mu.Lock()
	defer n.mu.Unlock()
	return slices.Clone(n.attempts)
}

// Dialer returns a dialer that uses this network.
func (n *Network) Dialer() egress.Dialer {
	return egress.Dialer{Intercept: n.intercept, InMemory: n.connect, Resolver: &net.Resolver{PreferGo: true,
		Dial: func(context.Context, string, string) (net.Conn, error) {
			client, server := net.Pipe()
			go n.serveQuery(server)
			return client, nil
		}}}
}

func (n *Network) intercept(a netip.AddrPort) error {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.attempts = append(n.attempts, a.String())
	if a.Addr().IsLoopback() && (slices.Contains(n.admitted, a.String()) || slices.Contains(n.admitted, a.Addr().String())) {
		return nil
	}
	return ErrIntercepted
}

// serveQuery answers one DNS query, framed as over TCP. If it fails, the lookup fails.
func (n *Network) serveQuery(c net.Conn) {
	defer c.Close()
	var size uint16
	if binary.Read(c, binary.BigEndian, &size) != nil {
		return
	}
	b := make([]byte, size)
	var m dnsmessage.Message
	if _, err := io.ReadFull(c, b); err != nil || m.Unpack(b) != nil || len(m.Questions) != 1 {
		return
	}
	n.answer(&m)
	if b, err := m.Pack(); err == nil {
		_, _ = c.Write(append(binary.BigEndian.AppendUint16(nil, uint16(len(b))), b...))
	}
}

// answer turns a query into its response.
func (n *Network) answer(m *dnsmessage.Message) {
	n.mu.Lock()
	defer n.mu.Unlock()
	q := m.Questions[0]
	name := strings.TrimSuffix(q.Name.String(), ".")
	n.lookups = append(n.lookups, name)
	m.Response, m.Authoritative, m.Additionals = true, true, nil
	header := dnsmessage.ResourceHeader{Name: q.Name, Type: q.Type, Class: q.Class}
	switch a, known := n.names[name]; {
	case !known:
		m.RCode = dnsmessage.RCodeNameError
	case q.Type == dnsmessage.TypeA && a.Is4():
		m.Answers = []dnsmessage.Resource{{Header: header, Body: &dnsmessage.AResource{A: a.As4()}}}
	case q.Type == dnsmessage.TypeAAAA && a.Is6():
		m.Answers = []dnsmessage.Resource{{Header: header, Body: &dnsmessage.AAAAResource{AAAA: a.As16()}}}
	}
}
