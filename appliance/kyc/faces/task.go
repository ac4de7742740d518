package faces

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"sync"

	"gatehouse/appliance/base/task"
	"gatehouse/appliance/base/walk"
	"gatehouse/engine/gallery"
	"gatehouse/engine/pack"
	"gatehouse/store/keys"
	"gatehouse/store/state"
)

// galleryTask is a long-running background operation on a tenant's galleries.
type galleryTask struct {
	mu    sync.Mutex
	name  string // name of the current or last task
	busy  bool
	done  int
	total int
	err   error
}

func (t *galleryTask) setProgress(done, of int) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.done, t.total = done, of
}

func (t *galleryTask) setState(busy bool, err error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.busy, t.err = busy, err
}

func (t *galleryTask) status() TaskStatus {
	t.mu.Lock()
	defer t.mu.Unlock()
	s := TaskStatus{Name: t.name, Busy: t.busy, Done: t.done, Of: t.total}
	if t.err != nil {
		s.Error = t.err.Error()
	}
	return s
}

// TaskStatus describes the current or last background task.
type TaskStatus struct {
	Name  string // rebuild, graph
	Busy  bool
	Done  int // templates processed so far
	Of    int
	Error string
}

func (m *Manager) isWorking() bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.working
}

// Start starts a background task that rebuilds the galleries from the templates or, if graph is set, builds
// the subjects' HNSW index. Stats reports its progress. Errors: ErrLoading, ErrBusy.
func (m *Manager) Start(id string, graph bool) error {
	t, all, err := m.getGalleries(id)
	if err != nil {
		return err
	}
	name, work := "rebuild", m.rebuild
	if graph {
		name, work, all = "graph", m.buildIndex, all[:1]
	}
	t.task.mu.Lock()
	defer t.task.mu.Unlock()
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.working { // one task per node, because each needs as much memory as a gallery
		return ErrBusy
	}
	if m.tenants[id] != t {
		return keys.ErrSealed
	}
	m.working = true
	t.task.name, t.task.busy, t.task.done, t.task.total, t.task.err = name, true, 0, 0, nil
	ctx, cancel := context.WithCancel(context.Background())
	t.stop = cancel
	m.loads.Go(func() {
		defer cancel()
		var err error
		for i := 0; i < len(all) && err == nil; i++ {
			err = work(ctx, all[i].modelGalleries, t.task.setProgress)
		}
		// Both flags change together, so that whoever sees this task finished can start the next.
		t.task.mu.Lock()
		m.mu.Lock()
		t.task.busy, t.task.err, m.working = false, err, false
		m.mu.Unlock()
		t.task.mu.Unlock()
		if err != nil && ctx.Err() == nil {
			m.Log.Error("a gallery task failed", "tenant", id, "task", name, "error", err)
		}
	})
	return nil
}

