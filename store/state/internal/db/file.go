// Package db keeps the state's tables in one bbolt file: transactions, the checksums of rows, the state hash, snapshots and
// the inspection of pages. It must never know a command or a rule, and never return a damaged row as a missing one.
package db

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"

	bolt "go.etcd.io/bbolt"
	bolterrors "go.etcd.io/bbolt/errors"
	"golang.org/x/sys/unix"

	"gatehouse/store/command"
	"gatehouse/store/disk"
	"gatehouse/store/state/table"
)

// Format is the version of the file format.
const Format = 1

const (
	// minMapping and mappingFactor give the address space to map, which uses no memory. It must hold whatever the file grows to
	// before it is next opened: bbolt cannot grow the mapping while a snapshot is being read, so every write would wait for
	// that reader. A terabyte holds over a hundred million sessions.
	minMapping    = 1 << 40
	mappingFactor = 8
	// leastMapping is tried last. bbolt grows a mapping in steps of this size.
	leastMapping = 1 << 30
)

// mappingSize returns how much to map of a file at first. Under a limit on the address space it leaves most of that to the rest of
// the program; a larger file is mapped all the same.
func mappingSize(path string) int {
	size := uint64(minMapping)
	if info, err := os.Stat(path); err == nil {
		size = max(size, mappingFactor*uint64(info.Size()))
	}
	var limit unix.Rlimit
	if unix.Getrlimit(unix.RLIMIT_AS, &limit) == nil {
		size = min(size, limit.Cur/8)
	}
	return int(size)
}

// File is the state's file, with its open transaction. It is safe for concurrent use.
type File struct {
	path        string
	db          *bolt.DB
	file        *os.File // the file of db, for reading its pages
	stateHashes atomic.Pointer[[]StateHash]
	latest      atomic.Pointer[StateHash] // last applied entry
	version     atomic.Uint64             // active version after that entry; 0 if ActiveVersion must read it
	damage      atomic.Pointer[error]     // failed, if that is ErrDamaged
	snapshots   atomic.Int64              // number of open Snapshots
	loaded      func(*Tables)             // see Options

	mu            sync.Mutex
	open          *bolt.Tx // the open write transaction, nil between commits
	rows          *Tables
	lastTx        int // id of the last committed transaction
	pending       int
	freelistLimit int // longest freelist that every commit writes
	// freelistUnwritten is set if the last commit omitted the freelist. idleCommits counts the empty commits
	// since then.
	freelistUnwritten bool
	idleCommits       int
	index             uint64
	term              uint64
	hash              [32]byte
	scratch           []byte // buffer for flush
	journal           journal
	failed            error

	lazySize             int64       // a larger file is inspected in the background
	deferred, inspecting *inspection // the pending and the running background inspection
}

// LazyInspectSize is the largest file that is read in full before a node serves. It is five seconds of
// reading at 400 MB/s.
const LazyInspectSize = 2 << 30

// Options say how to open a File.
type Options struct {
	// Create makes a missing file under a temporary name first, so that a crash leaves either no file or a valid one.
	Create bool
	// LazySize is the size above which a file with a freelist is not read in full, but left to File.Inspect. With 0, every
	// file is read.
	LazySize int64
	// Loaded, if not nil, sees the rows of the file and of each replacement before anybody else.
	Loaded func(*Tables)
}

// Open opens the file at path. It returns ErrUnusable if the file is damaged or has another format.
func Open(path string, o Options) (*File, error) {
	if _, err := os.Stat(path); errors.Is(err, os.ErrNotExist) {
		if !o.Create {
			return nil, fmt.Errorf("%w: %s is missing", ErrUnusable, path)
		}
		if err := makeFile(path); err != nil {
			return nil, err
		}
	}
	soon := cmp.Or(o.LazySize, math.MaxInt64)
	owed, err := canDeferInspection(path, soon)
	if err == nil && !owed {
		err = Verify(path)
	}
	if err != nil {
		return nil, wrapUnreadable(path, err)
	}
	db, err := openFile(path)
	if err != nil {
		return nil, wrapUnreadable(path, err)
	}
	f := &File{path: path, db: db, lazySize: soon, freelistLimit: maxFreelistPages, loaded: o.Loaded}
	f.file, err = os.Open(path)
	if err == nil {
		err = f.load()
	}
	if err == nil && owed {
		f.deferred, err = f.newInspection()
	}
	if err != nil {
		_ = db.Close() // err says more, and nothing was written
		_ = f.file.Close()
		return nil, wrapUnusable(path, err)
	}
	return f, nil
}

