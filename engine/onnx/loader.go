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

// warmUpRuns is the number of runs before a network takes work. The first builds the cuDNN plans; the second
// reuses the arena's blocks in another order, and may still extend it.
const warmUpRuns = 2

var (
	// errNotLoaded sends a request to the CPU without blaming the GPU.
	errNotLoaded = errors.New("the network is not loaded")
	// errWarmUp marks the failure of a network that could be loaded.
	errWarmUp = errors.New("warm-up failed")
)

// gpuNetwork is one model in one shape on one GPU.
type gpuNetwork struct {
	queue *batchQueue
	shape Shape
	rank  int // its turn for memory: a model's first size, then its other sizes, then ever larger batches

	arena    atomic.Int64 // its memory limit in bytes
	loadedAt atomic.Int64 // the GPU's failure count + 1 when it was loaded; 0 if it is not loaded
	agreed   atomic.Int64 // the GPU's failure count + 1 when it last agreed with the CPU; 0 after loading
	unusable bool         // the model does not take this shape; guarded by gpu.loading

	mu      sync.Mutex // held while it runs
	loaded  LoadedModel
	control *control // may be nil
}

// isReady reports whether the network is warm, and its GPU has not failed since it was loaded.
func (n *gpuNetwork) isReady() bool { return n.loadedAt.Load() > n.queue.gpu.failures.Load() }

