package raftlog

import (
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"os"
	"sort"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"
)

const (
	// The default segment size is the same as in etcd and raft-wal.
	defaultSegment = 64 << 20
	maxSegment     = 1 << 30
	// maxFile leaves space after a full segment for entries that DeleteRange rewrites. Offsets in memory are
	// 32 bits.
	maxFile = 1 << 31
	// preallocSize is how many zeros are written ahead of the batches, so that a sync need not update the
	// file's size and block map. Measured: this halves the sync time compared with a growing file or
	// fallocate; 256 KiB, 4 MiB and a whole file of zeros are no better.
	preallocSize = 1 << 20
)

// Config configures a Log.
type Config struct {
	Dir string // directory used only by this log; the caller ensures that a single process uses it
	// Create creates the directory if it is missing.
	Create bool
	// Cluster is the cluster ID, 1 to 64 bytes. It is stored in each file.
	Cluster string
	// Segment is the size at which a new file is started, at most 1 GiB. Zero means 64 MiB.
	Segment int64
	FS      FS        // nil: the real disk
	Rand    io.Reader // source of the files' salts; nil: crypto/rand
}

func (c *Config) validateAndSetDefaults() error {
	if n := len(c.Cluster); n == 0 || n > maxCluster {
		return fmt.Errorf("%w: cluster id length %d is out of range (1 to %d)", ErrLimit, n, maxCluster)
	}
	if c.Segment < 0 || c.Segment > maxSegment {
		return fmt.Errorf("%w: segment size %d is out of range (0 to %d)", ErrLimit, c.Segment, maxSegment)
	}
	if c.Segment == 0 {
		c.Segment = defaultSegment
	}
	if c.FS == nil {
		c.FS = osFS{os.O_RDWR}
	}
	if c.Rand == nil {
		c.Rand = rand.Reader
	}
	return nil
}

// Log is a Raft log store. It is safe for concurrent use. After a failed write or sync, every call returns
// that error.
type Log struct {
	config Config
	split  atomic.Bool // the next entry starts a new file

	write sync.Mutex // serialises writers
	buf   []byte     // write buffer

	mu       sync.RWMutex // guards the fields below; held during file reads
	segments []*segment
	first    uint64 // 0: the log is empty
	err      error  // sticky; fails all further calls
}

var (
	_ raft.LogStore          = (*Log)(nil)
	_ raft.MonotonicLogStore = (*Log)(nil)
)

// Open reads and verifies the whole log, and truncates a final batch torn by a crash. Deleted entries may
// reappear at the start, because only whole files are removed. Errors: ErrDamaged, ErrFormat, ErrCluster,
// ErrLimit, os.ErrNotExist if the directory is missing and Create is false, or a disk error.
func Open(c Config) (*Log, error) {
	if err := c.validateAndSetDefaults(); err != nil {
		return nil, err
	}
	if c.Create {
		if err := c.FS.MakeDir(c.Dir); err != nil {
			return nil, err
		}
	}
	found, err := loadSegments(&c)
	if err == nil {
		err = found.finishRecovery(&c)
	}
	if err != nil {
		return nil, errors.Join(err, found.close())
	}
	l := &Log{config: c, segments: found.segments}
	if n := len(l.segments); n > 0 && l.segments[n-1].nextIndex() > l.segments[0].base {
		l.first = l.segments[0].base
	}
	return l, nil
}

// IsMonotonic tells Raft that the log allows no gaps, so Raft deletes all entries rather than leave one. If
// the process is killed between installing a snapshot and that deletion, the log ends before the snapshot and
// the next StoreLogs returns ErrGap. A caller that treats this as fatal must delete all entries before
// starting Raft.
func (l *Log) IsMonotonic() bool { return true }

// FirstIndex returns the first index, or 0 if the log is empty.
func (l *Log) FirstIndex() (uint64, error) {
	l.mu.RLock()
	defer l.mu.RUnlock()
	return l.first, l.err
}

// LastIndex returns the last index, or 0 if the log is empty.
func (l *Log) LastIndex() (uint64, error) {
	l.mu.RLock()
	defer l.mu.RUnlock()
	return l.lastIndexLocked(), l.err
}

