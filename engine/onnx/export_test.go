package onnx

import (
	"context"
	"errors"
	"sync/atomic"
	"time"
)

// Rest sets until when a device is not used, and does not get the models that it has refused.
func (r *Runtime) Rest(device string, until time.Time) {
	for _, c := range r.gpus() {
		if c.Name() == device {
			c.mu.Lock()
			c.suspendedUntil = until
			for _, q := range c.queues {
				if r := q.refusal.Load(); r != nil {
					q.refusal.Store(&refusal{r.cause, until})
				}
			}
			c.mu.Unlock()
		}
	}
}

// Settle waits until every GPU has loaded and freed what it would in the background.
func (r *Runtime) Settle() (err error) {
	for _, c := range r.gpus() {
		err = errors.Join(err, c.arrange())
	}
	return err
}

// ClassifyCUDAError classifies a message of the CUDA provider.
func ClassifyCUDAError(text string) error { return classifyCUDAError(errors.New(text)) }

// LoadPinned loads a model on a thread of its own, as CUDA.Load does.
func LoadPinned(load func() (LoadedModel, error)) (LoadedModel, error) { return loadPinned(load) }

// ReadHealth reads a GPU's health through the given library instead of the driver's.
func ReadHealth(lib string, gpu int) (Health, bool) {
	m := nvmlLibrary{name: lib}
	return m.readHealth(gpu)
}

// Workers is a worker pool with a fake clock.
type Workers struct {
	*workerPool
	passed atomic.Int64
}

// NewWorkers returns a pool of count workers.
func NewWorkers(count int) *Workers {
	w := &Workers{}
	w.workerPool = &workerPool{count: count, shares: newFairShare(), now: func() time.Time { return time.Unix(0, w.passed.Load()) }}
	return w
}

// Pass advances the clock.
func (w *Workers) Pass(d time.Duration) { w.passed.Add(int64(d)) }

// Enter waits for a worker.
func (w *Workers) Enter(ctx context.Context) (leave func(), err error) { return w.acquire(ctx) }

// Begin starts a task.
func (w *Workers) Begin(ctx context.Context) (context.Context, func()) { return w.beginTask(ctx) }

// Waiting returns the number of callers that wait for a worker.
func (w *Workers) Waiting() int {
	w.mu.Lock()
	defer w.mu.Unlock()
	return len(w.waiting)
}

// SetDeadline changes Config.Deadline while no device is in use.
func (r *Runtime) SetDeadline(d time.Duration) {
	for _, c := range r.gpus() {
		c.deadline = d
	}
}

// SetPatience sets Config.Patience.
func (r *Runtime) SetPatience(limit time.Duration) { r.patience = limit }
