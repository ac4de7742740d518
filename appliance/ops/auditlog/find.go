package auditlog

import (
	"container/list"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"sync"

	"gatehouse/store/audit"
	"gatehouse/store/audit/index"
	"gatehouse/store/audit/segment"
	"gatehouse/store/state"
	"gatehouse/store/state/eventlog"
)

const (
	// maxCachedIndexes limits the indexes of sealed segments in memory. Each takes 5 KiB, and together they
	// cover 268 million events.
	maxCachedIndexes = 4096
	// maxCachedTails limits the logs whose recent events are indexed in memory. Each takes 3 MB.
	maxCachedTails = 16
)

// eventFinder looks up events by index terms. Its indexes are derived from the logs and rebuilt if missing or
// damaged. Callers must verify an event before they show it.
type eventFinder struct {
	state *state.State

	mu    sync.Mutex
	files map[string]*list.Element // keyed by path
	lru   list.List                // *cachedIndex values, most recently used first
	tails map[string]*tailIndex    // keyed by the log's origin
	clock int64
}

type cachedIndex struct {
	path  string
	index *index.Index
}

func newEventFinder(s *state.State) *eventFinder {
	return &eventFinder{state: s, files: map[string]*list.Element{}, tails: map[string]*tailIndex{}}
}

// indexedSegment is one segment of a log, sealed or still growing, with its index.
type indexedSegment struct {
	finder      *eventFinder
	log, origin string
	from, to    int64
	index       *index.Index
	file        string // empty if the index is only in memory
}

// find returns the leaves in [from, to) that match all terms, in ascending order.
func (p *indexedSegment) find(ctx context.Context, terms []index.Term, from, to int64) ([]int64, error) {
	found, err := p.index.Find(terms, from, to)
	if p.file == "" || !errors.Is(err, index.ErrDamaged) && !errors.Is(err, fs.ErrNotExist) {
		return found, err
	}
	if p.index, err = p.finder.rebuildIndex(ctx, p.log, p.origin, p.from, p.file); err != nil {
		return nil, err
	}
	return p.index.Find(terms, from, to)
}

// openSegment opens the index of a full segment, and rebuilds it if it is missing or damaged.
func (f *eventFinder) openSegment(ctx context.Context, log, origin string, n int64) (*indexedSegment, error) {
	beside, err := f.state.SegmentPath(origin, n)
	if err != nil {
		return nil, err
	}
	p := &indexedSegment{finder: f, log: log, origin: origin, from: n << segment.Height, to: (n + 1) << segment.Height,
		file: filepath.Join(filepath.Dir(beside), fmt.Sprintf("%08d.index", n))}
	f.mu.Lock()
	if e := f.files[p.file]; e != nil {
		f.lru.MoveToFront(e)
		p.index = e.Value.(*cachedIndex).index
	}
	f.mu.Unlock()
	if p.index != nil {
		return p, nil
	}
	if p.index, err = index.ReadFile(p.file, origin, p.from); err == nil {
		if from, to := p.index.Range(); from != p.from || to != p.to {
			err = index.ErrDamaged // an index of the wrong range would hide events
		}
	}
	if err != nil {
		p.index, err = f.rebuildIndex(ctx, log, origin, p.from, p.file)
		return p, err
	}
	f.cacheIndex(p.file, p.index)
	return p, nil
}

// rebuildIndex builds the index of a full segment from its leaves.
func (f *eventFinder) rebuildIndex(ctx context.Context, log, origin string, first int64, path string) (*index.Index, error) {
	b := index.NewBuilder(origin, first)
	if err := f.indexLeaves(ctx, log, b, first, first+segment.Leaves); err != nil {
		return nil, err
	}
	if err := index.WriteFile(path, b); err != nil {
		return nil, err
	}
	x, err := index.ReadFile(path, origin, first)
	if err == nil {
		f.cacheIndex(path, x)
	}
	return x, err
}

// cacheIndex adds an index to the cache, and evicts the least recently used one if the cache is full.
func (f *eventFinder) cacheIndex(path string, x *index.Index) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if e := f.files[path]; e != nil {
		e.Value.(*cachedIndex).index = x
		return
	}
	f.files[path] = f.lru.PushFront(&cachedIndex{path, x})
	if f.lru.Len() > maxCachedIndexes {
		last := f.lru.Back()
		delete(f.files, last.Value.(*cachedIndex).path)
		f.lru.Remove(last)
	}
}

