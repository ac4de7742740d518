package gallery

import (
	"math"
	"math/bits"
	"slices"
	"sync"
	"sync/atomic"
)

// taskBytes is how much of the sketch a worker takes at a time. It stays in the L2 cache (1 MB or more on
// servers since 2017) while each group of four probes scans it.
const taskBytes = 256 << 10

// firstTaskBlocks is the size of the first task, in blocks. Each later task doubles, up to taskBytes. Early
// tasks are small because all their rows are candidates, and they raise the floor for later ones.
const firstTaskBlocks = 8

// bytesPerWorker is the amount of sketch data that justifies another core. Reading that much takes about as
// long as waking a core, some 100 µs.
const bytesPerWorker = 4 << 20

// scanTask is a range of rows that one worker scans in a pass.
type scanTask struct {
	segment  *segment
	from, to int // rows
}

// blocks returns the range of blocks that contain the task's rows.
func (t scanTask) blocks() (first, n int) {
	first = t.from / lanes
	return first, (t.to+lanes-1)/lanes - first
}

// hit is a row that may belong to a result.
type hit struct {
	segment *segment
	row     uint32
	high    float32 // upper bound of its similarity
}

// deferredRow is a row that the sketch cannot rule out. Its high is what bound.estimate returns.
type deferredRow struct {
	hit
	sum int32 // of its sketch
}

// scanTarget is one probe of a pass.
type scanTarget struct {
	*probe
	lines []int8 // interleaved codes of this probe alone
	query *Query
	ctx   func() error
	// floor is the minimum similarity that still matters, as float32 bits. It starts at Min, and rises to the
	// lower bound of the best K rows.
	floor atomic.Uint32

	mu   sync.Mutex // guards best and the writes to floor
	best boundHeap  // shared by the workers, since the best K of all rows give a higher floor than those of a part
}

func (t *scanTarget) loadFloor() float32 { return math.Float32frombits(t.floor.Load()) }

