package gallery

import (
	"cmp"
	"context"
	"fmt"
	"math/bits"
	"slices"
	"sync"
	"sync/atomic"
)

// searchGraph searches the HNSW index for each probe, and scans the templates enrolled since it was built.
func (g *Gallery) searchGraph(ctx context.Context, probes []*probe, q Query) ([][]Candidate, error) {
	if q.Since > 0 {
		return nil, fmt.Errorf("%w: Since requires the exact engine", ErrQuery)
	}
	if q.Effort == 0 {
		q.Effort = max(DefaultEffort, q.K)
	}
	if q.Effort < q.K || q.Effort > maxEffort {
		return nil, fmt.Errorf("%w: effort %d is out of range (k = %d to %d)", ErrQuery, q.Effort, q.K, maxEffort)
	}
	gr := g.acquireGraph()
	if gr == nil {
		g.mu.Lock()
		defer g.mu.Unlock()
		if g.closed {
			return nil, ErrClosed
		}
		return nil, ErrNoGraph
	}
	defer gr.release()
	out, err := gr.searchAll(ctx, probes, &q)
	if err != nil || !g.hasNewerThan(gr.newest) {
		return out, err
	}
	q.Since = gr.newest
	newer, err := g.searchExact(ctx, probes, q)
	for i := range newer {
		out[i] = mergeResults(out[i], newer[i], q.K)
	}
	return out, err
}

// hasNewerThan reports whether any row has a number greater than number.
func (g *Gallery) hasNewerThan(number uint64) bool {
	v := g.acquireView()
	defer g.releaseView(v)
	for _, s := range slices.Backward(v.segments) {
		if n := s.len(); n > 0 {
			return s.numbers[n-1] > number
		}
	}
	return false
}

// mergeResults combines two results and keeps the best k. All numbers in b must be greater than those in a.
func mergeResults(a, b probeResult, k int) probeResult {
	a = append(a, b...)
	slices.SortStableFunc(a, func(x, y Candidate) int { return cmp.Compare(y.Similarity, x.Similarity) })
	return a[:min(k, len(a))]
}

// searchAll searches for the probes on up to Workers goroutines.
func (gr *graph) searchAll(ctx context.Context, probes []*probe, q *Query) ([]probeResult, error) {
	out := make([]probeResult, len(probes))
	errs := make([]error, len(probes))
	var next atomic.Int64
	work := func() {
		w := gr.pool.Get().(*walker)
		defer gr.pool.Put(w)
		for i := int(next.Add(1)) - 1; i < len(probes) && ctx.Err() == nil; i = int(next.Add(1)) - 1 {
			out[i], errs[i] = w.search(probes[i], *q)
		}
	}
	var group sync.WaitGroup
	for range min(gr.gallery.Workers, len(probes)) - 1 {
		group.Go(work)
	}
	work()
	group.Wait()
	return out, cmp.Or(ctx.Err(), cmp.Or(errs...))
}

// search searches for one probe.
func (w *walker) search(p *probe, q Query) (probeResult, error) {
	find := func(q Query) ([]contender, error) {
		if w.gallery.view.Load().closed {
			return nil, ErrClosed
		}
		if !w.collectHits(p, &q, q.Effort) {
			w.all = true
			w.collectHits(p, &q, maxEffort)
			w.all = false
		}
		return appendContenders(nil, w.hits), nil
	}
	all, err := find(q)
	if err != nil {
		return nil, err
	}
	return w.gallery.confirm(p, q, all, find)
}

// collectHits collects the rows that may belong to the result. It reports whether it found K live rows, or
// all that exist.
func (w *walker) collectHits(p *probe, q *Query, effort int) bool {
	w.hits, w.lows = w.hits[:0], w.lows[:0]
	entry := w.entry.Load()
	if entry == 0 {
		return true
	}
	a := p.asQuery()
	w.descend(&a, entry, 0)
	w.searchLayer(&a, 0, effort)
	floor := initialFloor(q.Min)
	inSight := 0
	for _, n := range w.candidates {
		id := n.id &^ expanded
		row, s := w.locateNode(id)
		if !s.isLive(row) {
			continue
		}
		inSight++
		if q.Skip != nil && q.Skip(s.numbers[row]) {
			continue
		}
		// e is half the width of the bounds. Its slack far exceeds the float32 rounding error of the
		// similarity.
		_, e := p.similarityBounds(zeroCode*a.sum, s.scales[row], s.fine[row])
		if least, full := w.lows.add(clampLowerBound(n.similarity-e), q.K); full {
			floor = max(floor, least)
		}
		w.hits = append(w.hits, hit{s, uint32(row), n.similarity + e})
	}
	w.hits = slices.DeleteFunc(w.hits, func(h hit) bool { return h.high < floor })
	return inSight >= q.K || inSight == w.liveCount()
}

// liveCount returns the number of rows that were not removed.
func (gr *graph) liveCount() int {
	n := gr.rows
	for i := range gr.blocks {
		b := &gr.blocks[i]
		n -= bits.OnesCount64(b.dead.Load() << (blockRows - b.rows))
	}
	return n
}