// wrapUnreadable explains why bbolt cannot open a file. A lack of address space says nothing about the file, and must
// not make anybody replace it.
func wrapUnreadable(path string, err error) error {
	if errors.Is(err, unix.ENOMEM) {
		return fmt.Errorf("%s does not fit into the address space: %w; raise its limit (LimitAS in the unit, or ulimit -v)", path, err)
	}
	if (errors.As(err, new(unix.Errno)) && !errors.Is(err, unix.EIO)) || errors.Is(err, bolterrors.ErrTimeout) {
		return fmt.Errorf("%w: %s: %v", ErrUnusable, path, err)
	}
	return wrapDamaged(path, err)
}

// wrapDamaged returns an error that matches ErrUnusable and ErrDamaged, for an error or the value of a panic.
func wrapDamaged(path string, cause any) error {
	if err, ok := cause.(error); ok && errors.Is(err, ErrDamaged) {
		return wrapUnusable(path, err)
	}
	return wrapUnusable(path, fmt.Errorf("%w: %v", ErrDamaged, cause))
}

// wrapUnusable adds the path to err and makes it match ErrUnusable.
func wrapUnusable(path string, err error) error {
	if !errors.Is(err, ErrUnusable) {
		err = fmt.Errorf("%w: %w", ErrUnusable, err)
	}
	return fmt.Errorf("%s: %w", path, err)
}

func openFile(path string) (db *bolt.DB, err error) {
	defer recoverAsDamage(&err)() // catches damage that Inspect missed
	// Use a map for the freelist, because an array costs seconds in a large file. commit decides whether it
	// is written. Only this process should hold the file lock, so there is no point in waiting for it.
	options := &bolt.Options{FreelistType: bolt.FreelistMapType, NoFreelistSync: true, Timeout: 1e9, InitialMmapSize: mappingSize(path)}
	db, err = bolt.Open(path, 0o600, options)
	for errors.Is(err, unix.ENOMEM) && options.InitialMmapSize > leastMapping { // the process has no gap of that size
		options.InitialMmapSize /= 4
		db, err = bolt.Open(path, 0o600, options)
	}
	if err != nil {
		return nil, err
	}
	if err := addTables(db); err != nil {
		return nil, errors.Join(err, db.Close())
	}
	return db, nil
}

// addTables creates the tables that were introduced after the file was made. They affect the hash only once
// they have a row.
func addTables(db *bolt.DB) error {
	var missing []table.Table
	err := db.View(func(tx *bolt.Tx) error {
		for t := firstAddableTable(tx); t < table.Count; t++ {
			if tx.Bucket([]byte(t.Name())) == nil {
				missing = append(missing, t)
			}
		}
		return nil
	})
	if err != nil || len(missing) == 0 {
		return err
	}

	// Keep the freelist, because a deferred inspection may rely on it.
	db.NoFreelistSync = false
	defer func() { db.NoFreelistSync = true }()
	return db.Update(func(tx *bolt.Tx) error {
		for _, t := range missing {
			if err := createTable(tx, t); err != nil {
				return err
			}
		}
		return nil
	})
}

// firstAddableTable returns the first table that a file may lack without being damaged, or Count.
func firstAddableTable(tx *bolt.Tx) table.Table {
	m := tx.Bucket([]byte(table.Meta.Name()))
	switch {
	case m == nil: // the file is new or damaged, which load reports
		return table.Count
	case bytes.Equal(m.Get(table.MetaFormat), []byte{Format}): // it has no checksums
		return table.Members
	}

	if _, err := newTables(tx); err != nil {
		return table.Count
	}
	return table.FirstLate
}

func createTable(tx *bolt.Tx, t table.Table) error {
	b, err := tx.CreateBucket([]byte(t.Name()))
	if err != nil || t < table.FirstLate {
		return err
	}
	return (&storedTable{table: t, bucket: b}).storeHeader(allRows, nil)
}

func makeFile(path string) error {
	temp := path + ".new"
	if err := os.Remove(temp); err != nil && !errors.Is(err, os.ErrNotExist) {
		return err
	}
	db, err := openFile(temp)
	if err != nil {
		return err
	}
	err = db.Update(func(tx *bolt.Tx) error {
		for t := range table.Count {
			if err := createTable(tx, t); err != nil {
				return err
			}
		}
		m := tx.Bucket([]byte(table.Meta.Name()))
		return errors.Join(m.Put(table.MetaFormat, []byte{Format}), m.Put(table.MetaApplied, make([]byte, 48)))
	})
	if err = errors.Join(err, db.Close()); err != nil {
		return err
	}
	if err := os.Rename(temp, path); err != nil {
		return err
	}
	return disk.SyncDir(filepath.Dir(path))
}

