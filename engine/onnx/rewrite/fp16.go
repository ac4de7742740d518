package rewrite

import (
	"errors"
	"slices"
)

// ErrUnsuitable means that a model has no FP16 variant.
var ErrUnsuitable = errors.New("the model has control flow, or no FP32 convolution or matrix product")

// ToFP16 returns the FP16 variant of a model. Its inputs and outputs keep their names and types.
//
// Convolutions, matrix products and the simple operators between them run in FP16. Everything else stays in FP32:
// normalisations, softmax, exponentials, reductions, unknown operators, and all that follows the last convolution or
// matrix product. Weights get a Cast node, which the runtime evaluates when it loads the model.
func ToFP16(model []byte) ([]byte, error) { return convert(model, false) }

// EmulateFP16 returns a model for measuring ToFP16's accuracy on a CPU. The CPU provider runs FP16 nodes in FP32 and
// drops the casts between them, so ToFP16's own result shows little more than the rounding of the weights. This
// model rounds the inputs, weights and result of every converted node to FP16. Sums within a node remain FP32.
func EmulateFP16(model []byte) ([]byte, error) { return convert(model, true) }

func convert(model []byte, emulate bool) ([]byte, error) {
	g, err := parseGraph(model, "")
	if err != nil {
		return nil, err
	}
	c := converter{emulate: emulate, tensors: map[string]tensor{}}
	var outputs []string
	for _, f := range g.rest {
		switch v := f.message(); f.number {
		case graphInitializer:
			c.tensors[v.get(tensorName).text()] = tensor{float: v.get(tensorType).scalar == typeFloat32, constant: true}
		case graphInput:
			if name := v.get(valueName).text(); !c.tensors[name].constant {
				c.tensors[name] = tensor{float: v.get(valueType).message().get(typeTensor).message().get(typeElement).scalar == typeFloat32}
			}
		case graphOutput:
			outputs = append(outputs, v.get(valueName).text())
		}
	}
	if slices.ContainsFunc(g.nodes, node.hasSubgraph) || !c.rewrite(foldBatchNorms(g.nodes, outputs), outputs) {
		return nil, ErrUnsuitable
	}
	g.nodes = c.nodes
	return g.marshal(), nil
}

// role says when an operator runs in FP16.
type role int

const (
	never       role = iota
	always           // it is what FP16 speeds up
	followsData      // if its first input is in FP16; the other inputs are shapes and axes
	followsAny       // if any input is in FP16; all have the same type
)

func roleOf(n node) role {
	switch op := n.standardOp(); {
	case len(n.inputs) == 0, len(n.outputs) != 1 && op != "Split": // further outputs are indices and masks
		return never
	case slices.Contains([]string{"Conv", "ConvTranspose", "Gemm", "MatMul"}, op):
		return always
	case slices.Contains([]string{"Add", "Mul", "Div", "Concat", "PRelu", "Clip"}, op):
		return followsAny
	case slices.Contains([]string{"Relu", "LeakyRelu", "Sigmoid", "HardSigmoid", "Erf", "MaxPool", "AveragePool", "GlobalAveragePool", "Resize",
		"Identity", "Dropout", "Reshape", "Flatten", "Transpose", "Squeeze", "Unsqueeze", "Slice", "Split"}, op):
		return followsData
	}
	return never
}

// tensor is what is known about a tensor of the original graph.
type tensor struct {
	float    bool // known to be float32
	constant bool // independent of the model's input
	half     bool // computed in FP16
	cast     bool // available in the other precision too
	rounded  bool // available as float32 with FP16's precision
}

// converter writes the nodes of the new graph. A tensor keeps its name in FP32, and has a suffix in FP16.
type converter struct {
	emulate bool
	tensors map[string]tensor
	nodes   []node
}

const halfSuffix = "/fp16"

// rewrite converts nodes, which are in topological order. It reports whether any of them now runs in FP16.
func (c *converter) rewrite(nodes []node, outputs []string) (changed bool) {
	feeds := map[string]bool{} // the tensors on which a convolution or matrix product depends
	inBody := func(n node) bool {
		return roleOf(n) == always || slices.ContainsFunc(n.outputs, func(name string) bool { return feeds[name] })
	}
	for _, n := range slices.Backward(nodes) {
		if inBody(n) {
			for _, name := range n.inputs {
				feeds[name] = true
			}
		}
	}
	for _, n := range nodes {
		if inBody(n) && c.suitsHalf(n) {
			c.addHalf(n)
			changed = true
		} else {
			c.addFull(n)
		}
	}
	for _, name := range outputs {
		c.asFull(name)
	}
	return changed
}