func (l *Log) lastIndexLocked() uint64 {
	if l.first == 0 {
		return 0
	}
	return l.segments[len(l.segments)-1].nextIndex() - 1
}

// GetLog reads and verifies one entry. Errors: raft.ErrLogNotFound, ErrDamaged, or
// the disk's.
func (l *Log) GetLog(index uint64, e *raft.Log) error {
	l.mu.RLock()
	defer l.mu.RUnlock()
	if l.err != nil {
		return l.err
	}
	if index == 0 || index < l.first || index > l.lastIndexLocked() {
		return raft.ErrLogNotFound
	}
	s := l.segments[l.segmentIndex(index)]
	return s.readEntry(int(index-s.base), e)
}

// segmentIndex returns the position of the segment that contains index.
func (l *Log) segmentIndex(index uint64) int {
	return sort.Search(len(l.segments), func(i int) bool { return l.segments[i].nextIndex() > index })
}

// OldestEntryTime returns when the leader appended the first entry, or zero if the log is empty.
func (l *Log) OldestEntryTime() (time.Time, error) {
	l.mu.RLock()
	defer l.mu.RUnlock()
	if l.err != nil || l.first == 0 {
		return time.Time{}, l.err
	}
	s := l.segments[l.segmentIndex(l.first)]
	var e raft.Log
	err := s.readEntry(int(l.first-s.base), &e)
	return e.AppendedAt, err
}

// Cut returns the entry up to which the log must be deleted so that no file holds an entry at or before
// index, or 0 if none does. Only whole files are deleted. waits is true if index is in the last file; that
// file is closed when the next entry is stored, and can be deleted then.
func (l *Log) Cut(index uint64) (to uint64, waits bool) {
	l.mu.RLock()
	defer l.mu.RUnlock()
	n := sort.Search(len(l.segments), func(i int) bool { return l.segments[i].base > index })
	if n == 0 {
		return 0, false
	}
	if waits = n == len(l.segments); waits {
		l.split.Store(true)
	}
	return l.segments[n-1].nextIndex() - 1, waits
}

// Size returns the size of the files in bytes, including preallocated zeros.
func (l *Log) Size() int64 {
	l.mu.RLock()
	defer l.mu.RUnlock()
	var n int64
	for _, s := range l.segments {
		n += s.size
	}
	return n
}

// Close closes the files. Everything stored is already on disk.
func (l *Log) Close() error {
	l.write.Lock()
	defer l.write.Unlock()
	l.mu.Lock()
	defer l.mu.Unlock()
	var err error
	for _, s := range l.segments {
		err = errors.Join(err, s.file.Close())
	}
	l.segments, l.first, l.buf = nil, 0, nil
	if l.err == nil {
		l.err = ErrClosed
	}
	return err
}

func (l *Log) stickyError() error {
	l.mu.RLock()
	defer l.mu.RUnlock()
	return l.err
}

// fail makes err sticky. The disk's contents are unknown from then on, and a later sync could falsely
// succeed.
func (l *Log) fail(err error) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.err = err
	return err
}

// Errors that callers can act on. A missing entry is raft.ErrLogNotFound, and a missing directory is
// os.ErrNotExist.
var (
	// ErrDamaged is wrapped with the file and the offset.
	ErrDamaged = errors.New("the raft log is damaged: replace it with the log of a healthy node, or restore a backup")
	// ErrFormat reports that a newer release wrote the log.
	ErrFormat = errors.New("the raft log has a format that this release does not know: start the release that wrote it")
	// ErrCluster reports an intact log that belongs to another cluster.
	ErrCluster = errors.New("the raft log belongs to another cluster: find out where it came from, then move it away")
	// ErrGap reports that the entries do not follow the last one. Nothing was stored.
	ErrGap = errors.New("the entries are not contiguous with the log")
	// ErrMiddle reports a range that includes neither the first nor the last entry. Nothing was deleted.
	ErrMiddle = errors.New("only the first or the last entries of a log can be deleted")
	// ErrLimit reports a size beyond the format's limits. Nothing was stored.
	ErrLimit = errors.New("raft log limit exceeded")
	// ErrClosed reports that the log is closed.
	ErrClosed = errors.New("the raft log is closed")
)
