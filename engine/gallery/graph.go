package gallery

import (
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"sync"
	"sync/atomic"
)

// Defaults for BuildGraph and Search. On 100,000 synthetic face templates of 704 dimensions
// (engine/specimen), M = 32 with efSearch = 200 has a recall@1 of 99.4 percent, and M = 16 has 96.5. An
// efConstruction of 200 is hnswlib's default.
const (
	DefaultM            = 32
	DefaultConstruction = 200
	DefaultEffort       = 200
)

// Limits of the HNSW parameters. Malkov & Yashunin, "Efficient and robust approximate nearest neighbor search
// using Hierarchical Navigable Small World graphs" (2016), section 4.1, find 5 to 48 links useful.
const (
	minM      = 2
	maxM      = 64
	maxEffort = 4096
)

// GraphConfig holds the build parameters of an HNSW index.
type GraphConfig struct {
	M            int // links per node, doubled on layer 0: 2 to 64; 0: DefaultM
	Construction int // efConstruction, M to 4,096; 0: DefaultConstruction
	Workers      int // cores that the build may use; 0: as many as a search
	// Update starts from the links of the present index, if they are fit for it, so that only new templates are inserted.
	Update bool
	// Progress is called after each small step, never concurrently. The whole build pauses while it blocks.
	Progress func(done, total int)
}

func (c *GraphConfig) validate() error {
	if c.M == 0 {
		c.M = DefaultM
	}
	if c.Construction == 0 {
		c.Construction = max(c.M, DefaultConstruction)
	}
	switch {
	case c.M < minM || c.M > maxM:
		return fmt.Errorf("%w: %d links per node is out of range (%d to %d)", ErrConfig, c.M, minM, maxM)
	case c.Construction < c.M || c.Construction > maxEffort:
		return fmt.Errorf("%w: %d construction candidates for %d links is out of range (%d to %d)", ErrConfig, c.Construction, c.M, c.M, maxEffort)
	}
	return nil
}

// blockRows is chosen so that a block's tombstones fit in one word.
const blockRows = 64

// block refers to 64 rows of a segment. A node's ID is 64 times its block's index plus its row in the block.
// Rows are not copied, so wiping one wipes it here too. Its links stay until the next update.
type block struct {
	codes   uintptr // address of the first row's codes
	scales  *[blockRows]float32
	dead    *atomic.Uint64
	segment *segment
	first   int
	rows    uint32 // rows included in the index
}

func (b *block) isLive(row uint32) bool { return b.dead.Load()>>row&1 == 0 }

// graph is a hierarchical navigable small world (HNSW) index over the rows of a view.
type graph struct {
	GraphConfig
	gallery *Gallery
	view    *view // pinned, so that its rows do not move
	refs    atomic.Int64

	blocks []block
	rows   int    // rows enrolled at build time
	newest uint64 // highest number among them
	live   int    // those of them that had not been removed
	nodes  atomic.Int64

	inherited uint64 // rows up to this number have their links from the previous index
	unlinked  int    // nodes that updates have taken out since the last full build

	memory       *offHeapMemory
	baseLinks    []atomic.Uint32 // 2·M links per node on layer 0, as ID + 1; 0 ends the list
	upperLinks   []atomic.Uint32 // M links per node and upper layer
	upperOffsets []uint32        // each node's offset in upperLinks, in units of M
	entry        atomic.Uint64   // layer << 32 | ID + 1

	pool       sync.Pool // pool of *walker
	recallAt1  float64   // measured recall
	recallAt10 float64
	measured   bool
}

var errCompacted = errors.New("compaction moved the rows during the index build")

// BuildGraph builds an HNSW index over the current templates, measures its recall, and then replaces any
// earlier index. Searches, enrolments and removals continue meanwhile. Errors: ErrConfig, ErrMemory,
// ErrClosed, or the context's error.
func (g *Gallery) BuildGraph(ctx context.Context, c GraphConfig) error {
	if err := c.validate(); err != nil {
		return err
	}
	for {
		if err := ctx.Err(); err != nil {
			return err
		}
		err := g.buildGraph(ctx, c)
		if !errors.Is(err, errCompacted) { // retry if Compact moved the rows during the build
			return err
		}
	}
}

func (g *Gallery) buildGraph(ctx context.Context, c GraphConfig) error {
	gr, err := g.newGraph(c)
	if err != nil {
		return err
	}
	if c.Update {
		gr.inheritLinks()
	}
	if err = gr.build(ctx); err == nil {
		err = gr.measureRecall(ctx)
	}
	if err == nil {
		err = g.installGraph(gr)
	}
	if err != nil {
		gr.release()
	}
	return err
}

