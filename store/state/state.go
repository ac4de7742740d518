// Package state implements the replicated state machine: tables in one bbolt file, and Apply, which changes
// them according to a command and appends its events to the audit logs.
//
// Apply is a pure function of the state and the command. It must never read a clock, a random source, the
// network, a model or any file but its own, and never depend on map order. An entry that it does not
// understand stops it permanently, because skipping one would fork the state.
package state

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"runtime/debug"
	"sync"
	"sync/atomic"

	bolt "go.etcd.io/bbolt"
	bolterrors "go.etcd.io/bbolt/errors"
	"golang.org/x/sys/unix"

	"gatehouse/store/audit"
	"gatehouse/store/audit/segment"
	"gatehouse/store/command"
	"gatehouse/store/disk"
	"gatehouse/store/disk/killpoint"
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

// maxPending is the maximum number of entries per commit. The value is based on etcd's and on our
// measurements.
const maxPending = 10_000

var (
	metaFormat  = []byte("format")
	metaApplied = []byte("applied") // index, term, state hash
	metaFound   = []byte("found")
	metaSetup   = []byte("setup_code")
	metaVersion = []byte("active_version")
	metaEpoch   = []byte("epoch")
	metaTime    = []byte("time") // the newest proposed_at
)

// Entry is one command of the Raft log.
type Entry struct {
	Index, Term uint64
	Data        []byte
}

// State is a node's copy of the replicated state. It is safe for concurrent use.
type State struct {
	path        string
	db          *bolt.DB
	file        *os.File       // the file of db, for reading its pages
	segments    *segment.Store // sealed leaves of the audit logs
	stateHashes atomic.Pointer[[]StateHash]
	latest      atomic.Pointer[StateHash] // last applied entry
	version     atomic.Uint64             // active version after that entry; 0 if ActiveVersion must read it
	damage      atomic.Pointer[error]     // failed, if that is ErrDamaged
	snapshots   atomic.Int64              // number of open Snapshots

	mu            sync.Mutex
	open          *bolt.Tx // the open write transaction, nil between commits
	rows          *tableReader
	lastTx        int // id of the last committed transaction
	pending       int
	budget        int // rows of personal data that one entry may delete; tests lower it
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
	accepted          StateHash // the index and digest of the fault that may be applied

	decodeLeaf func([]byte) (*audit.Leaf, error) // used by Check; tests that check often add a cache

	lazySize             int64       // a larger file is inspected in the background
	deferred, inspecting *inspection // the pending and the running background inspection
}

// Open opens the state file, and the audit directory next to it that holds the sealed log segments. If the
// file is missing and create is set, Open creates it under a temporary name first, so that a crash leaves
// either no file or a valid one. It returns ErrUnusable if the file is damaged or has another format.
func Open(path string, create bool) (*State, error) { return open(path, create, math.MaxInt64) }

// lazyInspectSize is the largest file that is read in full before a node serves. It is five seconds of
// reading at 400 MB/s.
const lazyInspectSize = 2 << 30

// OpenLazy is like Open, for a node that must start quickly. It skips the full read of a large file that has
// a freelist, and so does Replace. The caller must run Inspect in the background, now and after each Replace.
func OpenLazy(path string, create bool) (*State, error) { return open(path, create, lazyInspectSize) }

func open(path string, create bool, soon int64) (*State, error) {
	if _, err := os.Stat(path); errors.Is(err, os.ErrNotExist) {
		if !create {
			return nil, fmt.Errorf("%w: %s is missing", ErrUnusable, path)
		}
		if err := makeFile(path); err != nil {
			return nil, err
		}
	}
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
	s := &State{path: path, db: db, lazySize: soon, budget: maxDeletedRows, decodeLeaf: audit.DecodeLeaf,
		freelistLimit: maxFreelistPages, segments: segment.OpenStore(filepath.Join(filepath.Dir(path), "audit"))}
	s.file, err = os.Open(path)
	if err == nil {
		err = s.load()
	}
	if err == nil && owed {
		s.deferred, err = s.newInspection()
	}
	if err != nil {
		db.Close()
		s.file.Close()
		return nil, wrapUnusable(path, err)
	}
	return s, nil
}

