package db

import "slices"

const (
	// stateHashInterval is the number of log indexes between recorded state hashes. That is a few minutes at
	// a bank's rate, and costs almost nothing.
	stateHashInterval = 1000
	// maxStateHashes is the number of state hashes kept. They reach back as far as the Raft log's trailing
	// entries. A node that is further behind receives a snapshot, and then has no state hashes of its own.
	maxStateHashes = 64
)

// StateHash is the hash of the state after an entry. It is equal on all nodes that have applied the entry,
// unless a node has diverged.
type StateHash struct {
	Index uint64
	Hash  [32]byte // write-set hash chain, as returned by Applied
}

// AppliedAt returns the index and term of the last applied entry.
func (f *File) AppliedAt() (index, term uint64) {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.index, f.term
}

// StateHashes returns up to 64 state hashes, oldest first. A hash is recorded for the first entry at or after
// each multiple of 1,000 that this process has applied, so every node records the same entries. Open and
// Replace start with no hashes. StateHashes takes no lock, so a hanging disk cannot block it.
func (f *File) StateHashes() []StateHash {
	if m := f.stateHashes.Load(); m != nil {
		return slices.Clone(*m)
	}
	return nil
}

// recordStateHash records the current hash if the index has crossed a multiple of stateHashInterval since the
// index before. f.mu must be held.
func (f *File) recordStateHash(before uint64) {
	if f.index/stateHashInterval <= before/stateHashInterval {
		return
	}
	m := append(f.StateHashes(), StateHash{f.index, f.hash})
	m = m[max(0, len(m)-maxStateHashes):]
	f.stateHashes.Store(&m)
}

// clearStateHashes drops all recorded state hashes when the file is replaced.
func (f *File) clearStateHashes() { f.stateHashes.Store(nil) }
