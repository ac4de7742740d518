package screening

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"sync"
	"time"

	"gatehouse/appliance/kyc/screening/list"
	"gatehouse/appliance/kyc/screening/match"
	"gatehouse/store/command"
	"gatehouse/store/keys"
)

// listCache holds the lists in memory, so that a version is parsed and indexed once on its way from the import
// to the searches.
type listCache struct {
	read func(ctx context.Context, tenant string, v *command.ListVersion) (*list.List, error)
	log  *slog.Logger

	mu        sync.Mutex
	versions  map[versionKey]*parsedVersion
	snapshots map[string]*snapshot // of the active lists, keyed by tenant
	previews  map[string]*snapshot // with a pending version in the place of the active one, keyed by tenant
	closed    bool                 // the node is sealed
	tried     bool                 // the initial load was attempted

	wake chan struct{}
}

func newListCache(read func(context.Context, string, *command.ListVersion) (*list.List, error), log *slog.Logger) *listCache {
	return &listCache{read: read, log: log, versions: map[versionKey]*parsedVersion{}, snapshots: map[string]*snapshot{},
		previews: map[string]*snapshot{}, wake: make(chan struct{}, 1)}
}

// snapshot holds a tenant's active lists at one point in time.
type snapshot struct {
	wanted []*command.List // safe to read during the load
	lists  []match.List    // sorted by name
	index  *match.Index
	counts personCounts
	// subsets holds a *subset for each runPart that is being rescreened.
	subsets sync.Map

	ready  chan struct{} // closed when the load has finished or failed
	err    error
	failed time.Time
}

// retryAfter is the delay before a failed load is retried.
const retryAfter = 30 * time.Second

// hasVersions reports whether the snapshot has exactly these versions.
func (s *snapshot) hasVersions(lists []*command.List) bool {
	return slices.EqualFunc(s.wanted, lists, func(a, b *command.List) bool { return a.Name == b.Name && a.Active.Id == b.Active.Id })
}

// isUsable reports whether s, which may be nil, has exactly these versions and is not due for a retry.
func (s *snapshot) isUsable(lists []*command.List) bool {
	return s != nil && s.hasVersions(lists) && (s.failed.IsZero() || time.Since(s.failed) <= retryAfter)
}

// get returns a tenant's snapshot of exactly these lists, waiting until it is loaded. Cancelling ctx does not
// stop the load.
func (l *listCache) get(ctx context.Context, tenant string, lists []*command.List) (*snapshot, error) {
	return l.await(ctx, func() *snapshot {
		if !l.snapshots[tenant].isUsable(lists) {
			s := l.previews[tenant]
			if !s.isUsable(lists) || !s.failed.IsZero() {
				s = l.startLoad(ctx, tenant, lists)
			}
			l.snapshots[tenant] = s
			delete(l.previews, tenant)
		}
		return l.snapshots[tenant]
	})
}

// preview is like get for lists that are not active yet. It leaves the active snapshot in place, and get takes
// the result over when the lists are activated.
func (l *listCache) preview(ctx context.Context, tenant string, lists []*command.List) (*snapshot, error) {
	return l.await(ctx, func() *snapshot {
		if s := l.previews[tenant]; !s.isUsable(lists) || !s.failed.IsZero() {
			l.previews[tenant] = l.startLoad(ctx, tenant, lists)
		}
		return l.previews[tenant]
	})
}

// activeSnapshot returns the snapshot of a tenant's active lists.
func (s *Service) activeSnapshot(ctx context.Context, tenant string) (*snapshot, error) {
	lists, err := s.activeLists(tenant)
	if err != nil {
		return nil, err
	}
	return s.cache.get(ctx, tenant, lists)
}

// await calls choose with l.mu held, and waits until the snapshot that it returns is loaded.
func (l *listCache) await(ctx context.Context, choose func() *snapshot) (*snapshot, error) {
	l.mu.Lock()
	if l.closed {
		l.mu.Unlock()
		return nil, ErrLoading
	}
	s := choose()
	l.mu.Unlock()
	select {
	case <-s.ready:
		return s, s.err
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}

func (l *listCache) startLoad(ctx context.Context, tenant string, lists []*command.List) *snapshot {
	s := &snapshot{wanted: slices.Clone(lists), ready: make(chan struct{})}
	go l.load(context.WithoutCancel(ctx), tenant, s)
	return s
}

// load fills a snapshot and builds its index.
func (l *listCache) load(ctx context.Context, tenant string, s *snapshot) {
	start, n := time.Now(), 0
	err := func() error {
		for _, one := range s.wanted {
			read, err := l.version(ctx, tenant, one.Active)
			if err != nil {
				return fmt.Errorf("the list %s: %w", one.Name, err)
			}
			s.lists = append(s.lists, match.List{ID: one.Name, Version: one.Active.Id, Entries: read.Entries})
			n += len(read.Entries)
		}
		var err error
		s.counts = countPersons(s.lists)
		s.index, err = match.New(ctx, s.lists)
		return err
	}()
	l.mu.Lock()
	if s.err = err; err != nil {
		s.failed = time.Now()
	}
	l.mu.Unlock()
	close(s.ready)
	if errors.Is(err, keys.ErrLocked) {
		l.forget(tenant) // so that the next load need not wait for retryAfter
		return
	}
	if err != nil {
		l.log.Error("a tenant's screening lists could not be loaded", "tenant", tenant, "error", err)
		return
	}
	l.log.Info("the screening lists are loaded", "tenant", tenant, "lists", len(s.lists), "entries", n, "seconds", time.Since(start).Seconds())
}

// entry returns an entry of a list, or nil if there is none with that ID.
func (s *snapshot) entry(name, id string) *list.Entry {
	i := slices.IndexFunc(s.lists, func(l match.List) bool { return l.ID == name })
	if i < 0 {
		return nil
	}
	return findSuccessor(s.lists[i].Entries, id)
}

// findEntry looks up an ID in entries, which must be sorted by ID.
func findEntry(entries []list.Entry, id string) *list.Entry {
	i, found := slices.BinarySearchFunc(entries, id, func(e list.Entry, id string) int { return cmp.Compare(e.ID, id) })
	if !found {
		return nil
	}
	return &entries[i]
}

// drop empties the cache when the node is sealed. open allows loading again.
func (l *listCache) drop() {
	l.mu.Lock()
	defer l.mu.Unlock()
	clear(l.versions)
	clear(l.snapshots)
	clear(l.previews)
	l.closed, l.tried = true, false
}

func (l *listCache) open() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.closed = false
}

// forget removes a tenant that has no active list.
func (l *listCache) forget(tenant string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	delete(l.snapshots, tenant)
}

// ErrLoading means that the lists are not in memory yet.
var ErrLoading = errors.New("the screening lists are being loaded")
