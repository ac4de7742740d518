package onnxwriter

import (
	"encoding/binary"
	"fmt"
	"math"

	"github.com/x448/float16"
)

// maxModelSize is protobuf's size limit. A larger model needs external data, which packs do not support.
const maxModelSize = math.MaxInt32

// Marshal returns the ONNX file. Its output is deterministic.
func (g *Graph) Marshal() ([]byte, error) {
	if err := g.validate(); err != nil {
		return nil, err
	}
	var m protoMessage // ModelProto
	m.writeInt(1, IRVersion)
	m.writeString(2, g.producer)
	m.writeMessage(7, g.marshalGraph)
	m.writeMessage(8, func(m *protoMessage) { // OperatorSetIdProto: "" is the default domain
		m.writeString(1, "")
		m.writeInt(2, Opset)
	})
	for _, kv := range g.metadata {
		m.writeMessage(14, func(m *protoMessage) { // StringStringEntryProto
			m.writeString(1, kv[0])
			m.writeString(2, kv[1])
		})
	}
	if g.err != nil {
		return nil, g.err
	}
	if len(m.b) > maxModelSize {
		return nil, fmt.Errorf("%w: %d bytes; an ONNX file is limited to 2 GiB", ErrInvalid, len(m.b))
	}
	return m.b, nil
}

// marshalGraph writes a GraphProto.
func (g *Graph) marshalGraph(m *protoMessage) {
	for _, n := range g.nodes {
		m.writeMessage(1, func(m *protoMessage) { g.marshalNode(m, n) })
	}
	m.writeString(2, g.name)
	for _, t := range g.tensors {
		m.writeMessage(5, t.marshal)
	}
	for _, v := range g.inputs {
		m.writeMessage(11, v.marshal)
	}
	for _, v := range g.outputs {
		m.writeMessage(12, v.marshal)
	}
}

// marshalNode writes a NodeProto. The node is named after its first output,
// which is unique, so that a profile of a run names it.
func (g *Graph) marshalNode(m *protoMessage, n node) {
	for _, s := range n.inputs {
		m.writeString(1, s)
	}
	for _, s := range n.outputs {
		m.writeString(2, s)
	}
	m.writeString(3, n.outputs[0])
	m.writeString(4, n.op)
	for _, a := range n.attrs {
		m.writeMessage(5, func(m *protoMessage) { // AttributeProto; 20 is its type
			m.writeString(1, a.Name)
			switch v := a.Value.(type) {
			case float32:
				m.writeFloat(2, v)
				m.writeInt(20, 1)
			case int64:
				m.writeInt(3, v)
				m.writeInt(20, 2)
			case string:
				m.writeString(4, v)
				m.writeInt(20, 3)
			case []int64:
				for _, i := range v {
					m.writeInt(8, i)
				}
				m.writeInt(20, 7)
			default:
				g.setError("%s: attribute %s has unsupported type %T; use int64, float32, string or []int64", n.op, a.Name, v)
			}
		})
	}
}

// marshal writes a TensorProto.
func (t tensor) marshal(m *protoMessage) {
	for _, d := range t.dims {
		m.writeInt(1, d)
	}
	m.writeInt(2, int64(t.typ))
	m.writeString(8, t.name)
	raw := make([]byte, 0, 4*len(t.floats)+8*len(t.ints))
	for _, f := range t.floats {
		if t.typ == Float16 {
			raw = binary.LittleEndian.AppendUint16(raw, float16.Fromfloat32(f).Bits())
		} else {
			raw = binary.LittleEndian.AppendUint32(raw, math.Float32bits(f))
		}
	}
	for _, i := range t.ints {
		raw = binary.LittleEndian.AppendUint64(raw, uint64(i))
	}
	m.writeBytes(9, append(raw, t.bytes...))
}

// marshal writes a ValueInfoProto: TypeProto, Tensor, TensorShapeProto.
func (v valueInfo) marshal(m *protoMessage) {
	m.writeString(1, v.name)
	m.writeMessage(2, func(m *protoMessage) {
		m.writeMessage(1, func(m *protoMessage) {
			m.writeInt(1, int64(v.typ))
			m.writeMessage(2, func(m *protoMessage) {
				for axis, d := range v.dims {
					m.writeMessage(1, func(m *protoMessage) {
						switch {
						case d >= 0:
							m.writeInt(1, d)
						case axis == 0:
							m.writeString(2, "batch")
						default:
							m.writeString(2, fmt.Sprintf("%s_%d", v.name, axis))
						}
					})
				}
			})
		})
	})
}

// protoMessage builds a protobuf message.
type protoMessage struct{ b []byte }

func (m *protoMessage) writeTag(field, wire int) {
	m.b = binary.AppendUvarint(m.b, uint64(field<<3|wire))
}

func (m *protoMessage) writeInt(field int, v int64) {
	m.writeTag(field, 0)
	m.b = binary.AppendUvarint(m.b, uint64(v))
}

func (m *protoMessage) writeFloat(field int, v float32) {
	m.writeTag(field, 5)
	m.b = binary.LittleEndian.AppendUint32(m.b, math.Float32bits(v))
}

func (m *protoMessage) writeBytes(field int, v []byte) {
	m.writeTag(field, 2)
	m.b = binary.AppendUvarint(m.b, uint64(len(v)))
	m.b = append(m.b, v...)
}

func (m *protoMessage) writeString(field int, v string) { m.writeBytes(field, []byte(v)) }

func (m *protoMessage) writeMessage(field int, write func(*protoMessage)) {
	var sub protoMessage
	write(&sub)
	m.writeBytes(field, sub.b)
}
