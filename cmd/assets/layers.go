package main

import (
	"errors"
	"fmt"
	"maps"
	"slices"

	"gatehouse/engine/onnxwriter"
)

var errWeights = errors.New("not the weights of the expected network")

// torchLayers writes the layers of a PyTorch model. Each method takes the name of its input and the layer's name in
// the state dictionary, and returns the name of its output.
type torchLayers struct {
	g      *onnxwriter.Graph
	prefix string // of all names in unused
	half   bool   // store filters and matrices as float16
	unused map[string]torchTensor
	err    error
}

func (n *torchLayers) has(name string) bool {
	_, ok := n.unused[n.prefix+name]
	return ok
}

// take removes a tensor from the unused ones. If there is none of this rank, it records
// the error and returns dimensions of zero.
func (n *torchLayers) take(name string, rank int) torchTensor {
	t := n.unused[n.prefix+name]
	delete(n.unused, n.prefix+name)
	if len(t.dims) == rank {
		return t
	}
	if n.err == nil {
		n.err = fmt.Errorf("%w: there is no tensor %q of %d dimensions", errWeights, name, rank)
	}
	return torchTensor{dims: make([]int64, rank)}
}

// constant adds a tensor to the graph under its own name, and returns its dimensions.
func (n *torchLayers) constant(name string, rank int) []int64 {
	t := n.take(name, rank)
	if n.half && rank > 1 {
		n.g.AddHalves(name, t.dims, t.values)
	} else {
		n.g.AddFloats(name, t.dims, t.values)
	}
	return t.dims
}

// inputs returns the inputs of a layer whose weights have been added: x, the weights, and the bias if it has one.
func (n *torchLayers) inputs(x, layer string) []string {
	if !n.has(layer + ".bias") {
		return []string{x, layer + ".weight"}
	}
	n.constant(layer+".bias", 1)
	return []string{x, layer + ".weight", layer + ".bias"}
}

func (n *torchLayers) node(op, out string, in []string, attrs ...onnxwriter.Attr) string {
	n.g.AddNode(op, in, []string{out}, attrs...)
	return out
}

// keepSize is the padding that is half a convolution's kernel.
const keepSize = -1

// conv adds a convolution, which is depthwise if each of its filters has one channel.
func (n *torchLayers) conv(x, layer string, stride, pad int64) string {
	dims, groups := n.constant(layer+".weight", 4), int64(1)
	if dims[1] == 1 {
		groups = dims[0]
	}
	if pad == keepSize {
		pad = dims[2] / 2
	}
	return n.node("Conv", layer, n.inputs(x, layer),
		onnxwriter.Attr{Name: "group", Value: groups}, onnxwriter.Attr{Name: "kernel_shape", Value: dims[2:]},
		onnxwriter.Attr{Name: "strides", Value: []int64{stride, stride}}, onnxwriter.Attr{Name: "pads", Value: []int64{pad, pad, pad, pad}})
}

// batchNorm needs no epsilon, since PyTorch and ONNX have the same default.
func (n *torchLayers) batchNorm(x, layer string) string {
	in := []string{x}
	for _, part := range []string{".weight", ".bias", ".running_mean", ".running_var"} {
		n.constant(layer+part, 1)
		in = append(in, layer+part)
	}
	return n.node("BatchNormalization", layer, in)
}

func (n *torchLayers) linear(x, layer, out string) string {
	n.constant(layer+".weight", 2)
	return n.node("Gemm", out, n.inputs(x, layer), onnxwriter.Attr{Name: "transB", Value: int64(1)})
}

// marshal returns the ONNX file. Weights that no layer has used mean that the network is another one.
func (n *torchLayers) marshal() ([]byte, error) {
	if n.err != nil {
		return nil, n.err
	}
	if len(n.unused) > 0 {
		return nil, fmt.Errorf("%w: no layer uses %q", errWeights, slices.Min(slices.Collect(maps.Keys(n.unused))))
	}
	return n.g.Marshal()
}
