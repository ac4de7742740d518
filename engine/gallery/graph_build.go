package gallery

import (
	"cmp"
	"context"
	"sync"
	"sync/atomic"
	"unsafe"
)

// lockStripes is the number of link locks, enough to make contention rare.
const lockStripes = 1024

// duplicateSimilarity is the quantised similarity above which two templates almost certainly come from the
// same picture. Two pictures of one person have about 0.7.
const duplicateSimilarity = 0.98

// graphBuilder is one worker of an index build.
type graphBuilder struct {
	*walker
	*buildShared
	self, other nodeQuery
	chosen      []neighbour
	ids         []uint32
	lists       [][]neighbour // chosen neighbours, by layer
}

type buildShared struct {
	locks   [lockStripes]sync.Mutex // guard the nodes' links
	entryMu sync.Mutex              // held while inserting a new entry point
	ones    []int8                  // all ones: the dot product with it sums a row's codes
}

// nodeQuery holds a node's codes in the form of a query.
type nodeQuery struct {
	queryCodes
	words []uint64 // backing array of the codes
	from  [1]uintptr
	total [1]int32
}

// build links the nodes that have inherited no links, on up to Workers goroutines.
func (gr *graph) build(ctx context.Context) error {
	s := &buildShared{ones: make([]int8, gr.gallery.stride)}
	for i := range gr.gallery.dimension {
		s.ones[i] = 1
	}
	var next, stop atomic.Int64
	var telling sync.Mutex
	var done int
	var failed error
	for _, k := range gr.blocks {
		if k.segment.numbers[k.first+int(k.rows)-1] <= gr.inherited {
			next.Add(1)
			done += int(k.rows)
		}
	}
	work := func() {
		b := &graphBuilder{walker: newWalker(gr), buildShared: s}
		b.self.words, b.other.words = make([]uint64, gr.gallery.stride/8), make([]uint64, gr.gallery.stride/8)
		for stop.Load() == 0 {
			i := int(next.Add(1)) - 1
			if i >= len(gr.blocks) {
				return
			}
			n := b.insertBlock(i)
			telling.Lock()
			if err := ctx.Err(); err != nil {
				failed = err
			} else if !gr.isCurrent() {
				failed = errCompacted
			}
			if failed != nil {
				stop.Store(1)
			} else if done += n; gr.Progress != nil {
				gr.Progress(done, gr.rows)
			}
			telling.Unlock()
		}
	}
	var group sync.WaitGroup
	for range min(cmp.Or(gr.Workers, gr.gallery.Workers), len(gr.blocks)) {
		group.Go(work)
	}
	group.Wait()
	return failed
}

// insertBlock inserts the rows of a block, and returns their number.
func (b *graphBuilder) insertBlock(i int) (rows int) {
	k := &b.blocks[i]
	for r := range k.rows {
		if number := k.segment.numbers[k.first+int(r)]; number > b.inherited && k.isLive(r) {
			b.insert(uint32(i*blockRows)+r, b.topLayer(number))
			b.nodes.Add(1)
		}
	}
	return int(k.rows)
}

// loadCodes loads a node's codes into r. A node that is being wiped yields harmless garbage, as no search
// will return it.
func (b *graphBuilder) loadCodes(r *nodeQuery, id uint32) {
	i, s := b.locateNode(id)
	code := s.codes[i*s.stride:][:s.stride]
	for j, w := range unsafe.Slice((*uint64)(unsafe.Pointer(&code[0])), len(r.words)) {
		r.words[j] = w ^ 0x8080808080808080 // code − 128 as int8, eight at a time
	}
	r.codes = unsafe.Slice((*int8)(unsafe.Pointer(&r.words[0])), s.stride)
	clear(r.codes[s.dimension:])
	r.scale = s.scales[i]
	r.from[0] = s.codesAddress(i)
	b.gallery.kernel.dot(r.from[:], b.ones, r.total[:])
	r.sum = r.total[0] - int32(zeroCode*s.dimension)
}

// insert adds a node (algorithm 1 of the paper). Its own links are complete before any other node links to
// it, and incoming links are added from the lowest layer up, so a traversal that reaches it can always
// continue.
func (b *graphBuilder) insert(id uint32, layer int) {
	entry := b.entry.Load()
	if top := int(entry >> 32); entry == 0 || layer > top {
		b.entryMu.Lock()
		defer b.entryMu.Unlock()
		entry = b.entry.Load()
		if entry == 0 || layer > int(entry>>32) {
			defer b.entry.Store(uint64(layer)<<32 | uint64(id+1))
		}
		if entry == 0 {
			return
		}
	}
	b.loadCodes(&b.self, id)
	from := min(layer, int(entry>>32))
	for len(b.lists) <= from {
		b.lists = append(b.lists, nil)
	}
	b.descend(&b.self.queryCodes, entry, from)
	for l := from; l >= 0; l-- {
		b.searchLayer(&b.self.queryCodes, l, b.Construction)
		b.selectNeighbours(b.candidates, b.M)
		b.lists[l] = append(b.lists[l][:0], b.chosen...)
		storeLinks(b.links(id, l), b.chosen)
		if l > 0 {
			b.startAt(&b.self.queryCodes, b.candidates[0].id&^expanded)
		}
	}
	for l := range from + 1 {
		for _, n := range b.lists[l] {
			b.addLink(n.id, neighbour{n.similarity, id}, l)
		}
	}
}

// storeLinks replaces links. A concurrent reader may see a mix of old and new links, all of them valid.
func storeLinks(links []atomic.Uint32, chosen []neighbour) {
	for i, n := range chosen {
		links[i].Store(n.id + 1)
	}
	for i := len(chosen); i < len(links) && links[i].Load() != 0; i++ {
		links[i].Store(0)
	}
}

// selectNeighbours picks up to most candidates, nearest first, skipping any that is nearer to a chosen one
// than to the node itself (algorithm 4 of the paper). Duplicates get at most half of the links. Otherwise
// many enrolments of one picture would link only to each other and trap a traversal.
func (b *graphBuilder) selectNeighbours(sight []neighbour, most int) {
	b.chosen, b.ids = b.chosen[:0], b.ids[:0]
	for _, n := range sight {
		if len(b.chosen) == most {
			return
		}
		if n.similarity > duplicateSimilarity && len(b.chosen) >= most/2 { // nearest first, so all chosen so far are duplicates
			continue
		}
		n.id &^= expanded
		b.loadCodes(&b.other, n.id)
		crowded := false
		for _, s := range b.similarities(&b.other.queryCodes, b.ids) {
			if s > n.similarity {
				crowded = true
				break
			}
		}
		if !crowded {
			b.chosen, b.ids = append(b.chosen, n), append(b.ids, n.id)
		}
	}
}

// addLink adds a link from node id to a new node, and reselects its neighbours if its list is full.
func (b *graphBuilder) addLink(id uint32, to neighbour, layer int) {
	lock := &b.locks[id%lockStripes]
	lock.Lock()
	defer lock.Unlock()
	links := b.links(id, layer)
	b.ids = b.ids[:0]
	for i := range links {
		n := links[i].Load()
		if n == 0 {
			links[i].Store(to.id + 1)
			return
		}
		b.ids = append(b.ids, n-1)
	}
	b.loadCodes(&b.self, id)
	b.candidates = append(b.candidates[:0], to)
	for i, s := range b.similarities(&b.self.queryCodes, b.ids) {
		b.addCandidate(neighbour{s, b.ids[i]}, len(links)+1)
	}
	b.selectNeighbours(b.candidates, len(links))
	storeLinks(links, b.chosen)
}
