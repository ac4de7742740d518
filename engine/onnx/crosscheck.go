package onnx

import (
	"context"
	"errors"
	"fmt"
	"slices"
)

// A GPU can return wrong results without an error, and face templates are stored for years. The CPU therefore
// repeats some of the GPU's inferences as a cross-check, which finds the faults that spare the control.

// repeatEvery is the sampling interval of the cross-check, chosen by us.
const repeatEvery = 1000

var errGPUMismatch = errors.New("GPU results differ from the CPU's")

// needsCrossCheck reports whether the CPU should repeat an inference. Each shape has its own kernels, so
// every inference of a newly loaded network is repeated until GPU and CPU agree. From then on only a sample is
// repeated, and any result that is not finite.
func (n *gpuNetwork) needsCrossCheck(out []Output) bool {
	q := n.queue
	isSampled := q.runs.Add(1)%repeatEvery == 0 || q.session.rt.onCompared != nil
	return isSampled || n.agreed.Load() <= q.gpu.failures.Load() || slices.ContainsFunc(out, hasOverflow)
}

// crossCheck repeats a GPU inference on the CPU and compares the outputs. use receives the CPU's outputs.
func (s *Session) crossCheck(ctx context.Context, n *gpuNetwork, shape []int64, data []float32, its []Output, use func([]Output) error) error {
	failures := n.queue.gpu.failures.Load()
	return s.runOnCPU(ctx, shape, data, func(ours []Output) error {
		found := s.differences(shape, its, ours)
		if s.rt.onCompared != nil {
			s.rt.onCompared(s.name, found)
		}
		n.judge(found, failures)
		return use(ours)
	})
}

// judge acts on a comparison that began when the GPU had failed the given number of times.
func (n *gpuNetwork) judge(found []Difference, failures int64) {
	switch worst := largest(found); {
	case worst.Agreement() < minAgreement:
		n.queue.rejectFP16()
		n.queue.moveToCPU(fmt.Errorf("%w: %s", errGPUMismatch, worst))
	case len(found) == 0: // A picture without a face or text shows nothing, so the next one is repeated too.
		n.queue.runs.Store(repeatEvery - 1)
	default:
		n.agreed.Store(failures + 1)
	}
}
