package rewrite

import "strings"

// EqualPadding returns a model whose convolutions pad opposite sides equally, because some versions of cuDNN have no engine
// for others. The side with less padding gets more, and the kernel gets zeros there, so the results stay the same.
//
// width and height are those of the input, or 0 if it has any size. A convolution stays as it is if its padding depends on
// a size that is not known.
func EqualPadding(model []byte, input string, width, height int) ([]byte, error) {
	g, err := parseGraph(model, "padding/")
	if err != nil {
		return nil, err
	}
	sizes := map[string][2]int64{input: {int64(height), int64(width)}}
	for _, n := range g.takeNodes() {
		var size [2]int64
		for _, name := range n.inputs {
			size = [2]int64{max(size[0], sizes[name][0]), max(size[1], sizes[name][1])}
		}
		switch w, ok := windowOf(n); {
		case ok && w.resolvePadding(size):
			sizes[n.outputs[0]] = w.outputSize(size)
			if n.is("Conv") && len(n.inputs) > 1 && w.before != w.after {
				n = g.equalise(n, w)
			}
		case n.is("Add", "Sub", "Mul", "Div", "Relu", "PRelu", "Clip", "HardSwish", "BatchNormalization", "Identity"),
			n.is("Transpose") && n.inputs[0] == input: // from interleaved colours
			sizes[n.outputs[0]] = size
		}
		g.nodes = append(g.nodes, n)
	}
	if g.created == 0 {
		return model, nil
	}
	return g.marshal(), nil
}

// resolvePadding turns automatic padding into numbers. It reports whether the input's size suffices for that.
func (w *window) resolvePadding(size [2]int64) bool {
	if !strings.HasPrefix(w.autoPad, "SAME_") {
		return true
	}
	for i, stride := range w.stride {
		if size[i] == 0 && stride > 1 {
			return false
		}
		total := max(0, w.kernel[i]-1-(size[i]-1)%stride)
		w.before[i], w.after[i] = total/2, total-total/2
	}
	if w.autoPad == "SAME_LOWER" {
		w.before, w.after = w.after, w.before
	}
	return true
}

func (w *window) outputSize(input [2]int64) (size [2]int64) {
	for i, n := range input {
		if n > 0 {
			size[i] = (n+w.before[i]+w.after[i]-w.kernel[i])/w.stride[i] + 1
		}
	}
	return size
}

// equalise returns the convolution with equal padding. The runtime computes its larger kernel when it loads the model.
func (g *graph) equalise(conv node, w window) node {
	y, x := max(w.before[0], w.after[0]), max(w.before[1], w.after[1])
	top, left, bottom, right := y-w.before[0], x-w.before[1], y-w.after[0], x-w.after[1]
	zeros := []int64{0, 0, top, left, 0, 0, bottom, right}
	pad := op("Pad", conv.inputs[1]).withInts("pads", zeros...)
	if g.opset() >= 11 {
		pad = op("Pad", conv.inputs[1], g.ints(zeros...))
	}
	// The Reshape changes nothing. It keeps the Pad from the runtime's rule that merges one into the convolution after it.
	conv.inputs[1] = g.add(op("Reshape", g.add(pad), g.ints(0, 0, 0, 0)))
	return conv.without("auto_pad").withInts("pads", y, x, y, x).withInts("kernel_shape", top+w.kernel[0]+bottom, left+w.kernel[1]+right)
}
