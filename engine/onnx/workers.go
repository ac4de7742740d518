package onnx

import (
	"context"
	"slices"
	"sync"
	"time"
)

// workers are the cores, for one run each.
type workers struct {
	count  int
	shares *shares
	now    func() time.Time

	mu      sync.Mutex
	busy    int
	between int // tasks that need a core for something else than a run
	served  uint64
	waiting []*waiter
}

type waiter struct {
	Claim
	turn chan struct{} // closed when it has a worker
}

// task is work of many runs, one after the other. Between them it needs a core as well: who
// is next would find none if another's run began meanwhile.
type task struct{ runs int } // that it has or waits for

type taskKey struct{}

// begin a task; end gives its core back.
func (w *workers) begin(ctx context.Context) (_ context.Context, end func()) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.between++
	return context.WithValue(ctx, taskKey{}, &task{}), func() {
		w.mu.Lock()
		defer w.mu.Unlock()
		w.between--
		w.serve()
	}
}

// pause a task that waits for a worker or a card; resume is called after the run.
func (w *workers) pause(ctx context.Context) {
	if t, _ := ctx.Value(taskKey{}).(*task); t != nil {
		if t.runs++; t.runs == 1 {
			w.between--
		}
	}
}

func (w *workers) resume(ctx context.Context) {
	if t, _ := ctx.Value(taskKey{}).(*task); t != nil {
		if t.runs--; t.runs == 0 {
			w.between++
		}
	}
}

// away is a task whose run is not on a core.
func (w *workers) away(ctx context.Context) (back func()) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.pause(ctx)
	w.serve()
	return func() {
		w.mu.Lock()
		defer w.mu.Unlock()
		w.resume(ctx)
	}
}

// enter waits for a worker; leave gives it back.
func (w *workers) enter(ctx context.Context) (leave func(), err error) {
	if err := ctx.Err(); err != nil {
		return nil, err
	}
	me := &waiter{claimOf(ctx), make(chan struct{})}
	w.mu.Lock()
	w.pause(ctx)
	w.waiting = append(w.waiting, me)
	w.serve()
	w.mu.Unlock()
	select {
	case <-me.turn:
		start := w.now()
		return func() {
			w.shares.use(me.Claim, w.now().Sub(start))
			w.mu.Lock()
			defer w.mu.Unlock()
			w.busy--
			w.resume(ctx)
			w.serve()
		}, nil
	case <-ctx.Done():
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	if i := slices.Index(w.waiting, me); i >= 0 {
		w.waiting = slices.Delete(w.waiting, i, i+1)
	} else { // its turn came as well
		w.busy--
	}
	w.resume(ctx)
	w.serve()
	return nil, ctx.Err()
}

// serve who is next, while there is a core. One run is always under way, as a task may wait
// for something that no core does.
func (w *workers) serve() {
	for len(w.waiting) > 0 && (w.busy == 0 || w.busy+w.between < w.count) {
		next := inTurn(w.shares, w.served, w.waiting)[0]
		i := slices.Index(w.waiting, next)
		w.waiting = slices.Delete(w.waiting, i, i+1)
		w.busy++
		w.served++
		close(next.turn)
	}
}

// idle workers, which a run would find at once.
func (w *workers) idle() int {
	w.mu.Lock()
	defer w.mu.Unlock()
	return max(0, w.count-w.busy-w.between)
}
