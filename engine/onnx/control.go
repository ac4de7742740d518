package onnx

import (
	"context"
	"errors"
	"fmt"
)

// A GPU that goes wrong between two cross-checks would approve impostors, and store templates that match nobody. Every batch
// therefore carries a control: a sample picture whose result the CPU has computed. No result is used unless the control is right.

// control is a sample picture with the CPU's outputs for it.
type control struct {
	shape   Shape
	input   []float32
	outputs []Output
}

// controlError is the errGPUMismatch of a control.
type controlError struct{ worst Difference }

func (e controlError) Error() string { return fmt.Sprintf("%v: %s", errGPUMismatch, e.worst) }
func (e controlError) Unwrap() error { return errGPUMismatch }

// newControl returns the control for batches of a shape. It returns nil if the runtime measures no models, or if this one takes no
// single picture; only the cross-check then remains.
func (s *Session) newControl(batch Shape) (*control, error) {
	if s.samples == nil || s.rt.skipPlacement || s.rt.dryRun {
		return nil, nil
	}
	c := &control{shape: append(Shape{1}, batch[1:]...)}
	var err error
	if c.input, err = s.samples(c.shape, 1); err != nil {
		return nil, err
	}
	err = s.runOnCPU(context.Background(), c.shape, c.input, func(out []Output) error {
		c.outputs = cloneOutputs(out)
		return checkBatch(out, 1)
	})
	if errors.Is(err, ErrModel) {
		return nil, nil
	}
	return c, err
}

// check returns errGPUMismatch unless the picture at an index of a batch has the control's outputs.
func (c *control) check(s *Session, batch []Output, index int64) error {
	if worst := largest(s.differences(c.shape, outputsOf(batch, index), c.outputs)); worst.Agreement() < minAgreement {
		return controlError{worst}
	}
	return nil
}

// runAlone checks the control in a batch of its own, for a network whose batch had no room for it.
func (c *control) runAlone(s *Session, loaded LoadedModel, batch Shape) error {
	input := c.input
	if batch[0] > 1 {
		input = make([]float32, batch.Values())
		copy(input, c.input)
	}
	out, err := loaded.Run(batch, input)
	if err == nil {
		err = checkBatch(out, batch[0])
	}
	if err != nil {
		return err
	}
	return c.check(s, out, 0)
}
