package rewrite

import (
	"errors"
	"slices"
)

// Margin is the value that fills the input of a BatchLines model to the right of a line. No pixel comes near it.
const Margin = 1e6

// The values of one step in the output of a BatchLines model. The probabilities of the kept classes begin at Kept.
const (
	BestClass = iota
	SecondClass
	BestProbability
	SecondProbability
	Kept
)

// penalty is added to a value that must lose a maximum or vanish in a softmax. It fits FP16.
const penalty = -1e4

// BatchLines adapts a recogniser of text lines, whose output is lines × steps × classes, to batches of one width. It also
// returns the width of a step in pixels, of which each line's own width must be a multiple.
//
// Recognisers average and attend over their whole input, so any visible margin changes what they read. The new model
// therefore hides the Margin from every operator that looks sideways, and computes what the original does on the line alone.
// Its output has only the values listed at BestClass, and zeros for the steps in the margin.
func BatchLines(model []byte, input, output string, kept []int) (_ []byte, step int, err error) {
	g, err := parseGraph(model, "lines/")
	if err != nil {
		return nil, 0, err
	}
	nodes := g.takeNodes()
	row := g.add(op("Slice", input, g.ints(0, 0), g.ints(1, 1), g.ints(1, 2)))
	inside := g.add(castNode(g.add(op("Less", row, g.float(Margin))), "", typeFloat32))
	m := masker{g, map[int64]string{1: inside}}
	renamed := map[string]string{input: g.add(op("Mul", input, inside)), output: g.newName()}
	strides := map[string]int64{renamed[input]: 1} // the pixels in one column of a tensor; 0 for constants
	for _, n := range nodes {
		isLast := slices.Contains(n.outputs, output)
		n.rename(renamed)
		var stride int64
		for _, name := range n.inputs {
			stride = max(stride, strides[name])
		}
		if stride > 0 && !isLast {
			n = m.hideMargin(n, stride)
		}
		if w, ok := windowOf(n); ok {
			stride *= w.stride[1]
		}
		for _, name := range n.outputs {
			strides[name] = stride
		}
		g.nodes = append(g.nodes, n)
	}
	stride := strides[renamed[output]]
	if stride <= 0 {
		return nil, 0, errors.New("the model's output does not depend on its input")
	}
	last := op("Mul", g.reduceClasses(renamed[output], kept), g.add(op("Reshape", m.mask(stride), g.ints(0, -1, 1))))
	last.outputs = []string{output}
	g.nodes = append(g.nodes, last)
	g.redeclare(input)
	g.redeclare(output)
	return g.marshal(), int(stride), nil
}

// masker adds the nodes that hide the margin.
type masker struct {
	*graph
	masks map[int64]string // by stride
}

// mask returns a tensor of lines × 1 × 1 × columns, with 1 inside a line and 0 in its margin.
func (m masker) mask(stride int64) string {
	if m.masks[stride] == "" {
		m.masks[stride] = m.add(op("MaxPool", m.masks[1]).withInts("kernel_shape", 1, stride).withInts("strides", 1, stride))
	}
	return m.masks[stride]
}

// hideMargin returns the node that takes n's place.
func (m masker) hideMargin(n node, stride int64) node {
	w, _ := windowOf(n)
	switch {
	case n.is("Conv") && w.kernel[1] != 1: // It sees zeros, as in its own padding.
		n.inputs[0] = m.add(op("Mul", n.inputs[0], m.mask(stride)))
	case n.is("MaxPool", "Softmax"): // The softmax is that of attention: lines × heads × steps × steps.
		outside := m.add(op("Sub", m.float(1), m.mask(stride)))
		n.inputs[0] = m.add(op("Add", n.inputs[0], m.add(op("Mul", outside, m.float(penalty)))))
	case n.is("GlobalAveragePool"), n.is("ReduceMean") && slices.Equal(n.ints("axes"), []int64{2, 3}):
		n.inputs[0] = m.add(op("Mul", n.inputs[0], m.mask(stride)))
		share := m.add(op("GlobalAveragePool", m.mask(stride)))
		return node{op: "Div", inputs: []string{m.add(n), share}, outputs: n.outputs}
	}
	return n
}

// reduceClasses keeps a few values of each step, so that thousands of probabilities need not leave the GPU.
func (g *graph) reduceClasses(probabilities string, kept []int) string {
	top := op("TopK", probabilities, g.ints(2))
	top.outputs = []string{g.newName(), g.newName()}
	g.nodes = append(g.nodes, top)
	parts := []string{g.add(castNode(top.outputs[1], "", typeFloat32)), top.outputs[0]}
	var classes []int64
	for _, class := range kept {
		classes = append(classes, int64(class))
	}
	if len(classes) > 0 {
		parts = append(parts, g.add(op("Gather", probabilities, g.ints(classes...)).withInt("axis", 2)))
	}
	return g.add(op("Concat", parts...).withInt("axis", 2))
}
