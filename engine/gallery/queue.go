package gallery

import (
	"context"
	"sync"
)

// passProbes is the maximum number of probes in one pass over the rows. Sixteen take four scans of a cached
// task with all sums in registers; more would only add latency.
const passProbes = 16

// searchQueue batches searches. Searches that arrive during a pass wait and share the next pass, so the rows
// are read once for all of them, while a lone search starts at once. One of the waiting goroutines leads each
// pass.
type searchQueue struct {
	mu      sync.Mutex
	waiting []*searchRequest
	busy    bool
	closed  bool
}

// searchRequest holds one caller's probes and their results.
type searchRequest struct {
	ctx    context.Context
	query  Query
	probes []*probe
	turn   chan struct{} // receives a value to lead the next pass; closed when the search is done
	found  [][]contender // by probe
	err    error
}

// run executes the search, in a pass led by this goroutine or by another.
func (q *searchQueue) run(s *searchRequest, pass func([]*searchRequest)) error {
	s.turn = make(chan struct{}, 1)
	q.mu.Lock()
	if q.closed {
		q.mu.Unlock()
		return ErrClosed
	}
	q.waiting = append(q.waiting, s)
	if !q.busy {
		q.busy = true
		s.turn <- struct{}{}
	}
	q.mu.Unlock()
	for range s.turn {
		q.leadPass(pass)
	}
	return s.err
}

// leadPass runs a pass for the waiting searches, the caller's own first, and then signals the next leader.
func (q *searchQueue) leadPass(pass func([]*searchRequest)) {
	q.mu.Lock()
	n, probes := 0, 0
	for n < len(q.waiting) && (n == 0 || probes+len(q.waiting[n].probes) <= passProbes) {
		probes += len(q.waiting[n].probes)
		n++
	}
	batch := q.waiting[:n:n]
	q.waiting = q.waiting[n:]
	q.mu.Unlock()
	pass(batch)
	q.mu.Lock()
	if len(q.waiting) > 0 {
		q.waiting[0].turn <- struct{}{}
	} else {
		q.busy = false
	}
	q.mu.Unlock()
	for _, b := range batch {
		close(b.turn)
	}
}

// close makes later searches fail with ErrClosed.
func (q *searchQueue) close() {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.closed = true
}
