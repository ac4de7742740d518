package onnx

import (
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
)

// A GPU can return wrong results without an error, and face templates are stored for years. The CPU therefore
// repeats some of the GPU's inferences as a cross-check.

const (
	// minCosine is the minimum cosine between GPU and CPU outputs, so that templates from both can
	// share a gallery. docs/operations/capacity.md#use-a-gpu promises this bound.
	minCosine = 0.999
	// repeatEvery is the sampling interval of the cross-check, chosen by us.
	repeatEvery = 1000
)

var errGPUMismatch = errors.New("GPU results differ from the CPU's")

// needsCrossCheck reports whether the CPU should repeat an inference. Each shape has its own kernels, so
// every inference of a newly loaded network is repeated until GPU and CPU agree. From then on only a sample is
// repeated, and any result that has left FP16's range.
func (n *gpuNetwork) needsCrossCheck(out []Output) bool {
	l := n.queue
	return l.runs.Add(1)%repeatEvery == 0 || n.agreed.Load() <= l.gpu.failures.Load() || l.half.Load() && slices.ContainsFunc(out, hasOverflow)
}

// crossCheck repeats a GPU inference on the CPU and compares the outputs. use receives the CPU's outputs.
func (s *Session) crossCheck(ctx context.Context, n *gpuNetwork, shape []int64, data []float32, its []Output, use func([]Output) error) error {
	l := n.queue
	failures := l.gpu.failures.Load()
	return s.runOnCPU(ctx, shape, data, func(ours []Output) error {
		if cosine := s.agreement(its, ours); cosine < minCosine {
			l.rejectFP16()
			l.gpu.recordFailure(fmt.Errorf("%s: %w: agreement is %.4f", s.name, errGPUMismatch, cosine))
		} else {
			n.agreed.Store(failures + 1)
		}
		return use(ours)
	})
}

// agreement returns a lower bound of the cosine between the GPU's and the CPU's outputs, or 0 if their shapes differ.
// It compares each picture separately, so that one wrong result is not averaged away.
func (s *Session) agreement(gpu, cpu []Output) float64 {
	if !slices.EqualFunc(gpu, cpu, func(a, b Output) bool { return slices.Equal(a.Shape, b.Shape) }) {
		return 0
	}
	if s.lines != nil {
		gpu, cpu = scoreClasses(gpu[0], cpu[0]), scoreClasses(cpu[0], cpu[0])
	}
	lowest := 1.0
	for i, want := range cpu {
		one := len(want.Data) / int(want.Shape[0])
		for at := 0; at < len(want.Data); at += one {
			lowest = min(lowest, cosineBound(gpu[i].Data[at:at+one], want.Data[at:at+one]))
		}
	}
	return lowest
}

// cosineBound compares by distance, which bounds the angle and also detects a wrong scale. Norms below 1 count as
// 1, because the direction of a near-zero vector is rounding noise.
func cosineBound(got, want []float32) float64 {
	var distance, length float64 // squared
	for i, w := range want {
		d := float64(got[i]) - float64(w)
		distance += d * d
		length += float64(w) * float64(w)
	}
	if share := distance / max(1, length); share < 1 { // false for NaN
		return math.Sqrt(1 - share)
	}
	return 0
}

// hasOverflow reports whether an output has a value that is infinite or not a number.
func hasOverflow(o Output) bool {
	return slices.ContainsFunc(o.Data, func(v float32) bool { return !(v >= -math.MaxFloat32 && v <= math.MaxFloat32) })
}
