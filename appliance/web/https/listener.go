package https

import (
	"cmp"
	"net"
	"net/netip"
	"slices"
	"sync"
	"sync/atomic"
	"time"
)

const (
	// maxConnections limits concurrent connections. Each costs about 50 KB with TLS.
	maxConnections = 2048
	// maxConnectionsPerIP keeps a client that holds connections open from using the node's memory alone.
	maxConnectionsPerIP = maxConnections / 4
)

// limitListener limits the number of open connections, in total and per address, and closes those above a limit. If
// all places are taken, the address that holds the most gives one up to an address that holds fewer, so that a few
// addresses cannot lock the others out.
type limitListener struct {
	net.Listener
	total      int            // connection limit
	perAddress int            // connection limit for one address
	exempt     []netip.Prefix // from perAddress, and from giving places up

	mu    sync.Mutex
	open  int
	conns map[netip.Addr][]*limitConn
}

func newLimitListener(l net.Listener, total, perAddress int) *limitListener {
	return &limitListener{Listener: l, total: total, perAddress: perAddress, conns: map[netip.Addr][]*limitConn{}}
}

func (b *limitListener) Accept() (net.Conn, error) {
	for {
		raw, err := b.Listener.Accept()
		if err != nil {
			return nil, err
		}
		remote, _ := netip.ParseAddrPort(raw.RemoteAddr().String()) // connections without an IP address share one limit
		c := &limitConn{Conn: raw, listener: b, address: remote.Addr()}
		c.touch()
		loser := b.admit(c)
		if loser != nil {
			loser.Close()
		}
		if loser != c {
			return c, nil
		}
	}
}

// admit finds a place for c. It returns the connection that must be closed: none, the one whose place c has taken,
// or c itself.
func (b *limitListener) admit(c *limitConn) (loser *limitConn) {
	b.mu.Lock()
	defer b.mu.Unlock()
	held := b.share(c.address)
	if held >= b.perAddress {
		return c
	}
	if b.open >= b.total {
		var most netip.Addr
		largest := 0
		for address := range b.conns {
			if n := b.share(address); n > largest {
				most, largest = address, n
			}
		}
		if largest <= held+1 { // the two would only take turns
			return c
		}
		loser = slices.MinFunc(b.conns[most], func(x, y *limitConn) int { return cmp.Compare(x.used.Load(), y.used.Load()) })
		b.remove(loser)
	}
	b.open++
	b.conns[c.address] = append(b.conns[c.address], c)
	return loser
}

// share returns how many connections count against an address.
func (b *limitListener) share(address netip.Addr) int {
	if slices.ContainsFunc(b.exempt, func(p netip.Prefix) bool { return p.Contains(address) }) {
		return 0
	}
	return len(b.conns[address])
}

// remove frees the place of c, if it has one.
func (b *limitListener) remove(c *limitConn) {
	i := slices.Index(b.conns[c.address], c)
	if i < 0 {
		return
	}
	b.open--
	if b.conns[c.address] = slices.Delete(b.conns[c.address], i, i+1); len(b.conns[c.address]) == 0 {
		delete(b.conns, c.address)
	}
}

// limitConn is a connection of a limitListener. It notes its last use, so that an idle one is given up before a busy one.
type limitConn struct {
	net.Conn
	listener *limitListener
	address  netip.Addr
	used     atomic.Int64 // in nanoseconds since 1970
	isBroken atomic.Bool  // a write has failed
}

func (c *limitConn) touch() { c.used.Store(time.Now().UnixNano()) }

func (c *limitConn) Read(p []byte) (int, error) {
	n, err := c.Conn.Read(p)
	if n > 0 {
		c.touch()
	}
	return n, err
}

// Write sends nothing more after a failure. TLS has counted the lost record, so the client would take the next one, which is the
// alert at the close, for a forgery, and report "bad record MAC".
func (c *limitConn) Write(p []byte) (int, error) {
	if c.isBroken.Load() {
		return 0, net.ErrClosed
	}
	c.touch()
	n, err := c.Conn.Write(p)
	if err != nil {
		c.isBroken.Store(true)
	}
	return n, err
}

func (c *limitConn) Close() error {
	c.listener.mu.Lock()
	c.listener.remove(c)
	c.listener.mu.Unlock()
	return c.Conn.Close()
}
