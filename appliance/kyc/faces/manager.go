package faces

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"maps"
	"runtime"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"gatehouse/appliance/kyc/models/packs"
	"gatehouse/engine/gallery"
	"gatehouse/store/command"
	"gatehouse/store/keys"
	"gatehouse/store/state"
)

// ManagerConfig configures a Manager.
type ManagerConfig struct {
	State *state.State
	Keys  *keys.Store
	// Dir holds the snapshots. HasSpace reports whether the disk has space for one.
	Dir      string
	HasSpace func(bytes uint64) bool
	// Spaces returns the template spaces in use: the active pack's and, during a migration, one other. See SpacesOf.
	Spaces  func() ([]Space, error)
	Workers int // cores that one search may use; 0: all
	// FPIR returns the target FPIR of a tenant's verifications. If nil, pack.DefaultFPIR applies.
	FPIR func(tenant string) (float64, error)
	Log  *slog.Logger
	Rand io.Reader
	// Fatal is called when an fsync fails.
	Fatal func(error)
	// Loaded is called when all galleries are complete.
	Loaded func()
	// AwaitUnlock is called before the galleries are loaded, and gives locked tenants a moment. It may be nil.
	AwaitUnlock func(context.Context)
}

// Manager holds the galleries of all tenants. It is safe for concurrent use.
type Manager struct {
	ManagerConfig

	mu      sync.Mutex
	tenants map[string]*tenant
	loading context.CancelFunc // cancels the running load
	loads   sync.WaitGroup
	ready   bool
	loadErr error // error of the last load
	working bool  // a task is running
	reading progress
	wake    chan struct{}

	locked    map[string]bool    // tenants that have no galleries, because they are or were locked
	unlocking context.CancelFunc // cancels the load of such tenants
}

// progress counts the templates loaded so far.
type progress struct{ done, total atomic.Int64 }

func (p *progress) String() string {
	return fmt.Sprintf("%d of %d templates are loaded", p.done.Load(), p.total.Load())
}

// NewManager returns a Manager without galleries. Call Load to read them.
func NewManager(c ManagerConfig) *Manager {
	if c.Workers <= 0 {
		c.Workers = runtime.NumCPU()
	}
	return &Manager{ManagerConfig: c, tenants: map[string]*tenant{}, locked: map[string]bool{}, wake: make(chan struct{}, 1)}
}

// Load reads all galleries in the background and calls Loaded when they are complete, or at once if they
// already are. If it fails, Ready reports why and Run retries.
func (k *Manager) Load() {
	ctx, cancel := context.WithCancel(context.Background())
	k.mu.Lock()
	if k.loading != nil || k.ready {
		ready := k.ready
		k.mu.Unlock()
		cancel()
		if ready {
			k.Loaded()
		}
		return
	}
	k.loading = cancel
	k.loads.Add(1)
	k.mu.Unlock()
	go func() {
		defer k.loads.Done()
		if k.AwaitUnlock != nil {
			k.AwaitUnlock(ctx)
		}
		start := time.Now()
		n, err := k.loadAll(ctx)
		k.mu.Lock()
		k.loading, k.ready = nil, err == nil && ctx.Err() == nil
		if ctx.Err() == nil { // otherwise Drop cancelled the load
			k.loadErr = err
		}
		k.mu.Unlock()
		switch {
		case ctx.Err() != nil || errors.Is(err, keys.ErrSealed):
		case err != nil:
			k.Log.Error("the face galleries could not be loaded; verifications are on hold", "error", err)
		case !k.Keys.Sealed(): // otherwise the galleries are about to be dropped
			k.Log.Info("the face galleries are complete", "templates", n, "seconds", time.Since(start).Seconds())
			if !k.isMemoryLocked() {
				k.Log.Warn("face templates may be written to swap: raise the limit of locked memory (LimitMEMLOCK=infinity in the unit, or ulimit -l)")
			}
			k.Loaded()
			k.wakeIfLocked()
		}
		cancel()
	}()
}

// loadAll loads every tenant that has no galleries yet.
func (k *Manager) loadAll(ctx context.Context) (templates int, err error) {
	var ids []string
	if err := k.State.View(func(v *state.View) error {
		all, err := v.Tenants()
		for _, t := range all {
			ids = append(ids, t.Id)
		}
		return err
	}); err != nil {
		return 0, err
	}
	k.reading.done.Store(0)
	k.reading.total.Store(0)
	for _, id := range ids {
		k.mu.Lock()
		t := k.tenants[id]
		k.mu.Unlock()
		if t == nil {
			if err := k.addTenant(ctx, id); err != nil {
				return templates, fmt.Errorf("tenant %s: %w", id, err)
			}
		}
	}
	templates, _ = k.Size()
	return templates, nil
}

// Drop wipes all galleries from memory. It is called when the node is sealed or stopped.
func (k *Manager) Drop() {
	k.mu.Lock()
	if k.loading != nil {
		k.loading()
	}
	if k.unlocking != nil {
		k.unlocking()
	}
	k.ready = false
	all := k.tenants
	k.tenants = map[string]*tenant{}
	for _, t := range all {
		if t.stop != nil {
			t.stop()
		}
	}
	k.mu.Unlock()
	k.loads.Wait()
	for _, t := range all {
		t.drop()
	}
}

// Ready reports whether every gallery is complete, and if not, why.
func (k *Manager) Ready() (bool, string) {
	k.mu.Lock()
	defer k.mu.Unlock()
	switch {
	case k.ready:
		return true, ""
	case k.loading != nil:
		return false, k.reading.String()
	case k.loadErr != nil:
		return false, k.loadErr.Error()
	}
	return false, "the galleries are not loaded"
}

