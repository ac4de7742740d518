package unpack

import (
	"bytes"
	"encoding/binary"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"math"
	"strings"
	"time"

	"google.golang.org/protobuf/reflect/protoreflect"

	"gatehouse/appliance/base/proposal"
	"gatehouse/store/keys"
)

// renderer turns the messages of one record into JSON values. It goes by their descriptors, so that it also covers the
// fields that later releases add.
type renderer struct {
	*unpacker
	record *record
	key    *keys.Subject // nil if the subject is erased
	err    error
}

func (u *unpacker) render(r *record) (map[string]any, error) {
	key, err := u.subjectKey(r.subject)
	if err != nil {
		return nil, err
	}
	x := &renderer{unpacker: u, record: r, key: key}
	fields := x.message(r.message.ProtoReflect())
	maps.Copy(fields, r.extra)
	return fields, x.err
}

// earliestTime tells a time from a duration, whose fields also end in _ns and are far shorter. It is at the end of 1984.
const earliestTime = 15 * 365 * 24 * time.Hour

func (x *renderer) message(m protoreflect.Message) map[string]any {
	out := map[string]any{}
	m.Range(func(f protoreflect.FieldDescriptor, v protoreflect.Value) bool {
		name := string(f.Name())
		switch stem, isNs := strings.CutSuffix(name, "_ns"); {
		case f.Kind() == protoreflect.BytesKind:
			switch field := declareField(x.record, m.Interface(), name); field.treatment {
			case inHex:
				out[name] = hex.EncodeToString(v.Bytes())
			case sealedBySubject, sealedByTenant:
				x.addSealed(out, field, v.Bytes())
			}
		case f.IsMap():
			entries := map[string]any{}
			v.Map().Range(func(k protoreflect.MapKey, v protoreflect.Value) bool {
				entries[k.String()] = x.value(f.MapValue(), v)
				return true
			})
			out[name] = entries
		case f.IsList():
			all := make([]any, v.List().Len())
			for i := range all {
				all[i] = x.value(f, v.List().Get(i))
			}
			out[name] = all
		case isNs && f.Kind() == protoreflect.Int64Kind && v.Int() >= int64(earliestTime):
			out[stem] = time.Unix(0, v.Int()).UTC()
		default:
			out[name] = x.value(f, v)
		}
		return true
	})
	return out
}

func (x *renderer) value(f protoreflect.FieldDescriptor, v protoreflect.Value) any {
	if f.Message() != nil {
		return x.message(v.Message())
	}
	return v.Interface()
}

func (x *renderer) addSealed(out map[string]any, f bytesField, sealed []byte) {
	open := x.tenant.Open
	if f.treatment == sealedBySubject {
		if x.key == nil { // an erasure had not reached it yet
			return
		}
		if open = x.key.Open; f.encoding == asJSON {
			open = func(at keys.FieldLocation, sealed []byte) ([]byte, error) {
				return proposal.OpenCompact(x.key, at, sealed)
			}
		}
	}
	plain, err := open(f.place, sealed)
	if err != nil {
		x.err = errors.Join(x.err, x.reportUnreadable(x.record.file, fmt.Errorf("%s: %w", f.name, err)))
		return
	}
	out[f.name] = decode(plain, f.encoding)
}

func decode(plain []byte, e encoding) any {
	switch {
	case e == asJSON && json.Valid(plain):
		return json.RawMessage(bytes.ToValidUTF8(plain, []byte("\ufffd")))
	case e == asVector:
		vector := make([]any, len(plain)/4)
		for i := range vector {
			if v := math.Float32frombits(binary.LittleEndian.Uint32(plain[4*i:])); v-v == 0 { // JSON has only finite numbers
				vector[i] = v
			}
		}
		return vector
	}
	return string(plain)
}
