// Package rewrite adapts ONNX models, mostly to GPUs. It works in memory, so packs and their hashes stay as they are.
//
// A rewrite never proves that a model tolerates it. The caller must compare the results with the original's.
package rewrite

import (
	"fmt"
	"slices"
)

// graph is a model whose nodes can be replaced.
type graph struct {
	model   message
	nodes   []node  // in topological order
	rest    message // the graph's other fields
	prefix  string  // of the names of new tensors
	created int
}

func parseGraph(model []byte, prefix string) (*graph, error) {
	m, err := parse(model)
	if err != nil {
		return nil, err
	}
	fields, err := parse(m.get(modelGraph).bytes)
	if err != nil {
		return nil, err
	}
	g := &graph{model: m, rest: fields.without(graphNode), prefix: prefix}
	for _, f := range fields {
		if f.number == graphNode {
			n, err := parseNode(f.bytes)
			if err != nil {
				return nil, err
			}
			g.nodes = append(g.nodes, n)
		}
	}
	return g, nil
}

func (g *graph) marshal() []byte {
	var nodes []byte
	for _, n := range g.nodes {
		nodes = appendBytes(nodes, graphNode, n.marshal())
	}
	return appendBytes(g.model.without(modelGraph).appendTo(nil), modelGraph, g.rest.appendTo(nodes))
}

// opset returns the model's version of ONNX's own operators.
func (g *graph) opset() uint64 {
	for _, f := range g.model {
		if f.number == modelOpset && isStandard(f.message().get(opsetDomain).text()) {
			return f.message().get(opsetVersion).scalar
		}
	}
	return 0
}

// takeNodes removes and returns all nodes, so that the caller can append them again with others between them.
func (g *graph) takeNodes() (all []node) {
	all, g.nodes = g.nodes, nil
	return all
}

func (g *graph) newName() string {
	g.created++
	return fmt.Sprint(g.prefix, g.created)
}

// add appends a node, and returns the name of its result.
func (g *graph) add(n node) string {
	n.outputs = []string{g.newName()}
	g.nodes = append(g.nodes, n)
	return n.outputs[0]
}

func (g *graph) ints(values ...int64) string { return g.add(intsNode("", values)) }

func (g *graph) float(v float32) string { return g.add(floatNode("", v)) }

// redeclare makes an input or output a float32 tensor of the given sizes, where 0 is any. Without sizes, it may have any shape.
func (g *graph) redeclare(name string, sizes ...uint64) {
	var shape []byte
	for _, size := range sizes {
		var dim []byte
		if size > 0 {
			dim = appendInt(nil, dimValue, size)
		}
		shape = appendBytes(shape, shapeDim, dim)
	}
	tensor := appendInt(nil, typeElement, typeFloat32)
	if shape != nil {
		tensor = appendBytes(tensor, typeShape, shape)
	}
	kind := appendBytes(nil, typeTensor, tensor)
	for i, f := range g.rest {
		if (f.number == graphInput || f.number == graphOutput) && f.message().get(valueName).text() == name {
			g.rest[i] = bytesField(f.number, appendBytes(appendBytes(nil, valueName, []byte(name)), valueType, kind))
		}
	}
	g.rest = g.rest.without(graphValue) // The runtime infers the shapes between them again.
}

// window is the geometry of a convolution or pooling of pictures. Each pair holds the vertical value first.
type window struct {
	kernel, stride, before, after [2]int64
	autoPad                       string
}

// windowOf returns false for other operators, and for windows that are dilated or may overhang their padding.
func windowOf(n node) (w window, ok bool) {
	kernel, stride, pads := n.ints("kernel_shape"), n.ints("strides", 1, 1), n.ints("pads", 0, 0, 0, 0)
	switch {
	case !n.is("Conv", "MaxPool", "AveragePool"), len(kernel) != 2, len(stride) != 2, len(pads) != 4, slices.Min(stride) < 1:
		return w, false
	case slices.Max(n.ints("dilations", 1)) > 1, n.attribute("ceil_mode").get(attrInt).scalar != 0:
		return w, false
	}
	return window{[2]int64(kernel), [2]int64(stride), [2]int64(pads), [2]int64(pads[2:]), n.attribute("auto_pad").get(attrString).text()}, true
}
