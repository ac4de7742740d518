package rewrite

import (
	"encoding/binary"
	"math"
	"slices"
)

// NativePReLUs returns a model that has a PRelu wherever it had relu(x) + sign·relu(slope·x), with a slope of at most 0 for
// each channel. The built-in packs use that form because it is faster on the CPU. On a GPU it costs five kernels
// instead of one, and two of them are convolutions.
func NativePReLUs(model []byte) ([]byte, error) {
	g, err := parseGraph(model, "prelu/")
	if err != nil {
		return nil, err
	}
	f := newPReLUFinder(g)
	replaced := map[string]bool{} // the results of the nodes that a PRelu replaces
	for _, n := range g.takeNodes() {
		if p, ok := f.match(n); ok {
			// The runtime computes the slopes when it loads the model.
			slopes := g.add(op("Reshape", g.add(op("Mul", p.slope, p.sign)), g.ints(-1, 1, 1)))
			n = node{op: "PRelu", inputs: []string{p.input, slopes}, outputs: n.outputs}
			for _, name := range p.between {
				replaced[name] = true
			}
		}
		g.nodes = append(g.nodes, n)
	}
	if len(replaced) == 0 {
		return model, nil
	}

	g.nodes = slices.DeleteFunc(g.nodes, func(n node) bool { return len(n.outputs) > 0 && replaced[n.outputs[0]] })
	return g.marshal(), nil
}

// expandedPReLU names the tensors of a PReLU that is written with ReLUs.
type expandedPReLU struct {
	input, slope, sign string
	between            []string
}

// preluFinder indexes a graph by the names of its tensors.
type preluFinder struct {
	writers map[string]node
	readers map[string]int
	weights map[string]message
}

func newPReLUFinder(g *graph) preluFinder {
	f := preluFinder{map[string]node{}, map[string]int{}, map[string]message{}}
	if slices.ContainsFunc(g.nodes, node.hasSubgraph) { // It may read any tensor.
		return f
	}
	for _, n := range g.nodes {
		for _, name := range n.outputs {
			f.writers[name] = n
		}
		for _, name := range n.inputs {
			f.readers[name]++
		}
	}
	for _, field := range g.rest {
		switch field.number {
		case graphInitializer:
			f.weights[field.message().get(tensorName).text()] = field.message()
		case graphOutput:
			f.readers[field.message().get(valueName).text()]++
		}
	}
	return f
}

// match reports whether a node is the sum that ends an expanded PReLU.
func (f preluFinder) match(sum node) (p expandedPReLU, ok bool) {
	if !sum.is("Add") || len(sum.inputs) != 2 {
		return p, false
	}
	// back returns the inputs of the operator whose result only the previous step reads, or empty names.
	back := func(name, op string) (data, weights string) {
		n := f.writers[name]
		if !n.is(op) || f.readers[name] != 1 || (op == "Conv" && !f.scalesChannels(n)) {
			return "", ""
		}
		p.between = append(p.between, name)
		return n.inputs[0], n.inputs[len(n.inputs)-1]
	}
	input, _ := back(sum.inputs[0], "Relu")
	below, sign := back(sum.inputs[1], "Conv")
	sloped, _ := back(below, "Relu")
	p.input, p.slope = back(sloped, "Conv")
	p.sign = sign
	return p, input != "" && input == p.input && isNeverPositive(f.weights[p.slope].get(tensorRaw).bytes)
}

// scalesChannels reports whether a convolution only multiplies each channel by a float32 constant.
func (f preluFinder) scalesChannels(conv node) bool {
	plain := window{kernel: [2]int64{1, 1}, stride: [2]int64{1, 1}}
	if w, ok := windowOf(conv); !ok || w != plain || len(conv.inputs) != 2 {
		return false
	}
	weights, channels := f.weights[conv.inputs[1]], conv.attribute("group").get(attrInt).scalar
	return weights.get(tensorType).scalar == typeFloat32 && uint64(len(weights.get(tensorRaw).bytes)) == 4*channels && channels > 0
}

func isNeverPositive(raw []byte) bool {
	for value := range slices.Chunk(raw, 4) {
		if len(value) < 4 || math.Float32frombits(binary.LittleEndian.Uint32(value)) > 0 {
			return false
		}
	}
	return true
}