// dataInputs returns the inputs that have the type of the node's result.
func dataInputs(n node) []string {
	if r := roleOf(n); r == always || r == followsAny {
		return n.inputs
	}
	return n.inputs[:min(1, len(n.inputs))]
}

func (c *converter) isConstant(n node) bool {
	return !slices.ContainsFunc(n.inputs, func(name string) bool { return name != "" && !c.tensors[name].constant })
}

func (c *converter) hasFloatData(n node) bool {
	return slices.ContainsFunc(dataInputs(n), func(name string) bool { return c.tensors[name].float })
}

func (c *converter) suitsHalf(n node) bool {
	switch roleOf(n) {
	case never:
		return false
	case always:
		return c.hasFloatData(n) && !c.isConstant(n)
	}
	if n.op == "Div" && !c.tensors[n.inputs[len(n.inputs)-1]].constant { // a computed divisor may be tiny
		return false
	}
	return slices.ContainsFunc(dataInputs(n), func(name string) bool { return c.tensors[name].half })
}

// addFull adds a node in its original precision.
func (c *converter) addFull(n node) {
	result := tensor{constant: c.isConstant(n)}
	switch op := n.standardOp(); {
	case op == "Constant":
		result.float = n.attribute("value").get(attrTensor).message().get(tensorType).scalar == typeFloat32
	case op == "Cast":
		result.float = n.attribute("to").get(attrInt).scalar == typeFloat32
	case roleOf(n) != never, slices.Contains([]string{"Sub", "Sqrt", "Softmax", "ReduceMean"}, op):
		result.float = c.hasFloatData(n)
	}
	n.inputs = slices.Clone(n.inputs)
	for i, name := range n.inputs {
		if n.standardOp() == "Shape" && c.tensors[name].half { // it reads no values
			n.inputs[i] = c.asHalf(name)
		} else {
			c.asFull(name)
		}
	}
	for _, name := range n.outputs {
		c.tensors[name] = result
	}
	c.nodes = append(c.nodes, n)
}

// addHalf adds a node that computes in FP16.
func (c *converter) addHalf(n node) {
	data := len(dataInputs(n))
	n.inputs, n.outputs = slices.Clone(n.inputs), slices.Clone(n.outputs)
	for i, name := range n.inputs {
		switch {
		case name == "": // an optional input
		case i >= data:
			c.asFull(name)
		case c.emulate:
			n.inputs[i] = c.asRounded(name)
		default:
			n.inputs[i] = c.asHalf(name)
		}
	}
	var roundings []node
	for i, name := range n.outputs {
		c.tensors[name], n.outputs[i] = tensor{float: true, half: true}, name+halfSuffix
		if c.emulate {
			n.outputs[i] = name + "/exact"
			roundings = append(roundings, castNode(n.outputs[i], name+halfSuffix, typeFloat16))
		}
	}
	c.nodes = append(append(c.nodes, n), roundings...)
}

// asFull makes a tensor available under its original name and type.
func (c *converter) asFull(name string) {
	if t := c.tensors[name]; t.half && !t.cast {
		t.cast = true
		c.tensors[name], c.nodes = t, append(c.nodes, castNode(name+halfSuffix, name, typeFloat32))
	}
}

// asHalf returns the name of a tensor in FP16.
func (c *converter) asHalf(name string) string {
	if t := c.tensors[name]; !t.half && !t.cast {
		t.cast = true
		c.tensors[name], c.nodes = t, append(c.nodes, castNode(name, name+halfSuffix, typeFloat16))
	}
	return name + halfSuffix
}

// asRounded returns the name of a float32 tensor that has passed through FP16.
func (c *converter) asRounded(name string) string {
	half, rounded := c.asHalf(name), name+"/rounded"
	if t := c.tensors[name]; !t.rounded {
		t.rounded = true
		c.tensors[name], c.nodes = t, append(c.nodes, castNode(half, rounded, typeFloat32))
	}
	return rounded
}
