package db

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
// pages until the Snapshot is closed, and File.Close and File.Replace wait for that. Close it promptly.
type Snapshot struct {
	Index, Term uint64
	Hash        [32]byte
	Size        int64 // file size in bytes
	tx          *bolt.Tx
	file        *File
	damage      error // what Read has found
}

// Snapshot commits and returns a snapshot. The snapshot includes the freelist, so that the receiver need not
// rebuild it.
func (f *File) Snapshot() (*Snapshot, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if err := f.commit(); err != nil {
		return nil, err
	}
	if f.freelistUnwritten {
		if err := f.writeFreelist(); err != nil {
			return nil, err
		}
	}
	tx, err := f.beginTx(false)
	if err != nil {
		return nil, err
	}
	f.snapshots.Add(1)
	return &Snapshot{Index: f.index, Term: f.term, Hash: f.hash, Size: tx.Size(), tx: tx, file: f}, nil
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
	c.file.snapshots.Add(-1)
	return c.file.failIfDamaged(db, c.damage)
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

// ValidateSnapshot validates a file received from another node and returns its last index and hash. A file above
// Options.LazySize is not read in full here, but by Inspect after Replace. Error:
// ErrUnusable.
func (f *File) ValidateSnapshot(path string) (index uint64, hash [32]byte, err error) {
	later, err := canDeferInspection(path, f.lazySize)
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
	o := &File{db: db}
	if err := errors.Join(o.load(), db.Close()); err != nil {
		return 0, hash, wrapUnusable(path, err)
	}
	return o.index, o.hash, nil
}

// Replace replaces the state's file with one that ValidateSnapshot has accepted and that is on the same file
// system. Uncommitted entries are dropped, because the new file contains them. An error is fatal.
func (f *File) Replace(path string) error {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.failed != nil {
		return f.failed
	}
	if err := syncFile(path); err != nil {
		return f.fail(err)
	}
	own := f.path
	f.clearStateHashes()
	f.journal.reset()
	f.version.Store(0)
	if f.open != nil {
		tx := f.open
		f.open = nil
		f.rows = nil
		f.pending = 0
		if err := tx.Rollback(); err != nil {
			return f.fail(err)
		}
	}
	if err := errors.Join(f.stopInspection(), f.db.Close(), f.file.Close()); err != nil {
		return f.fail(err)
	}
	if err := os.Rename(path, own); err != nil {
		return f.fail(err)
	}
	if err := disk.SyncDir(filepath.Dir(own)); err != nil {
		return f.fail(err)
	}
	later, err := canDeferInspection(own, f.lazySize)
	if err != nil {
		return f.fail(wrapUnusable(own, err))
	}
	db, err := openFile(own)
	if err != nil {
		return f.fail(err)
	}
	f.db = db
	if f.file, err = os.Open(own); err != nil {
		return f.fail(err)
	}
	if err := f.load(); err != nil {
		return f.fail(err)
	}
	if later {
		if f.deferred, err = f.newInspection(); err != nil {
			return f.fail(wrapUnusable(own, err))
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

// ReadTables calls read with the tables of the snapshot. It holds no lock, so it may take long. read must not use the File, whose
// Close and Replace hold the lock while they wait for the snapshot.
func (c *Snapshot) ReadTables(read ReadFunc) error {
	err := c.file.readTx(c.tx, read)
	if errors.Is(err, ErrDamaged) {
		c.damage = err
	}
	return err
}
