package cluster

import (
	"bytes"
	"context"
	"io"
	"os"
	"path/filepath"
	"sync"
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"gatehouse/store/command"
	"gatehouse/store/state"
	"gatehouse/store/testtier"
	"gatehouse/store/testwait"
)

// hanging is a store whose writes can be made to block.
type hanging struct {
	raftStore
	mu   sync.Mutex
	open chan struct{}
}

// shut blocks writes until open is called.
func (h *hanging) shut() (open func()) {
	h.mu.Lock()
	defer h.mu.Unlock()
	gate := make(chan struct{})
	h.open = gate
	return sync.OnceFunc(func() { close(gate) })
}

func (h *hanging) wait() {
	h.mu.Lock()
	gate := h.open
	h.mu.Unlock()
	if gate != nil {
		<-gate
	}
}

func (h *hanging) StoreLogs(es []*raft.Log) error     { h.wait(); return h.raftStore.StoreLogs(es) }
func (h *hanging) Set(k, v []byte) error              { h.wait(); return h.raftStore.Set(k, v) }
func (h *hanging) SetUint64(k []byte, v uint64) error { h.wait(); return h.raftStore.SetUint64(k, v) }

// overHanging reopens a bootstrapped node on a hanging store, without starting it.
func overHanging(t *testing.T) (*inside, *hanging) {
	t.Helper()
	n, err := enter(t, t.TempDir(), true)
	ok(t, err)
	n.found(t)
	ok(t, n.Close())
	ok(t, n.state.Close())
	s, err := state.Open(filepath.Join(n.dir, "state.db"), false)
	ok(t, err)
	t.Cleanup(func() { s.Close() })
	c := config(n.dir, s)
	opened, err := openFiles(c, Restart)
	ok(t, err)
	h := &hanging{raftStore: opened}
	return &inside{newNode(c, h), n.dir, s}, h
}

// stalls waits until an operation has been pending for d.
func (n *inside) stalls(t *testing.T, d time.Duration) {
	t.Helper()
	testwait.For(t, "a stall of "+d.String(), func() bool { return n.StallDuration() >= d })
}

// flows waits until no operation is stalled.
func (n *inside) flows(t *testing.T) {
	t.Helper()
	testwait.For(t, "the stall to end", func() bool { return n.StallDuration() <= 50*time.Millisecond })
}

func TestALogThatHangsIsSeen(t *testing.T) {
	t.Parallel()
	n, disk := overHanging(t)
	_, err := n.open(t.Context(), Restart)
	ok(t, err)
	n.flows(t)
	open := disk.shut()
	t.Cleanup(open)
	answered := make(chan error, 1)
	go func() {
		_, err := n.Propose(context.Background(), event("node.start"))
		answered <- err
	}()
	n.stalls(t, 200*time.Millisecond)
	if !n.IsLeader() {
		t.Error("it leads no more: nobody else could have told it")
	}
	open()
	ok(t, <-answered)
	n.flows(t)
	ok(t, n.Close())
}

func TestAVoteThatHangsIsSeen(t *testing.T) {
	t.Parallel()
	n, disk := overHanging(t)
	open := disk.shut()
	t.Cleanup(open)
	opened := make(chan error, 1)
	go func() {
		_, err := n.open(context.Background(), Restart)
		opened <- err
	}()
	n.stalls(t, 200*time.Millisecond)
	open()
	ok(t, <-opened)
	n.flows(t)
	ok(t, n.Close())
}

func TestACommitThatHangsIsSeen(t *testing.T) {
	t.Parallel()
	n, _ := overHanging(t)
	_, err := n.open(t.Context(), Restart)
	ok(t, err)
	ctx, stop := context.WithCancel(t.Context())
	ran := make(chan error, 1)
	go func() { ran <- n.Run(ctx) }()
	hold := make(chan struct{})
	viewed := make(chan error, 1)
	go func() { viewed <- n.state.View(func(*state.View) error { <-hold; return nil }) }()
	n.stalls(t, 200*time.Millisecond)
	close(hold)
	ok(t, <-viewed)
	n.flows(t)
	stop()
	ok(t, <-ran)
	ok(t, n.Close())
}

