package onnx

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"time"

	"gatehouse/engine/pack"
	"gatehouse/engine/picture"
)

// trialRuns is the number of timed runs of each shape. The fastest counts, as other work can only add time.
const trialRuns = 3

// sampleWidth and sampleHeight are the size at which a model that accepts any size is timed on the CPU.
const sampleWidth, sampleHeight = 320, 64

// maxSampleReduction is the factor by which a sample page can shrink and keep its text.
const maxSampleReduction = 2

// sampler returns count realistic pictures as one tensor of the given picture size.
type sampler func(picture Shape, count int64) ([]float32, error)

// newSampler returns the sampler of a model, or nil if the runtime has no samples. Lines get a margin, so that the trial
// shows whether the model ignores it.
func (r *Runtime) newSampler(m *pack.Model, withMargin bool) sampler {
	if r.samples == nil {
		return nil
	}
	task, target := m.Task, targetOf(m.Input) // not m, which would keep its pack in memory
	return func(shape Shape, count int64) ([]float32, error) {
		pictures, err := r.samples(task)
		if err != nil {
			return nil, fmt.Errorf("sample pictures: %w", err)
		}
		t := target
		if t.Width, t.Height = int(shape[3]), int(shape[2]); t.Interleaved {
			t.Width, t.Height = int(shape[2]), int(shape[1])
		}
		padded := t.Width
		if withMargin {
			t.Width -= padded / 4
		}
		one := shape[1:].Values()
		data := make([]float32, count*one)
		for i := range count {
			p := pictures[int(i)%len(pictures)]
			width, height := p.Width, p.Height
			if task == pack.TextDetect { // A small input gets the page's lower left corner, in which it can still see text.
				width, height = min(width, maxSampleReduction*t.Width), min(height, maxSampleReduction*t.Height)
			}
			part := picture.Crop(0, float64(p.Height-height), float64(width), float64(height), t.Width, t.Height)
			p.Warp(data[i*one:][:t.Channels()*t.Height*t.Width], &t, part, picture.Replicate)
			addMargin(data[i*one:][:one], t.Width, padded)
		}
		return data, nil
	}
}

// reference holds sample pictures with the CPU's results.
type reference struct {
	inputs  [][]float32 // by picture
	outputs [][]Output  // by picture
	time    time.Duration
}

// runReference runs samples on one core, in trialRuns batches of a shape, and records the time for each picture.
func (s *Session) runReference(ctx context.Context, shape Shape, data []float32) (*reference, error) {
	leave, err := s.rt.workers.acquire(ctx)
	if err != nil {
		return nil, err
	}
	defer leave()
	if err := s.ensureLoaded(); err != nil {
		return nil, err
	}
	ref := &reference{inputs: slices.Collect(slices.Chunk(data, int(shape[1:].Values()))), time: math.MaxInt64}
	for batch := range slices.Chunk(data, int(shape.Values())) {
		out, took, err := s.timeOnCPU(ctx, shape, batch)
		if err != nil {
			return nil, err
		}
		ref.time = min(ref.time, took/time.Duration(shape[0]))
		for i := range shape[0] {
			ref.outputs = append(ref.outputs, outputsOf(out, i))
		}
	}
	took := ref.time
	s.cpuTime.Store(&took)
	return ref, nil
}

// timeOnCPU runs one batch for a caller that holds a worker, so that the wait for it is not timed.
func (s *Session) timeOnCPU(ctx context.Context, shape Shape, data []float32) (all []Output, took time.Duration, err error) {
	begun := s.rt.now()
	err = s.lines.adapt(s.infer)(ctx, shape, data, func(out []Output) error {
		took = s.rt.now().Sub(begun)
		all = cloneOutputs(out)
		return checkBatch(out, shape[0])
	})
	return all, took, err
}

// outputsOf returns one picture's part of a batch's outputs.
func outputsOf(batch []Output, i int64) (own []Output) {
	for _, o := range batch {
		one := int64(len(o.Data)) / o.Shape[0]
		own = append(own, Output{append([]int64{1}, o.Shape[1:]...), o.Data[i*one:][:one]})
	}
	return own
}

