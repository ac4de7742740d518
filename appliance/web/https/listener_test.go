package https

import (
	"errors"
	"io"
	"net"
	"net/netip"
	"sync"
	"testing"
	"time"
)

// listening returns a bounded listener, the connections that it accepts, and Accept's final error.
func listening(t *testing.T, places, share int) (b *limitListener, accepted chan net.Conn, ended chan error) {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	b, accepted, ended = newLimitListener(l, places, share), make(chan net.Conn, 16), make(chan error, 1)
	t.Cleanup(func() { b.Close() })
	go func() {
		for {
			c, err := b.Accept()
			if err != nil {
				ended <- err
				return
			}
			accepted <- c
		}
	}()
	return b, accepted, ended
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
	b, accepted, _ := listening(t, 4, 2)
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

// Connections above the limit wait, a released slot is reused, and no slot leaks.
func TestPlacesAreGivenBack(t *testing.T) {
	b, accepted, _ := listening(t, 2, 2)
	from(t, b, "127.0.0.1")
	held := arrives(t, accepted)
	from(t, b, "127.0.0.1")
	second := arrives(t, accepted)
	from(t, b, "127.0.0.2")
	select {
	case <-accepted:
		t.Fatal("a third connection was let in")
	case <-time.After(100 * time.Millisecond):
	}
	held.Close()
	third := arrives(t, accepted)
	var wait sync.WaitGroup
	for _, c := range []io.Closer{second, third} {
		wait.Go(func() { c.Close() })
	}
	wait.Wait()
	b.mu.Lock()
	defer b.mu.Unlock()
	if len(b.counts) != 0 || len(b.slots) > 1 { // the pending Accept holds one
		t.Errorf("left: %v, %d places", b.counts, len(b.slots))
	}
}

// Closing the listener unblocks an Accept that waits for a slot.
func TestCloseEndsAcceptThatWaits(t *testing.T) {
	b, accepted, ended := listening(t, 1, 1)
	from(t, b, "127.0.0.1")
	arrives(t, accepted)
	select {
	case err := <-ended:
		t.Fatal(err)
	case <-time.After(50 * time.Millisecond):
	}
	for range 2 { // idempotent
		b.Close()
	}
	select {
	case err := <-ended:
		if !errors.Is(err, net.ErrClosed) {
			t.Error(err)
		}
	case <-time.After(5 * time.Minute):
		t.Fatal("Accept waits for ever")
	}
}

func TestProxyHasNoShare(t *testing.T) {
	b := newLimitListener(nil, 8, 1)
	b.exempt = []netip.Prefix{netip.MustParsePrefix("127.0.0.2/32")}
	for address, want := range map[string]bool{"127.0.0.2": true, "127.0.0.3": false} {
		if b.acquire(address); b.acquire(address) != want {
			t.Errorf("a second connection from %s: want %v", address, want)
		}
	}
}
