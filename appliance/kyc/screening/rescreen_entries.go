package screening

import (
	"context"
	"crypto/sha256"
	"encoding/binary"
	"slices"

	"gatehouse/appliance/base/proposal"
	"gatehouse/appliance/kyc/screening/list"
	"gatehouse/appliance/kyc/screening/match"
	"gatehouse/store/command"
	"gatehouse/store/state"
)

// This file says with which entries a run compares the customers.

// changeFilter is a Bloom filter of the ids of the entries that a version has added or changed. It is stored, so its bits must never
// change. An entry that it has by chance is only compared once more. The empty filter has every entry.
type changeFilter []byte

// filterBytes is the size for each id. It lets a few of a million other entries through.
const filterBytes = 4

func newChangeFilter(entries []list.Entry) changeFilter {
	f := make(changeFilter, min(state.MaxChanges, filterBytes*(len(entries)+16)))
	for i := range entries {
		for _, bit := range f.bitsOf(entries[i].ID) {
			f[bit/8] |= 1 << (bit % 8)
		}
	}
	return f
}

func (f changeFilter) bitsOf(id string) (bits [8]uint32) {
	sum := sha256.Sum256([]byte(id))
	for i := range bits {
		bits[i] = binary.BigEndian.Uint32(sum[4*i:]) % uint32(8*len(f))
	}
	return bits
}

func (f changeFilter) has(id string) bool {
	if len(f) == 0 {
		return true
	}
	bits := f.bitsOf(id)
	return !slices.ContainsFunc(bits[:], func(bit uint32) bool { return f[bit/8]&(1<<(bit%8)) == 0 })
}

// changesOf returns the filter of a run. That has every entry if it was not stored before one of the run's versions was deleted.
func (s *Service) changesOf(ctx context.Context, l *command.List, r *command.Repeat) (changeFilter, error) {
	kept := map[string]*command.ListVersion{l.Active.GetId(): l.Active, l.Before.GetId(): l.Before}
	if len(r.Changes) > 0 || kept[r.Against] == nil || kept[r.Version] == nil {
		return r.Changes, nil
	}

	before, err := s.cache.version(ctx, l.Tenant, kept[r.Against])
	if err != nil {
		return nil, err
	}
	after, err := s.cache.version(ctx, l.Tenant, kept[r.Version])
	if err != nil {
		return nil, err
	}
	return newChangeFilter(changedEntries(before.Entries, after.Entries)), nil
}

// part names some of a run's entries.
type part string

const (
	sanctionsPart part = "sanctions" // and the bank's own reasons
	milderPart    part = "milder"
	allParts      part = "all"
)

func (p part) has(e *list.Entry) bool {
	c := CategoryOf(e)
	return p == allParts || (c == Sanctions || c == Own) == (p == sanctionsPart)
}

// runPart names a part of a run on every node.
type runPart struct {
	Tenant, List string
	Version      string // the active one
	StartedNs    int64
	Part         part
}

// loadRun returns the run of a part, and its list. It refuses if the run has ended, or another version is active.
func (s *Service) loadRun(p runPart) (*command.List, *command.Repeat, error) {
	l, err := s.loadList(p.Tenant, p.List)
	if err != nil {
		return nil, nil, err
	}
	for _, r := range state.PendingRuns(l) {
		if r.StartedNs == p.StartedNs && (p.Version == "" || p.Version == l.Repeat.Version) {
			return l, r, nil
		}
	}
	return nil, nil, proposal.Refusal(state.ListChanged)
}

// subset is the index of a part's entries.
type subset struct {
	ready chan struct{}   // closed when it is built
	index *match.Subindex // nil if the part has no entries
	err   error
}

// comparisonFor returns the comparison with a part's entries, or nil if it has none. Cancelling ctx does not stop the indexing.
func (s *Service) comparisonFor(ctx context.Context, p runPart) (*comparison, error) {
	l, r, err := s.loadRun(p)
	if err != nil || !state.ListApplies(l) {
		return nil, err
	}
	snap, err := s.activeSnapshot(ctx, p.Tenant)
	if err != nil {
		return nil, err
	}

	stored, isKnown := snap.subsets.LoadOrStore(p, &subset{ready: make(chan struct{})})
	some := stored.(*subset)
	if !isKnown {
		go func() {
			defer close(some.ready)
			if some.index, some.err = s.indexPart(context.WithoutCancel(ctx), snap, l, r, p.Part); some.err != nil {
				snap.subsets.Delete(p)
			}
		}()
	}

	select {
	case <-ctx.Done():
		return nil, ctx.Err()
	case <-some.ready:
	}
	if some.index == nil {
		return nil, some.err
	}
	return s.newComparison(p.Tenant, snap, some.index)
}

func (s *Service) indexPart(ctx context.Context, snap *snapshot, l *command.List, r *command.Repeat, p part) (*match.Subindex, error) {
	i := slices.IndexFunc(snap.lists, func(m match.List) bool { return m.Version == l.Repeat.Version })
	if i < 0 {
		return nil, proposal.Refusal(state.ListChanged)
	}
	changes, err := s.changesOf(ctx, l, r)
	if err != nil {
		return nil, err
	}

	some := snap.lists[i]
	if some.Entries = keepEntries(some.Entries, func(e *list.Entry) bool { return changes.has(e.ID) && p.has(e) }); len(some.Entries) == 0 {
		return nil, nil
	}
	return snap.index.Subindex(ctx, []match.List{some})
}

// keepEntries returns the entries that fit. It copies nothing if all do.
func keepEntries(all []list.Entry, fits func(*list.Entry) bool) []list.Entry {
	n := 0
	for n < len(all) && fits(&all[n]) {
		n++
	}

	kept := slices.Clip(all[:n])
	for i := n + 1; i < len(all); i++ {
		if fits(&all[i]) {
			kept = append(kept, all[i])
		}
	}
	return kept
}

// dropFinishedSubsets frees the indexes of the runs that have ended.
func (s *snapshot) dropFinishedSubsets(lists []*command.List) {
	for key := range s.subsets.Range {
		p := key.(runPart)
		isPending := slices.ContainsFunc(lists, func(l *command.List) bool {
			return l.Name == p.List && slices.ContainsFunc(state.PendingRuns(l), func(r *command.Repeat) bool { return r.StartedNs == p.StartedNs })
		})
		if !isPending {
			s.subsets.Delete(key)
		}
	}
}
