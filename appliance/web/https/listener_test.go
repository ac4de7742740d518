package https

import (
	"errors"
	"net"
	"net/netip"
	"testing"
	"time"
)

// listening returns a bounded listener and the connections that it accepts.
func listening(t *testing.T, places, share int, exempt ...netip.Prefix) (b *limitListener, accepted chan net.Conn) {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	b, accepted = newLimitListener(l, places, share), make(chan net.Conn, 16)
	b.exempt = exempt
	t.Cleanup(func() { b.Close() })
	go func() {
		for {
			c, err := b.Accept()
			if err != nil {
				return
			}
			accepted <- c
		}
	}()
	return b, accepted
}

// from dials as another address of this machine.
func from(t *testing.T, b *limitListener, address string) net.Conn {
	t.Helper()
	d := net.Dialer{LocalAddr: &net.TCPAddr{IP: net.ParseIP(address)}, Timeout: 5 * time.Second}
	c, err := d.Dial("tcp", b.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { c.Close() })
	return c
}

func arrives(t *testing.T, accepted chan net.Conn) net.Conn {
	t.Helper()
	select {
	case c := <-accepted:
		t.Cleanup(func() { c.Close() })
		return c
	case <-time.After(5 * time.Minute):
		t.Fatal("a connection was not accepted")
		return nil
	}
}

// shut reports whether the node closes a connection within the given time.
func shut(t *testing.T, c net.Conn, within time.Duration) bool {
	t.Helper()
	if err := c.SetReadDeadline(time.Now().Add(within)); err != nil {
		t.Fatal(err)
	}
	_, err := c.Read(make([]byte, 1))
	var late net.Error
	return err != nil && (!errors.As(err, &late) || !late.Timeout())
}

// One address is limited to its share, and cannot lock others out.
func TestShareOfOneAddress(t *testing.T) {
	b, accepted := listening(t, 4, 2)
	from(t, b, "127.0.0.1")
	first := arrives(t, accepted)
	from(t, b, "127.0.0.1")
	arrives(t, accepted)
	if !shut(t, from(t, b, "127.0.0.1"), 5*time.Minute) {
		t.Error("a third connection of one address was not closed")
	}
	other := from(t, b, "127.0.0.2")
	arrives(t, accepted)
	if shut(t, other, 50*time.Millisecond) {
		t.Error("another address was shut out")
	}
	// Its slot is released once, however often it is closed.
	for range 2 {
		first.Close()
	}
	from(t, b, "127.0.0.1")
	arrives(t, accepted)
	if !shut(t, from(t, b, "127.0.0.1"), 5*time.Minute) {
		t.Error("a place was given back twice")
	}
}

// If all places are taken, a new address gets the idlest connection of the address that holds the most.
func TestNobodyIsLockedOut(t *testing.T) {
	b, accepted := listening(t, 4, 3)
	var clients, served []net.Conn
	for _, address := range []string{"127.0.0.2", "127.0.0.1", "127.0.0.1", "127.0.0.1"} {
		clients = append(clients, from(t, b, address))
		served = append(served, arrives(t, accepted))
	}
	_, err := served[1].Write([]byte("busy"))
	check(t, err)
	for _, step := range []struct {
		address string
		loser   net.Conn
	}{{"127.0.0.3", clients[2]}, {"127.0.0.4", clients[3]}} {
		from(t, b, step.address)
		served = append(served, arrives(t, accepted))
		if !shut(t, step.loser, 5*time.Minute) {
			t.Errorf("the idlest connection was not closed for %s", step.address)
		}
	}
	if !shut(t, from(t, b, "127.0.0.5"), 5*time.Minute) {
		t.Error("an address lost its last connection")
	}
	for _, c := range served {
		c.Close()
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.open != 0 || len(b.conns) != 0 {
		t.Errorf("%d places are still taken: %v", b.open, b.conns)
	}
}

// A proxy connects for many clients, so it has no share and gives no place up.
func TestProxyHasNoShare(t *testing.T) {
	b, accepted := listening(t, 5, 2, netip.MustParsePrefix("127.0.0.2/32"))
	first := from(t, b, "127.0.0.1")
	arrives(t, accepted)
	for _, address := range []string{"127.0.0.1", "127.0.0.2", "127.0.0.2", "127.0.0.2", "127.0.0.2"} {
		from(t, b, address)
		arrives(t, accepted)
	}
	if !shut(t, first, 5*time.Minute) {
		t.Error("the total limit was exceeded")
	}
	if !shut(t, from(t, b, "127.0.0.3"), 5*time.Minute) {
		t.Error("the proxy gave a place up")
	}
}
