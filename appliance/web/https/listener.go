package https

import (
	"net"
	"net/netip"
	"slices"
	"sync"
)

const (
	// maxConnections limits concurrent connections. Each costs about 50 KB with TLS.
	maxConnections = 2048
	// maxConnectionsPerIP keeps a client that holds connections open from locking out the others.
	maxConnectionsPerIP = maxConnections / 4
)

// limitListener limits the number of open connections. Connections above the total limit wait to be accepted,
// and those above the limit per address are closed.
type limitListener struct {
	net.Listener
	perAddress int            // connection limit for one address
	exempt     []netip.Prefix // from perAddress
	slots      chan struct{}
	closed     chan struct{}
	once       sync.Once

	mu     sync.Mutex
	counts map[string]int
}

func newLimitListener(l net.Listener, places, share int) *limitListener {
	return &limitListener{Listener: l, perAddress: share, slots: make(chan struct{}, places), closed: make(chan struct{}), counts: map[string]int{}}
}

func (b *limitListener) Accept() (net.Conn, error) {
	for {
		select {
		case b.slots <- struct{}{}:
		case <-b.closed:
			return nil, net.ErrClosed
		}
		c, err := b.Listener.Accept()
		if err != nil {
			<-b.slots
			return nil, err
		}
		if address := remoteHost(c); b.acquire(address) {
			return &limitConn{Conn: c, release: sync.OnceFunc(func() { b.release(address) })}, nil
		}
		c.Close()
		<-b.slots
	}
}

func (b *limitListener) acquire(address string) bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.counts[address] >= b.perAddress && !b.isExempt(address) {
		return false
	}
	b.counts[address]++
	return true
}

func (b *limitListener) isExempt(address string) bool {
	ip, err := netip.ParseAddr(address)
	return err == nil && slices.ContainsFunc(b.exempt, func(p netip.Prefix) bool { return p.Contains(ip) })
}

func (b *limitListener) release(address string) {
	b.mu.Lock()
	if b.counts[address]--; b.counts[address] == 0 {
		delete(b.counts, address)
	}
	b.mu.Unlock()
	<-b.slots
}

// Close closes the listener and unblocks an Accept that is waiting for a slot.
func (b *limitListener) Close() error {
	b.once.Do(func() { close(b.closed) })
	return b.Listener.Close()
}

func remoteHost(c net.Conn) string {
	if address, _, err := net.SplitHostPort(c.RemoteAddr().String()); err == nil {
		return address
	}
	return c.RemoteAddr().String()
}

type limitConn struct {
	net.Conn
	release func()
}

func (h *limitConn) Close() error {
	defer h.release()
	return h.Conn.Close()
}
