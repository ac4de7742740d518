package recipe

import (
	"cmp"
	"errors"
	"fmt"
	"slices"

	"gatehouse/engine/pack"
)

const (
	alignedSide = 112  // of a recogniser that takes any size
	maxSide     = 4096 // as in a manifest
)

// inferInterface completes the recipe's input and outputs from the model's signature, and refuses what
// contradicts it.
func inferInterface(m *Model, model []byte) (pack.Input, []string, error) {
	s, err := readSignature(model)
	if err != nil {
		return pack.Input{}, nil, err
	}
	if len(s.inputs) != 1 || len(s.inputs[0].shape) != 4 || !s.inputs[0].isPictureType() {
		return pack.Input{}, nil, fmt.Errorf("the model does not take one picture as float32, float16 or uint8 values on four axes: "+
			"it has %s; choose a model for %s",
			describeInputs(s.inputs), m.Task)
	}
	in, err := inferInput(m, s.inputs[0])
	if err != nil {
		return in, nil, err
	}
	if s.inputs[0].element == elementUint8 { // such a model normalises the pixels itself
		in.Mean, in.Std = slices.Repeat([]float32{0}, len(in.Mean)), slices.Repeat([]float32{1}, len(in.Std))
	}
	outputs, err := selectOutputs(m, s.outputs)
	var names []string
	for _, o := range outputs {
		names = append(names, o.name)
		if len(o.shape) > 0 && o.shape[0] == 1 { // some exports free the batch axis of the input only
			in.Batch = 1
		}
	}
	return in, names, err
}

func (t tensorInfo) isPictureType() bool {
	return t.element == elementFloat32 || t.element == elementFloat16 || t.element == elementUint8
}

func describeInputs(inputs []tensorInfo) string {
	first := inputs[0]
	switch {
	case len(inputs) > 1:
		return fmt.Sprintf("%d inputs", len(inputs))
	case !first.isPictureType():
		return "an input of another type"
	}
	return fmt.Sprintf("an input with %d axes", len(first.shape))
}

func inferInput(m *Model, t tensorInfo) (pack.Input, error) {
	channels := m.Input.Colour.Channels()
	in := pack.Input{
		Name: t.name, Layout: m.Input.Layout, Batch: t.shape[0],
		Colour: m.Input.Colour, Mean: perChannel(m.Input.Mean, channels), Std: perChannel(m.Input.Std, channels),
	}
	switch first, last := t.shape[1], t.shape[3]; {
	case in.Layout != pack.NHWC && (first == channels || first == 0 && in.Layout == pack.NCHW):
		in.Layout, in.Height, in.Width = pack.NCHW, t.shape[2], t.shape[3]
	case in.Layout != pack.NCHW && (last == channels || last == 0 && in.Layout == pack.NHWC):
		in.Layout, in.Height, in.Width = pack.NHWC, t.shape[1], t.shape[2]
	default:
		return in, fmt.Errorf("the input's shape %v (0 is any size) does not show %d colour channels where they are expected; "+
			"check input.colour and input.layout", t.shape, channels)
	}
	in.Width, in.Height = cmp.Or(in.Width, m.Input.Width), cmp.Or(in.Height, m.Input.Height)
	if m.Task == pack.FaceEmbed {
		in.Width, in.Height = cmp.Or(in.Width, alignedSide), cmp.Or(in.Height, alignedSide)
	}
	switch {
	case in.Width != cmp.Or(m.Input.Width, in.Width) || in.Height != cmp.Or(m.Input.Height, in.Height):
		return in, fmt.Errorf("the model takes %d×%d pixels, which contradicts the recipe; remove input.width and input.height", in.Width, in.Height)
	case max(in.Width, in.Height) > maxSide:
		return in, fmt.Errorf("the model takes %d×%d pixels; the limit is %d", in.Width, in.Height, maxSide)
	case (in.Width == 0 || in.Height == 0) && !readsText(m.Task):
		return in, errors.New("the model takes any size; set input.width and input.height to the size that it was trained on")
	case in.Batch > 1:
		return in, fmt.Errorf("the model takes exactly %d pictures at a time; export it with a batch size of 1, or a dynamic one", in.Batch)
	}
	return in, nil
}

func readsText(t pack.Task) bool {
	return t == pack.TextDetect || t == pack.TextRecognise || t == pack.MRZRecognise
}

func selectOutputs(m *Model, all []tensorInfo) ([]tensorInfo, error) {
	var names []string
	for _, t := range all {
		names = append(names, t.name)
	}
	selected := all
	if len(m.Outputs) > 0 {
		selected = nil
	}
	for _, name := range m.Outputs {
		i := slices.Index(names, name)
		if i < 0 {
			return nil, fmt.Errorf("the model has no output %.60q; its outputs are %.60q", name, names)
		}
		selected = append(selected, all[i])
	}
	if want := outputCounts()[m.Task]; len(selected) != want {
		return nil, fmt.Errorf("%s needs %d of the model's outputs %.60q; list them in 'outputs'", m.Task, want, names)
	}
	return selected, nil
}