// newGraph returns a graph with no links and one reference.
func (g *Gallery) newGraph(c GraphConfig) (*graph, error) {
	g.graphs.Add(1)
	if err := g.unpackCodes(); err != nil {
		g.graphs.Add(-1)
		return nil, err
	}
	gr := &graph{GraphConfig: c, gallery: g}
	gr.refs.Store(1)
	g.mu.Lock()
	gr.view = g.acquireView()
	known := slices.IndexFunc(gr.view.segments, func(s *segment) bool { return s.codeMemory == nil }) // segments added since are searched exactly
	if known < 0 {
		known = len(gr.view.segments)
	}
	g.mu.Unlock()
	for _, s := range gr.view.segments[:known] {
		n := s.len()
		for first := 0; first < n; first += blockRows {
			gr.blocks = append(gr.blocks, block{s.codesAddress(first), (*[blockRows]float32)(s.scales[first:]), &s.dead[first/blockRows],
				s, first, uint32(min(blockRows, n-first))})
		}
		if n > 0 {
			gr.newest = s.numbers[n-1]
		}
		gr.rows += n
	}
	gr.live = gr.liveCount()
	slots, layers := len(gr.blocks)*blockRows, 0
	gr.upperOffsets = make([]uint32, slots)
	for id := range gr.upperOffsets {
		gr.upperOffsets[id] = uint32(layers)
		if b := &gr.blocks[id/blockRows]; id%blockRows < int(b.rows) {
			layers += gr.topLayer(b.segment.numbers[b.first+id%blockRows])
		}
	}
	ground, tall := slots*2*c.M, layers*c.M
	m, err := allocateOffHeap(roundUpToPages(4*max(1, ground)) + roundUpToPages(4*max(1, tall)))
	if err != nil {
		g.releaseView(gr.view)
		g.graphs.Add(-1)
		return nil, err
	}
	at := 0
	gr.memory = m
	gr.baseLinks = allocSlice[atomic.Uint32](m, &at, ground)
	gr.upperLinks = allocSlice[atomic.Uint32](m, &at, tall)
	gr.pool.New = func() any { return newWalker(gr) }
	return gr, nil
}

// unpackCodes creates each segment's row-major codes, which graph traversal reads.
func (g *Gallery) unpackCodes() error {
	for i := 0; ; i++ {
		g.mu.Lock()
		segments := g.view.Load().segments
		if i >= len(segments) {
			g.mu.Unlock()
			return nil
		}
		err := segments[i].unpackCodes()
		g.mu.Unlock()
		if err != nil {
			return err
		}
	}
}

// locateNode returns a node's row and segment.
func (gr *graph) locateNode(id uint32) (int, *segment) {
	b := &gr.blocks[id/blockRows]
	return b.first + int(id%blockRows), b.segment
}

// topLayer returns a template's top layer. It is drawn as in section 4 of the paper, with the level
// multiplier 1/ln M, but from a hash of the number, so that it is deterministic.
func (gr *graph) topLayer(number uint64) int {
	// Hash with the finaliser of SplitMix64 (Steele, Lea & Flood 2014).
	h := number + 0x9e3779b97f4a7c15
	h = (h ^ h>>30) * 0xbf58476d1ce4e5b9
	h = (h ^ h>>27) * 0x94d049bb133111eb
	h ^= h >> 31
	u := float64(h>>11+1) / (1 << 53) // above 0, at most 1
	return int(-math.Log(u) / math.Log(float64(gr.M)))
}

// links returns a node's links on a layer.
func (gr *graph) links(id uint32, layer int) []atomic.Uint32 {
	if layer == 0 {
		n := 2 * gr.M
		return gr.baseLinks[int(id)*n:][:n:n]
	}
	return gr.upperLinks[(int(gr.upperOffsets[id])+layer-1)*gr.M:][:gr.M:gr.M]
}

// isCurrent reports whether the gallery still has the segments that the graph was built on.
func (gr *graph) isCurrent() bool {
	now, then := gr.gallery.view.Load().segments, gr.view.segments
	return len(now) >= len(then) && slices.Equal(now[:len(then)], then)
}

func (g *Gallery) installGraph(gr *graph) error {
	g.mu.Lock()
	if g.closed || !gr.isCurrent() {
		defer g.mu.Unlock()
		if g.closed {
			return ErrClosed
		}
		return errCompacted
	}
	was := g.graph.Swap(gr)
	g.mu.Unlock()
	if was != nil {
		was.release()
	}
	return nil
}

// DropGraph removes the HNSW index and frees its memory. If a search or a build still reads its codes, a later call
// frees them.
func (g *Gallery) DropGraph() {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.dropGraph()
	if g.graphs.Load() == 0 {
		for _, s := range g.view.Load().segments {
			s.freeCodes()
		}
	}
}

// dropGraph removes the index. The caller must hold mu.
func (g *Gallery) dropGraph() {
	if gr := g.graph.Swap(nil); gr != nil {
		gr.release()
	}
}

// acquireGraph returns the graph, which the caller must release, or nil if there is none.
func (g *Gallery) acquireGraph() *graph {
	for {
		gr := g.graph.Load()
		if gr == nil {
			return nil
		}
		for n := gr.refs.Load(); n > 0; n = gr.refs.Load() { // at 0 the graph has been freed, so load it again
			if gr.refs.CompareAndSwap(n, n+1) {
				return gr
			}
		}
	}
}

// release drops a reference. The last one wipes the links and unpins the view.
func (gr *graph) release() {
	if gr.refs.Add(-1) == 0 {
		gr.memory.free()
		gr.gallery.releaseView(gr.view)
		gr.gallery.graphs.Add(-1)
	}
}

func (gr *graph) size() (nodes int, bytes int64) {
	return int(gr.nodes.Load()), int64(4 * (len(gr.baseLinks) + len(gr.upperLinks) + len(gr.upperOffsets)))
}
