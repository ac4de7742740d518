package command

import (
	"fmt"
	"sync"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"
)

// kind is what holds for all commands of a type.
type kind struct {
	since   uint32 // the version that brought it
	payload protoreflect.MessageType
	cluster bool // it is of the cluster's own log, and of no tenant
}

// kinds of commands, as Type in command.proto lists them.
var kinds = sync.OnceValue(func() map[Type]kind {
	all := map[Type]kind{}
	types := Type_NONE.Descriptor().Values()
	for i := 1; i < types.Len(); i++ { // without NONE
		t := types.Get(i)
		name := protoreflect.Name(proto.GetExtension(t.Options(), E_Payload).(string))
		payload, err := protoregistry.GlobalTypes.FindMessageByName(t.ParentFile().Package().Append(name))
		if err != nil {
			panic(fmt.Sprintf("command.proto: the payload %q of %s: %v", name, t.Name(), err))
		}
		all[Type(t.Number())] = kind{proto.GetExtension(t.Options(), E_Since).(uint32), payload, proto.GetExtension(t.Options(), E_Cluster).(bool)}
	}
	return all
})

// empty payload of a type; nil where the type is unknown.
func empty(t Type) proto.Message {
	k, known := kinds()[t]
	if !known {
		return nil
	}
	return k.payload.New().Interface()
}

// OfCluster says whether a type is of the cluster's own log, and of no tenant.
func OfCluster(t Type) bool { return kinds()[t].cluster }
