package faulttest

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"slices"
	"time"

	"golang.org/x/sys/unix"

	"gatehouse/appliance/api"
	"gatehouse/cmd/chaos/testbed"
	"gatehouse/cmd/internal/process"
)

const (
	// heldTime is how long a probe must be held up. Without a fault, each takes some milliseconds.
	heldTime = 300 * time.Millisecond
	// probePort is where a probe listens on a machine.
	probePort = 8400
	// fullSlack is what a node may have freed on a full disk at any moment.
	fullSlack = 1 << 20
)

// checkEffect returns errMissed unless a fault of the test bed that has begun on a node can be observed. A round without a fault
// would pass every other check.
func (t *testCluster) checkEffect(ctx context.Context, f Fault, n *node) (err error) {
	switch f.Kind {
	case Pause:
		err = wantHeldUp("a request", func() error { _, err := t.status(ctx, n); return err })
	case Cut, Deaf, Mute:
		err = t.checkCutOff(ctx, n)
	case SlowLink:
		err = t.checkSlowLink(ctx, n, f.Rate)
	case Freeze:
		err = wantHeldUp("a write", func() error { return syncOften(n.host, 1) })
	case SlowDisk:
		err = wantHeldUp("a second's writes", func() error { return syncOften(n.host, int(f.Rate)) })
	case Fill:
		err = process.Await(ctx, "a full disk", noticeTime, func(context.Context) error { return checkFull(n.host, f.Leave) })
	case ClockStep:
		err = process.Await(ctx, "a wrong clock", alarmTime, func(ctx context.Context) error { return t.checkSkew(ctx, n, f.Offset) })
	}
	if err != nil && ctx.Err() == nil {
		return fmt.Errorf("%s of %s had no effect: %v: %w", f.Kind, n.Name, err, errMissed)
	}
	return nil
}

// wantHeldUp returns an error if do returns within heldTime. Otherwise do goes on in the background.
func wantHeldUp(what string, do func() error) error {
	done := make(chan error, 1)
	go func() { done <- do() }()
	select {
	case err := <-done:
		return errors.Join(fmt.Errorf("%s was not held up", what), err)
	case <-time.After(heldTime):
		return nil
	}
}

// checkCutOff checks that no other machine gets a connection to a node's, or a refusal. Either needs packets in both directions.
func (t *testCluster) checkCutOff(ctx context.Context, n *node) error {
	for _, from := range t.nodes {
		if from == n {
			continue
		}
		err := wantHeldUp("a connection from "+from.Name, func() error {
			ctx, cancel := context.WithTimeout(ctx, noticeTime)
			defer cancel()
			conn, err := from.host.Dial(ctx, "tcp", n.Listen)
			if err != nil {
				return err
			}
			return conn.Close()
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// checkSlowLink sends a machine what its link should carry in a second.
func (t *testCluster) checkSlowLink(ctx context.Context, n *node, rate int64) error {
	l, err := n.host.Listen(probePort)
	if err != nil {
		return err
	}
	defer l.Close()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()

	return wantHeldUp("a second's data", func() error {
		out, err := t.lab.Dial(ctx, "tcp", l.Addr().String())
		if err != nil {
			return err
		}
		context.AfterFunc(ctx, func() { hangUp(out) })
		go func() { _, _ = out.Write(make([]byte, rate)) }() // the reader sees a failure
		in, err := l.Accept()
		if err != nil {
			return err
		}
		context.AfterFunc(ctx, func() { hangUp(in) })
		_, err = io.CopyN(io.Discard, in, rate)
		return err
	})
}

// hangUp closes a connection without sending what it still holds.
func hangUp(c net.Conn) {
	if tcp, ok := c.(*net.TCPConn); ok {
		_ = tcp.SetLinger(0) // otherwise the rest is sent, which does no harm
	}
	_ = c.Close() // what it still holds is meant to be lost
}

// syncOften appends to a file on a machine's disk and syncs it, so many times or until it has clearly been held up.
func syncOften(m *testbed.Machine, times int) error {
	begun := time.Now()
	f, err := os.CreateTemp(m.Data(), ".probe")
	if err != nil {
		return err
	}
	defer os.Remove(f.Name())
	defer f.Close()
	for ; times > 0 && err == nil && time.Since(begun) < 2*heldTime; times-- {
		if _, err = f.Write(make([]byte, 4096)); err == nil {
			err = f.Sync()
		}
	}
	return err
}

func checkFull(m *testbed.Machine, leave int64) error {
	var s unix.Statfs_t
	if err := unix.Statfs(m.Data(), &s); err != nil {
		return err
	}
	if free := int64(s.Bavail) * s.Frsize; free > leave+fullSlack {
		return fmt.Errorf("%d bytes are free", free)
	}
	return nil
}

// checkSkew checks that some node sees a node's clock off by about an offset.
func (t *testCluster) checkSkew(ctx context.Context, n *node, offset time.Duration) error {
	isOff := func(m api.Member) bool {
		return m.Name == n.Name && m.ClockSkewMs != nil && (time.Duration(*m.ClockSkewMs)*time.Millisecond-offset).Abs() < offset.Abs()/2
	}
	if slices.ContainsFunc(t.views(ctx), func(v *api.Cluster) bool { return v != nil && slices.ContainsFunc(v.Members, isOff) }) {
		return nil
	}
	return fmt.Errorf("no node sees it off by %v", offset)
}
