package faces

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"gatehouse/appliance/base/task"
	"gatehouse/appliance/kyc/packs"
	"gatehouse/engine/cgroup"
	"gatehouse/engine/gallery"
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
	// IsBusy reports whether customers need the cores that building an HNSW index would take. It may be nil.
	IsBusy func() bool
}

// Manager holds the galleries of all tenants. It is safe for concurrent use.
type Manager struct {
	ManagerConfig

	damaged atomic.Uint64 // templates that searches have taken out of the galleries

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
	indexing  context.CancelFunc // cancels the upkeep of the HNSW indexes
}

// progress counts the templates loaded so far.
type progress struct{ done, total atomic.Int64 }

// String begins with the count, from which 'upgrade apply' learns that the node is getting further.
func (p *progress) String() string {
	return fmt.Sprintf("%d of %d templates are loaded", p.done.Load(), p.total.Load())
}

// NewManager returns a Manager without galleries. Call Load to read them.
func NewManager(c ManagerConfig) *Manager {
	if c.Workers <= 0 {
		c.Workers = cgroup.Cores()
	}
	return &Manager{ManagerConfig: c, tenants: map[string]*tenant{}, locked: map[string]bool{}, wake: make(chan struct{}, 1)}
}

// Load reads all galleries in the background and calls Loaded when they are complete, or at once if they
// already are. If it fails, Ready reports why and Run retries.
func (m *Manager) Load() {
	ctx, cancel := context.WithCancel(context.Background())
	m.mu.Lock()
	if m.loading != nil || m.ready {
		ready := m.ready
		m.mu.Unlock()
		cancel()
		if ready {
			m.Loaded()
		}
		return
	}
	m.loading = cancel
	m.loads.Add(1)
	m.mu.Unlock()
	go func() {
		defer m.loads.Done()
		if m.AwaitUnlock != nil {
			m.AwaitUnlock(ctx)
		}
		start := time.Now()
		n, err := m.loadAll(ctx)
		m.mu.Lock()
		m.loading, m.ready = nil, err == nil && ctx.Err() == nil
		if ctx.Err() == nil { // otherwise Drop cancelled the load
			m.loadErr = err
		}
		m.mu.Unlock()
		switch {
		case ctx.Err() != nil || errors.Is(err, keys.ErrSealed):
		case err != nil:
			m.Log.Error("the face galleries could not be loaded; verifications are on hold", "error", err)
		case !m.Keys.Sealed(): // otherwise the galleries are about to be dropped
			m.Log.Info("the face galleries are complete", "templates", n, "seconds", time.Since(start).Seconds())
			if !m.isMemoryLocked() {
				m.Log.Warn("face templates may be written to swap: raise the limit of locked memory (LimitMEMLOCK=infinity in the unit, or ulimit -l)")
			}
			m.Loaded()
			m.wakeIfLocked()
		}
		cancel()
	}()
}

// loadAll loads every tenant that has no galleries yet.
func (m *Manager) loadAll(ctx context.Context) (templates int, err error) {
	var ids []string
	if err := m.State.View(func(v *state.View) error {
		all, err := v.Tenants()
		for _, t := range all {
			ids = append(ids, t.Id)
		}
		return err
	}); err != nil {
		return 0, err
	}
	m.reading.done.Store(0)
	m.reading.total.Store(0)
	for _, id := range ids {
		m.mu.Lock()
		t := m.tenants[id]
		m.mu.Unlock()
		if t == nil {
			if err := m.addTenant(ctx, id); err != nil {
				return templates, fmt.Errorf("tenant %s: %w", id, err)
			}
		}
	}
	templates, _ = m.Size()
	return templates, nil
}

// beginWork registers work that Drop cancels through *stop, and waits for. It refuses unless the galleries are loaded.
func (m *Manager) beginWork(ctx context.Context, stop *context.CancelFunc) (_ context.Context, done func(), ok bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if !m.ready {
		return nil, nil, false
	}
	ctx, cancel := context.WithCancel(ctx)
	*stop = cancel
	m.loads.Add(1)
	return ctx, func() { cancel(); m.loads.Done() }, true
}

// Drop wipes all galleries from memory. It is called when the node is sealed or stopped.
func (m *Manager) Drop() {
	m.mu.Lock()
	for _, cancel := range []context.CancelFunc{m.loading, m.unlocking, m.indexing} {
		if cancel != nil {
			cancel()
		}
	}
	m.ready = false
	all := m.tenants
	m.tenants = map[string]*tenant{}
	for _, t := range all {
		if t.stop != nil {
			t.stop()
		}
	}
	m.mu.Unlock()
	m.loads.Wait()
	for _, t := range all {
		t.drop()
	}
}

// Ready reports whether every gallery is complete, and if not, why.
func (m *Manager) Ready() (bool, string) {
	m.mu.Lock()
	defer m.mu.Unlock()
	switch {
	case m.ready:
		return true, ""
	case m.loading != nil:
		return false, m.reading.String()
	case m.loadErr != nil:
		return false, m.loadErr.Error()
	}
	return false, "the galleries are not loaded"
}

