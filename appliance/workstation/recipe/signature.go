package recipe

import (
	"bytes"
	"errors"
	"slices"

	"google.golang.org/protobuf/encoding/protowire"
)

// Field numbers and enumeration values of onnx.proto.
const (
	modelGraph                                         = 7
	graphNode                                          = 1
	nodeInput, nodeOutput, nodeOperator, nodeAttribute = 1, 2, 4, 5
	attributeName, attributeInteger, attributeType     = 1, 3, 20
	graphInitializer, graphInput, graphOutput          = 5, 11, 12
	tensorName, tensorDataLocation                     = 8, 14
	valueName, valueType                               = 1, 2
	typeTensor, tensorElement, tensorShape             = 1, 1, 2
	shapeDimension, dimensionValue                     = 1, 1

	elementFloat32, elementUint8, elementFloat16 = 1, 2, 10
	locationExternal, typeInteger                = 1, 2
)

var errNotONNX = errors.New("the file is not an ONNX model, or is cut off; export the model to ONNX, or copy it again")

// signature holds the inputs and outputs that an ONNX model declares.
type signature struct{ inputs, outputs []tensorInfo }

// tensorInfo describes an input or output. A dynamic axis has the size 0.
type tensorInfo struct {
	name    string
	element int
	shape   []int
}

// readSignature reads a model's declarations. It does not ask ONNX Runtime, which would look for external
// weights in the working directory and so accept a model that no node can load.
func readSignature(model []byte) (signature, error) {
	if bytes.HasPrefix(model, []byte("version https://git-lfs")) {
		return signature{}, errors.New("the file is a Git LFS pointer, not the model; run 'git lfs pull'")
	}
	var (
		r          wireReader
		s          signature
		constants  = map[string]bool{}
		isExternal bool
	)
	r.walk(r.field(model, modelGraph), func(number protowire.Number, value []byte) {
		switch number {
		case graphInitializer:
			constants[string(r.field(value, tensorName))] = true
			isExternal = isExternal || r.integer(value, tensorDataLocation) == locationExternal
		case graphInput:
			s.inputs = append(s.inputs, r.tensorInfo(value))
		case graphOutput:
			s.outputs = append(s.outputs, r.tensorInfo(value))
		}
	})
	// Old exporters also list the weights as inputs.
	s.inputs = slices.DeleteFunc(s.inputs, func(t tensorInfo) bool { return constants[t.name] })
	switch {
	case r.isMalformed || len(s.inputs) == 0 || len(s.outputs) == 0:
		return signature{}, errNotONNX
	case isExternal:
		return signature{}, errors.New("the model keeps its weights in a separate file; save it as one ONNX file")
	}
	return s, nil
}

// wireReader reads protobuf messages, and remembers whether any was malformed.
type wireReader struct{ isMalformed bool }

// walk calls visit with each field of a message: the contents if it is length-delimited, or else its encoding.
func (r *wireReader) walk(message []byte, visit func(protowire.Number, []byte)) {
	for len(message) > 0 {
		number, kind, size := protowire.ConsumeField(message)
		if size < 0 {
			r.isMalformed = true
			return
		}
		_, _, tagSize := protowire.ConsumeTag(message)
		value := message[tagSize:size]
		if kind == protowire.BytesType {
			value, _ = protowire.ConsumeBytes(value)
		}
		visit(number, value)
		message = message[size:]
	}
}

func (r *wireReader) field(message []byte, wanted protowire.Number) (found []byte) {
	r.walk(message, func(number protowire.Number, value []byte) {
		if number == wanted {
			found = value
		}
	})
	return found
}

func (r *wireReader) integer(message []byte, wanted protowire.Number) int {
	v, _ := protowire.ConsumeVarint(r.field(message, wanted)) // an absent field is 0
	return int(v)
}

func (r *wireReader) tensorInfo(value []byte) tensorInfo {
	tensor := r.field(r.field(value, valueType), typeTensor)
	t := tensorInfo{name: string(r.field(value, valueName)), element: r.integer(tensor, tensorElement)}
	r.walk(r.field(tensor, tensorShape), func(number protowire.Number, axis []byte) {
		if number == shapeDimension {
			t.shape = append(t.shape, max(0, r.integer(axis, dimensionValue)))
		}
	})
	return t
}
