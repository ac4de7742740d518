package screening

import (
	"cmp"
	"context"
	"maps"
	"slices"

	"gatehouse/appliance/kyc/screening/list"
	"gatehouse/store/command"
	"gatehouse/store/state"
)

// versionKey identifies a list version in the cache.
type versionKey struct{ tenant, version string }

// parsedVersion is a list version that is in memory, or is being parsed.
type parsedVersion struct {
	ready chan struct{} // closed when parsing has finished or failed
	list  *list.List    // entries sorted by ID; set under listCache.mu
	err   error
}

// version returns a parsed version, with its entries sorted by ID. Its files are parsed once, however many
// callers ask. Cancelling ctx does not stop the parsing.
func (l *listCache) version(ctx context.Context, tenant string, v *command.ListVersion) (*list.List, error) {
	key := versionKey{tenant, v.Id}
	l.mu.Lock()
	p := l.versions[key]
	if p == nil {
		p = &parsedVersion{ready: make(chan struct{})}
		if !l.closed {
			l.versions[key] = p
		}
		go l.parse(context.WithoutCancel(ctx), key, v, p)
	}
	l.mu.Unlock()
	select {
	case <-p.ready:
		return p.list, p.err
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}

func (l *listCache) parse(ctx context.Context, key versionKey, v *command.ListVersion, p *parsedVersion) {
	defer close(p.ready)
	read, err := l.read(ctx, key.tenant, v)
	if err == nil {
		sortEntries(read.Entries)
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	if p.list, p.err = read, err; err != nil && l.versions[key] == p {
		delete(l.versions, key) // the next caller tries again
	}
}

// keep adds a version that was just imported. Its entries must be sorted by ID.
func (l *listCache) keep(tenant string, v *command.ListVersion, read *list.List) {
	p := &parsedVersion{ready: make(chan struct{}), list: read}
	close(p.ready)
	l.mu.Lock()
	defer l.mu.Unlock()
	if !l.closed {
		l.versions[versionKey{tenant, v.Id}] = p
	}
}

// longest returns the entries of the tenant's longest version in memory. A version that is being parsed shares
// its unchanged values with them, which matters only for the longest list.
func (l *listCache) longest(tenant string) (entries []list.Entry) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for key, p := range l.versions {
		if key.tenant == tenant && p.list != nil && len(p.list.Entries) > len(entries) {
			entries = p.list.Entries
		}
	}
	return entries
}

// prune drops what a tenant with these lists no longer needs. It keeps the active and pending versions, and
// the previous one while a rescreening needs it to know the changes.
func (l *listCache) prune(tenant string, lists []*command.List) {
	needed := map[string]bool{}
	for _, one := range lists {
		needed[one.Active.GetId()], needed[one.Waiting.GetId()] = true, true
		if slices.ContainsFunc(state.PendingRuns(one), func(r *command.Repeat) bool { return len(r.Changes) == 0 && r.Against != "" }) {
			needed[one.Before.GetId()] = true
		}
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	if s := l.snapshots[tenant]; s != nil {
		s.dropFinishedSubsets(lists)
	}
	maps.DeleteFunc(l.versions, func(key versionKey, _ *parsedVersion) bool { return key.tenant == tenant && !needed[key.version] })
	if s := l.previews[tenant]; s != nil && slices.ContainsFunc(s.wanted, func(w *command.List) bool { return !needed[w.Active.Id] }) {
		delete(l.previews, tenant)
	}
}

// dropProvisional drops the versions that were read for the sake of earlier nodes, and their snapshots.
func (l *listCache) dropProvisional() {
	l.mu.Lock()
	defer l.mu.Unlock()
	for key, p := range l.versions {
		if p.list != nil && p.list.Provisional {
			delete(l.versions, key)
			delete(l.snapshots, key.tenant)
			delete(l.previews, key.tenant)
		}
	}
}

// pendingSnapshot returns the snapshot that the tenant would have if l's pending version were active.
func (s *Service) pendingSnapshot(ctx context.Context, l *command.List) (*snapshot, error) {
	lists, err := s.activeLists(l.Tenant)
	if err != nil {
		return nil, err
	}
	lists = slices.DeleteFunc(lists, func(o *command.List) bool { return o.Name == l.Name })
	lists = append(lists, &command.List{Name: l.Name, Active: l.Waiting})
	slices.SortFunc(lists, func(a, b *command.List) int { return cmp.Compare(a.Name, b.Name) })
	return s.cache.preview(ctx, l.Tenant, lists)
}

// changedEntries returns the entries of after with which the customers must be compared. Both versions must be sorted by ID.
func changedEntries(before, after []list.Entry) []list.Entry {
	if len(before) == 0 {
		return after
	}
	var changed []list.Entry
	for c := range diff(before, after) {
		if c.needsComparison() {
			changed = append(changed, *c.After)
		}
	}
	return changed
}