// rebuild builds new galleries while the old ones keep serving, then swaps them in.
func (m *Manager) rebuild(ctx context.Context, t *modelGalleries, report func(done, of int)) error {
	fresh, err := m.newGalleries(t.id, t.model, t.dimension, t.slot)
	if err != nil {
		return err
	}
	fresh.report = report
	if err := m.catchUp(ctx, fresh); err != nil {
		fresh.close()
		return err
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	if ctx.Err() != nil || t.closed {
		fresh.close()
		return ctx.Err()
	}
	t.close()
	t.contents, t.changes, t.stale = fresh.contents, fresh.changes, true
	if err := m.deleteSnapshots(t); err != nil {
		return err
	}
	_, err = m.syncLocked(t) // remove faces erased meanwhile now, not at the next search
	return err
}

// mergeRuns rebuilds galleries that a recomputation has left in several runs, once it has finished and no task needs
// the memory.
func (m *Manager) mergeRuns(ctx context.Context, t *modelGalleries) error {
	if busy, err := m.isRecomputing(t.id); busy || err != nil {
		return err
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	m.mu.Lock()
	owner := m.tenants[t.id]
	if m.working || owner == nil {
		m.mu.Unlock()
		return nil
	}
	m.working, owner.stop = true, cancel
	m.loads.Add(1)
	m.mu.Unlock()
	defer func() {
		m.mu.Lock()
		m.working = false
		m.mu.Unlock()
		m.loads.Done()
	}()
	if err := m.rebuild(ctx, t, nil); !errors.Is(err, context.Canceled) {
		return err
	}
	return gallery.ErrClosed
}

// Stats describes a tenant's galleries of the active model.
type Stats struct {
	Subjects   ListStats
	Blocklist  ListStats
	Applicants *ListStats // nil while applicants are still in the subjects' list
	Model      string
	Snapshot   uint64 // log index of the snapshot; 0 if none
	Task       TaskStatus
	IndexTask  *TaskStatus // this node's upkeep of the HNSW index; nil unless the index is enabled
}

// ListStats describes one of a tenant's galleries.
type ListStats struct {
	gallery.Stats
	Fallback  int     // faces that only the other model of a migration can compare
	Others    int     // faces that cannot be compared
	Threshold float64 // similarity threshold for pack.DefaultFPIR
	Recall    float64 // measured recall@1 of the HNSW index; 0 without one
}

// Stats returns the statistics of a tenant's galleries.
func (m *Manager) Stats(id string) (*Stats, error) {
	t, all, err := m.getGalleries(id)
	if err != nil {
		return nil, err
	}
	// The task's status is read first: if it is reported as finished, the statistics must include its result.
	active := all[0]
	s := &Stats{Model: active.model, Task: t.task.status()}
	enabled, err := m.isIndexEnabled(id)
	if err != nil {
		return nil, err
	}
	if enabled {
		s.IndexTask = new(t.indexTask.status())
		s.IndexTask.Name = "graph"
	}
	own, err := m.syncedView(active)
	if err != nil {
		return nil, err
	}
	missing := own.missing.count()
	others := missing
	if missing.sum() > 0 && len(all) > 1 {
		other, err := m.syncedView(all[1])
		if err != nil {
			return nil, err
		}
		others = own.missing.countShared(other.missing)
	}
	s.Applicants = &ListStats{}
	lists := []*ListStats{&s.Subjects, &s.Blocklist, s.Applicants}
	for list, to := range lists {
		to.Stats, to.Fallback, to.Others = own.lists[list].stats(), max(0, missing[list]-others[list]), others[list]
		to.Threshold, _ = Query{FPIR: pack.DefaultFPIR}.threshold(active.calibration, list, to.Templates+to.Fallback)
		to.Recall, _, _ = own.lists[list].largest().GraphRecall()
	}
	s.Snapshot = m.snapshotHeader(id, active.slot).Index
	return s, nil
}

// Report is the result of Verify.
type Report struct {
	Templates int // faces in the state
	Others    int // faces without a template of the active model
	Damaged   int // templates that cannot be decrypted
	Missing   int // templates missing from the gallery
	Different int
	Extra     int    // templates that are only in the gallery
	First     string // session or blocklist entry of the first mismatch
	// OtherModel is the other model of a migration, or empty. Mismatches in its galleries are counted above.
	OtherModel     string
	OtherTemplates int // faces with a template of that model
	Fallback       int // those of Others that have one
}

// OK reports whether the galleries match the state.
func (r *Report) OK() bool { return r.Damaged+r.Missing+r.Different+r.Extra == 0 }

// Verify decrypts every template in the state and compares its codes with the gallery's. Errors: as
// Search.
func (m *Manager) Verify(ctx context.Context, w *walk.Worker, id string) (*Report, error) {
	_, all, err := m.getGalleries(id)
	if err != nil {
		return nil, err
	}
	r := &Report{}
	for _, g := range slices.Backward(all) { // the active model comes last, so that its counts of faces remain
		r.Templates, r.Others = 0, 0
		if err := m.verifyModel(ctx, w, g.modelGalleries, r); err != nil {
			return nil, err
		}
		if g.model != all[0].model {
			r.OtherModel, r.OtherTemplates = g.model, r.Templates-r.Others
		}
	}
	return r, nil
}

func (m *Manager) verifyModel(ctx context.Context, w *walk.Worker, t *modelGalleries, r *Report) error {
	for after, more := uint64(0), true; more; {
		if err := w.Step(ctx, func() (err error) {
			t.mu.Lock() // keeps the galleries unchanged while a page is compared
			defer t.mu.Unlock()
			after, more, err = m.verifyPage(t, after, r)
			w.Report(uint64(r.Templates-r.Others), uint64(t.lists[subjects].len()+t.lists[blocklist].len()+t.lists[applicants].len()))
			return err
		}); err != nil {
			return err
		}
		task.NoteProgress(ctx)
	}
	return m.countExtra(ctx, t, r)
}

// verifyPage verifies the next batch of templates, starting after the given number, and returns the last
// number verified.
func (m *Manager) verifyPage(t *modelGalleries, after uint64, r *Report) (last uint64, more bool, err error) {
	var page []state.NumberedEnrolment
	if err := m.State.View(func(v *state.View) (err error) {
		if page, err = v.Enrolments(t.id, after, batchSize); err == nil && len(page) == 0 {
			page, err = v.Applicants(t.id, after, batchSize) // applicants have higher numbers than all enrolments
		}
		return err
	}); err != nil {
		return 0, false, err
	}
	if _, err := m.syncLocked(t); err != nil { // after the page was read, so that the galleries have all that it names
		return 0, false, err
	}
	for _, e := range page {
		after = e.Index
		if !state.HasModel(e.Enrolment, t.model) {
			r.Templates++
			r.Others++
			if r.OtherModel != "" && state.HasModel(e.Enrolment, r.OtherModel) {
				r.Fallback++
			}
			continue
		}
		v, err := m.decryptTemplate(t, e)
		switch {
		case errors.Is(err, keys.ErrSealed):
			return 0, false, err
		case errors.Is(err, errRemoved), err == nil && v == nil: // or retired meanwhile
			continue
		}
		r.Templates++
		if err != nil {
			r.Damaged++
			r.First = cmp.Or(r.First, e.Id)
			continue
		}
		there, same := t.lists[listIndex(e.List)].contains(e.Index, v)
		clear(v)
		switch {
		case !there:
			r.Missing++
		case !same:
			r.Different++
		}
		if !same {
			r.First = cmp.Or(r.First, e.Id)
		}
	}
	return after, len(page) > 0, nil
}

// countExtra counts the templates that are in the galleries but not in the state.
func (m *Manager) countExtra(ctx context.Context, t *modelGalleries, r *Report) error {
	t.mu.Lock()
	lists := t.lists
	t.mu.Unlock()
	for list, l := range lists {
		var all, suspect []uint64
		for _, g := range l.all() {
			g.ForEachNumber(func(n uint64) bool { all = append(all, n); return true })
		}
		for part := range slices.Chunk(all, batchSize) {
			if err := ctx.Err(); err != nil {
				return err
			}
			task.NoteProgress(ctx)
			if err := m.State.View(func(v *state.View) error {
				for _, n := range part {
					if e, err := v.Enrolment(t.id, n); err != nil || listIndex(e.List) != list || !state.HasModel(e, t.model) {
						suspect = append(suspect, n)
					}
				}
				return nil
			}); err != nil {
				return err
			}
		}
		if err := m.sync(t); err != nil { // templates may have been removed meanwhile
			return err
		}
		for _, n := range suspect {
			if there, _ := l.contains(n, nil); there {
				r.Extra++
			}
		}
	}
	return nil
}
