package onnx

import (
	"context"
	"slices"
	"sync"
	"time"
)

// workerPool is a fair semaphore with one slot per core.
type workerPool struct {
	count  int
	shares *fairShare
	now    func() time.Time

	mu      sync.Mutex
	busy    int
	between int // tasks that use a core between inferences
	served  uint64
	waiting []*waiter
}

type waiter struct {
	Claim
	turn chan struct{} // closed when it has a worker
}

// task is a series of inferences. It also needs a core between them; otherwise another inference could start
// meanwhile and leave no core for the next in line.
type task struct{ runs int } // running or queued

type taskKey struct{}

// beginTask starts a task. end releases its core.
func (w *workerPool) beginTask(ctx context.Context) (_ context.Context, end func()) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.between++
	return context.WithValue(ctx, taskKey{}, &task{}), func() {
		w.mu.Lock()
		defer w.mu.Unlock()
		w.between--
		w.grantSlots()
	}
}

// pauseTask marks a task as waiting for a worker or a GPU. resumeTask is called after the inference.
func (w *workerPool) pauseTask(ctx context.Context) {
	if t, _ := ctx.Value(taskKey{}).(*task); t != nil {
		if t.runs++; t.runs == 1 {
			w.between--
		}
	}
}

func (w *workerPool) resumeTask(ctx context.Context) {
	if t, _ := ctx.Value(taskKey{}).(*task); t != nil {
		if t.runs--; t.runs == 0 {
			w.between++
		}
	}
}

// yieldCore releases a task's core while its inference runs on a GPU.
func (w *workerPool) yieldCore(ctx context.Context) (back func()) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.pauseTask(ctx)
	w.grantSlots()
	return func() {
		w.mu.Lock()
		defer w.mu.Unlock()
		w.resumeTask(ctx)
	}
}

// acquire waits for a worker slot. leave releases it.
func (w *workerPool) acquire(ctx context.Context) (leave func(), err error) {
	if err := ctx.Err(); err != nil {
		return nil, err
	}
	me := &waiter{claimOf(ctx), make(chan struct{})}
	w.mu.Lock()
	w.pauseTask(ctx)
	w.waiting = append(w.waiting, me)
	w.grantSlots()
	w.mu.Unlock()
	select {
	case <-me.turn:
		start := w.now()
		return func() {
			w.shares.charge(me.Claim, w.now().Sub(start))
			w.mu.Lock()
			defer w.mu.Unlock()
			w.busy--
			w.resumeTask(ctx)
			w.grantSlots()
		}, nil
	case <-ctx.Done():
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	if i := slices.Index(w.waiting, me); i >= 0 {
		w.waiting = slices.Delete(w.waiting, i, i+1)
	} else { // it was granted a slot at the same time
		w.busy--
	}
	w.resumeTask(ctx)
	w.grantSlots()
	return nil, ctx.Err()
}

// grantSlots grants slots while cores are free. It always allows one inference, because a task may be waiting
// for something other than a core.
func (w *workerPool) grantSlots() {
	for len(w.waiting) > 0 && (w.busy == 0 || w.busy+w.between < w.count) {
		next := scheduleOrder(w.shares, w.served, w.waiting)[0]
		i := slices.Index(w.waiting, next)
		w.waiting = slices.Delete(w.waiting, i, i+1)
		w.busy++
		w.served++
		close(next.turn)
	}
}

// idleCount returns the number of free worker slots.
func (w *workerPool) idleCount() int {
	w.mu.Lock()
	defer w.mu.Unlock()
	return max(0, w.count-w.busy-w.between)
}

// Cores returns the maximum number of concurrent inferences on the CPU.
func (r *Runtime) Cores() int {
	r.workers.mu.Lock()
	defer r.workers.mu.Unlock()
	return r.workers.count
}

// SetCores changes Config.Workers. Inferences beyond the new limit finish, and no other starts until they have.
func (r *Runtime) SetCores(n int) { r.workers.resize(n) }

func (w *workerPool) resize(count int) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.count = count
	w.grantSlots()
}

// DeviceNames returns the devices that run the models, as --device names them.
func (r *Runtime) DeviceNames() (names []string) {
	gpus := r.gpus()
	if len(gpus) == 0 || r.both.Load() {
		names = append(names, "cpu")
	}
	for _, c := range gpus {
		names = append(names, c.Name())
	}
	return names
}
