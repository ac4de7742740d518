package onnx

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"
)

// batchQueue batches the requests for one model on one GPU. Requests that arrive while a batch runs form the
// next batch; it never waits for a batch to fill.
type batchQueue struct {
	gpu      *gpu
	session  *Session
	workers  *workerPool
	networks []*gpuNetwork // one for each shape

	placementState
	placed bool   // place has decided; guarded by gpu.loading
	model  []byte // the file that place chose; nil: the model stays on the CPU

	runs    atomic.Int64
	refusal atomic.Pointer[refusal] // nil unless the GPU has refused the model

	mu      sync.Mutex
	waiting []*inferenceRequest
	serving bool
	batches uint64

	inputs []float32 // input buffer of the current batch; it belongs to the serve goroutine
	pool   sync.Pool // pool of *[]float32, for outputs
}

// inferenceRequest is one caller's request to run a model.
type inferenceRequest struct {
	Claim
	shape []int64
	data  []float32
	done  chan struct{}
	ranOn *gpuNetwork
	out   []Output
	err   error
}

// run queues an inference and passes its network and outputs to use. If the GPU fails, it returns that error
// as failed and does not call use.
func (q *batchQueue) run(ctx context.Context, shape []int64, data []float32, use func(*gpuNetwork, []Output) error) (failed, err error) {
	a := &inferenceRequest{Claim: claimOf(ctx), shape: shape, data: data, done: make(chan struct{})}
	q.mu.Lock()
	q.waiting = append(q.waiting, a)
	q.gpu.waiting.Add(shape[0])
	if !q.serving {
		q.serving = true
		go q.serve()
	}
	q.mu.Unlock()
	back := q.workers.yieldCore(ctx)
	select {
	case <-a.done:
		back()
	case <-ctx.Done():
		back()
		q.cancel(a)
		return nil, ctx.Err()
	}
	defer q.releaseOutputs(a.out)
	if a.err != nil {
		return a.err, nil
	}
	if ctx.Err() != nil {
		return nil, ctx.Err()
	}
	return nil, use(a.ranOn, a.out)
}

// cancel removes a queued request. If a batch has already copied its input, it still runs and the result is
// discarded.
func (q *batchQueue) cancel(a *inferenceRequest) {
	q.mu.Lock()
	defer q.mu.Unlock()
	if i := slices.Index(q.waiting, a); i >= 0 {
		q.waiting = slices.Delete(q.waiting, i, i+1)
		q.gpu.waiting.Add(-a.shape[0])
	}
}

// serve runs batches until the queue is empty.
func (q *batchQueue) serve() {
	for {
		batch, shape := q.nextBatch()
		if batch == nil {
			return
		}
		err := q.runBatch(batch, shape)
		q.gpu.running.Add(-shape[0])
		for _, a := range batch {
			a.err = err
			close(a.done)
		}
	}
}

// networksFor returns the smallest and the largest ready network that hold a batch, or nil if there is none.
func (q *batchQueue) networksFor(shape Shape) (smallest, largest *gpuNetwork) {
	for _, n := range q.networks {
		if !n.shape.holds(shape) || !n.isReady() {
			continue
		}
		if smallest == nil || n.rank < smallest.rank {
			smallest = n
		}
		if largest == nil || n.rank > largest.rank {
			largest = n
		}
	}
	return smallest, largest
}

// nextBatch dequeues up to a batch of requests with the same shape as the first. It copies their inputs, so
// that callers may cancel afterwards.
func (q *batchQueue) nextBatch() (batch []*inferenceRequest, shape []int64) {
	q.mu.Lock()
	defer q.mu.Unlock()
	if len(q.waiting) == 0 {
		q.serving = false
		return nil, nil
	}
	order := scheduleOrder(q.workers.shares, q.batches, q.waiting)
	q.batches++
	first := order[0]
	shape = slices.Clone(first.shape)
	batch, q.inputs = []*inferenceRequest{first}, append(q.inputs[:0], first.data...)
	_, largest := q.networksFor(shape)
	for _, a := range order[1:] {
		if largest == nil || a.Background != first.Background || shape[0]+a.shape[0] > largest.shape[0] || !slices.Equal(a.shape[1:], shape[1:]) {
			continue
		}
		shape[0] += a.shape[0]
		batch, q.inputs = append(batch, a), append(q.inputs, a.data...)
	}
	q.waiting = slices.DeleteFunc(q.waiting, func(a *inferenceRequest) bool { return slices.Contains(batch, a) })
	q.gpu.running.Add(shape[0])
	q.gpu.waiting.Add(-shape[0])
	return batch, shape
}