// wrapUnreadable explains why bbolt cannot open a file. A lack of address space says nothing about the file, and must
// not make anybody replace it.
func wrapUnreadable(path string, err error) error {
	if errors.Is(err, unix.ENOMEM) {
		return fmt.Errorf("%s does not fit into the address space: %w; raise its limit (LimitAS in the unit, or ulimit -v)", path, err)
	}
	if errors.As(err, new(unix.Errno)) && !errors.Is(err, unix.EIO) || errors.Is(err, bolterrors.ErrTimeout) {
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
	var missing []table
	err := db.View(func(tx *bolt.Tx) error {
		for t := firstAddableTable(tx); t < tableCount; t++ {
			if tx.Bucket([]byte(t.name())) == nil {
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

// firstAddableTable returns the first table that a file may lack without being damaged, or tableCount.
func firstAddableTable(tx *bolt.Tx) table {
	m := tx.Bucket([]byte(meta.name()))
	switch {
	case m == nil: // the file is new or damaged, which load reports
		return tableCount
	case bytes.Equal(m.Get(metaFormat), []byte{Format}): // it has no checksums
		return members
	}

	if _, err := newRows(tx); err != nil {
		return tableCount
	}
	return firstLateTable
}

func createTable(tx *bolt.Tx, t table) error {
	b, err := tx.CreateBucket([]byte(t.name()))
	if err != nil || t < firstLateTable {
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
		for t := range tableCount {
			if err := createTable(tx, t); err != nil {
				return err
			}
		}
		m := tx.Bucket([]byte(meta.name()))
		return errors.Join(m.Put(metaFormat, []byte{Format}), m.Put(metaApplied, make([]byte, 48)))
	})
	if err = errors.Join(err, db.Close()); err != nil {
		return err
	}
	if err := os.Rename(temp, path); err != nil {
		return err
	}
	return disk.SyncDir(filepath.Dir(path))
}

func (s *State) load() (err error) {
	defer recoverAsDamage(&err)()
	return s.db.View(func(tx *bolt.Tx) error {
		r, err := newRows(tx)
		if err != nil {
			return err
		}
		if f := r.get(meta, metaFormat); len(f) != 1 || f[0] != Format {
			return fmt.Errorf("%w: unsupported file format %v (this release reads format %d)", ErrUnusable, f, Format)
		}
		a := r.get(meta, metaApplied)
		if len(a) != 48 {
			return fmt.Errorf("%w: the applied index is damaged", ErrUnusable)
		}
		s.index, s.term = binary.BigEndian.Uint64(a), binary.BigEndian.Uint64(a[8:])
		copy(s.hash[:], a[16:])
		s.lastTx = tx.ID()
		s.setSegmentHome(r)
		s.latest.Store(&StateHash{s.index, s.hash})
		return nil
	})
}

// begin opens the write transaction unless it is open. s.mu must be held.
func (s *State) begin() error {
	if s.failed != nil {
		return s.failed
	}
	if s.open != nil {
		return nil
	}
	tx, err := s.beginTx(true)
	if err != nil {
		return s.fail(err)
	}
	s.open = tx // Close rolls it back, even after a panic
	if s.rows, err = newRows(tx); err != nil {
		return s.fail(err)
	}
	s.rows.journal = &s.journal
	return nil
}

// beginTx begins a transaction after the last commit. If that commit's meta page is damaged, bbolt would silently go
// back to the one before. s.mu must be held.
func (s *State) beginTx(writable bool) (*bolt.Tx, error) {
	if s.failed != nil {
		return nil, s.failed
	}
	tx, err := s.db.Begin(writable)
	if err != nil {
		return nil, err
	}
	want := s.lastTx
	if writable {
		want++
	}
	if tx.ID() != want {
		return nil, s.fail(errors.Join(wrapDamaged(s.path, "the last commit is lost"), tx.Rollback()))
	}
	return tx, nil
}

// failIfDamaged fails the state if a reader without the lock has found damage in db, unless that file was replaced
// meanwhile. The reader must have ended its transaction, because Close holds the lock while it waits for that.
func (s *State) failIfDamaged(db *bolt.DB, err error) error {
	if !errors.Is(err, ErrDamaged) {
		return err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.db != db {
		return err
	}
	return s.fail(err)
}

// fail records the first fatal error. Nothing is applied or read after it.
func (s *State) fail(err error) error {
	s.version.Store(0)
	if s.failed == nil {
		s.failed = err
		if !errors.Is(err, ErrUnusable) && !errors.Is(err, command.ErrUnknown) && !errors.Is(err, ErrClosed) {
			s.failed = fmt.Errorf("%w: %w", ErrUnusable, err)
		}
		if errors.Is(err, ErrDamaged) {
			s.damage.Store(new(s.failed))
		}
	}
	return s.failed
}

// Damage returns the ErrDamaged that has failed the state, or nil. It takes no lock, so a hanging disk cannot block it.
func (s *State) Damage() error {
	if err := s.damage.Load(); err != nil {
		return *err
	}
	return nil
}

func (s *State) encodeApplied() []byte {
	b := binary.BigEndian.AppendUint64(nil, s.index)
	b = binary.BigEndian.AppendUint64(b, s.term)
	return append(b, s.hash[:]...)
}

// Applied returns the index of the last applied entry and the write-set hash chain, which is equal on every
// node at that index. It takes no lock, so a hanging disk cannot block it.
func (s *State) Applied() (index uint64, hash [32]byte) {
	m := s.latest.Load()
	return m.Index, m.Hash
}

// ActiveVersion returns the same as View.Version. Once an entry has been applied it takes no lock, so a
// proposal can enter the log while the state is being committed.
func (s *State) ActiveVersion() (version uint64, err error) {
	if version = s.version.Load(); version == 0 {
		err = s.View(func(v *View) error { version = v.Version(); return nil })
	}
	return version, err
}

// Path returns the path of the state file.
func (s *State) Path() string { return s.path }

// PendingEntries returns the number of entries that the next commit writes.
func (s *State) PendingEntries() int {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.pending
}

// Size returns the size of the file and of its free pages, in bytes. Both are 0 once the state is closed or
// has failed.
func (s *State) Size() (size, free int64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.failed != nil {
		return 0, 0
	}
	st := s.db.Stats()
	if i, err := os.Stat(s.db.Path()); err == nil {
		size = i.Size()
	}
	return size, int64(st.FreePageN) * int64(s.db.Info().PageSize)
}

// Close commits and closes the file.
func (s *State) Close() error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if errors.Is(s.failed, ErrClosed) {
		return nil
	}
	err := s.commit()
	if err == nil && s.freelistUnwritten {
		err = s.writeFreelist()
	}
	if s.open != nil {
		err = errors.Join(err, s.open.Rollback())
		s.open, s.rows = nil, nil
	}
	s.failed = ErrClosed
	s.version.Store(0)
	return errors.Join(err, s.stopInspection(), s.segments.Close(), s.db.Close(), s.file.Close())
}

// Apply applies entries in order and returns an answer for each. Entries at or below the applied index are
// skipped, with a nil answer.
//
// If the rules fail on an entry, Apply stops and returns the answers so far and a *Fault. After any other
// error (ErrUnusable, command.ErrUnknown) the process must exit.
func (s *State) Apply(entries []Entry) ([]*command.Answer, error) {
	return s.ApplyWithProgress(entries, func() {})
}

// ApplyWithProgress is like Apply, and calls advanced after each entry, so that a caller can tell a long batch from one
// that hangs. The state is locked during that call.
func (s *State) ApplyWithProgress(entries []Entry, advanced func()) (_ []*command.Answer, err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	defer s.recoverBoltPanic(&err)()
	answers := make([]*command.Answer, len(entries))
	for i, e := range entries {
		if e.Index <= s.index {
			continue
		}
		if err := s.begin(); err != nil {
			return nil, err
		}
		a, err := s.applyEntry(e)
		if f, ok := err.(*Fault); ok {
			return answers, f
		}
		if err != nil {
			return nil, s.fail(fmt.Errorf("entry %d: %w", e.Index, err))
		}
		answers[i] = a
		advanced()
		if s.pending++; s.pending >= maxPending {
			if err := s.commit(); err != nil {
				return nil, err
			}
		}
	}
	return answers, nil
}

// applyEntry applies one entry and extends the hash chain.
func (s *State) applyEntry(e Entry) (*command.Answer, error) {
	c, payload, err := command.Decode(e.Data)
	if err != nil {
		return nil, err
	}
	if c.Type == command.Type_SEAL_SEGMENT {
		// bbolt splits pages only on commit. Deleting rows from the front of a page that has grown to a whole
		// segment would move all of it for each row.
		if err := s.commit(); err != nil {
			return nil, err
		}
		if err := s.begin(); err != nil {
			return nil, err
		}
	}
	a := &applier{tx: tx{tableReader: s.rows}, Command: c, entry: e, answer: &command.Answer{Index: e.Index}, segments: s.segments}
	a.rowBudget = s.budget
	err = a.runRecovering(func() error { return a.run(payload) })
	fault := a.fault
	if isFault(err) {
		fault, err = err, refuse(Faulted)
	}
	if err != nil {
		var r refusalError
		if !errors.As(err, &r) {
			return nil, err
		}
		a = &applier{tx: tx{tableReader: s.rows}, Command: c, entry: e, answer: &command.Answer{Index: e.Index, Refusal: string(r.code)}}
		if err := a.recordRefusal(r.code); err != nil {
			return nil, err
		}
	}
	if fault != nil {
		f := &Fault{Index: e.Index, Type: c.Type, Digest: a.digest(s.hash), Cause: fault}
		if s.accepted != (StateHash{f.Index, f.Digest}) {
			return nil, f
		}
		a.recordFault(f)
	}
	hash, err := a.flush(s.hash, &s.scratch)
	if err == nil && a.afterFlush != nil {
		err = a.afterFlush()
	}
	if err != nil {
		return nil, err
	}
	killpoint.At(killpoint.Applying)
	if c.Type == command.Type_FOUND {
		s.setSegmentHome(s.rows)
	}
	before := s.index
	s.index, s.term, s.hash = e.Index, e.Term, hash
	s.version.Store(metaUint64(a, metaVersion))
	s.latest.Store(&StateHash{e.Index, hash})
	s.recordStateHash(before)
	return a.answer, nil
}

// View calls read with the state as of the last applied entry. read must be quick, and must not retain the
// View or its memory.
func (s *State) View(read func(*View) error) (err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	defer s.recoverBoltPanic(&err)()
	if err := s.begin(); err != nil {
		return err
	}
	return read(&View{s.rows, s.index})
}

// ViewCommitted is like View, but takes no lock, so that several cores can read many rows. It does not see the entries
// since the last commit.
func (s *State) ViewCommitted(read func(*View) error) error {
	s.mu.Lock()
	db := s.db
	tx, err := s.beginTx(false)
	s.mu.Unlock()
	if err != nil {
		return err
	}
	err = s.viewTx(tx, read)
	return s.failIfDamaged(db, errors.Join(err, tx.Rollback()))
}

// viewTx calls read with a view of a read transaction.
func (s *State) viewTx(tx *bolt.Tx, read func(*View) error) (err error) {
	defer debug.SetPanicOnFault(debug.SetPanicOnFault(true))
	defer func() {
		switch p := recover(); {
		case p == nil:
		case isDamagePanic(p):
			err = wrapDamaged(s.path, p)
		default:
			err = fmt.Errorf("panic: %v\n%s", p, debug.Stack())
		}
	}()
	r, err := newRows(tx)
	if err != nil {
		return err
	}
	return read(&View{r, binary.BigEndian.Uint64(r.get(meta, metaApplied))})
}

// Read is State.View for a function that returns one value. A method of View can be passed as it is:
// Read(s, (*View).Tenants).
func Read[T any](s *State, read func(*View) (T, error)) (value T, err error) {
	err = s.View(func(v *View) (err error) {
		value, err = read(v)
		return err
	})
	return value, err
}
