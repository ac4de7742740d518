package onnx

import (
	"context"
	"errors"
)

// ShapeCheck reports how one shape of a model did on one GPU.
type ShapeCheck struct {
	Model, Device string
	Shape         Shape
	// Ran is false if the shape is not loaded there, or has failed.
	Ran bool
	// Worst is the difference from the CPU that uses most of its tolerance.
	Worst Difference
}

// CheckShapes runs a full batch of samples in each shape that a GPU holds, and compares it with the CPU. Placing a model tries only
// two of its shapes, and leaves the others to their first use. A failure has its usual effect, which Runtime.Devices reports.
func (s *Session) CheckShapes(ctx context.Context) (all []ShapeCheck, err error) {
	s.mu.RLock()
	defer s.mu.RUnlock()
	if s.closed || s.samples == nil || len(s.gpuShapes) == 0 {
		return nil, nil
	}
	for _, g := range s.rt.gpus() {
		for _, n := range s.queueOn(g).networks {
			check := ShapeCheck{Model: s.name, Device: g.Name(), Shape: n.shape}
			if n.isReady() {
				if err := n.check(ctx, &check); err != nil {
					return nil, err
				}
			}
			all = append(all, check)
		}
	}
	return all, nil
}

func (n *gpuNetwork) check(ctx context.Context, result *ShapeCheck) error {
	q, s := n.queue, n.queue.session
	data, err := s.samples(n.shape, n.shape[0])
	if err != nil {
		return err
	}
	failures := q.gpu.failures.Load()
	failed, err := q.run(ctx, n.shape, data, func(_ *gpuNetwork, its []Output) error {
		return s.runOnCPU(ctx, n.shape, data, func(ours []Output) error {
			found := s.differences(n.shape, its, ours)
			n.judge(found, failures)
			result.Ran, result.Worst = true, largest(found)
			return nil
		})
	})
	if wrong, ok := errors.AsType[controlError](failed); ok {
		result.Ran, result.Worst = true, wrong.worst
	} else if failed != nil {
		q.moveToCPU(failed)
	}
	return err
}

// IsWrong reports whether the difference exceeds its tolerance.
func (c ShapeCheck) IsWrong() bool { return c.Worst.Agreement() < minAgreement }