// runBatch pads a batch with blank pictures to the next fixed shape, runs it, and gives each request its outputs.
func (q *batchQueue) runBatch(batch []*inferenceRequest, shape Shape) error {
	n, _ := q.networksFor(shape)
	if n == nil {
		return errNotLoaded
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.loaded == nil {
		return errNotLoaded
	}
	begun := time.Now()
	err := q.runControlled(n, batch, shape[0])
	took := time.Since(begun)
	q.gpu.busy.Add(int64(took))
	for _, a := range batch {
		q.workers.shares.charge(a.Claim, took*time.Duration(a.shape[0])/time.Duration(shape[0]))
	}

	switch {
	case err == nil:
		q.gpu.batches.Add(1)
		q.gpu.pictures.Add(shape[0])
		q.gpu.recordSuccess()
	case errors.Is(err, ErrLost): // A call that hangs may still read them.
		q.inputs = nil
	case errors.Is(err, ErrMemoryLimit): // It gets more when it is loaded again.
		n.arena.Store(2 * n.arena.Load())
		n.loadedAt.Store(0)
		q.gpu.outdated.Store(true)
	case errors.Is(err, errGPUMismatch):
		q.rejectFP16()
		q.moveToCPU(err)
		return errors.Join(errNotLoaded, err)
	}
	return err
}

// runControlled runs the pictures in q.inputs with the network's control, which takes the first free place of the batch, or
// else follows it. The caller holds n.mu.
func (q *batchQueue) runControlled(n *gpuNetwork, batch []*inferenceRequest, pictures int64) error {
	hasRoom := pictures < n.shape[0]
	if n.control != nil && hasRoom {
		q.inputs = append(q.inputs, n.control.input...)
	}
	q.inputs = append(q.inputs, make([]float32, n.shape.Values()-int64(len(q.inputs)))...)
	out, err := n.loaded.Run(n.shape, q.inputs)
	if err == nil {
		err = checkBatch(out, n.shape[0])
	}
	if err != nil {
		return err
	}

	at := int64(0)
	for _, a := range batch {
		a.ranOn, a.out = n, q.copyOutputs(out, at, a.shape[0], n.shape[0])
		at += a.shape[0]
	}
	switch {
	case n.control == nil:
		return nil
	case hasRoom:
		return n.control.check(q.session, out, pictures)
	}
	return n.control.runAlone(q.session, n.loaded, n.shape)
}

// checkBatch returns an error unless every output has one part for each picture.
func checkBatch(out []Output, pictures int64) error {
	for _, o := range out {
		if len(o.Shape) == 0 || o.Shape[0] != pictures {
			return fmt.Errorf("%w: a batch of %d pictures produced an output of shape %v", ErrModel, pictures, o.Shape)
		}
	}
	return nil
}

// copyOutputs copies one request's part of a batch's outputs, so that the GPU can start the next batch.
func (q *batchQueue) copyOutputs(all []Output, at, count, of int64) []Output {
	mine := make([]Output, 0, len(all))
	for _, o := range all {
		one := int64(len(o.Data)) / of
		buf, _ := q.pool.Get().(*[]float32)
		if buf == nil {
			buf = new([]float32)
		}
		*buf = append((*buf)[:0], o.Data[at*one:(at+count)*one]...)
		shape := slices.Clone(o.Shape)
		shape[0] = count
		mine = append(mine, Output{shape, *buf})
	}
	return mine
}

func (q *batchQueue) releaseOutputs(out []Output) {
	for _, o := range out {
		q.pool.Put(&o.Data)
	}
}