// unload waits for a running batch and frees the network's memory.
func (n *gpuNetwork) unload() error {
	n.loadedAt.Store(0)
	if n.queue.gpu.isLost() { // CUDA would not respond
		return nil
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.loaded == nil {
		return nil
	}
	err := n.loaded.Close()
	n.loaded = nil
	return err
}

// load loads and warms up the network. It returns nil without having loaded it if the network needs more memory,
// or if the fault lies with the model or with FP16; the GPU's memory must then be shared out again.
func (n *gpuNetwork) load() error {
	c, s := n.queue.gpu, n.queue.session
	if err := n.unload(); err != nil { // in case it has just outgrown its limit
		return err
	}
	control, err := s.newControl(n.shape)
	if err != nil {
		return err
	}

	failures := c.failures.Load()
	loaded, err := s.loadOn(c, n.queue.model, n.queue.half.Load(), n.shape, n.arena.Load())
	if err == nil && control != nil {
		if err = control.runAlone(s, loaded, n.shape); err != nil && !errors.Is(err, ErrLost) {
			err = errors.Join(err, loaded.Close())
		}
	}
	switch {
	case err == nil:
		n.mu.Lock()
		defer n.mu.Unlock()
		n.loaded, n.control = loaded, control
		n.agreed.Store(0)
		n.loadedAt.Store(failures + 1)
		if control != nil {
			c.recordSuccess()
		}
	case errors.Is(err, ErrLost), errors.Is(err, ErrOutOfMemory), errors.Is(err, ErrUnusable):
		return err
	case errors.Is(err, ErrMemoryLimit):
		n.arena.Store(2 * n.arena.Load())
	case errors.Is(err, errWarmUp) && !s.takesBatch(n.shape):
		n.unusable = true
	case n.queue.half.Load(): // The trial has not run every shape.
		n.queue.rejectFP16()
	default:
		return err
	}
	return nil
}

// loadOn loads a model file for one shape with a memory limit, and warms it up.
func (s *Session) loadOn(c *gpu, model []byte, half bool, shape Shape, arena int64) (LoadedModel, error) {
	loaded, err := c.Load(NetworkSpec{Name: s.name, Model: model, FP16: half, Input: s.input, Outputs: s.outputs, Shape: shape, MemoryLimit: arena})
	if err != nil {
		return nil, err
	}
	blank := make([]float32, shape.Values())
	for range warmUpRuns {
		out, err := loaded.Run(shape, blank)
		if err == nil {
			err = checkBatch(out, shape[0])
		}
		if err != nil {
			if !errors.Is(err, ErrLost) {
				err = errors.Join(err, loaded.Close())
			}
			return nil, fmt.Errorf("%w: %w", errWarmUp, err)
		}
	}
	return loaded, nil
}

// takesBatch reports whether the model runs a batch of this shape on the CPU.
func (s *Session) takesBatch(shape Shape) bool {
	return s.runOnCPU(context.Background(), shape, make([]float32, shape.Values()), func(out []Output) error { return checkBatch(out, shape[0]) }) == nil
}

// arrange loads the networks that fit into the GPU's memory and unloads all others. A suspended GPU keeps none.
// Requests do not wait for it: they run on the CPU until their network is ready. It fails only if it cannot free a network.
func (g *gpu) arrange() error {
	g.loading.Lock()
	defer g.loading.Unlock()
	g.outdated.Store(false)
	begun := time.Now() // A model that is refused from now on waits for the next call, however long this one takes.
	for {
		done, err := g.arrangeNext(begun)
		if err != nil {
			g.outdated.Store(true)
		}
		if done {
			return err
		}
	}
}

// arrangeNext shares out the memory, frees what has no share, and then places one model or loads one network.
func (g *gpu) arrangeNext(now time.Time) (done bool, err error) {
	all := g.networks()
	var fit []*gpuNetwork
	if g.isAvailable() {
		fit = shareMemory(slices.DeleteFunc(slices.Clone(all), func(n *gpuNetwork) bool {
			return n.unusable || n.queue.placed && n.queue.model == nil
		}), g.limit)
		// A refused model keeps its share, so that trying it again unloads no other.
		fit = slices.DeleteFunc(fit, func(n *gpuNetwork) bool { return !n.queue.refusal.Load().isDue(now) })
	} else {
		g.outdated.Store(true)
	}
	for _, n := range all {
		if !n.isReady() || !slices.Contains(fit, n) {
			err = errors.Join(err, n.unload())
		}
	}
	next := slices.IndexFunc(fit, func(n *gpuNetwork) bool { return n.loadedAt.Load() == 0 })
	if err != nil || next < 0 {
		g.forgetRefusals(now)
		return true, err
	}
	l := fit[next].queue
	if l.placeAgain.Swap(false) {
		l.placed = false
	}
	if l.placed {
		err = fit[next].load()
	} else {
		l.model, err = l.place(fit)
		l.placed = err == nil
	}
	if err != nil && !errors.Is(err, errPlaceAgain) {
		l.moveToCPU(err) // The next round frees the memory.
	}
	return false, nil
}

// refresh arranges a working GPU in the background if its models have changed or its suspension has ended.
func (g *gpu) refresh() {
	if !g.outdated.Load() || !g.isAvailable() || !g.outdated.CompareAndSwap(true, false) {
		return
	}
	go func() {
		if err := g.arrange(); err != nil {
			g.recordFailure(err)
		}
	}()
}

// networks returns the networks of all models that want to run on the GPU, loaded or not.
func (g *gpu) networks() (all []*gpuNetwork) {
	g.mu.Lock()
	defer g.mu.Unlock()
	for _, l := range g.queues {
		all = append(all, l.networks...)
	}
	return all
}

// queueOn returns the session's queue on a GPU. The first call asks for a share of the GPU's memory.
func (s *Session) queueOn(c *gpu) *batchQueue {
	s.queuesMu.Lock()
	defer s.queuesMu.Unlock()
	if i := slices.IndexFunc(s.queues, func(l *batchQueue) bool { return l.gpu == c }); i >= 0 {
		return s.queues[i]
	}
	l := &batchQueue{gpu: c, session: s, workers: s.rt.workers}
	for _, shape := range s.gpuShapes {
		n := &gpuNetwork{queue: l, shape: shape}
		n.arena.Store(s.estimateArena(shape))
		for _, other := range s.gpuShapes {
			if other[0] < shape[0] && shape.holds(other) {
				n.rank += 2
			}
		}
		if !slices.Equal(shape[1:], s.gpuShapes[0][1:]) {
			n.rank++
		}
		l.networks = append(l.networks, n)
	}
	s.queues = append(slices.DeleteFunc(s.queues, func(old *batchQueue) bool { return old.gpu.isRemoved() }), l)
	c.mu.Lock()
	defer c.mu.Unlock()
	c.queues = append(c.queues, l)
	c.outdated.Store(true)
	return l
}

// close unloads the model, and leaves its memory to the others.
func (q *batchQueue) close() (err error) {
	c := q.gpu
	c.loading.Lock()
	defer c.loading.Unlock()
	c.mu.Lock()
	c.queues = slices.DeleteFunc(c.queues, func(other *batchQueue) bool { return other == q })
	c.mu.Unlock()
	for _, n := range q.networks {
		err = errors.Join(err, n.unload())
	}
	c.outdated.Store(true)
	return err
}

// arrangeWithin is arrange for a caller that goes on after limit, unless that is zero. Later callers do not wait for a GPU that
// is still busy with that.
func (g *gpu) arrangeWithin(limit time.Duration) error {
	if limit == 0 {
		return g.arrange()
	}
	if !g.arranging.CompareAndSwap(false, true) {
		return nil // The running call, or the next refresh, finds the new networks.
	}
	done := make(chan error, 1)
	go func() {
		err := g.arrange()
		g.arranging.Store(false)
		done <- err
	}()
	select {
	case err := <-done:
		return err
	case <-time.After(limit):
		return nil
	}
}