// indexLeaves adds the leaves in [from, to) of a log to b.
func (f *eventFinder) indexLeaves(ctx context.Context, log string, b *index.Builder, from, to int64) error {
	return f.state.Log(log).Scan(ctx, from, to, func(seq int64, bytes []byte) error {
		l, err := audit.DecodeLeaf(bytes)
		if err != nil {
			return fmt.Errorf("event %d: %w", seq, err)
		}
		return b.Add(seq, l)
	})
}

// tailIndex indexes the leaves of a log that are not yet in a sealed segment.
type tailIndex struct {
	lastUsed int64 // eventFinder.clock at the last use

	mu       sync.Mutex
	builders map[int64]*index.Builder // keyed by segment number; has several entries while sealing is behind
}

// tailIndexFor returns the tail of a log, and evicts the least recently used tail if the cache is full.
func (f *eventFinder) tailIndexFor(origin string) *tailIndex {
	f.mu.Lock()
	defer f.mu.Unlock()
	t := f.tails[origin]
	if t == nil {
		t = &tailIndex{builders: map[int64]*index.Builder{}}
		if len(f.tails) == maxCachedTails {
			oldest := ""
			for name, other := range f.tails {
				if oldest == "" || other.lastUsed < f.tails[oldest].lastUsed {
					oldest = name
				}
			}
			delete(f.tails, oldest)
		}
		f.tails[origin] = t
	}
	f.clock++
	t.lastUsed = f.clock
	return t
}

// indexRecentSegments indexes and returns the segments of a log from segment first up to its head.
func (f *eventFinder) indexRecentSegments(ctx context.Context, log string, h eventlog.LogHead, first int64) ([]*indexedSegment, error) {
	t := f.tailIndexFor(h.Origin)
	t.mu.Lock()
	defer t.mu.Unlock()
	for n := range t.builders {
		if n < first {
			delete(t.builders, n)
		}
	}
	var all []*indexedSegment
	for n := first; n<<segment.Height < h.Size; n++ {
		b := t.builders[n]
		if b == nil {
			b = index.NewBuilder(h.Origin, n<<segment.Height)
			t.builders[n] = b
		}
		x := b.Index()
		_, next := x.Range()
		if end := min(h.Size, (n+1)<<segment.Height); next < end {
			if err := f.indexLeaves(ctx, log, b, next, end); err != nil {
				return nil, err
			}
		}
		all = append(all, &indexedSegment{finder: f, log: log, origin: h.Origin, from: n << segment.Height, to: min(h.Size, (n+1)<<segment.Height), index: x})
	}
	return all, nil
}

// errStop ends a walk.
var errStop = errors.New("stop")

// walkSegments calls do for each segment of a log up to head h, newest first.
func (f *eventFinder) walkSegments(ctx context.Context, log string, h eventlog.LogHead, do func(*indexedSegment) error) error {
	full := h.SegmentCount()
	recent, err := f.indexRecentSegments(ctx, log, h, full)
	if err != nil {
		return err
	}
	for i := len(recent) - 1; i >= 0; i-- {
		if err := do(recent[i]); err != nil {
			return err
		}
	}
	for n := full - 1; n >= 0; n-- {
		if err := ctx.Err(); err != nil {
			return err
		}
		p, err := f.openSegment(ctx, log, h.Origin, n)
		if err != nil {
			return err
		}
		if err := do(p); err != nil {
			return err
		}
	}
	return nil
}

// findAll returns all events up to head h that match the terms, in ascending order.
func (f *eventFinder) findAll(ctx context.Context, log string, h eventlog.LogHead, terms ...index.Term) ([]int64, error) {
	var parts [][]int64
	err := f.walkSegments(ctx, log, h, func(p *indexedSegment) error {
		found, err := p.find(ctx, terms, p.from, p.to)
		parts = append(parts, found)
		return err
	})
	var all []int64
	for i := len(parts) - 1; i >= 0; i-- {
		all = append(all, parts[i]...)
	}
	return all, err
}
