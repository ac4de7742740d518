package cluster

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"sync"

	"github.com/hashicorp/raft"

	"gatehouse/store/command"
	"gatehouse/store/state"
)

// fsm applies Raft's entries to the state.
type fsm struct {
	state    *state.State
	halt     func(error) // see Node.halt
	confirm  func(*state.Fault) error
	applied  func([]*command.Answer)
	replaced func()
	writes   *writeTracker

	// abandoned is set if the node closes while a fault is undecided or the state is damaged. Raft considers that entry
	// applied, so no later entry may be applied and no snapshot may be taken.
	abandoned bool

	mu       sync.Mutex
	advanced chan struct{} // closed when more entries are applied
}

var _ raft.BatchingFSM = (*fsm)(nil)

func newFSM(c Config, halt func(error), confirm func(*state.Fault) error, writes *writeTracker) *fsm {
	f := &fsm{state: c.State, halt: halt, confirm: confirm, applied: c.Applied, replaced: c.Replaced, writes: writes, advanced: make(chan struct{})}
	if f.applied == nil {
		f.applied = func([]*command.Answer) {}
	}
	if f.replaced == nil {
		f.replaced = func() {}
	}
	return f
}

// ApplyBatch applies commands and returns their answers. After a fatal error it blocks in halt.
func (f *fsm) ApplyBatch(logs []*raft.Log) []any {
	entries, place := make([]state.Entry, 0, len(logs)), make([]int, 0, len(logs))
	for i, l := range logs {
		if l.Type == raft.LogCommand {
			entries, place = append(entries, state.Entry{Index: l.Index, Term: l.Term, Data: l.Data}), append(place, i)
		}
	}
	answers := f.apply(entries)
	out := make([]any, len(logs))
	for i, a := range answers {
		if a != nil {
			out[place[i]] = a
		}
	}
	f.wakeWaiters()
	f.applied(answers)
	return out
}

// apply applies the entries, and first asks the cluster to confirm each fault among them. The state is not
// locked meanwhile, so this node can respond to other nodes' fault queries.
func (f *fsm) apply(entries []state.Entry) []*command.Answer {
	answers := make([]*command.Answer, len(entries))
	for !f.abandoned {
		more, err := f.state.ApplyWithProgress(entries, f.writes.restartCommit) // it skips entries that an earlier round applied
		for i, a := range more {
			answers[i] = cmp.Or(answers[i], a)
		}
		var fault *state.Fault
		if errors.As(err, &fault) {
			f.wakeWaiters()
			err = f.confirm(fault)
		}
		switch {
		case errors.Is(err, errClosing):
			f.abandoned = true
		case err != nil:
			f.halt(err)
			f.abandoned = true
		case fault == nil:
			return answers
		default:
			f.state.AcceptFault(fault)
		}
	}
	return answers
}

// wakeWaiters wakes the goroutines that wait for an entry.
func (f *fsm) wakeWaiters() {
	f.mu.Lock()
	defer f.mu.Unlock()
	close(f.advanced)
	f.advanced = make(chan struct{})
}

// awaitIndex waits until the state has applied index.
func (f *fsm) awaitIndex(ctx context.Context, ended <-chan struct{}, index uint64) error {
	for {
		f.mu.Lock()
		moved := f.advanced
		f.mu.Unlock()
		if applied, _ := f.state.Applied(); applied >= index {
			return nil
		}
		select {
		case <-moved:
		case <-ctx.Done():
			return ctx.Err()
		case <-ended:
			return errStopped
		}
	}
}

func (f *fsm) Apply(l *raft.Log) any { return f.ApplyBatch([]*raft.Log{l})[0] }

// failStopStore stops the node at the first failed write. The disk's contents are unknown from then on, and a
// second fsync could falsely succeed.
type failStopStore struct {
	raft.LogStore
	raft.StableStore
	stop   func(error)
	writes *writeTracker
}

// IsMonotonic reports whether the log rejects gaps. If so, Raft empties it after installing a snapshot.
func (s *failStopStore) IsMonotonic() bool {
	m, ok := s.LogStore.(raft.MonotonicLogStore)
	return ok && m.IsMonotonic()
}

func (s *failStopStore) stopOnError(what string, err error) error {
	if err != nil {
		s.stop(fmt.Errorf("%w: %s: %w", ErrDisk, what, err))
	}
	return nil
}

func (s *failStopStore) StoreLog(e *raft.Log) error { return s.StoreLogs([]*raft.Log{e}) }

func (s *failStopStore) StoreLogs(es []*raft.Log) error {
	s.writes.begin(&s.writes.log)
	err := s.LogStore.StoreLogs(es)
	s.writes.end(&s.writes.log)
	return s.stopOnError("writing the log", err)
}

func (s *failStopStore) DeleteRange(from, to uint64) error {
	return s.stopOnError("compacting the log", s.LogStore.DeleteRange(from, to))
}

func (s *failStopStore) Set(k, v []byte) error {
	s.writes.begin(&s.writes.vote)
	err := s.StableStore.Set(k, v)
	s.writes.end(&s.writes.vote)
	return s.stopOnError("writing the vote", err)
}

func (s *failStopStore) SetUint64(k []byte, v uint64) error {
	s.writes.begin(&s.writes.vote)
	err := s.StableStore.SetUint64(k, v)
	s.writes.end(&s.writes.vote)
	return s.stopOnError("writing the term", err)
}
