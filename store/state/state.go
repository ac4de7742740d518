// Package state implements the replicated state machine: Apply, which changes the tables according to a command
// and appends its events to the audit logs, and View, which reads them.
//
// Apply is a pure function of the state and the command. It must never read a clock, a random source, the
// network, a model or any file but its own, and never depend on map order. An entry that it does not
// understand stops it permanently, because skipping one would fork the state.
package state

import (
	"errors"
	"fmt"
	"path/filepath"
	"sync/atomic"

	"gatehouse/store/audit"
	"gatehouse/store/audit/segment"
	"gatehouse/store/command"
	"gatehouse/store/disk/killpoint"
	"gatehouse/store/state/internal/db"
	"gatehouse/store/state/internal/rule"
	"gatehouse/store/state/table"
)

// maxPending is the maximum number of entries per commit. The value is based on etcd's and on our
// measurements.
const maxPending = 10_000

// Entry is one command of the Raft log.
type Entry struct {
	Index, Term uint64
	Data        []byte
}

// StateHash is the hash of the state after an entry. It is equal on all nodes that have applied the entry, unless a node
// has diverged.
type StateHash = db.StateHash

// State is a node's copy of the replicated state: the file, and the rules that change it. It is safe for concurrent use.
type State struct {
	*db.File
	segments   *segment.Store                    // sealed leaves of the audit logs
	accepted   atomic.Pointer[StateHash]         // the index and digest of the fault that may be applied
	budget     int                               // rows of personal data that one entry may delete; tests lower it
	decodeLeaf func([]byte) (*audit.Leaf, error) // used by Check; tests that check often add a cache
}

// Open opens the state file, and the audit directory next to it that holds the sealed log segments. If the
// file is missing and create is set, Open creates it under a temporary name first, so that a crash leaves
// either no file or a valid one. It returns ErrUnusable if the file is damaged or has another format.
func Open(path string, create bool) (*State, error) { return open(path, db.Options{Create: create}) }

// OpenLazy is like Open, for a node that must start quickly. It skips the full read of a large file that has
// a freelist, and so does Replace. The caller must run Inspect in the background, now and after each Replace.
func OpenLazy(path string, create bool) (*State, error) {
	return open(path, db.Options{Create: create, LazySize: db.LazyInspectSize})
}

func open(path string, o db.Options) (_ *State, err error) {
	s := &State{
		segments:   segment.OpenStore(filepath.Join(filepath.Dir(path), "audit")),
		budget:     maxDeletedRows,
		decodeLeaf: audit.DecodeLeaf,
	}
	o.Loaded = s.setSegmentHome
	if s.File, err = db.Open(path, o); err != nil {
		return nil, err
	}
	return s, nil
}

// Inspect reads and validates every page of a closed bbolt file.
func Inspect(path string) error { return db.Inspect(path) }

// Verify is like Inspect for a closed state, and also verifies the checksums of its rows.
func Verify(path string) error { return db.Verify(path) }

// Close commits, and closes the file and the sealed segments.
func (s *State) Close() error { return errors.Join(s.File.Close(), s.segments.Close()) }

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
func (s *State) ApplyWithProgress(entries []Entry, advanced func()) ([]*command.Answer, error) {
	answers := make([]*command.Answer, len(entries))
	var fault *Fault
	err := s.Update(func(w db.Writer) error {
		for i, e := range entries {
			if applied, _ := w.Position(); e.Index <= applied {
				continue
			}
			if err := w.Begin(); err != nil {
				return err
			}

			a, err := s.applyEntry(w, e)
			if fault, _ = err.(*Fault); fault != nil {
				return nil
			}
			if err != nil {
				return w.Fail(fmt.Errorf("entry %d: %w", e.Index, err))
			}
			answers[i] = a
			advanced()

			if w.AddPending(1) >= maxPending {
				if err := w.Commit(); err != nil {
					return err
				}
			}
		}
		return nil
	})
	switch {
	case err != nil:
		return nil, err
	case fault != nil:
		return answers, fault
	}
	return answers, nil
}

// applyEntry applies one entry and extends the hash chain.
func (s *State) applyEntry(w db.Writer, e Entry) (*command.Answer, error) {
	c, payload, err := command.Decode(e.Data)
	if err != nil {
		return nil, err
	}
	if c.Type == command.Type_SEAL_SEGMENT {
		// bbolt splits pages only on commit. Deleting rows from the front of a page that has grown to a whole
		// segment would move all of it for each row.
		if err := w.Commit(); err != nil {
			return nil, err
		}
		if err := w.Begin(); err != nil {
			return nil, err
		}
	}
	tx := db.Tx{Tables: w.Tables(), LegacyDefects: true} // until run has read the version, and for every refusal
	a := newApplier(tx, c, e)
	a.Segments = s.segments
	a.rowBudget = s.budget
	err = a.runRecovering(func() error { return a.run(payload) })
	fault := a.fault
	if isFault(err) {
		fault, err = err, rule.Refuse(Faulted)
	}
	if err != nil {
		var r rule.RefusalError
		if !errors.As(err, &r) {
			return nil, err
		}
		a = newApplier(tx, c, e)
		a.Answer.Refusal = string(r.Code)
		if err := a.recordRefusal(r.Code); err != nil {
			return nil, err
		}
	}
	if fault != nil {
		f := &Fault{Index: e.Index, Type: c.Type, Digest: w.Digest(&a.Tx), Cause: fault}
		if accepted := s.accepted.Load(); accepted == nil || *accepted != (StateHash{Index: f.Index, Hash: f.Digest}) {
			return nil, f
		}
		a.recordFault(f)
	}
	err = w.Flush(&a.Tx)
	if err == nil && a.afterFlush != nil {
		err = a.afterFlush()
	}
	if err != nil {
		return nil, err
	}
	killpoint.At(killpoint.Applying)
	if c.Type == command.Type_FOUND {
		s.setSegmentHome(w.Tables())
	}
	w.Advance(e.Index, e.Term, db.MetaUint64(a, table.MetaVersion))
	return a.Answer, nil
}

// View calls read with the state as of the last applied entry. read must be quick, and must not retain the
// View or its memory.
func (s *State) View(read func(*View) error) error {
	return s.ReadTables(func(r *db.Tables, index uint64) error { return read(newView(r, index)) })
}

// ViewCommitted is like View, but takes no lock, so that several cores can read many rows. It does not see the entries
// since the last commit.
func (s *State) ViewCommitted(read func(*View) error) error {
	return s.ReadCommitted(func(r *db.Tables, index uint64) error { return read(newView(r, index)) })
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

// Snapshot is a snapshot of the file that can also be read through a View.
type Snapshot struct{ *db.Snapshot }

// Snapshot commits and returns a snapshot. The state reuses no pages until that is closed, so close it promptly.
func (s *State) Snapshot() (*Snapshot, error) {
	c, err := s.File.Snapshot()
	if err != nil {
		return nil, err
	}
	return &Snapshot{c}, nil
}

// Read calls read with a view of the snapshot. It holds no lock, so it may take long. read must not use the State, whose
// Close and Replace hold the lock while they wait for the snapshot.
func (c *Snapshot) Read(read func(*View) error) error {
	return c.ReadTables(func(r *db.Tables, index uint64) error { return read(newView(r, index)) })
}
