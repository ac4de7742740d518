package state

import (
	"encoding/binary"
	"errors"
	"fmt"
	"runtime/debug"

	"gatehouse/store/command"
	"gatehouse/store/state/internal/db"
	"gatehouse/store/state/internal/rule"
	"gatehouse/store/state/table"
)

// Fault reports that applying an entry failed: the code panicked, or returned an error that is neither a
// refusal nor obvious file damage. None of the entry is applied yet, and the state remains usable.
//
// If every node has the fault, it is a bug in the state machine, and the entry can be applied without the
// part that failed. If only this node has it, this node's file is damaged. The state cannot tell the two
// cases apart. The caller must find out, and then call AcceptFault or stop.
type Fault struct {
	Index uint64
	Type  command.Type
	// Digest covers the state before the entry and all that the entry would write. It is equal
	// on two nodes if they have the same fault.
	Digest [32]byte
	// Cause is for the node's log. It never enters the state, as its text varies by release.
	Cause error
}

func (f *Fault) Error() string {
	return fmt.Sprintf("entry %d: the rules of %v failed: %v", f.Index, f.Type, f.Cause)
}

// AcceptFault lets the next Apply of the faulty entry proceed, provided that the entry fails in the same way.
func (s *State) AcceptFault(f *Fault) {
	s.accepted.Store(&StateHash{Index: f.Index, Hash: f.Digest})
}

// Replay applies entries and accepts every fault. It is for callers that have no other node
// to ask, and verify the result in another way, such as a backup's hash.
func (s *State) Replay(entries []Entry) error { return s.ReplayWith(entries, func(*command.Answer) {}) }

// ReplayWith is like Replay, and passes the answer of each entry that it applies to applied.
func (s *State) ReplayWith(entries []Entry, applied func(*command.Answer)) error {
	for {
		answers, err := s.Apply(entries)
		for _, a := range answers {
			if a != nil {
				applied(a)
			}
		}
		var f *Fault
		if !errors.As(err, &f) {
			return err
		}
		s.AcceptFault(f)
	}
}

// isFault reports whether an error from applying a command may occur on every node. That excludes a row that
// does not decode, a failing disk and a command from a newer release.
func isFault(err error) bool {
	var r rule.RefusalError
	var d db.DanglingRefError
	switch {
	case err == nil, errors.As(err, &r), errors.Is(err, command.ErrUnknown):
		return false
	case errors.As(err, &d):
		return true
	}
	return !errors.Is(err, ErrUnusable)
}

// runRecovering calls do and converts a panic into an error. It also returns an error if do wrote a key that
// bbolt would reject in the middle of flush.
func (a *applier) runRecovering(do func() error) (err error) {
	defer func() {
		switch p := recover(); {
		case p == nil:
		case db.IsDamagePanic(p):
			err = fmt.Errorf("%w: %w: %v", ErrUnusable, ErrDamaged, p)
		default:
			err = fmt.Errorf("panic: %v\n%s", p, debug.Stack())
		}
	}()
	from := a.WriteCount()
	if err := do(); err != nil {
		return err
	}
	return a.CheckKeys(from)
}

// faultKey returns the key of a fault's record in the meta table. Records are never deleted, because a node
// that reaches the entry later, however late, asks the other nodes for the record.
func faultKey(index uint64) []byte { return table.Key("fault", table.Uint64Key(index)) }

// FaultRecord describes a fault that the cluster has accepted.
type FaultRecord struct {
	Index   uint64
	Digest  [32]byte
	AtNs    int64
	Version uint64 // active version at the time
	Type    command.Type
}

const faultRecordSize = 32 + 8 + 8 + 4

func (a *applier) recordFault(f *Fault) {
	b := append([]byte(nil), f.Digest[:]...)
	b = binary.BigEndian.AppendUint64(b, uint64(a.MonotonicTime()))
	b = binary.BigEndian.AppendUint64(b, db.MetaUint64(a, table.MetaVersion))
	a.Put(table.Meta, faultKey(f.Index), binary.BigEndian.AppendUint32(b, uint32(f.Type)))
}

func decodeFault(k, b []byte) (*FaultRecord, error) {
	index, ok := table.ParseKeyNumber(k, len(table.TenantPrefix("fault")))
	if !ok || len(b) != faultRecordSize {
		return nil, db.CorruptRowError(table.Meta, k, errors.New("invalid fault record"))
	}
	return &FaultRecord{Index: index, Digest: [32]byte(b), AtNs: int64(binary.BigEndian.Uint64(b[32:])),
		Version: binary.BigEndian.Uint64(b[40:]), Type: command.Type(binary.BigEndian.Uint32(b[48:]))}, nil
}

// Fault returns the record of the fault at an entry. Error: ErrNotFound.
func (v *View) Fault(index uint64) (*FaultRecord, error) {
	b := v.Get(table.Meta, faultKey(index))
	if b == nil {
		return nil, ErrNotFound
	}
	return decodeFault(faultKey(index), b)
}

// LastFault returns the record of the most recent fault. Error: ErrNotFound.
func (v *View) LastFault() (*FaultRecord, error) {
	k := v.LastKey(table.Meta, "fault")
	if k == nil {
		return nil, ErrNotFound
	}
	return decodeFault(k, v.Get(table.Meta, k))
}
