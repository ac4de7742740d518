package faces

import (
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"gatehouse/appliance/base/task"
	"gatehouse/appliance/kyc/packs"
	"gatehouse/engine/gallery"
	"gatehouse/engine/pack"
	"gatehouse/store/command"
	"gatehouse/store/state"
)

// Space is the template space of a model pack.
type Space struct {
	Model       string
	Dimension   int
	Calibration *pack.MatchCalibration // nil while the node has not loaded the pack
}

// SpacesOf returns the Config.Spaces for a node's packs.
func SpacesOf(models packs.Source) func() ([]Space, error) {
	return func() ([]Space, error) {
		set, err := models.Current()
		if err != nil {
			return nil, err
		}
		all := []Space{{set.Active.Model(), int(set.Active.Ref.Dimension), &set.Active.Calibration().Match}}
		if ref := set.Row.Other; ref != nil && ref.Model != set.Active.Model() {
			other := Space{Model: ref.Model, Dimension: int(ref.Dimension)}
			if set.Other != nil {
				other.Calibration = &set.Other.Calibration().Match
			}
			all = append(all, other)
		}
		return all, nil
	}
}

// tenant holds a tenant's galleries for each template space in use.
type tenant struct {
	id string

	mu sync.Mutex // guards slots and dropped; taken before the lock of any galleries
	// slots holds the galleries. A slot also selects the snapshot files, so a promotion moves nothing.
	slots   [2]*modelGalleries
	dropped bool

	decisionMu sync.Mutex // serialises decisions
	task       galleryTask
	stop       context.CancelFunc // cancels the task

	indexTask galleryTask // the upkeep of the HNSW index, which never makes a requested task wait
	indexDue  time.Time   // end of the index's rest; only RunIndexes uses it
}

// modelGalleries holds one tenant's galleries of one model.
type modelGalleries struct {
	id        string // of the tenant
	model     string
	dimension int
	slot      int

	mu sync.Mutex // guards the fields below
	contents
	closed        bool
	changes       int    // changes to the persisted lists since the last snapshot
	wiped         int    // total removals from the persisted lists
	stale         bool   // the snapshot is missing, or was deleted after a removal
	keyGeneration uint32 // generation of the snapshot key; each erasure starts a new one
	saved         time.Time

	progress *progress
	report   func(done, of int) // reports a rebuild's progress; may be nil
}

// contents is the part of modelGalleries that a rebuild replaces.
type contents struct {
	lists   [3]*faceList
	missing *missingFaces

	enrolled uint64 // newest enrolment, applicant and removal in the galleries
	applied  uint64
	removed  uint64
	// migration and recomputed say which recomputed templates the galleries have: those up to the cursors for
	// enrolments and applicants in that migration.
	migration  *command.Migration
	recomputed [2]uint64
}

// These are the indexes of a tenant's lists.
const (
	subjects = iota
	blocklist
	applicants
	// persistedLists is the number of lists that have snapshots. Applicants have none: they are few, and some
	// expire every day, which would invalidate the snapshot.
	persistedLists = applicants
)

func listNames() []string {
	return []string{state.FaceListSubjects, state.FaceListBlocklist, state.FaceListApplicants}
}

func listIndex(name string) int { return max(subjects, slices.Index(listNames(), name)) }

func listName(list int) string { return listNames()[list] }

// newGalleries returns empty galleries, which the first sync fills.
func (m *Manager) newGalleries(id, model string, dimension, slot int) (*modelGalleries, error) {
	t := &modelGalleries{id: id, model: model, dimension: dimension, slot: slot, saved: time.Now(), progress: &progress{}}
	t.missing = newMissingFaces()
	for list := range t.lists {
		c := gallery.Config{Name: id + "/" + listName(list), Model: model, Dimension: dimension, Workers: m.Workers, Vector: m.vectorsOf(id, model, dimension)}
		g, err := gallery.New(c)
		if err != nil {
			return nil, err
		}
		t.lists[list] = newFaceList(c, g)
	}
	// Earlier removals and recomputations do not affect galleries that start empty.
	return t, m.State.View(func(v *state.View) (err error) {
		t.removed = max(v.NewestRemoval(id), v.RemovalsPrunedUpTo(id))
		t.migration, t.recomputed, err = recomputedUpTo(v, id)
		return err
	})
}

