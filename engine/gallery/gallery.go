package gallery

import (
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"

	"gatehouse/engine/cgroup"
)

// MaxRows is the maximum size of a gallery. Enrolment beyond it fails.
const MaxRows = 10_000_000

// Config configures a Gallery.
type Config struct {
	Name      string // identifies owner and list; a snapshot with another name is rejected
	Model     string // the embedding id of its templates
	Dimension int    // 1 to MaxDimension
	Workers   int    // cores that a search may use; 0: all
	Kernel    string // one of Kernels(); empty: the fastest
	// Vector returns the vector that was enrolled under a number, or nil if it no longer exists. A gallery holds only
	// codes, a quarter of the size, and asks for the few vectors that may belong to a result. It is called concurrently,
	// and with no lock held. The gallery neither changes nor keeps the vector.
	Vector func(number uint64) ([]float32, error)
}

// Template is a face embedding: a unit vector in the space of its model.
type Template struct {
	Model  string
	Vector []float32
}

// Gallery is a searchable set of templates. It is safe for concurrent use. Readers take no lock, so searches
// and updates do not block each other.
type Gallery struct {
	Config
	shape
	kernel kernel

	view        atomic.Pointer[view]
	queue       searchQueue
	scratchPool sync.Pool // pool of *scratch
	graph       atomic.Pointer[graph]
	graphs      atomic.Int64 // indexes that are in use or being built, which all read the segments' codes

	mu     sync.Mutex // serialises writers
	last   uint64     // number enrolled last
	closed bool

	retiredMu sync.Mutex // guards retired; last in the lock order, held briefly
	retired   []*view    // replaced views that may still have readers, oldest first
}

// view is a snapshot of the segment list. Readers must acquire it first.
type view struct {
	segments []*segment
	closed   bool
	readers  atomic.Int64
	garbage  []*segment // segments that no later view contains
}

// New returns an empty gallery. Call Close to free its memory.
func New(c Config) (*Gallery, error) {
	if c.Dimension < 1 || c.Dimension > MaxDimension {
		return nil, fmt.Errorf("%w: dimension %d is out of range (1 to %d)", ErrConfig, c.Dimension, MaxDimension)
	}
	if c.Model == "" || c.Vector == nil {
		return nil, fmt.Errorf("%w: a model name and a source of vectors are required", ErrConfig)
	}
	if c.Workers <= 0 {
		c.Workers = cgroup.Cores()
	}
	all := kernels()
	i := 0
	if c.Kernel != "" {
		if i = slices.IndexFunc(all, func(k kernel) bool { return k.name == c.Kernel }); i < 0 {
			return nil, fmt.Errorf("%w: kernel %q is not available on this CPU (available: %q)", ErrConfig, c.Kernel, Kernels())
		}
	}
	g := &Gallery{Config: c, shape: shapeOf(c.Dimension), kernel: all[i]}
	g.Kernel = g.kernel.name
	g.view.Store(&view{})
	return g, nil
}

// validateTemplate validates a template's model, dimension and norm.
func (g *Gallery) validateTemplate(t Template) (length float64, err error) {
	if t.Model != g.Model {
		return 0, fmt.Errorf("%w: got %q, the gallery uses %q", ErrModel, t.Model, g.Model)
	}
	if len(t.Vector) != g.Dimension {
		return 0, fmt.Errorf("%w: got %d, want %d", ErrDimension, len(t.Vector), g.Dimension)
	}
	return checkUnit(t.Vector)
}

