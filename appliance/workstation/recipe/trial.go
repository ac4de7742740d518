package recipe

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"

	"gatehouse/engine/face"

	"gatehouse/engine/onnx"
	"gatehouse/engine/pack"
)

// The size of the trial picture for a text model that takes any size. Detectors need multiples of 32, and the
// engine gives a recogniser lines of 48 pixels.
const trialWidth, trialPageHeight, trialLineHeight = 320, 64, 48

// tryModel runs a model on noise and checks its outputs. It sets a recogniser's dimensions, and turns batching
// off if the model only claims to support it.
func tryModel(ctx context.Context, runtime *onnx.Runtime, m *pack.Model, data []byte) error {
	t := trial{runtime.NewSession(m.Name, data, m.Input.Name, m.Outputs), m}
	defer t.session.Close()
	first, err := t.run(ctx, 1)
	if err != nil {
		return err
	}
	second, err := t.run(ctx, 2)
	if err != nil {
		return err
	}
	if err := t.checkOutputs(first); err != nil {
		return err
	}
	if m.Task == pack.FaceEmbed {
		if m.Dimensions = len(first[0].Data); slices.Equal(first[0].Data, second[0].Data) {
			return errors.New("the model returns the same values for different pictures; check input.mean, input.std and outputs")
		}
	}
	if m.Input.Batch == 0 {
		if both, err := t.run(ctx, 1, 2); err != nil || !isClose(both[0].Data, slices.Concat(first[0].Data, second[0].Data)) {
			m.Input.Batch = 1
		}
	}
	return ctx.Err()
}

type trial struct {
	session *onnx.Session
	model   *pack.Model
}

// run runs the model on a batch with one picture of noise for each seed.
func (t trial) run(ctx context.Context, seeds ...uint64) (outputs []onnx.Output, err error) {
	in := &t.model.Input
	width, height, channels := cmp.Or(in.Width, trialWidth), cmp.Or(in.Height, trialLineHeight), in.Colour.Channels()
	if t.model.Task == pack.TextDetect {
		height = cmp.Or(in.Height, trialPageHeight)
	}
	var data []float32
	for _, seed := range seeds {
		random := rand.New(rand.NewPCG(seed, 0))
		for range channels * width * height {
			data = append(data, (float32(random.IntN(256))-in.Mean[0])/in.Std[0])
		}
	}
	shape := []int64{int64(len(seeds)), int64(channels), int64(height), int64(width)}
	if in.Layout == pack.NHWC {
		shape = []int64{shape[0], shape[2], shape[3], shape[1]}
	}
	err = t.session.Run(ctx, shape, data, func(out []onnx.Output) error {
		for _, o := range out {
			outputs = append(outputs, onnx.Output{Shape: slices.Clone(o.Shape), Data: slices.Clone(o.Data)})
		}
		return nil
	})
	return outputs, err
}

// checkOutputs compares the outputs for one picture with what the engine reads for the model's task.
func (t trial) checkOutputs(outputs []onnx.Output) error {
	var sizes []int
	for _, o := range outputs {
		sizes = append(sizes, len(o.Data))
		if slices.ContainsFunc(o.Data, func(x float32) bool { return math.IsNaN(float64(x)) || math.IsInf(float64(x), 0) }) {
			return errors.New("the model returns values that are not finite; check input.mean and input.std")
		}
	}
	const minDimensions, maxDimensions, landmarks = 16, 8192, 68
	fits, want := true, ""
	switch shape := outputs[0].Shape; t.model.Task {
	case pack.FaceEmbed:
		fits = minDimensions <= sizes[0] && sizes[0] <= maxDimensions && slices.Contains(shape, int64(sizes[0]))
		want = fmt.Sprintf("one vector of %d to %d values", minDimensions, maxDimensions)
	case pack.FaceDetect:
		fits, want = sizes[1] == 2*sizes[0], "two scores and four coordinates for each box"
	case pack.FaceLandmarks:
		fits, want = sizes[0] == 2*landmarks, "68 points"
	case pack.FaceLiveness:
		fits, want = sizes[0] == pack.LivenessClasses, "three classes"
	case pack.FaceMesh:
		fits, want = slices.Equal(sizes, []int{3 * face.MeshPoints, 1}), "468 points in three dimensions, and one score"
	case pack.FaceVisibility:
		fits, want = sizes[0] == 3, "the probabilities of an animal, a mask and dark glasses"
	case pack.TextDetect:
		fits, want = len(shape) == 4 && shape[1] == 1, "one probability map"
	case pack.TextRecognise, pack.MRZRecognise:
		alphabet, err := t.session.Metadata("character")
		fits, want = len(shape) == 3 && err == nil && alphabet != "", `classes for each step, and its alphabet in the metadata entry "character"`
	}
	if !fits {
		return fmt.Errorf("the model returns the shape %v, but one for %s must return %s; choose another model or output", outputs[0].Shape, t.model.Task, want)
	}
	return nil
}

// isClose reports whether two outputs differ by no more than rounding errors.
func isClose(a, b []float32) bool {
	if len(a) != len(b) {
		return false
	}
	var difference, length float64
	for i := range a {
		d := float64(a[i] - b[i])
		difference, length = difference+d*d, length+float64(a[i])*float64(a[i])
	}
	return difference <= 1e-4*length
}
