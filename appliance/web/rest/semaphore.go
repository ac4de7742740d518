package rest

import (
	"io"
	"sync"
)

// fairSemaphore limits how many expensive operations run at once. Because a slow caller keeps its slot, no
// caller may hold more than half of them.
type fairSemaphore struct {
	limit func() int

	mu    sync.Mutex
	total int
	held  map[string]int // slots per caller
}

func newFairSemaphore(most func() int) *fairSemaphore {
	return &fairSemaphore{limit: most, held: map[string]int{}}
}

func (p *fairSemaphore) tryAcquire(who string) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	if limit := p.limit(); p.total >= limit || p.held[who] >= (limit+1)/2 {
		return false
	}
	p.total++
	p.held[who]++
	return true
}

func (p *fairSemaphore) release(who string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.total--
	if p.held[who]--; p.held[who] == 0 {
		delete(p.held, who)
	}
}

// memoryBudget limits the memory that all callers together use for buffered request bodies.
type memoryBudget struct {
	limit int64

	mu   sync.Mutex
	held int64
}

// reserve takes n bytes from the budget, and reports whether they were available.
func (r *memoryBudget) reserve(n int64) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.held+n > r.limit {
		return false
	}
	r.held += n
	return true
}

func (r *memoryBudget) release(n int64) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.held -= n
}

// budgetedReader charges the bytes read to a memory budget, and fails once that is exhausted.
type budgetedReader struct {
	io.ReadCloser
	budget *memoryBudget
	n      int64
	full   func() error
}

func (k *budgetedReader) Read(p []byte) (int, error) {
	n, err := k.ReadCloser.Read(p)
	if !k.budget.reserve(int64(n)) {
		return 0, k.full()
	}
	k.n += int64(n)
	return n, err
}
