package recipe

import (
	"slices"

	"google.golang.org/protobuf/encoding/protowire"

	"gatehouse/engine/pack"
)

// castToFloat32 wraps a model's input and the outputs in use in casts, unless they are float32 already, and gives m the
// names of the casts. The engine then needs to know only one type, on every device.
func castToFloat32(model []byte, m *pack.Model) (_ []byte, changed bool) {
	var r wireReader
	var before, graph, after []byte
	for rest := r.field(model, modelGraph); len(rest) > 0; {
		number, _, size := protowire.ConsumeField(rest) // readSignature has checked the encoding
		field := rest[:size]
		if rest = rest[size:]; number == graphInput || number == graphOutput {
			value := r.field(field, number)
			t := r.tensorInfo(value)
			outer, output := t.name+"/float32", slices.Index(m.Outputs, t.name)
			switch {
			case t.element == elementFloat32:
			case number == graphInput && t.name == m.Input.Name:
				before, m.Input.Name, field = castNode(outer, t.name, t.element), outer, r.asFloat32(number, value, outer)
			case number == graphOutput && output >= 0:
				after, m.Outputs[output], field = append(after, castNode(t.name, outer, elementFloat32)...), outer, r.asFloat32(number, value, outer)
			}
		}
		graph = append(graph, field...)
	}
	if before == nil && after == nil {
		return model, false
	}
	var out []byte
	for len(model) > 0 {
		number, _, size := protowire.ConsumeField(model)
		if number != modelGraph {
			out = append(out, model[:size]...)
		}
		model = model[size:]
	}
	return append(out, bytesField(modelGraph, before, graph, after)...), true
}

// asFloat32 returns the declaration of an input or output under another name, with the same shape, as float32.
func (r *wireReader) asFloat32(number protowire.Number, value []byte, name string) []byte {
	tensor := integerField(tensorElement, elementFloat32)
	if shape := r.field(r.field(r.field(value, valueType), typeTensor), tensorShape); shape != nil {
		tensor = append(tensor, bytesField(tensorShape, shape)...)
	}
	return bytesField(number, bytesField(valueName, []byte(name)), bytesField(valueType, bytesField(typeTensor, tensor)))
}

func castNode(from, to string, element int) []byte {
	attribute := bytesField(nodeAttribute,
		bytesField(attributeName, []byte("to")), integerField(attributeInteger, element), integerField(attributeType, typeInteger))
	return bytesField(graphNode, bytesField(nodeInput, []byte(from)), bytesField(nodeOutput, []byte(to)), bytesField(nodeOperator, []byte("Cast")), attribute)
}

func bytesField(number protowire.Number, parts ...[]byte) []byte {
	return protowire.AppendBytes(protowire.AppendTag(nil, number, protowire.BytesType), slices.Concat(parts...))
}

func integerField(number protowire.Number, v int) []byte {
	return protowire.AppendVarint(protowire.AppendTag(nil, number, protowire.VarintType), uint64(v))
}
