package command_test

import (
	"errors"
	"flag"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
	"testing"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	"gatehouse/store/audit"
	"gatehouse/store/command"
)

var released = flag.Bool("released", false, "write what this version knows: from now on it is what is installed")

// known returns everything that can be in the log, by the names that News uses.
func known() map[string]any {
	all := map[string]any{}
	for _, a := range audit.Actions() {
		all[string(a)] = a
	}
	var fields func(protoreflect.MessageDescriptor)
	fields = func(m protoreflect.MessageDescriptor) {
		if all[string(m.Name())] != nil {
			return
		}
		all[string(m.Name())] = string(m.Name())
		for i := range m.Fields().Len() {
			f := m.Fields().Get(i)
			name := fmt.Sprintf("%s.%s", m.Name(), f.Name())
			all[name] = name
			if f.Message() != nil && !f.IsMap() {
				fields(f.Message())
			}
		}
	}
	fields((&command.Command{}).ProtoReflect().Descriptor())
	for _, t := range types() {
		all[t.String()] = t
		if p := command.Empty(t); p != nil {
			fields(p.ProtoReflect().Descriptor())
		}
	}
	return all
}

// Anything that a released version does not know must be listed under a later one. Otherwise a node with that
// release would have to stop.
func TestNewsIsListed(t *testing.T) {
	now := known()
	if *released {
		text := strings.Join(slices.Sorted(maps.Keys(now)), "\n") + "\n"
		if err := os.WriteFile(fmt.Sprintf("testdata/known.v%d", command.Version), []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	for version := uint32(command.OldestServed); version <= command.Version; version++ {
		b, err := os.ReadFile(fmt.Sprintf("testdata/known.v%d", version))
		if errors.Is(err, os.ErrNotExist) && version == command.Version {
			break // it is not released yet
		}
		if err != nil {
			t.Fatal(err)
		}
		then := strings.Fields(string(b))
		for name, what := range now {
			if field, ok := what.(string); ok {
				if message, _, _ := strings.Cut(field, "."); !slices.Contains(then, message) {
					continue // its container is new
				}
			}
			switch since := command.Brought(what); {
			case !slices.Contains(then, name) && since <= version:
				t.Errorf("the release of version %d does not know %s: list it in since.go or command.proto, under a later one", version, name)
			case slices.Contains(then, name) && since > version:
				t.Errorf("the release of version %d knows %s, and it is listed as come with %d", version, name, since)
			}
		}
		for _, name := range then {
			if now[name] == nil {
				t.Errorf("%s is gone, and logs have it", name)
			}
		}
	}
	newest := uint32(0)
	for what, version := range command.News {
		if !slices.Contains(slices.Collect(maps.Values(now)), what) {
			t.Errorf("there is no %v", what)
		}
		newest = max(newest, version)
	}
	if newest > command.Version {
		t.Errorf("there is news of version %d, and this is version %d", newest, command.Version)
	}
}

// bring marks something as introduced by a version, until the test ends.
func bring(t *testing.T, what any, version uint32) {
	command.News[what] = version
	t.Cleanup(func() { delete(command.News, what) })
}

// Until their version is active, new types and actions are refused, and new fields are dropped at any depth.
func TestNewsWaits(t *testing.T) {
	const before = command.Version - 1
	for _, name := range []string{"Session.batch", "Consent.channel", "Event.facts", "Command.idempotency"} {
		bring(t, name, command.Version)
	}
	session := &command.Session{Id: "ses_1", Batch: true, Consent: &command.Consent{TextVersion: "1", Channel: "branch"}}
	c, err := command.New(command.Type_CREATE_SESSION, &command.CreateSession{Session: session})
	if err != nil {
		t.Fatal(err)
	}
	c.Id, c.Idempotency = "cmd_1", &command.Idempotency{Principal: "cli_1"}
	c.Events = []*command.Event{{Id: "evt_1", Action: string(audit.SessionCreate), Facts: map[string]string{"a": "b"}}}
	as := proto.CloneOf(c)

	if got, err := command.Downgrade(c, command.Version); err != nil || !proto.Equal(got, as) {
		t.Errorf("active: %v, %v", got, err)
	}
	want, err := command.New(command.Type_CREATE_SESSION,
		&command.CreateSession{Session: &command.Session{Id: "ses_1", Consent: &command.Consent{TextVersion: "1"}}})
	if err != nil {
		t.Fatal(err)
	}
	want.Id, want.Events = "cmd_1", []*command.Event{{Id: "evt_1", Action: string(audit.SessionCreate)}}
	if got, err := command.Downgrade(c, before); err != nil || !proto.Equal(got, want) {
		t.Errorf("not active yet: %v, %v", got, err)
	}
	if !proto.Equal(c, as) {
		t.Errorf("the caller's has become %v", c)
	}

	bring(t, audit.SessionCreate, command.Version)
	if got, err := command.Downgrade(c, before); !errors.Is(err, command.ErrNewer) {
		t.Errorf("a new action: %v, %v", got, err)
	}
	if _, err := command.Downgrade(c, command.Version); err != nil {
		t.Error(err)
	}
	if got, err := command.Downgrade(full(command.Type_ENTER_IDENTITY), before); !errors.Is(err, command.ErrNewer) {
		t.Errorf("a new type: %v, %v", got, err)
	}
}