// getTenant returns a fully loaded tenant. A new tenant has no galleries yet.
func (k *Manager) getTenant(id string) (*tenant, error) {
	k.mu.Lock()
	defer k.mu.Unlock()
	if t := k.tenants[id]; t != nil {
		return t, nil
	}
	if !k.ready {
		return nil, ErrLoading
	}
	if k.isLocked(id) {
		return nil, keys.ErrLocked
	}
	if k.locked[id] {
		return nil, ErrTenantLoading
	}
	if err := k.State.View(func(v *state.View) error { _, err := v.Tenant(id); return err }); err != nil {
		return nil, err
	}
	k.tenants[id] = &tenant{id: id} // the tenant was created after the load
	return k.tenants[id], nil
}

// getGalleries returns a tenant with its galleries for each template space in use, the active one first.
func (k *Manager) getGalleries(id string) (*tenant, []spaceGalleries, error) {
	for {
		t, err := k.getTenant(id)
		if err != nil {
			return nil, nil, err
		}
		if all, err := k.inUse(t); !errors.Is(err, gallery.ErrClosed) { // otherwise getTenant fails next, or has loaded it again
			return t, all, err
		}
	}
}

// listStats returns the statistics of every list in memory.
func (k *Manager) listStats() (all []gallery.Stats) {
	for _, t := range k.loadedTenants() {
		for _, g := range t.galleries() {
			g.mu.Lock()
			for _, l := range g.lists {
				all = append(all, l.stats())
			}
			g.mu.Unlock()
		}
	}
	return all
}

// isMemoryLocked reports whether all templates are kept out of swap.
func (k *Manager) isMemoryLocked() bool {
	return !slices.ContainsFunc(k.listStats(), func(s gallery.Stats) bool { return !s.Locked })
}

// Size returns the number of templates and the memory use of all galleries. During a migration a face has two.
func (k *Manager) Size() (templates int, bytes int64) {
	for _, s := range k.listStats() {
		templates, bytes = templates+s.Templates, bytes+s.Bytes+s.GraphSize
	}
	return templates, bytes
}

// Wake makes Run attend to the galleries now, because the model packs have changed or a tenant was unlocked.
func (k *Manager) Wake() {
	select {
	case k.wake <- struct{}{}:
	default:
	}
}

// retryInterval is the time between attempts to load, and between maintenance runs.
const retryInterval = 30 * time.Second

// Run writes snapshots, compacts galleries and retries failed loads until ctx is done.
func (k *Manager) Run(ctx context.Context) {
	tick := time.NewTicker(retryInterval)
	defer tick.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-k.wake:
		case <-tick.C:
			if ready, _ := k.Ready(); !ready && !k.Keys.Sealed() {
				k.Load()
			}
		}
		if k.Keys.Sealed() {
			continue
		}
		k.adoptImported()
		k.loadUnlocked(ctx)
		for _, t := range k.loadedTenants() {
			if err := k.maintain(ctx, t); err != nil && ctx.Err() == nil && !isDropped(err) && !errors.Is(err, packs.ErrNotLoaded) {
				k.Log.Warn("maintenance of a gallery failed", "tenant", t.id, "error", err)
			}
		}
	}
}

// adoptImported lets Run fill the galleries of the tenants that were imported since the load, so that their first search
// need not. That search reports any error.
func (k *Manager) adoptImported() {
	var all []*command.Tenant
	_ = k.State.View(func(v *state.View) (err error) { all, err = v.Tenants(); return err })
	for _, t := range all {
		if t.Imported != nil {
			_, _ = k.getTenant(t.Id)
		}
	}
}

func (k *Manager) loadedTenants() []*tenant {
	k.mu.Lock()
	defer k.mu.Unlock()
	return slices.Collect(maps.Values(k.tenants))
}

func (k *Manager) maintain(ctx context.Context, t *tenant) error {
	all, err := k.inUse(t)
	for _, g := range all {
		err = errors.Join(err, k.maintainModel(ctx, g.modelGalleries))
	}
	return err
}

// maintainModel syncs and compacts one model's galleries, and writes a snapshot if one is due.
func (k *Manager) maintainModel(ctx context.Context, t *modelGalleries) error {
	if err := k.sync(t); err != nil {
		return err
	}
	t.mu.Lock()
	lists := t.lists
	t.mu.Unlock()
	for _, l := range lists {
		for _, g := range l.all() {
			if err := g.Compact(); err != nil {
				return err
			}
		}
	}
	if !k.isSnapshotDue(t) {
		return nil
	}
	if isFragmented(lists) {
		if err := k.mergeRuns(ctx, t); err != nil {
			return err
		}
	}
	return k.saveSnapshots(ctx, t)
}

// Close writes the snapshots that are worth saving and wipes all galleries.
func (k *Manager) Close(ctx context.Context) {
	for _, t := range k.loadedTenants() {
		all, _ := k.inUse(t) // snapshots are only a cache
		for _, g := range all {
			if k.Keys.Sealed() || ctx.Err() != nil {
				break
			}
			if err := k.sync(g.modelGalleries); err == nil && k.shouldSaveOnClose(g.modelGalleries) {
				if err := k.saveSnapshots(ctx, g.modelGalleries); err != nil {
					k.Log.Warn("a gallery's snapshot could not be written; the next start will rebuild the gallery", "tenant", t.id, "error", err)
				}
			}
		}
	}
	k.Drop()
}
