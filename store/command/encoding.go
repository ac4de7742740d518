// Package command defines the commands that change the replicated state: one envelope, numbered types, and
// the rows that they carry. The Go code is generated from command.proto.
//
// The package only handles encoding and limits. It must never read a clock, a random source or the state: the
// proposer fills in everything that is not a function of the state.
package command

import (
	"errors"
	"fmt"
	"sync"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"

	"gatehouse/store/audit"
)

// MaxSize is the size limit of an encoded command. Raft entries are kept in memory and sent in batches of 64,
// so they must be small.
const MaxSize = 256 << 10

// MaxEvents is the maximum number of audit events in a command. A verification produces about ten.
const MaxEvents = 32

var (
	// ErrTooLarge means that a command exceeds a limit and is not proposed.
	ErrTooLarge = errors.New("command too large")
	// ErrUnknown means that a newer release wrote the entry, with an unknown type or version. The node must
	// stop, because skipping the entry would fork the state.
	ErrUnknown = errors.New("unknown command")
	// ErrCorrupt means that a log entry cannot be decoded. The node must stop.
	ErrCorrupt = errors.New("corrupt command")
)

// New returns a command of type t with the given payload.
func New(t Type, payload proto.Message) (*Command, error) {
	c := &Command{Version: MinVersion(t), Type: t}
	if payload != nil {
		b, err := proto.MarshalOptions{Deterministic: true}.Marshal(payload)
		if err != nil {
			return nil, err
		}
		c.Payload = b
	}
	return c, nil
}

// Encode returns the bytes of the Raft entry for c. Errors: ErrTooLarge, ErrUnknown.
func Encode(c *Command) ([]byte, error) {
	if len(c.Events) > MaxEvents {
		return nil, fmt.Errorf("%w: %d events, the limit is %d", ErrTooLarge, len(c.Events), MaxEvents)
	}
	for _, e := range c.Events {
		// Every node would assume that an unknown action comes from a newer release, and stop.
		if !audit.Action(e.Action).Valid() {
			return nil, fmt.Errorf("%w: action %.40q", ErrUnknown, e.Action)
		}
	}
	b, err := proto.MarshalOptions{Deterministic: true}.Marshal(c)
	if err != nil {
		return nil, err
	}
	if len(b) > MaxSize {
		return nil, fmt.Errorf("%w: %d bytes, the limit is %d", ErrTooLarge, len(b), MaxSize)
	}
	return b, nil
}

// Decode parses an entry and its payload. Errors: ErrUnknown, ErrCorrupt.
func Decode(b []byte) (*Command, proto.Message, error) {
	if len(b) > MaxSize {
		return nil, nil, fmt.Errorf("%w: %d bytes", ErrCorrupt, len(b))
	}
	c := &Command{}
	if err := proto.Unmarshal(b, c); err != nil {
		return nil, nil, fmt.Errorf("%w: %v", ErrCorrupt, err)
	}
	if c.Version == 0 || c.Version > Version {
		return nil, nil, fmt.Errorf("%w: envelope version %d is not supported (this release supports up to %d)", ErrUnknown, c.Version, Version)
	}
	payload := newPayload(c.Type)
	if payload == nil {
		return nil, nil, fmt.Errorf("%w: type %d; a newer release of gatehouse wrote it", ErrUnknown, c.Type)
	}
	if len(c.Events) > MaxEvents {
		return nil, nil, fmt.Errorf("%w: %d events", ErrCorrupt, len(c.Events))
	}
	if err := proto.Unmarshal(c.Payload, payload); err != nil {
		return nil, nil, fmt.Errorf("%w: %v: %v", ErrCorrupt, c.Type, err)
	}
	if hasUnknownFields(c.ProtoReflect()) || hasUnknownFields(payload.ProtoReflect()) {
		return nil, nil, fmt.Errorf("%w: %v has a field that a newer release of gatehouse wrote", ErrUnknown, c.Type)
	}
	return c, payload, nil
}

// PayloadOf returns the payload of a command that the state has stored. Errors: ErrUnknown, ErrCorrupt.
func PayloadOf(c *Command) (proto.Message, error) {
	payload := newPayload(c.GetType())
	if payload == nil {
		return nil, fmt.Errorf("%w: type %d", ErrUnknown, c.GetType())
	}
	if err := proto.Unmarshal(c.Payload, payload); err != nil {
		return nil, fmt.Errorf("%w: %v: %v", ErrCorrupt, c.Type, err)
	}
	return payload, nil
}

// hasUnknownFields reports whether m or a nested message has a field that this release does not know.
// Ignoring such a field would fork the state.
func hasUnknownFields(m protoreflect.Message) (found bool) {
	walkMessages(m, func(m protoreflect.Message) { found = found || len(m.GetUnknown()) > 0 })
	return found
}

// typeInfo holds the properties of a command type.
type typeInfo struct {
	since   uint32 // version that introduced the type
	payload protoreflect.MessageType
	cluster bool // logged in the system log; has no tenant
}

// typeInfos returns the properties of each Type, as declared in command.proto.
var typeInfos = sync.OnceValue(func() map[Type]typeInfo {
	all := map[Type]typeInfo{}
	types := Type_NONE.Descriptor().Values()
	for i := 1; i < types.Len(); i++ { // skip NONE
		t := types.Get(i)
		name := protoreflect.Name(proto.GetExtension(t.Options(), E_Payload).(string))
		payload, err := protoregistry.GlobalTypes.FindMessageByName(t.ParentFile().Package().Append(name))
		if err != nil {
			panic(fmt.Sprintf("command.proto: cannot find payload type %q of %s: %v", name, t.Name(), err))
		}
		all[Type(t.Number())] = typeInfo{proto.GetExtension(t.Options(), E_Since).(uint32), payload, proto.GetExtension(t.Options(), E_Cluster).(bool)}
	}
	return all
})

// newPayload returns an empty payload for t, or nil if the type is unknown.
func newPayload(t Type) proto.Message {
	k, known := typeInfos()[t]
	if !known {
		return nil
	}
	return k.payload.New().Interface()
}

// IsClusterWide reports whether commands of type t belong to the cluster's own log rather than to a tenant.
func IsClusterWide(t Type) bool { return typeInfos()[t].cluster }

// NewLocation returns the stored form of l, which is nil if l is empty.
func NewLocation(l audit.Location) *Location {
	if l == (audit.Location{}) {
		return nil
	}
	return &Location{Node: l.Node, Zone: l.Zone, Site: l.Site, Country: l.Country}
}

// Value returns l as a comparable value, which is empty if l is nil.
func (l *Location) Value() audit.Location {
	return audit.Location{Node: l.GetNode(), Zone: l.GetZone(), Site: l.GetSite(), Country: l.GetCountry()}
}
