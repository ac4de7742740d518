package rewrite

import (
	"cmp"
	"encoding/binary"
	"fmt"
	"math"
	"slices"

	"google.golang.org/protobuf/encoding/protowire"
)

// Field numbers and enumerations of onnx.proto.
const (
	modelGraph, modelOpset, opsetDomain, opsetVersion            = 7, 8, 1, 2
	graphValue                                                   = 13
	graphNode, graphInitializer, graphInput, graphOutput         = 1, 5, 11, 12
	nodeInput, nodeOutput, nodeOp, nodeAttribute, nodeDomain     = 1, 2, 4, 5, 7
	attrName, attrFloat, attrInt, attrTensor, attrInts, attrType = 1, 2, 3, 5, 8, 20
	attrString, attrGraph, attrGraphs                            = 4, 6, 11
	tensorDims, tensorType, tensorName, tensorRaw                = 1, 2, 8, 9
	valueName, valueType, typeTensor, typeElement                = 1, 2, 1, 1

	attrTypeInt, attrTypeTensor, attrTypeInts = 2, 4, 7
	typeFloat32, typeInt64, typeFloat16       = 1, 7, 10
)

// field is one field of a protobuf message.
type field struct {
	number protowire.Number
	raw    []byte // with its tag
	bytes  []byte // the value of a length-delimited field
	scalar uint64 // the value of a varint or fixed32 field
}

// message is a protobuf message whose fields refer to the bytes that it was parsed from.
type message []field

func parse(b []byte) (m message, err error) {
	for len(b) > 0 {
		number, kind, n := protowire.ConsumeField(b)
		if n < 0 {
			return nil, fmt.Errorf("not an ONNX model: %w", protowire.ParseError(n))
		}
		f := field{number: number, raw: b[:n]}
		_, _, tag := protowire.ConsumeTag(b)
		switch kind {
		case protowire.BytesType:
			f.bytes, _ = protowire.ConsumeBytes(b[tag:])
		case protowire.VarintType:
			f.scalar, _ = protowire.ConsumeVarint(b[tag:])
		case protowire.Fixed32Type:
			f.scalar = uint64(binary.LittleEndian.Uint32(b[tag:]))
		}
		m, b = append(m, f), b[n:]
	}
	return m, nil
}

// get returns the field of a number, or a zero field.
func (m message) get(number protowire.Number) field {
	for _, f := range m {
		if f.number == number {
			return f
		}
	}
	return field{}
}

func (m message) without(number protowire.Number) message {
	return slices.DeleteFunc(slices.Clone(m), func(f field) bool { return f.number == number })
}

func (m message) appendTo(b []byte) []byte {
	for _, f := range m {
		b = append(b, f.raw...)
	}
	return b
}

func bytesField(number protowire.Number, v []byte) field {
	return field{number: number, raw: appendBytes(nil, number, v), bytes: v}
}

func (f field) text() string { return string(f.bytes) }

// message returns the field's value as a message. A damaged one counts as empty: it is copied unchanged, and the
// runtime rejects it.
func (f field) message() message {
	m, _ := parse(f.bytes)
	return m
}

func appendBytes(b []byte, number protowire.Number, v []byte) []byte {
	return protowire.AppendBytes(protowire.AppendTag(b, number, protowire.BytesType), v)
}

func appendInt(b []byte, number protowire.Number, v uint64) []byte {
	return protowire.AppendVarint(protowire.AppendTag(b, number, protowire.VarintType), v)
}

// node is an operator of a graph.
type node struct {
	op              string
	inputs, outputs []string
	rest            message // name, attributes and domain
}

func parseNode(b []byte) (n node, err error) {
	m, err := parse(b)
	for _, f := range m {
		switch f.number {
		case nodeInput:
			n.inputs = append(n.inputs, f.text())
		case nodeOutput:
			n.outputs = append(n.outputs, f.text())
		case nodeOp:
			n.op = f.text()
		default:
			n.rest = append(n.rest, f)
		}
	}
	return n, err
}

