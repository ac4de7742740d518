package forwarding

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"slices"
	"time"

	"golang.org/x/sys/unix"

	"gatehouse/appliance/base/task"
)

const (
	// chunkSize is how much of a batch must be written within the timeout: one TLS record.
	chunkSize = 16 << 10
	// A new connection must stay open for timeout/settleDivisor before it is used: in TLS 1.3, a receiver
	// rejects the client certificate only after the client's handshake has finished.
	settleDivisor = 10
	// The send queue is polled at an interval that doubles from minPollInterval to maxPollInterval.
	minPollInterval = time.Millisecond
	maxPollInterval = 50 * time.Millisecond
)

// syslogReceiver is a receiver that sends syslog messages over TLS.
type syslogReceiver struct {
	syslogFormatter
	target  Target
	timeout time.Duration
	c       *syslogConn
}

func (c *Config) newSyslogReceiver(t Target) *syslogReceiver {
	m := newSyslogFormatter(c.Host, c.Node, c.Version)
	m.maxSize = t.maxSize
	return &syslogReceiver{target: t, timeout: c.Timeout, syslogFormatter: m}
}

func (s *syslogReceiver) append(batch, line []byte) []byte { return s.appendFrame(batch, line) }

func (s *syslogReceiver) send(ctx context.Context, batch []byte) error {
	if s.c == nil {
		c, err := s.connect(ctx)
		if err != nil {
			return err
		}
		s.c = c
	}
	err := s.c.send(ctx, batch)
	if err != nil {
		s.c.raw.Close() // skip the TLS close_notify, which could block too
		s.c = nil
	}
	return err
}

func (s *syslogReceiver) isBroken() bool { return s.c != nil && s.c.isClosed() }

// confirm ends the connection. It returns nil if the receiver answers that by ending it too, which it can do only after
// it has read all that was sent. A receiver that is killed with unread data resets the connection instead.
func (s *syslogReceiver) confirm(ctx context.Context) error {
	c := s.c
	if s.c = nil; c == nil {
		return nil
	}
	defer c.raw.Close()
	if c.isClosed() {
		return c.err
	}
	if err := c.tls.CloseWrite(); err != nil {
		return err
	}
	_ = c.raw.CloseWrite() // for a proxy that knows no TLS; it fails if the receiver was quicker
	within, cancel := context.WithTimeout(ctx, s.timeout)
	defer cancel()
	select {
	case <-within.Done():
		return fmt.Errorf("the receiver has not read the events within %v", s.timeout)
	case <-c.end:
	}
	if errors.Is(c.err, errClosed) {
		return nil
	}
	return c.err
}

// errClosed means that the receiver has ended the connection in an orderly way.
var errClosed = errors.New("the receiver closed the connection")

func (s *syslogReceiver) close() {
	if s.c != nil {
		s.c.tls.Close()
		s.c = nil
	}
}

func (s *syslogReceiver) connect(ctx context.Context) (*syslogConn, error) {
	config, err := s.target.tlsConfig()
	if err != nil {
		return nil, err
	}
	within, cancel := context.WithTimeout(ctx, s.timeout)
	defer cancel()
	conn, err := new(net.Dialer).DialContext(within, "tcp", s.target.address)
	if err != nil {
		return nil, err
	}
	raw := conn.(*net.TCPConn) // always the type for "tcp"
	c := &syslogConn{raw: raw, tls: tls.Client(raw, config), timeout: s.timeout, end: make(chan struct{})}
	if err := c.tls.HandshakeContext(within); err != nil {
		raw.Close()
		return nil, fmt.Errorf("TLS handshake with %s failed: %w", s.target.address, err)
	}
	go c.readUntilClosed()
	settled, done := context.WithTimeout(ctx, s.timeout/settleDivisor)
	defer done()
	select {
	case <-settled.Done():
		err = ctx.Err()
	case <-c.end:
		err = c.err
	}
	if err != nil {
		raw.Close()
		return nil, err
	}
	return c, nil
}

type syslogConn struct {
	raw     *net.TCPConn
	tls     *tls.Conn
	timeout time.Duration
	end     chan struct{} // closed when the connection has ended
	err     error
}

// readUntilClosed reads until the connection ends. A receiver sends no data (RFC 5425), but TLS sends alerts
// and close_notify.
func (c *syslogConn) readUntilClosed() {
	_, err := io.Copy(io.Discard, c.tls)
	if c.err = err; err == nil {
		c.err = errClosed
	}
	close(c.end)
	c.tls.Close()
}

func (c *syslogConn) isClosed() bool {
	select {
	case <-c.end:
		return true
	default:
		return false
	}
}

// send returns once the receiver's kernel has acknowledged the whole batch.
func (c *syslogConn) send(ctx context.Context, batch []byte) error {
	stop := context.AfterFunc(ctx, func() { c.raw.Close() })
	defer stop()
	for part := range slices.Chunk(batch, chunkSize) {
		if err := c.tls.SetWriteDeadline(time.Now().Add(c.timeout)); err != nil {
			return err
		}
		if _, err := c.tls.Write(part); err != nil {
			if c.isClosed() {
				return c.err // more informative than err
			}
			return err
		}
	}
	return c.waitForAck(ctx)
}

func (c *syslogConn) waitForAck(ctx context.Context) error {
	last, deadline := -1, time.Time{}
	for look := minPollInterval; ; look = min(2*look, maxPollInterval) {
		left, err := unackedBytes(c.raw)
		if c.isClosed() {
			return c.err
		}
		if err != nil || left == 0 {
			return err
		}
		if now := time.Now(); left != last {
			last, deadline = left, now.Add(c.timeout)
		} else if now.After(deadline) {
			return fmt.Errorf("the receiver has accepted no data for %v", c.timeout)
		}
		_ = task.Sleep(ctx, look)
		if ctx.Err() != nil {
			return ctx.Err()
		}
	}
}

// unackedBytes returns the bytes in the send queue of an established connection. It reads the TCP state
// last, because a reset may leave a queue that looks empty.
func unackedBytes(c *net.TCPConn) (left int, err error) {
	raw, err := c.SyscallConn()
	if err != nil {
		return 0, err
	}
	var queueErr, infoErr error
	var info *unix.TCPInfo
	err = raw.Control(func(fd uintptr) {
		left, queueErr = unix.IoctlGetInt(int(fd), unix.SIOCOUTQ)
		info, infoErr = unix.GetsockoptTCPInfo(int(fd), unix.IPPROTO_TCP, unix.TCP_INFO)
	})
	if err := errors.Join(err, queueErr, infoErr); err != nil {
		return 0, fmt.Errorf("cannot read the TCP send queue: %w", err)
	}
	if info.State != unix.BPF_TCP_ESTABLISHED {
		return 0, errClosed
	}
	return left, nil
}
