package cluster

import (
	"errors"
	"io"
	"net"
	"os"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
)

// A stream that stalls mid-message is closed, which unblocks its reader. Raft does nothing else meanwhile.
func TestAStreamThatStalls(t *testing.T) { synctest.Test(t, streamThatStalls) }

func streamThatStalls(t *testing.T) {
	const stall = 100 * time.Millisecond
	here, there := net.Pipe()
	s := &raftConn{Conn: here, stall: stall, accepted: true}
	wrote := make(chan error, 1)
	go func() {
		time.Sleep(3 * stall) // between messages there is no bound
		_, err := there.Write(make([]byte, 10))
		wrote <- err
	}()
	b := make([]byte, 10)
	if _, err := io.ReadFull(s, b); err != nil {
		t.Fatal(err)
	}
	ok(t, <-wrote)
	started := time.Now()
	_, err := s.Read(b)
	assert.ErrorIs(t, err, os.ErrDeadlineExceeded)
	if took := time.Since(started); took < stall {
		t.Errorf("it gave up after %v", took)
	}
	if _, err := io.Copy(io.Discard, s); err == nil || errors.Is(err, os.ErrDeadlineExceeded) {
		t.Errorf("the rest was waited for: %v", err)
	}
	if _, err := there.Write(b); err == nil {
		t.Error("the other side can go on")
	}
	there.Close()
}

// There is no timeout between messages. Writing to a peer that does not read times out at the earlier of the
// two deadlines.
func TestAStreamWaitsBetweenMessages(t *testing.T) { synctest.Test(t, streamWaitsBetweenMessages) }

func streamWaitsBetweenMessages(t *testing.T) {
	const stall = 100 * time.Millisecond
	here, there := net.Pipe()
	defer there.Close()
	s := &raftConn{Conn: here, stall: stall, accepted: true}
	b := make([]byte, 10)
	for range 2 {
		go there.Write(b)
		if _, err := io.ReadFull(s, b); err != nil {
			t.Fatal(err)
		}
		go io.ReadFull(there, b)
		if _, err := s.Write(make([]byte, 10)); err != nil {
			t.Fatal(err)
		}
		time.Sleep(2 * stall)
	}
	for name, limit := range map[string]time.Duration{"none": 0, "later": time.Hour, "earlier": stall / 4} {
		var at time.Time
		if limit > 0 {
			at = time.Now().Add(limit)
		}
		ok(t, s.SetDeadline(at))
		started := time.Now()
		_, err := s.Write(b)
		assert.ErrorIs(t, err, os.ErrDeadlineExceeded, name)
		if took := time.Since(started); took < 9*stall/10 && name != "earlier" {
			t.Errorf("%s: it gave up after %v", name, took)
		}
	}
}

func TestTransferPause(t *testing.T) {
	const ms = time.Millisecond
	for name, c := range map[string]struct{ took, elapsed, want time.Duration }{
		"a fast link is held to the rate":   {0, ms, 9 * ms},
		"a slow disk needs no pause":        {0, 20 * ms, 0},
		"a slow link pauses for a set time": {20 * ms, 20 * ms, yieldMost},
	} {
		if got := transferPause(busyRate/100, c.took, c.elapsed); got != c.want {
			t.Errorf("%s: %v, want %v", name, got, c.want)
		}
	}
}