func (n node) marshal() []byte {
	b := appendBytes(nil, nodeOp, []byte(n.op))
	for _, name := range n.inputs {
		b = appendBytes(b, nodeInput, []byte(name))
	}
	for _, name := range n.outputs {
		b = appendBytes(b, nodeOutput, []byte(name))
	}
	return n.rest.appendTo(b)
}

func op(name string, inputs ...string) node { return node{op: name, inputs: inputs} }

// is reports whether the node is one of these standard operators, with an input and an output.
func (n node) is(ops ...string) bool {
	return len(n.inputs) > 0 && len(n.outputs) > 0 && slices.Contains(ops, n.standardOp())
}

func (n node) rename(tensors map[string]string) {
	for _, names := range [][]string{n.inputs, n.outputs} {
		for i, name := range names {
			names[i] = cmp.Or(tensors[name], name)
		}
	}
}

func isStandard(domain string) bool { return domain == "" || domain == "ai.onnx" }

// standardOp returns the operator's name, or "" if it belongs to another domain than ONNX's own.
func (n node) standardOp() string {
	if !isStandard(n.rest.get(nodeDomain).text()) {
		return ""
	}
	return n.op
}

// attribute returns the attribute of a name, or nil.
func (n node) attribute(name string) message {
	for _, f := range n.rest {
		if a := f.message(); f.number == nodeAttribute && a.get(attrName).text() == name {
			return a
		}
	}
	return nil
}

// ints returns an attribute that is a list of integers, or otherwise if the node has none.
func (n node) ints(name string, otherwise ...int64) (values []int64) {
	for _, f := range n.attribute(name) {
		if f.number != attrInts {
			continue
		}
		if f.bytes == nil {
			values = append(values, int64(f.scalar))
		}
		for v, size := protowire.ConsumeVarint(f.bytes); size > 0; v, size = protowire.ConsumeVarint(f.bytes) { // packed
			values, f.bytes = append(values, int64(v)), f.bytes[size:]
		}
	}
	if values == nil {
		return otherwise
	}
	return values
}

func (n node) hasSubgraph() bool {
	for _, f := range n.rest {
		if a := f.message(); f.number == nodeAttribute && (a.get(attrGraph).raw != nil || a.get(attrGraphs).raw != nil) {
			return true
		}
	}
	return false
}

func (n node) without(attribute string) node {
	n.rest = slices.DeleteFunc(slices.Clone(n.rest), func(f field) bool {
		return f.number == nodeAttribute && f.message().get(attrName).text() == attribute
	})
	return n
}

// with returns the node with an attribute set. value holds the attribute's encoded fields.
func (n node) with(attribute string, kind uint64, value []byte) node {
	a := appendInt(appendBytes(value, attrName, []byte(attribute)), attrType, kind)
	n.rest = append(n.without(attribute).rest, bytesField(nodeAttribute, a))
	return n
}

func (n node) withInt(attribute string, v uint64) node {
	return n.with(attribute, attrTypeInt, appendInt(nil, attrInt, v))
}

func (n node) withInts(attribute string, values ...int64) node {
	var b []byte
	for _, v := range values {
		b = appendInt(b, attrInts, uint64(v))
	}
	return n.with(attribute, attrTypeInts, b)
}

func castNode(from, to string, elementType uint64) node {
	return node{op: "Cast", inputs: []string{from}, outputs: []string{to}}.withInt("to", elementType)
}

// vectorNode returns a constant of one dimension.
func vectorNode(name string, elementType uint64, length int, raw []byte) node {
	t := appendBytes(appendInt(appendInt(nil, tensorDims, uint64(length)), tensorType, elementType), tensorRaw, raw)
	return node{op: "Constant", outputs: []string{name}}.with("value", attrTypeTensor, appendBytes(nil, attrTensor, t))
}

func floatNode(name string, v float32) node {
	return vectorNode(name, typeFloat32, 1, binary.LittleEndian.AppendUint32(nil, math.Float32bits(v)))
}

func intsNode(name string, values []int64) node {
	var raw []byte
	for _, v := range values {
		raw = binary.LittleEndian.AppendUint64(raw, uint64(v))
	}
	return vectorNode(name, typeInt64, len(values), raw)
}