// getTenant returns a fully loaded tenant. A new tenant has no galleries yet.
func (m *Manager) getTenant(id string) (*tenant, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if t := m.tenants[id]; t != nil {
		return t, nil
	}
	if !m.ready {
		return nil, ErrLoading
	}
	if m.isLocked(id) {
		return nil, keys.ErrLocked
	}
	if m.locked[id] {
		return nil, ErrTenantLoading
	}
	if err := m.State.View(func(v *state.View) error { _, err := v.Tenant(id); return err }); err != nil {
		return nil, err
	}
	m.tenants[id] = &tenant{id: id} // the tenant was created after the load
	return m.tenants[id], nil
}

// getGalleries returns a tenant with its galleries for each template space in use, the active one first.
func (m *Manager) getGalleries(id string) (*tenant, []spaceGalleries, error) {
	for {
		t, err := m.getTenant(id)
		if err != nil {
			return nil, nil, err
		}
		if all, err := m.inUse(t); !errors.Is(err, gallery.ErrClosed) { // otherwise getTenant fails next, or has loaded it again
			return t, all, err
		}
	}
}

// listStats returns the statistics of every list in memory.
func (m *Manager) listStats() (all []gallery.Stats) {
	for _, t := range m.loadedTenants() {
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
func (m *Manager) isMemoryLocked() bool {
	return !slices.ContainsFunc(m.listStats(), func(s gallery.Stats) bool { return !s.Locked })
}

// Size returns the number of templates and the memory use of all galleries. During a migration a face has two.
func (m *Manager) Size() (templates int, bytes int64) {
	for _, s := range m.listStats() {
		templates, bytes = templates+s.Templates, bytes+s.Bytes+s.GraphSize
	}
	return templates, bytes
}

// Wake makes Run attend to the galleries now, because the model packs have changed or a tenant was unlocked.
func (m *Manager) Wake() { task.Signal(m.wake) }

// retryInterval is the time between attempts to load, and between maintenance runs.
const retryInterval = 30 * time.Second

// Run writes snapshots, compacts galleries and retries failed loads until ctx is done.
func (m *Manager) Run(ctx context.Context) {
	tick := time.NewTicker(retryInterval)
	defer tick.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-m.wake:
		case <-tick.C:
			if ready, _ := m.Ready(); !ready && !m.Keys.Sealed() {
				m.Load()
			}
		}
		if m.Keys.Sealed() {
			continue
		}
		m.adoptImported()
		m.loadUnlocked(ctx)
		for _, t := range m.loadedTenants() {
			if err := m.maintain(ctx, t); err != nil && ctx.Err() == nil && !isDropped(err) && !errors.Is(err, packs.ErrNotLoaded) {
				m.Log.Warn("maintenance of a gallery failed", "tenant", t.id, "error", err)
			}
		}
	}
}

// adoptImported lets Run fill the galleries of the tenants that were imported since the load, so that their first search
// need not. That search reports any error.
func (m *Manager) adoptImported() {
	all, _ := state.Read(m.State, (*state.View).Tenants)
	for _, t := range all {
		if t.Imported != nil {
			_, _ = m.getTenant(t.Id)
		}
	}
}

func (m *Manager) loadedTenants() []*tenant {
	m.mu.Lock()
	defer m.mu.Unlock()
	return slices.Collect(maps.Values(m.tenants))
}

func (m *Manager) maintain(ctx context.Context, t *tenant) error {
	all, err := m.inUse(t)
	for _, g := range all {
		err = errors.Join(err, m.maintainModel(ctx, g.modelGalleries))
	}
	return err
}

// maintainModel syncs and compacts one model's galleries, and writes a snapshot if one is due.
func (m *Manager) maintainModel(ctx context.Context, t *modelGalleries) error {
	if err := m.sync(t); err != nil {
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
	if !m.isSnapshotDue(t) {
		return nil
	}
	if isFragmented(lists) {
		if err := m.mergeRuns(ctx, t); err != nil {
			return err
		}
	}
	return m.saveSnapshots(ctx, t)
}

// Close writes the snapshots that are worth saving and wipes all galleries.
func (m *Manager) Close(ctx context.Context) {
	for _, t := range m.loadedTenants() {
		all, _ := m.inUse(t) // snapshots are only a cache
		for _, g := range all {
			if m.Keys.Sealed() || ctx.Err() != nil {
				break
			}
			if err := m.sync(g.modelGalleries); err == nil && m.shouldSaveOnClose(g.modelGalleries) {
				if err := m.saveSnapshots(ctx, g.modelGalleries); err != nil {
					m.Log.Warn("a gallery's snapshot could not be written; the next start will rebuild the gallery", "tenant", t.id, "error", err)
				}
			}
		}
	}
	m.Drop()
}

// Errors of this package.
var (
	// ErrLoading means that the galleries are incomplete. A partial gallery is never searched.
	ErrLoading = errors.New("the gallery is being loaded")
	// ErrBusy means that another gallery task is running.
	ErrBusy = errors.New("the gallery or its HNSW index is being built: wait until it is finished")

	errRemoved  = errors.New("the template is no longer enrolled")
	errSnapshot = errors.New("the snapshot cannot be used")
)
