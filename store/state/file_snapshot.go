package state

import (
	"errors"
	"io"
	"os"
	"path/filepath"

	bolt "go.etcd.io/bbolt"
	"golang.org/x/sys/unix"

	"gatehouse/store/disk"
)

// Snapshot is a snapshot of the state at one entry, for another node. The state stays writable, but reuses no
// pages until the Snapshot is closed, and State.Close and State.Replace wait for that. Close it promptly.
type Snapshot struct {
	Index, Term uint64
	Hash        [32]byte
	Size        int64 // file size in bytes
	tx          *bolt.Tx
	state       *State
	damage      error // what Read has found
}

// Snapshot commits and returns a snapshot. The snapshot includes the freelist, so that the receiver need not
// rebuild it.
func (s *State) Snapshot() (*Snapshot, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if err := s.commit(); err != nil {
		return nil, err
	}
	if s.freelistUnwritten {
		if err := s.writeFreelist(); err != nil {
			return nil, err
		}
	}
	tx, err := s.beginTx(false)
	if err != nil {
		return nil, err
	}
	s.snapshots.Add(1)
	return &Snapshot{Index: s.index, Term: s.term, Hash: s.hash, Size: tx.Size(), tx: tx, state: s}, nil
}

// WriteTo writes the snapshot's file to w. It bypasses the page cache if possible, to avoid evicting pages
// that are in use.
func (c *Snapshot) WriteTo(w io.Writer) (n int64, err error) {
	c.tx.WriteFlag = unix.O_DIRECT
	if n, err = c.tx.WriteTo(&snapshotWriter{Writer: w}); errors.Is(err, unix.EINVAL) {
		c.tx.WriteFlag = 0
		n, err = c.tx.WriteTo(&snapshotWriter{w, n})
	}
	return n, err
}

// Close releases the snapshot's pages, and fails the state if Read has found damage.
func (c *Snapshot) Close() error {
	db := c.tx.DB()
	if err := c.tx.Rollback(); err != nil { // a second Close fails
		return err
	}
	c.state.snapshots.Add(-1)
	return c.state.failIfDamaged(db, c.damage)
}

// snapshotWriter makes bbolt copy in chunks of copyBufferSize. That takes an eighth of the system calls of
// io.Copy, and delays other work on the same cores by half a millisecond.
type snapshotWriter struct {
	io.Writer
	written int64 // bytes to skip, because an earlier attempt wrote them
}

const copyBufferSize = 256 << 10

func (p *snapshotWriter) Write(b []byte) (int, error) {
	k := min(p.written, int64(len(b)))
	p.written -= k
	n, err := p.Writer.Write(b[k:])
	return n + int(k), err
}

// ReadFrom implements io.ReaderFrom. bbolt calls it for all pages but the first two.
func (p *snapshotWriter) ReadFrom(r io.Reader) (n int64, err error) {
	b := make([]byte, copyBufferSize)
	for err == nil {
		var k int
		if k, err = io.ReadFull(r, b); k > 0 {
			if _, err := p.Write(b[:k]); err != nil {
				return n, err
			}
			n += int64(k)
		}
	}
	if errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) {
		err = nil
	}
	return n, err
}

// ValidateSnapshot validates a file received from another node and returns its last index and hash. If s was
// opened with OpenLazy, a large file is not read in full here, but by Inspect after Replace. Error:
// ErrUnusable.
func (s *State) ValidateSnapshot(path string) (index uint64, hash [32]byte, err error) {
	later, err := canDeferInspection(path, s.lazySize)
	if err == nil && !later {
		err = Verify(path)
	}
	if err != nil {
		return 0, hash, wrapUnreadable(path, err)
	}
	db, err := openFile(path)
	if err != nil {
		return 0, hash, wrapUnreadable(path, err)
	}
	o := &State{db: db}
	if err := errors.Join(o.load(), db.Close()); err != nil {
		return 0, hash, wrapUnusable(path, err)
	}
	return o.index, o.hash, nil
}

// Replace replaces the state's file with one that ValidateSnapshot has accepted and that is on the same file
// system. Uncommitted entries are dropped, because the new file contains them. An error is fatal.
func (s *State) Replace(path string) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.failed != nil {
		return s.failed
	}
	if err := syncFile(path); err != nil {
		return s.fail(err)
	}
	own := s.path
	s.clearStateHashes()
	s.journal.reset()
	s.version.Store(0)
	if s.open != nil {
		tx := s.open
		s.open, s.rows, s.pending = nil, nil, 0
		if err := tx.Rollback(); err != nil {
			return s.fail(err)
		}
	}
	if err := errors.Join(s.stopInspection(), s.db.Close(), s.file.Close()); err != nil {
		return s.fail(err)
	}
	if err := os.Rename(path, own); err != nil {
		return s.fail(err)
	}
	if err := disk.SyncDir(filepath.Dir(own)); err != nil {
		return s.fail(err)
	}
	later, err := canDeferInspection(own, s.lazySize)
	if err != nil {
		return s.fail(wrapUnusable(own, err))
	}
	db, err := openFile(own)
	if err != nil {
		return s.fail(err)
	}
	s.db = db
	if s.file, err = os.Open(own); err != nil {
		return s.fail(err)
	}
	if err := s.load(); err != nil {
		return s.fail(err)
	}
	if later {
		if s.deferred, err = s.newInspection(); err != nil {
			return s.fail(wrapUnusable(own, err))
		}
	}
	return nil
}

// syncFile flushes a file to disk, so that its content is durable before it is renamed.
func syncFile(path string) error {
	f, err := os.Open(path)
	if err != nil {
		return err
	}
	return errors.Join(f.Sync(), f.Close())
}