// raiseFloor notes a row whose similarity is at least low. Once K rows exceed the floor, it rises to the least of them.
func (t *scanTarget) raiseFloor(low float32) {
	if low <= t.loadFloor() {
		return
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	if least, full := t.best.add(low, t.query.K); full {
		t.floor.Store(math.Float32bits(least))
	}
}

// runPass serves a batch of searches with a shared scan of the rows.
func (g *Gallery) runPass(batch []*searchRequest) {
	v := g.acquireView()
	defer g.releaseView(v)
	if v.closed {
		for _, s := range batch {
			s.err = ErrClosed
		}
		return
	}
	var targets []*scanTarget
	since := uint64(math.MaxUint64)
	for _, s := range batch {
		since = min(since, s.query.Since)
		for _, p := range s.probes {
			t := &scanTarget{probe: p, lines: interleaveCodes(g.shape, p), query: &s.query, ctx: s.ctx.Err}
			t.floor.Store(math.Float32bits(initialFloor(s.query.Min)))
			targets = append(targets, t)
		}
	}
	workers := g.runTasks(v.splitIntoTasks(g.shape, since), targets)
	at := 0
	for _, s := range batch {
		s.err = s.ctx.Err()
		for range s.probes {
			var found []contender
			for _, w := range workers {
				found = appendContenders(found, w.hitsAboveFloor(at))
			}
			s.found = append(s.found, found)
			at++
		}
	}
}

// initialFloor returns a query's starting floor. Similarities are clamped to [-1, 1], so a minimum of -1 must
// exclude nothing.
func initialFloor(least float64) float32 {
	if least <= -1 {
		return -2
	}
	return float32(least) - slack
}

// splitIntoTasks splits the rows with numbers above since into tasks.
func (v *view) splitIntoTasks(sh shape, since uint64) []scanTask {
	step, most := firstTaskBlocks*lanes, max(1, taskBytes/sh.blockSize())*lanes
	var all []scanTask
	for _, s := range v.segments {
		n := s.len()
		if n == 0 || s.numbers[n-1] <= since {
			continue
		}
		from := 0
		if since > 0 {
			from = s.lowerBound(since + 1)
		}
		for from < n {
			step = min(step, most)
			to := min(n, from/lanes*lanes+step)
			all = append(all, scanTask{s, from, to})
			from, step = to, 2*step
		}
	}
	return all
}

// runTasks runs the tasks on up to Workers goroutines.
func (g *Gallery) runTasks(tasks []scanTask, targets []*scanTarget) []*scanWorker {
	var next atomic.Int64
	rows := 0
	for _, t := range tasks {
		rows += t.to - t.from
	}
	workers := make([]*scanWorker, max(1, min(g.Workers, rows/lanes*g.blockSize()/bytesPerWorker+1)))
	groups := g.packProbeGroups(targets)
	for i := range workers {
		workers[i] = &scanWorker{Gallery: g, targets: targets, groups: groups, hits: make([][]hit, len(targets))}
	}
	if len(workers) == 1 {
		workers[0].run(tasks, &next)
		return workers
	}
	// The caller takes no share. Go keeps the newest goroutine for the core that started it, and another core sleeps
	// for some 50 µs before it takes that one. If the caller waits, its own core runs it at once.
	var group sync.WaitGroup
	for _, w := range workers {
		group.Go(func() { w.run(tasks, &next) })
	}
	group.Wait()
	return workers
}

// packProbeGroups packs the probes' codes for the kernels, in groups of four. A single remaining probe is
// packed alone.
func (g *Gallery) packProbeGroups(targets []*scanTarget) [][]int8 {
	var all [][]int8
	for i := 0; i < len(targets); i += probesPerTile {
		if len(targets)-i == 1 {
			all = append(all, targets[i].lines)
			break
		}
		four := make([]*probe, probesPerTile)
		for j := range four {
			four[j] = targets[min(i+j, len(targets)-1)].probe
		}
		all = append(all, interleaveCodes(g.shape, four...))
	}
	return all
}

// scanWorker scans rows for all targets of a pass.
type scanWorker struct {
	*Gallery
	*scratch
	targets []*scanTarget
	groups  [][]int8
	hits    [][]hit
}

// scratch holds a worker's buffers, which later passes reuse.
type scratch struct {
	// bounds, masks and sums are a kernel's parameters and output for one task.
	bounds []bound
	masks  []uint16
	sums   []int32

	likely   []deferredRow             // those of one task and target that probably raise the floor
	deferred [passProbes][]deferredRow // the others, by target
	rowSums  [lanes]int32              // of the block of a deferred row
}

func newScratch(s shape) *scratch {
	blocks := max(firstTaskBlocks, taskBytes/s.blockSize())
	return &scratch{bounds: make([]bound, probesPerTile), masks: make([]uint16, probesPerTile*blocks), sums: make([]int32, probesPerTile*blocks*lanes)}
}

// run scans tasks until none is left. next counts those that any worker has taken.
func (w *scanWorker) run(tasks []scanTask, next *atomic.Int64) {
	if w.scratch, _ = w.scratchPool.Get().(*scratch); w.scratch == nil {
		w.scratch = newScratch(w.shape)
	}
	defer w.scratchPool.Put(w.scratch)
	for {
		n := int(next.Add(1)) - 1
		if n >= len(tasks) || w.isCancelled() {
			break
		}
		w.runTask(tasks[n])
	}
	for target := range w.targets {
		w.settle(target, &w.deferred[target])
	}
}

// kernelWidth returns the kernel width for the group that starts at target i. A final group of two or three
// also uses the four-probe kernel, so that the rows are read once.
func (w *scanWorker) kernelWidth(i int) int {
	if len(w.targets)-i == 1 {
		return 1
	}
	return probesPerTile
}

// isCancelled reports whether all searches have been cancelled.
func (w *scanWorker) isCancelled() bool {
	for _, t := range w.targets {
		if t.ctx() == nil {
			return false
		}
	}
	return true
}

func (w *scanWorker) runTask(t scanTask) {
	first, blocks := t.blocks()
	for i, group := 0, 0; i < len(w.targets); group++ {
		width := w.kernelWidth(i)
		for j := range width {
			q := w.targets[min(i+j, len(w.targets)-1)]
			w.bounds[j] = q.bound(q.loadFloor())
		}
		w.kernel.scan(t.segment, first, blocks, w.groups[group], w.bounds[:width], w.masks, w.sums)
		for j := range min(width, len(w.targets)-i) {
			w.refineHits(t, i+j, probeSlot{j, width})
		}
		i += width
	}
}

// probeSlot is a target's index in a group of width probes that were scanned together.
type probeSlot struct{ at, width int }

func (c probeSlot) index(block int) int { return block*c.width + c.at }

const (
	// deferredPerBlock is the most rows of a block that are deferred. For more, the block's low nibbles will
	// probably be needed anyway.
	deferredPerBlock = 3
	// maxDeferred is the number of deferred rows per worker and probe at which they are settled during the scan.
	maxDeferred = 8192
)

// refineHits defers the rows selected by a kernel's masks, or refines them using their full codes.
func (w *scanWorker) refineHits(t scanTask, target int, c probeSlot) {
	first, blocks := t.blocks()
	q, s := w.targets[target], t.segment
	for b := range blocks {
		mask := w.masks[c.index(b)]
		if mask == 0 {
			continue
		}
		start := (first + b) * lanes
		mask &= uint16(1<<min(lanes, t.to-start) - 1<<max(0, t.from-start)) // only the task's rows
		sums := w.sums[c.index(b)*lanes:][:lanes]
		if bits.OnesCount16(mask) <= deferredPerBlock {
			w.deferRows(target, &w.bounds[c.at], s, start, mask, sums)
			continue
		}
		w.kernel.completeSums(s, first+b, q.lines, sums)
		for ; mask != 0; mask &= mask - 1 {
			lane := bits.TrailingZeros16(mask)
			row := start + lane
			low, high := q.similarityBounds(sums[lane], s.scales[row], s.fine[row])
			w.addHit(target, hit{s, uint32(row), high}, low)
		}
	}
	w.settle(target, &w.likely)
	if len(w.deferred[target]) >= maxDeferred {
		w.settle(target, &w.deferred[target])
	}
	if len(w.hits[target]) > 4*MaxK {
		w.hits[target] = w.hitsAboveFloor(target)
	}
}

// deferRows sets aside the masked rows of the block that begins at row start: until the end of the task if they are
// likely to raise the floor, and otherwise until the end of the scan, by when the floor rules out most of them.
func (w *scanWorker) deferRows(target int, b *bound, s *segment, start int, mask uint16, sums []int32) {
	floor := w.targets[target].loadFloor()
	for ; mask != 0; mask &= mask - 1 {
		lane := bits.TrailingZeros16(mask)
		row := start + lane
		if estimate, high := b.estimate(sums[lane], s.scales[row], s.rough[row]); estimate >= floor {
			w.likely = append(w.likely, deferredRow{hit{s, uint32(row), high}, sums[lane]})
		} else {
			w.deferred[target] = append(w.deferred[target], deferredRow{hit{s, uint32(row), high}, sums[lane]})
		}
	}
}

// settle empties a list of deferred rows. Those that the current floor does not rule out are compared by their full codes.
func (w *scanWorker) settle(target int, list *[]deferredRow) {
	const ahead = 2 // blocks that are loaded while one is compared
	q := w.targets[target]
	threshold := q.bound(q.loadFloor()).threshold
	rows := slices.DeleteFunc(*list, func(d deferredRow) bool { return d.high < threshold })
	loaded := 0
	for i, d := range rows {
		for ; loaded < min(i+1+ahead, len(rows)); loaded++ {
			rows[loaded].segment.prefetchLowNibbles(int(rows[loaded].row) / lanes)
		}
		sum := &w.rowSums[d.row%lanes]
		*sum = d.sum
		w.kernel.completeSums(d.segment, int(d.row/lanes), q.lines, w.rowSums[:])
		low, high := q.similarityBounds(*sum, d.segment.scales[d.row], d.segment.fine[d.row])
		w.addHit(target, hit{d.segment, d.row, high}, low)
	}
	*list = rows[:0]
}

// addHit keeps a row whose similarity is at least low if it may belong to the result, and raises the floor.
func (w *scanWorker) addHit(target int, h hit, low float32) {
	q, s := w.targets[target], h.segment
	if h.high < q.loadFloor() || !s.isLive(int(h.row)) || s.numbers[h.row] <= q.query.Since {
		return
	}
	if q.query.Skip != nil && q.query.Skip(s.numbers[h.row]) {
		return
	}
	w.hits[target] = append(w.hits[target], h)
	q.raiseFloor(clampLowerBound(low))
}

// clampLowerBound adjusts a lower bound for the clamping of similarities: all rows above 1 tie, and so do all
// rows below -1.
func clampLowerBound(low float32) float32 {
	if low = min(low, 1-slack); low < slack-1 {
		return -2
	}
	return low
}

// hitsAboveFloor returns a target's hits that reach its current floor.
func (w *scanWorker) hitsAboveFloor(target int) []hit {
	floor := w.targets[target].loadFloor()
	keep := w.hits[target][:0]
	for _, h := range w.hits[target] {
		if h.high >= floor {
			keep = append(keep, h)
		}
	}
	return keep
}

// boundHeap is a min-heap of the k greatest lower bounds.
type boundHeap []float32

// add inserts a bound, and returns the smallest one and whether the heap holds k.
func (h *boundHeap) add(low float32, k int) (least float32, full bool) {
	s := *h
	switch {
	case len(s) < k:
		s = append(s, low)
		for i := len(s) - 1; i > 0 && s[(i-1)/2] > s[i]; i = (i - 1) / 2 {
			s[(i-1)/2], s[i] = s[i], s[(i-1)/2]
		}
		*h = s
	case low > s[0]:
		s[0] = low
		for i := 0; ; {
			c := 2*i + 1
			if c+1 < len(s) && s[c+1] < s[c] {
				c++
			}
			if c >= len(s) || s[c] >= s[i] {
				break
			}
			s[c], s[i] = s[i], s[c]
			i = c
		}
	}
	return s[0], len(s) == k
}