// Installing a snapshot is not a stall, however long it takes. Here it waits for a reader of the old state.
func TestAStateThatIsReplacedIsNoStall(t *testing.T) {
	t.Parallel()
	n, _ := overHanging(t)
	_, err := n.open(t.Context(), Restart)
	ok(t, err)
	n.propose(t, event("node.start"))
	c, err := n.state.Snapshot()
	ok(t, err)
	f, err := os.Create(stagedStatePath(n.state))
	ok(t, err)
	_, err = c.WriteTo(f)
	ok(t, err)
	ok(t, f.Close())
	ctx, stop := context.WithCancel(t.Context())
	ran := make(chan error, 1)
	go func() { ran <- n.Run(ctx) }()
	restored := make(chan error, 1)
	go func() { restored <- n.fsm.Restore(io.NopCloser(bytes.NewReader(nil))) }()
	testwait.For(t, "the restore to begin", n.writes.replacing.Load)
	held := time.Now()
	for time.Since(held) < time.Second {
		if got := n.StallDuration(); got > 700*time.Millisecond && got > time.Since(held)/2 {
			t.Fatalf("stalled for %v", got)
		}
		time.Sleep(time.Millisecond)
	}
	select {
	case err := <-restored:
		t.Fatalf("nothing held it up: %v", err)
	default:
	}
	ok(t, c.Close())
	for done := false; !done; {
		select {
		case err := <-restored:
			ok(t, err)
			done = true
		default:
		}
		if got := n.StallDuration(); got > 700*time.Millisecond && got > time.Since(held)/2 {
			t.Fatalf("when it ended, stalled for %v", got)
		}
	}
	stop()
	ok(t, <-ran)
	ok(t, n.Close())
}

func TestSnapshotsThatCannotBeListed(t *testing.T) {
	t.Parallel()
	n, err := enter(t, t.TempDir(), true)
	ok(t, err)
	n.found(t)
	ok(t, n.CheckSnapshots())
	ok(t, os.Rename(filepath.Join(n.dir, "raft", "snapshots"), filepath.Join(n.dir, "raft", "gone")))
	if err := n.CheckSnapshots(); err == nil {
		t.Error("what is not there was listed")
	}
	ok(t, n.Close())
}

// A snapshot that cannot be taken stays due until it can.
func TestASnapshotThatIsDue(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	begun := time.Now().Add(-time.Second) // the log keeps the wall clock's time
	n, err := enter(t, t.TempDir(), true)
	ok(t, err)
	n.found(t)
	folder, gone := filepath.Join(n.dir, "raft", "snapshots"), filepath.Join(n.dir, "raft", "gone")
	ok(t, os.Rename(folder, gone))
	ok(t, os.WriteFile(folder, nil, 0o600)) // else Raft would make it anew
	if entries, _ := n.SnapshotBacklog(); entries != 0 {
		t.Errorf("of a new log %d", entries)
	}
	var all sync.WaitGroup
	for range 64 {
		all.Go(func() {
			for range snapshotAfter / 64 {
				if _, err := n.Propose(t.Context(), event("node.start")); err != nil {
					t.Error(err)
					return
				}
			}
		})
	}
	all.Wait()
	if err := n.raft.Snapshot().Error(); err == nil {
		t.Error("a snapshot without a folder")
	}
	entries, oldest := n.SnapshotBacklog()
	if entries == 0 || entries > 100 || oldest.Before(begun) || oldest.After(time.Now().Add(time.Second)) {
		t.Errorf("%d entries, the oldest of %v", entries, oldest)
	}
	ok(t, os.Remove(folder))
	ok(t, os.Rename(gone, folder))
	ok(t, n.raft.Snapshot().Error())
	if entries, _ := n.SnapshotBacklog(); entries != 0 {
		t.Errorf("after a snapshot %d", entries)
	}
	ok(t, n.Close())
}

// A node that catches up applies long batches, and a commit waits for each. That is no stall while entries advance.
func TestApplyingEntriesIsNoStall(t *testing.T) {
	t.Parallel()
	n, _ := overHanging(t)
	n.writes.origin = n.writes.origin.Add(-time.Hour)
	n.writes.commit.Store(1)
	if got := n.StallDuration(); got < time.Hour/2 {
		t.Fatalf("before the entry, stalled for %v", got)
	}
	index, term := n.state.AppliedAt()
	data, err := command.Encode(event("node.start"))
	ok(t, err)
	n.fsm.Apply(&raft.Log{Type: raft.LogCommand, Index: index + 1, Term: term, Data: data})
	if got := n.StallDuration(); got == 0 || got > time.Hour/2 {
		t.Errorf("after the entry, stalled for %v", got)
	}
	ok(t, n.store.Close())
}
