// Package onnxwriter writes ONNX model files. It covers just enough of the format to convert a model from
// another format or to build a tiny one for a test. It never reads or runs a model.
//
// Names and field numbers follow the ONNX specification (onnx.proto).
package onnxwriter

import (
	"errors"
	"fmt"
	"math"
	"slices"
)

// The versions written. ONNX Runtime has read both since its release 1.14, so
// a model made here runs on every runtime that Gatehouse supports.
const (
	IRVersion = 8
	Opset     = 17
)

// ErrInvalid is wrapped by every error of Marshal.
var ErrInvalid = errors.New("invalid graph")

// Type is the element type of a tensor, numbered as in TensorProto.DataType.
type Type int

const (
	Float32 Type = 1
	Uint8   Type = 2
	Int8    Type = 3
	Int64   Type = 7
	Float16 Type = 10
)

// Attr is one attribute of a node. Value is an int64, a float32, a string or
// an []int64.
type Attr struct {
	Name  string
	Value any
}

// Graph is a model under construction. Parts may be added in any order, except that ONNX requires nodes to be
// in topological order.
type Graph struct {
	name     string
	producer string
	inputs   []valueInfo
	outputs  []valueInfo
	nodes    []node
	tensors  []tensor
	metadata [][2]string
	err      error
}

type valueInfo struct {
	name string
	typ  Type
	dims []int64
}

type node struct {
	op      string
	inputs  []string
	outputs []string
	attrs   []Attr
}

type tensor struct {
	name   string
	dims   []int64
	floats []float32
	ints   []int64
	bytes  []byte
	typ    Type
}

// New returns an empty graph. The producer is recorded in the file.
func New(name, producer string) *Graph { return &Graph{name: name, producer: producer} }

// AddInput declares a model input. A dimension of -1 is dynamic. A dynamic first dimension is the batch, and has
// the same name in every input and output.
func (g *Graph) AddInput(name string, t Type, dims ...int64) {
	g.inputs = append(g.inputs, valueInfo{name, t, dims})
}

// AddOutput declares an output of the network, with dimensions as for Input.
func (g *Graph) AddOutput(name string, t Type, dims ...int64) {
	g.outputs = append(g.outputs, valueInfo{name, t, dims})
}

// AddNode adds an operator of the default ONNX domain. An empty input name leaves out an optional input.
func (g *Graph) AddNode(op string, inputs, outputs []string, attrs ...Attr) {
	g.nodes = append(g.nodes, node{op, inputs, outputs, attrs})
}

// AddFloats adds a constant float32 tensor.
func (g *Graph) AddFloats(name string, dims []int64, v []float32) {
	g.tensors = append(g.tensors, tensor{name: name, dims: dims, floats: v, typ: Float32})
	g.checkSize(name, dims, len(v))
}

// AddHalves is like AddFloats, but stores the values as float16. The runtime widens them when it loads the model.
func (g *Graph) AddHalves(name string, dims []int64, v []float32) {
	g.tensors = append(g.tensors, tensor{name: name + "/half", dims: dims, floats: v, typ: Float16})
	g.checkSize(name, dims, len(v))
	g.AddNode("Cast", []string{name + "/half"}, []string{name}, Attr{Name: "to", Value: int64(Float32)})
}

// AddQuantised is like AddFloats, but stores signed bytes, and a scale for each row of the last dimension. The runtime multiplies
// them when it loads the model.
func (g *Graph) AddQuantised(name string, dims []int64, v []byte, scales []float32) {
	g.tensors = append(g.tensors, tensor{name: name + "/int8", dims: dims, bytes: v, typ: Int8})
	g.checkSize(name, dims, len(v))
	g.AddFloats(name+"/scales", append(slices.Clone(dims[:len(dims)-1]), 1), scales)
	g.AddNode("Cast", []string{name + "/int8"}, []string{name + "/unscaled"}, Attr{Name: "to", Value: int64(Float32)})
	g.AddNode("Mul", []string{name + "/unscaled", name + "/scales"}, []string{name})
}

// AddInts adds a constant int64 tensor.
func (g *Graph) AddInts(name string, dims []int64, v []int64) {
	g.tensors = append(g.tensors, tensor{name: name, dims: dims, ints: v, typ: Int64})
	g.checkSize(name, dims, len(v))
}

// AddMetadata adds a key and a value to the model's metadata_props.
func (g *Graph) AddMetadata(key, val string) { g.metadata = append(g.metadata, [2]string{key, val}) }

func (g *Graph) checkSize(name string, dims []int64, n int) {
	want := int64(1)
	for _, d := range dims {
		if d < 0 || d > 0 && want > math.MaxInt32/d {
			g.setError("tensor %q has dimensions %v", name, dims)
			return
		}
		want *= d
	}
	if want != int64(n) {
		g.setError("tensor %q has dimensions %v but %d values", name, dims, n)
	}
}

func (g *Graph) setError(format string, args ...any) {
	if g.err == nil {
		g.err = fmt.Errorf("%w: "+format, append([]any{ErrInvalid}, args...)...)
	}
}

// validate verifies that every name is defined once, before it is used. ONNX Runtime would report the same
// errors only at load time.
func (g *Graph) validate() error {
	if g.err != nil {
		return g.err
	}
	defined := map[string]bool{}
	define := func(name, what string) {
		if name == "" || defined[name] {
			g.setError("%s %q: the name is empty or taken", what, name)
		}
		defined[name] = true
	}
	for _, v := range g.inputs {
		define(v.name, "input")
	}
	for _, t := range g.tensors {
		define(t.name, "tensor")
	}
	for _, n := range g.nodes {
		if n.op == "" || len(n.outputs) == 0 {
			g.setError("a node needs an operator and an output: %q %v", n.op, n.outputs)
		}
		for _, name := range n.inputs {
			if name != "" && !defined[name] {
				g.setError("%s takes %q, which nothing before it defines", n.op, name)
			}
		}
		for _, name := range n.outputs {
			define(name, "output of "+n.op)
		}
	}
	if len(g.outputs) == 0 {
		g.setError("no output")
	}
	for _, v := range g.outputs {
		if !defined[v.name] {
			g.setError("nothing defines the output %q", v.name)
		}
	}
	return g.err
}
