package faces

import (
	"context"
	"errors"
	"fmt"
	"time"

	"gatehouse/appliance/base/task"
	"gatehouse/appliance/kyc/packs"
	"gatehouse/engine/gallery"
	"gatehouse/store/command"
	"gatehouse/store/state"
)

const (
	// indexPoll is how often a node compares its HNSW indexes with the state.
	indexPoll = 2 * time.Second
	// An index rests twenty times as long as its last update took, so a small one follows within seconds and a large
	// one costs little. maxIndexRest limits how long the links of an erased face wait for an update.
	indexRestFactor = 20
	maxIndexRest    = 10 * time.Minute
	// busyPause follows each step of a build on a busy node. A step inserts 64 faces, which takes 54 ms among 100,000
	// (eval index). The build does not stop, because it keeps a closed gallery from being wiped until its next step.
	busyPause = time.Second
)

// RunIndexes keeps the HNSW indexes as the state asks, until ctx is done. It is the one way by which an index returns,
// whatever has removed it.
func (m *Manager) RunIndexes(ctx context.Context) {
	step := func(ctx context.Context) (bool, error) { return false, m.keepIndexes(ctx, time.Now()) }
	task.Job{Step: step, Every: indexPoll, Trouble: "an HNSW index could not be built; searches continue", Log: m.Log}.Run(ctx)
}

func (m *Manager) keepIndexes(ctx context.Context, now time.Time) (failed error) {
	ctx, done, ok := m.beginWork(ctx, &m.indexing)
	if !ok {
		return nil
	}
	defer done()
	for _, t := range m.loadedTenants() {
		switch err := m.keepIndex(ctx, t, now); {
		case err == nil, isInterrupted(err), errors.Is(err, packs.ErrNotLoaded), errors.Is(err, state.ErrNotFound):
		default:
			failed = errors.Join(failed, fmt.Errorf("tenant %s: %w", t.id, err))
		}
	}
	return failed
}

func isInterrupted(err error) bool { return isDropped(err) || errors.Is(err, context.Canceled) }

// isIndexEnabled reports whether a tenant has enabled the index.
func (m *Manager) isIndexEnabled(tenant string) (bool, error) {
	t, err := state.Read(m.State, func(v *state.View) (*command.Tenant, error) { return v.Tenant(tenant) })
	return t.GetFaceIndex(), err
}

// keepIndex builds, updates or drops a tenant's index.
func (m *Manager) keepIndex(ctx context.Context, t *tenant, now time.Time) error {
	enabled, err := m.isIndexEnabled(t.id)
	if err != nil || t.task.status().Busy {
		return err
	}
	if !enabled {
		t.dropIndexes()
		return nil
	}
	if now.Before(t.indexDue) {
		return nil
	}
	due, err := m.galleriesToIndex(t)
	if err != nil || len(due) == 0 {
		return err
	}
	began := time.Now()
	for _, g := range due {
		err = errors.Join(err, m.updateIndex(ctx, t, g))
	}
	t.indexDue = time.Now().Add(min(indexRestFactor*time.Since(began), maxIndexRest))
	return err
}

func (t *tenant) dropIndexes() {
	for _, model := range t.galleries() {
		for _, g := range model.customers().all() {
			g.DropGraph()
		}
	}
}

// galleriesToIndex returns the gallery that searches use if it lacks an index, and every gallery with an outdated one.
// So after a promotion the former model's index stays ready for a rollback.
func (m *Manager) galleriesToIndex(t *tenant) (due []*gallery.Gallery, err error) {
	all, err := m.inUse(t)
	if err != nil {
		return nil, err
	}
	if err := m.sync(all[0].modelGalleries); err != nil {
		return nil, err
	}
	searched := all[0].customers().largest()
	for _, model := range all {
		for _, g := range model.customers().all() {
			if exists, outdated := g.GraphStatus(); outdated || !exists && g == searched {
				due = append(due, g)
			}
		}
	}
	return due, nil
}

// updateIndex brings one gallery's index up to date. It stops if the tenant disables the index or starts a task.
func (m *Manager) updateIndex(ctx context.Context, t *tenant, g *gallery.Gallery) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	c := m.indexConfig(ctx, func(done, of int) {
		t.indexTask.setProgress(done, of)
		if enabled, _ := m.isIndexEnabled(t.id); !enabled || t.task.status().Busy { // the next poll reports an error
			cancel()
		}
	})
	c.Update = true
	t.indexTask.setState(true, nil)
	err := g.BuildGraph(ctx, c)
	if isInterrupted(err) {
		err = nil
	}
	t.indexTask.setState(false, err)
	return err
}

// buildIndex builds the index anew, on request.
func (m *Manager) buildIndex(ctx context.Context, t *modelGalleries, report func(done, of int)) error {
	return t.customers().largest().BuildGraph(ctx, m.indexConfig(ctx, report))
}

// indexConfig makes a build leave half of the cores to customers, and nearly all while the node is busy.
func (m *Manager) indexConfig(ctx context.Context, report func(done, of int)) gallery.GraphConfig {
	return gallery.GraphConfig{
		Workers: max(1, m.Workers/2),
		Progress: func(done, of int) {
			report(done, of)
			if m.IsBusy != nil && m.IsBusy() {
				_ = task.Sleep(ctx, busyPause) // the build checks ctx itself
			}
		},
	}
}
