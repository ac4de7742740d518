package cluster

import (
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"
)

// writeTracker records when each pending disk write started. There is at most one of each kind: Raft's
// goroutine writes the log and the vote, and Run commits. Log compaction is not tracked, because it may take
// long; writers wait for it.
type writeTracker struct {
	origin            time.Time
	log, vote, commit atomic.Int64 // nanoseconds after origin; 0: none
	logged            atomic.Int64 // time of the last log write
	replacing         atomic.Bool  // a received state is being installed
}

func newWriteTracker() *writeTracker { return &writeTracker{origin: time.Now().Add(-1)} }

// now returns the nanoseconds since origin, never 0.
func (t *writeTracker) now() int64 { return int64(time.Since(t.origin)) }

func (t *writeTracker) begin(w *atomic.Int64) { w.Store(t.now()) }

func (t *writeTracker) end(w *atomic.Int64) {
	w.Store(0)
	if w == &t.log {
		t.logged.Store(t.now())
	}
}

// sinceLogWrite returns the time since the last log write.
func (t *writeTracker) sinceLogWrite() time.Duration { return time.Duration(t.now() - t.logged.Load()) }

// trackReplace runs do, which installs a received state. Installing blocks commits and is slow for a large
// state, so a waiting commit is timed from when do returns.
func (t *writeTracker) trackReplace(do func() error) error {
	t.replacing.Store(true)
	err := do()
	t.restartCommit()
	t.replacing.Store(false)
	return err
}

// restartCommit times a pending commit from now, because it has only waited for work that is done.
func (t *writeTracker) restartCommit() {
	if began := t.commit.Load(); began != 0 {
		t.commit.CompareAndSwap(began, t.now())
	}
}

func (t *writeTracker) longestPending() (d time.Duration) {
	all := []*atomic.Int64{&t.log, &t.vote, &t.commit}
	if t.replacing.Load() {
		all = all[:2]
	}
	now := t.now()
	for _, w := range all {
		if began := w.Load(); began != 0 {
			d = max(d, time.Duration(now-began))
		}
	}
	return d
}

// StallDuration returns the duration of the longest pending write of the log, vote or state, or 0 if there is
// none. A state commit waits for entries being applied, so an entry that hangs is detected too. It takes no lock.
func (n *Node) StallDuration() time.Duration { return n.writes.longestPending() }

// CheckSnapshots returns an error if the snapshots on disk are unreadable. A leader in that state has nothing
// to send to a lagging node (hashicorp/raft issue 522).
func (n *Node) CheckSnapshots() error { return n.snapshots.check() }

// SnapshotBacklog returns how many entries were added since a snapshot became due, or 0 if none is due, and
// when the leader appended the oldest remaining entry. It may block on the disk.
func (n *Node) SnapshotBacklog() (entries uint64, oldest time.Time) {
	s := n.Status()
	if s.Index < s.SnapshotIndex+snapshotAfter {
		return 0, oldest
	}
	first, err := n.store.FirstIndex()
	// The bootstrap entry has no timestamp.
	for i := first; err == nil && oldest.IsZero() && i < first+2; i++ {
		var e raft.Log
		err = n.store.GetLog(i, &e)
		oldest = e.AppendedAt
	}
	return s.Index - s.SnapshotIndex - snapshotAfter + 1, oldest
}