func (f *File) load() (err error) {
	defer recoverAsDamage(&err)()
	return f.db.View(func(tx *bolt.Tx) error {
		r, err := newTables(tx)
		if err != nil {
			return err
		}
		if format := r.Get(table.Meta, table.MetaFormat); len(format) != 1 || format[0] != Format {
			return fmt.Errorf("%w: unsupported file format %v (this release reads format %d)", ErrUnusable, format, Format)
		}
		a := r.Get(table.Meta, table.MetaApplied)
		if len(a) != 48 {
			return fmt.Errorf("%w: the applied index is damaged", ErrUnusable)
		}
		f.index, f.term = binary.BigEndian.Uint64(a), binary.BigEndian.Uint64(a[8:])
		copy(f.hash[:], a[16:])
		f.lastTx = tx.ID()
		if f.loaded != nil {
			f.loaded(r)
		}
		f.latest.Store(&StateHash{f.index, f.hash})
		return nil
	})
}

// begin opens the write transaction unless it is open. f.mu must be held.
func (f *File) begin() error {
	if f.failed != nil {
		return f.failed
	}
	if f.open != nil {
		return nil
	}
	tx, err := f.beginTx(true)
	if err != nil {
		return f.fail(err)
	}
	f.open = tx // Close rolls it back, even after a panic
	if f.rows, err = newTables(tx); err != nil {
		return f.fail(err)
	}
	f.rows.journal = &f.journal
	return nil
}

// beginTx begins a transaction after the last commit. If that commit's meta page is damaged, bbolt would silently go
// back to the one before. f.mu must be held.
func (f *File) beginTx(writable bool) (*bolt.Tx, error) {
	if f.failed != nil {
		return nil, f.failed
	}
	tx, err := f.db.Begin(writable)
	if err != nil {
		return nil, err
	}
	want := f.lastTx
	if writable {
		want++
	}
	if tx.ID() != want {
		return nil, f.fail(errors.Join(wrapDamaged(f.path, "the last commit is lost"), tx.Rollback()))
	}
	return tx, nil
}

// failIfDamaged fails the state if a reader without the lock has found damage in db, unless that file was replaced
// meanwhile. The reader must have ended its transaction, because Close holds the lock while it waits for that.
func (f *File) failIfDamaged(db *bolt.DB, err error) error {
	if !errors.Is(err, ErrDamaged) {
		return err
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.db != db {
		return err
	}
	return f.fail(err)
}

// fail records the first fatal error. Nothing is applied or read after it.
func (f *File) fail(err error) error {
	f.version.Store(0)
	if f.failed == nil {
		f.failed = err
		if !errors.Is(err, ErrUnusable) && !errors.Is(err, command.ErrUnknown) && !errors.Is(err, ErrClosed) {
			f.failed = fmt.Errorf("%w: %w", ErrUnusable, err)
		}
		if errors.Is(err, ErrDamaged) {
			f.damage.Store(new(f.failed))
		}
	}
	return f.failed
}

// Damage returns the ErrDamaged that has failed the state, or nil. It takes no lock, so a hanging disk cannot block it.
func (f *File) Damage() error {
	if err := f.damage.Load(); err != nil {
		return *err
	}
	return nil
}

func (f *File) encodeApplied() []byte {
	b := binary.BigEndian.AppendUint64(nil, f.index)
	b = binary.BigEndian.AppendUint64(b, f.term)
	return append(b, f.hash[:]...)
}

// Applied returns the index of the last applied entry and the write-set hash chain, which is equal on every
// node at that index. It takes no lock, so a hanging disk cannot block it.
func (f *File) Applied() (index uint64, hash [32]byte) {
	m := f.latest.Load()
	return m.Index, m.Hash
}

// ActiveVersion returns the active command version. Once an entry has been applied it takes no lock, so a
// proposal can enter the log while the state is being committed.
func (f *File) ActiveVersion() (version uint64, err error) {
	if version = f.version.Load(); version == 0 {
		err = f.ReadTables(func(r *Tables, _ uint64) error { version = MetaUint64(r, table.MetaVersion); return nil })
	}
	return version, err
}

// Path returns the path of the state file.
func (f *File) Path() string { return f.path }

// PendingEntries returns the number of entries that the next commit writes.
func (f *File) PendingEntries() int {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.pending
}

// Size returns the size of the file and of its free pages, in bytes. Both are 0 once the state is closed or
// has failed.
func (f *File) Size() (size, free int64) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.failed != nil {
		return 0, 0
	}
	st := f.db.Stats()
	if i, err := os.Stat(f.db.Path()); err == nil {
		size = i.Size()
	}
	return size, int64(st.FreePageN) * int64(f.db.Info().PageSize)
}

// Close commits and closes the file.
func (f *File) Close() error {
	f.mu.Lock()
	defer f.mu.Unlock()
	if errors.Is(f.failed, ErrClosed) {
		return nil
	}
	err := f.commit()
	if err == nil && f.freelistUnwritten {
		err = f.writeFreelist()
	}
	if f.open != nil {
		err = errors.Join(err, f.open.Rollback())
		f.open, f.rows = nil, nil
	}
	f.failed = ErrClosed
	f.version.Store(0)
	return errors.Join(err, f.stopInspection(), f.db.Close(), f.file.Close())
}