// Enrol adds a template. number must be greater than all earlier numbers, including removed ones. The
// template is visible to every search that starts after Enrol returns.
func (g *Gallery) Enrol(number uint64, t Template) error {
	if _, err := g.validateTemplate(t); err != nil {
		return err
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.closed {
		return ErrClosed
	}
	if number <= g.last {
		return fmt.Errorf("%w: %d after %d", ErrOrder, number, g.last)
	}
	s, err := g.writableSegment()
	if err != nil {
		return err
	}
	i := s.len()
	s.putVector(i, number, t.Vector)
	g.last = number
	s.length.Store(int64(i + 1))
	return nil
}

// writableSegment returns the last segment, after adding a new segment if the last is full.
func (g *Gallery) writableSegment() (*segment, error) {
	v := g.view.Load()
	if n := len(v.segments); n > 0 && v.segments[n-1].len() < v.segments[n-1].capacity {
		return v.segments[n-1], nil
	}
	rows := 0
	for _, s := range v.segments {
		rows += s.len()
	}
	if rows >= MaxRows {
		return nil, fmt.Errorf("%w: %d templates are enrolled, the limit is %d", ErrMemory, rows, MaxRows)
	}
	s, err := newSegment(g.shape, segmentCapacity(len(v.segments)))
	if err != nil {
		return nil, err
	}
	g.publishView(&view{segments: append(slices.Clone(v.segments), s)}, nil)
	return s, nil
}

// publishView replaces the current view. The garbage segments are wiped after their last reader has finished.
func (g *Gallery) publishView(next *view, garbage []*segment) {
	g.retiredMu.Lock()
	defer g.retiredMu.Unlock()
	was := g.view.Swap(next)
	was.garbage = garbage
	g.retired = append(g.retired, was)
	g.freeRetiredViews()
}

// freeRetiredViews wipes the segments that no longer have readers. The caller must hold retiredMu.
func (g *Gallery) freeRetiredViews() {
	for len(g.retired) > 0 && g.retired[0].readers.Load() == 0 {
		for _, s := range g.retired[0].garbage {
			s.free()
		}
		g.retired = g.retired[1:]
	}
}

// acquireView pins the current view. Call releaseView promptly.
func (g *Gallery) acquireView() *view {
	for {
		v := g.view.Load()
		v.readers.Add(1)
		if g.view.Load() == v { // otherwise the view may have been freed before it was pinned
			return v
		}
		g.releaseView(v)
	}
}

func (g *Gallery) releaseView(v *view) {
	if v.readers.Add(-1) == 0 && g.view.Load() != v {
		g.retiredMu.Lock()
		defer g.retiredMu.Unlock()
		g.freeRetiredViews()
	}
}

// Remove deletes a template and wipes its bytes. Afterwards no search returns it, not even one that is still
// running. Error: ErrUnknown.
func (g *Gallery) Remove(number uint64) error {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.closed {
		return ErrClosed
	}
	found := wipeTemplate(g.view.Load().segments, number)
	g.retiredMu.Lock()
	defer g.retiredMu.Unlock()
	for _, v := range g.retired { // a compacted segment keeps its copy until its last reader has finished
		wipeTemplate(v.garbage, number)
	}
	if found {
		return nil
	}
	return fmt.Errorf("template %d %w", number, ErrUnknown)
}

// wipeTemplate erases the row with the given number, and reports whether it was present.
func wipeTemplate(segments []*segment, number uint64) bool {
	for _, s := range segments {
		if n := s.len(); n == 0 || s.numbers[n-1] < number {
			continue
		}
		if i := s.lowerBound(number); s.numbers[i] == number {
			return s.wipe(i)
		}
	}
	return false
}

// Len returns the number of templates.
func (g *Gallery) Len() int {
	n := 0
	v := g.acquireView()
	defer g.releaseView(v)
	for _, s := range v.segments {
		n += s.liveCount()
	}
	return n
}

// LastNumber returns the last number enrolled, or 0 if there was none.
func (g *Gallery) LastNumber() uint64 {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.last
}

// Contains reports whether a template is enrolled under number, and whether it has the codes of vector.
func (g *Gallery) Contains(number uint64, vector []float32) (there, same bool) {
	v := g.acquireView()
	defer g.releaseView(v)
	for _, s := range v.segments {
		if n := s.len(); n == 0 || s.numbers[n-1] < number {
			continue
		}
		i := s.lowerBound(number)
		if len(vector) == g.Dimension {
			var ours, theirs rowBuffer
			same = s.row(i, &ours).hasCodesOf(encodeRow(vector, &theirs))
		}
		there = s.numbers[i] == number && s.isLive(i)
		return there, there && same
	}
	return false, false
}

// ForEachNumber calls do with the number of each template, in order, until do returns false.
func (g *Gallery) ForEachNumber(do func(number uint64) bool) {
	v := g.acquireView()
	defer g.releaseView(v)
	for _, s := range v.segments {
		for i := range s.len() {
			if s.isLive(i) && !do(s.numbers[i]) {
				return
			}
		}
	}
}

// Stats describes a gallery's size and memory use.
type Stats struct {
	Templates int    `json:"templates"`
	Removed   int    `json:"removed"` // wiped rows that still occupy space
	Segments  int    `json:"segments"`
	Bytes     int64  `json:"bytes"`  // template memory, excluding the HNSW index
	Locked    bool   `json:"locked"` // kept out of swap
	Kernel    string `json:"kernel"`
	Graph     int    `json:"graph"`       // templates in the HNSW index; 0 if there is none
	GraphSize int64  `json:"graph_bytes"` // memory for the index's links and codes
}

// Stats returns the current statistics.
func (g *Gallery) Stats() Stats {
	v := g.acquireView()
	defer g.releaseView(v)
	s := Stats{Segments: len(v.segments), Kernel: g.kernel.name, Locked: true}
	for _, seg := range v.segments {
		s.Templates += seg.liveCount()
		s.Removed += int(seg.removed.Load())
		s.Bytes += seg.usedBytes()
		s.Locked = s.Locked && seg.memory.locked
		if seg.hasCodes.Load() {
			s.GraphSize += int64(roundUpToPages(seg.len() * seg.stride))
		}
	}
	if gr := g.graph.Load(); gr != nil {
		nodes, links := gr.size()
		s.Graph, s.GraphSize = nodes, s.GraphSize+links
	}
	return s
}

// Compact rewrites the segments in which more than a quarter of the rows are removed. Searches continue;
// enrolment blocks for one segment at a time. Rewriting a segment drops the HNSW index, which must then be
// rebuilt.
func (g *Gallery) Compact() error {
	for i := 0; ; {
		g.mu.Lock()
		segments := g.view.Load().segments
		if g.closed || i >= len(segments) {
			g.mu.Unlock()
			return nil
		}
		err := g.compactSegment(segments, i)
		if len(g.view.Load().segments) == len(segments) { // otherwise the next segment has moved to i
			i++
		}
		g.mu.Unlock()
		if err != nil {
			return err
		}
	}
}

func (g *Gallery) compactSegment(segments []*segment, i int) error {
	s := segments[i]
	removed := int(s.removed.Load())
	if removed*4 <= s.capacity {
		return nil
	}
	keep := slices.Clone(segments[:i])
	if live := s.liveCount(); live > 0 {
		capacity := live
		if i == len(segments)-1 {
			capacity = s.capacity // the last segment may still grow
		}
		to, err := newSegment(g.shape, capacity)
		if err != nil {
			return err
		}
		n := 0
		var buffer rowBuffer
		for r := range s.len() {
			if s.isLive(r) {
				to.put(n, s.numbers[r], s.row(r, &buffer))
				n++
			}
		}
		to.length.Store(int64(n))
		keep = append(keep, to)
	}
	g.dropGraph()
	g.publishView(&view{segments: append(keep, segments[i+1:]...)}, []*segment{s})
	return nil
}

// Close wipes and frees all memory once running searches have finished. The gallery cannot be used
// afterwards.
func (g *Gallery) Close() {
	g.queue.close()
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.closed {
		return
	}
	g.closed = true
	g.dropGraph()
	g.publishView(&view{closed: true}, g.view.Load().segments)
}

// Errors of this package. They are wrapped with the offending value.
var (
	ErrConfig    = errors.New("invalid gallery configuration")
	ErrModel     = errors.New("template was computed by a different model")
	ErrDimension = errors.New("template has the wrong number of dimensions")
	ErrNotUnit   = errors.New("template is not a unit vector")
	ErrOrder     = errors.New("template number must be greater than all earlier ones")
	ErrUnknown   = errors.New("is not enrolled")
	ErrQuery     = errors.New("invalid query")
	ErrMemory    = errors.New("not enough memory for more templates")
	ErrClosed    = errors.New("gallery is closed")
	ErrNoGraph   = errors.New("gallery has no graph: build one, or search with the exact engine")
	// ErrSnapshot means that the caller should rebuild the gallery from the templates.
	ErrSnapshot = errors.New("snapshot cannot be used")
)
