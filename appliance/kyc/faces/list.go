package faces

import (
	"context"
	"errors"
	"maps"
	"slices"
	"sync"
	"sync/atomic"

	"gatehouse/engine/gallery"
)

// faceList holds one model's templates of one list. A gallery takes numbers only in ascending order, but during a
// migration recomputed faces arrive between new ones, so the list is made of ascending runs. Outside a migration it
// has one. Readers take no lock; the caller serialises the writers.
type faceList struct {
	config gallery.Config
	runs   atomic.Pointer[[]*gallery.Gallery]
}

func newFaceList(c gallery.Config, first *gallery.Gallery) *faceList {
	l := &faceList{config: c}
	l.runs.Store(&[]*gallery.Gallery{first})
	return l
}

func (l *faceList) all() []*gallery.Gallery { return *l.runs.Load() }

// enrol appends a template to the run that ends closest below its number, which keeps the runs fewest.
func (l *faceList) enrol(number uint64, t gallery.Template) (err error) {
	var best *gallery.Gallery
	for _, g := range l.all() {
		if last := g.LastNumber(); last < number && (best == nil || last > best.LastNumber()) {
			best = g
		}
	}
	if best == nil {
		if best, err = gallery.New(l.config); err != nil {
			return err
		}
		runs := append(slices.Clone(l.all()), best)
		l.runs.Store(&runs)
	}
	return best.Enrol(number, t)
}

// remove wipes a template, if the list has it.
func (l *faceList) remove(number uint64) error {
	for _, g := range l.all() {
		if err := g.Remove(number); !errors.Is(err, gallery.ErrUnknown) {
			return err
		}
	}
	return nil
}

func (l *faceList) len() (n int) {
	for _, g := range l.all() {
		n += g.Len()
	}
	return n
}

// largest returns the run that holds the HNSW index, if the list has one.
func (l *faceList) largest() *gallery.Gallery {
	return slices.MaxFunc(l.all(), func(a, b *gallery.Gallery) int { return a.Len() - b.Len() })
}

func (l *faceList) contains(number uint64, vector []float32) (there, same bool) {
	for _, g := range l.all() {
		if there, same = g.Contains(number, vector); there {
			break
		}
	}
	return there, same
}

// search returns the best candidates of each run, in no particular order. Only the largest run is searched by graph.
func (l *faceList) search(ctx context.Context, t gallery.Template, q gallery.Query) (found []gallery.Candidate, err error) {
	largest := l.largest()
	for _, g := range l.all() {
		own := q
		if g != largest {
			own.Engine = gallery.Exact
		}
		some, err := g.Search(ctx, t, own)
		if err != nil {
			return nil, err
		}
		found = append(found, some...)
	}
	return found, nil
}

func (l *faceList) stats() gallery.Stats {
	runs := l.all()
	sum := runs[0].Stats()
	for _, g := range runs[1:] {
		s := g.Stats()
		sum.Templates, sum.Removed, sum.Segments = sum.Templates+s.Templates, sum.Removed+s.Removed, sum.Segments+s.Segments
		sum.Bytes, sum.Graph, sum.GraphSize, sum.Locked = sum.Bytes+s.Bytes, sum.Graph+s.Graph, sum.GraphSize+s.GraphSize, sum.Locked && s.Locked
	}
	return sum
}

// missingFaces holds the enrolled faces that a model's galleries lack, because they have no template of that model or
// a damaged one. It has its own lock, because a search of the other model's galleries consults it.
type missingFaces struct {
	mu     sync.RWMutex
	lists  map[uint64]uint8 // by enrolment number
	counts listCounts
}

// listCounts holds a number for each of a tenant's lists.
type listCounts [3]int

func newMissingFaces() *missingFaces { return &missingFaces{lists: map[uint64]uint8{}} }

func (m *missingFaces) add(number uint64, list int) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if _, ok := m.lists[number]; !ok {
		m.lists[number] = uint8(list)
		m.counts[list]++
	}
}

func (m *missingFaces) remove(number uint64) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if list, ok := m.lists[number]; ok {
		delete(m.lists, number)
		m.counts[list]--
		if len(m.lists) == 0 { // a map keeps its memory, and this one may have held every face
			m.lists = map[uint64]uint8{}
		}
	}
}

func (m *missingFaces) has(number uint64) bool {
	m.mu.RLock()
	defer m.mu.RUnlock()
	_, ok := m.lists[number]
	return ok
}

func (m *missingFaces) count() listCounts {
	m.mu.RLock()
	defer m.mu.RUnlock()
	return m.counts
}

func (m *missingFaces) clone() map[uint64]uint8 {
	m.mu.RLock()
	defer m.mu.RUnlock()
	return maps.Clone(m.lists)
}

// countShared counts the faces that o lacks too. It never holds both locks.
func (m *missingFaces) countShared(o *missingFaces) (shared listCounts) {
	if m.count().sum() > o.count().sum() {
		m, o = o, m
	}
	for number, list := range m.clone() {
		if o.has(number) {
			shared[list]++
		}
	}
	return shared
}

func (c listCounts) sum() int { return c[subjects] + c[blocklist] + c[applicants] }