// customers returns the current list of subjects, which a rebuild replaces.
func (t *modelGalleries) customers() *faceList {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.lists[subjects]
}

func (c *contents) close() {
	for _, l := range c.lists {
		for _, g := range l.all() {
			g.Close()
		}
	}
}

// drop wipes the galleries for good.
func (t *modelGalleries) drop() {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.closed = true
	t.close()
}

func (t *tenant) drop() {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.dropped = true
	for _, g := range t.slots {
		if g != nil {
			g.drop()
		}
	}
}

// galleries returns the galleries that are in memory, whether or not their model is still in use.
func (t *tenant) galleries() []*modelGalleries {
	t.mu.Lock()
	defer t.mu.Unlock()
	return slices.DeleteFunc(slices.Clone(t.slots[:]), func(g *modelGalleries) bool { return g == nil })
}

// spaceGalleries pairs a template space with a tenant's galleries for it.
type spaceGalleries struct {
	*modelGalleries
	calibration *pack.MatchCalibration
}

// inUse returns a tenant's galleries for each template space in use, the active one first. It wipes those of a retired
// model, and starts empty ones for an imported model.
func (m *Manager) inUse(t *tenant) (all []spaceGalleries, err error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.dropped {
		return nil, gallery.ErrClosed
	}
	spaces, err := m.Spaces()
	if err != nil {
		return nil, err
	}
	serves := func(g *modelGalleries, s Space) bool {
		return g != nil && g.model == s.Model && g.dimension == s.Dimension
	}
	for slot, g := range t.slots {
		if g != nil && !slices.ContainsFunc(spaces, func(s Space) bool { return serves(g, s) }) {
			g.drop()
			if err := m.deleteSnapshots(g); err != nil {
				return nil, err
			}
			t.slots[slot] = nil
		}
	}
	for _, s := range spaces {
		slot := slices.IndexFunc(t.slots[:], func(g *modelGalleries) bool { return serves(g, s) })
		if slot < 0 {
			slot = slices.Index(t.slots[:], nil)
			g, err := m.newGalleries(t.id, s.Model, s.Dimension, slot)
			if err != nil {
				return nil, err
			}
			g.stale, t.slots[slot] = true, g
		}
		all = append(all, spaceGalleries{t.slots[slot], s.Calibration})
	}
	return all, nil
}

// spacesPoll is how often a load checks whether the node has the active pack yet.
const spacesPoll = 100 * time.Millisecond

// awaitSpaces returns the template spaces in use. A restored or returning node may still be fetching the active pack.
func (m *Manager) awaitSpaces(ctx context.Context) ([]Space, error) {
	for {
		if spaces, err := m.Spaces(); !errors.Is(err, packs.ErrNotLoaded) {
			return spaces, err
		}
		if err := task.Sleep(ctx, spacesPoll); err != nil {
			return nil, err
		}
	}
}

// loadTenant returns a tenant with up-to-date galleries for each template space in use.
func (m *Manager) loadTenant(ctx context.Context, id string) (_ *tenant, err error) {
	spaces, err := m.awaitSpaces(ctx)
	if err != nil {
		return nil, err
	}
	t, first := &tenant{id: id}, 0
	if m.snapshotHeader(id, 1).Model == spaces[0].Model || len(spaces) > 1 && m.snapshotHeader(id, 0).Model == spaces[1].Model {
		first = 1
	}
	for i, s := range spaces {
		slot := first ^ i
		if t.slots[slot], err = m.load(ctx, id, s, slot); err != nil {
			t.drop()
			return nil, err
		}
	}
	if len(spaces) == 1 { // a pack may have been retired while the node was down
		if err := m.deleteSnapshots(&modelGalleries{id: id, slot: first ^ 1}); err != nil {
			t.drop()
			return nil, err
		}
	}
	return t, nil
}
