package unpack

import (
	"bytes"
	"crypto/sha256"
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
	"gatehouse/appliance/kyc/verification/records"
	"gatehouse/store/command"
	"gatehouse/store/id"
	"gatehouse/store/keys"
	"gatehouse/store/state"
)

// encoding is the form of a sealed value's plaintext.
type encoding int

const (
	asText encoding = iota
	asJSON
	asVector // float32, little-endian
)

// sealedField says how a field of bytes is decrypted and shown.
type sealedField struct {
	name     string
	place    keys.FieldLocation
	encoding encoding
	ofTenant bool // encrypted with the tenant's key, not the subject's
}

// sealedFieldOf describes a field of bytes in a message of a record. It returns false for those that are not written:
// hashes, blind indexes, wrapped keys and secrets. The places must match the packages that seal the fields.
func sealedFieldOf(r *record, message protoreflect.ProtoMessage, field string) (f sealedField, ok bool) {
	known := func(name string, e encoding, table, field, row string) (sealedField, bool) {
		return sealedField{name: name, place: records.Place(table, field, row), encoding: e, ofTenant: table == "users" || table == "policies"}, true
	}
	switch m := message.(type) {
	case *command.Subject:
		f, ok = known("reference", asText, "subjects", "reference", m.Id)
	case *command.Note:
		f, ok = known("note", asJSON, "subjects", "note", r.subject)
	case *command.Identity:
		f, ok = known("identity", asJSON, "identities", "sealed", r.object)
	case *command.Blocked:
		f, ok = known("reason", asText, "blocked", "reason", m.Id)
	case *command.Template:
		f, ok = known("vector", asVector, "templates", m.Model, r.object)
	case *command.Embedding:
		f, ok = known("vector", asVector, "templates", m.Model, r.object)
	case *command.Raised:
		f, ok = known("hit", asJSON, "raised", hitField(m.List, m.Entry), r.object)
	case *command.Policy:
		f, ok = known("document", asJSON, "policies", m.Kind, hex.EncodeToString(m.Sum))
	}
	if ok {
		return f, field == "sealed"
	}
	switch name := string(message.ProtoReflect().Descriptor().Name()) + "." + field; name {
	case "Session.metadata", "Session.expected":
		return known(field, asJSON, "sessions", field, r.object)
	case "Subject.due":
		return known(field, asJSON, "subjects", field, r.subject)
	case "Evidence.about":
		return known(field, asJSON, "sessions", "attachment", message.(*command.Evidence).Id)
	case "Challenge.tries":
		return known(field, asJSON, "sessions", "challenge_tries", r.object)
	case "Result.summary", "Result.detail":
		return known(field, asJSON, "results", field, r.object)
	case "Step.note":
		if message.(*command.Step).Action == state.StepIdentify {
			return known("identity", asJSON, "cases", "identity", r.object)
		}
		return known(field, asText, "cases", "note", r.object)
	case "Step.diligence", "ScreeningRecord.note":
		return known(field, asText, "screening_history", "note", r.object)
	case "ScreeningRecord.hit":
		m := message.(*command.ScreeningRecord)
		return known(field, asJSON, "raised", hitField(m.List, m.Entry), r.object)
	case "Hold.reason":
		m := message.(*command.Hold)
		if id.Check(id.Session, m.Object) == nil {
			return known(field, asText, "holds", "reason", m.Object)
		}
		return known(field, asText, "holds", "reason", m.Subject)
	case "User.names":
		return known(field, asJSON, "users", "names", message.(*command.User).Id)
	}
	return f, false
}

// maxPlaceField is the longest field of a keys.FieldLocation.
const maxPlaceField = 128

// hitField returns the field to which a screening hit is bound.
func hitField(list, entry string) string {
	field := list + " " + entry
	if len(field) > maxPlaceField {
		return fmt.Sprintf("%x", sha256.Sum256([]byte(field)))
	}
	return field
}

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
			if sealed, ok := sealedFieldOf(x.record, m.Interface(), name); ok {
				x.addSealed(out, sealed, v.Bytes())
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

func (x *renderer) addSealed(out map[string]any, f sealedField, sealed []byte) {
	open := x.tenant.Open
	if !f.ofTenant {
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