// TimeOnCPU measures the CPU's time for Runtime.Placements, unless placing the model has done so.
func (n *Network) TimeOnCPU(ctx context.Context) error {
	n.mu.RLock()
	defer n.mu.RUnlock()
	if n.samples == nil || n.cpuTime.Load() != nil {
		return nil
	}
	in := n.Model.Input
	size := Size{cmp.Or(in.Width, sampleWidth), cmp.Or(in.Height, sampleHeight)}
	shape := inputShape(cmp.Or(in.Batch, 1), in.Colour.Channels(), size, in.Layout == pack.NHWC)
	if len(n.gpuShapes) > 0 { // the size at which a GPU would be compared
		copy(shape[1:], n.gpuShapes[0][1:])
	}
	data, err := n.samples(shape, trialRuns*shape[0])
	if err == nil {
		_, err = n.runReference(ctx, shape, data)
	}
	return err
}

// trial compares a GPU with the CPU, in the smallest and the largest batch of a model's first picture size.
type trial struct {
	queue        *batchQueue
	small, large *gpuNetwork
	cpu          *reference
}

// newTrial runs the samples on the CPU. fit holds at least one of the queue's networks.
func (q *batchQueue) newTrial(fit []*gpuNetwork) (*trial, error) {
	t := &trial{queue: q}
	for _, n := range q.networks {
		switch {
		case !slices.Contains(fit, n):
		case t.small == nil:
			t.small, t.large = n, n
		case n.shape.holds(t.large.shape):
			t.large = n
		}
	}
	data, err := q.session.samples(t.small.shape, trialRuns*t.small.shape[0])
	if err != nil {
		return nil, err
	}
	if t.cpu, err = q.session.runReference(context.Background(), t.small.shape, data); errors.Is(err, ErrModel) {
		t.small.unusable = true
		return nil, errPlaceAgain
	}
	return t, err
}

// measure times and checks a model file on the GPU.
func (t *trial) measure(model []byte, p Precision) (Placement, error) {
	row := t.queue.newRow(p, false, "")
	row.Batch = int(t.large.shape[0])
	for _, n := range slices.Compact([]*gpuNetwork{t.small, t.large}) {
		took, found, err := t.run(model, p, n)
		switch {
		case err == nil:
		case errors.Is(err, ErrLost):
			return row, err
		case errors.Is(err, ErrMemoryLimit):
			n.arena.Store(2 * n.arena.Load())
			return row, errPlaceAgain
		case p == FP32 && errors.Is(err, errWarmUp) && !t.queue.session.takesBatch(n.shape):
			n.unusable = true
			return row, errPlaceAgain
		default:
			return row, err
		}
		if n == t.small {
			row.Single = took
		}
		row.PerPicture = took / time.Duration(n.shape[0])
		row.worst = largest(append(found, row.worst))
	}
	row.Agreement = row.worst.Agreement()
	return row, nil
}

// run loads a model file in the place of a network, and runs full batches of samples. It returns the shortest time
// of a batch, and the differences from the CPU.
func (t *trial) run(model []byte, p Precision, n *gpuNetwork) (fastest time.Duration, found []Difference, err error) {
	s := t.queue.session
	loaded, err := s.loadOn(t.queue.gpu, model, p == FP16, n.shape, n.arena.Load())
	if err != nil {
		return 0, nil, err
	}
	defer func() {
		if !errors.Is(err, ErrLost) { // CUDA would not respond
			err = errors.Join(err, loaded.Close())
		}
	}()
	fastest = math.MaxInt64
	one := append(Shape{1}, n.shape[1:]...)
	for run := range int64(trialRuns) {
		// Each run shifts the samples, so that outputs left over from the last one do not pass.
		sample := func(i int64) int64 { return (run*t.small.shape[0] + i) % int64(len(t.cpu.inputs)) }
		data := make([]float32, 0, n.shape.Values())
		for i := range n.shape[0] {
			data = append(data, t.cpu.inputs[sample(i)]...)
		}
		begun := s.rt.now()
		out, err := loaded.Run(n.shape, data)
		fastest = min(fastest, s.rt.now().Sub(begun))
		if err == nil {
			err = checkBatch(out, n.shape[0])
		}
		if err != nil {
			return 0, nil, fmt.Errorf("%w: %w", errWarmUp, err)
		}
		for i := range n.shape[0] {
			found = append(found, s.differences(one, outputsOf(out, i), t.cpu.outputs[sample(i)])...)
		}
	}
	return fastest, found, nil
}
