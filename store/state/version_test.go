package state_test

import (
	"errors"
	"testing"

	"github.com/stretchr/testify/assert"
	"google.golang.org/protobuf/proto"

	"gatehouse/store/audit"
	"gatehouse/store/command"
	"gatehouse/store/state"
)

func (w *world) version() (n uint64) {
	w.t.Helper()
	w.view(func(v *state.View) { n = v.Version() })
	return n
}

// A cluster uses the commands of its active version, and no newer ones.
func TestCommandsOfTheNextVersion(t *testing.T) {
	for version, want := range map[uint32]uint64{0: 1, 1: 1, 2: 2} {
		if w := foundedAt(t, version); w.version() != want {
			t.Errorf("founded with version %d: %d is active", version, w.version())
		}
	}
	w := founded(t)
	w.collected("ses_1")
	w.ok(w.submit("ses_1"))
	next := func() []*command.Command {
		return []*command.Command{w.authority("cert", "key"), w.ring(1, "a", ""), w.join("", member("nod_a")), w.invite("inv_b", 1e9, ""),
			w.change(&command.ChangeMember{Node: "nod_a", Draining: proto.Bool(true)}), w.join("inv_b", member("nod_b")),
			w.removeMember("nod_b"), w.reassign("ses_1", 1, "nod_b")}
	}
	seen := map[command.Type]bool{}
	for _, c := range next() {
		log := audit.System
		if c.Tenant != "" {
			log = c.Tenant
		}
		refusedWith(t, w, c, state.VersionUnsupported, log)
		seen[c.Type] = true
	}
	for typ := range command.Type_name {
		if typ := command.Type(typ); command.MinVersion(typ) == 2 && !seen[typ] {
			t.Errorf("%v was not tried", typ)
		}
	}
	w.ok(w.finalise(2))
	if w.version() != 2 {
		t.Errorf("version %d is active", w.version())
	}
	for _, c := range next() {
		w.ok(c)
	}
	// it never goes back
	a := w.do(w.finalise(1))
	assert.Equal(t, string(state.VersionUnsupported), a.Refusal, "Refusal")
	w.clean()
}

// A type of version 3 is refused in a cluster that uses version 2.
func TestCommandsOfVersion3(t *testing.T) {
	w := clustered(t)
	w.ok(w.authority("cert", "key"))
	tried := map[command.Type]bool{command.Type_START_EPOCH: true} // which raises the version: see audit_epoch_test.go
	for _, c := range []*command.Command{w.rotate("cert", step{next: "next"})} {
		refusedWith(t, w, c, state.VersionUnsupported, audit.System)
		tried[c.Type] = true
	}
	for typ := range command.Type_name {
		if typ := command.Type(typ); command.MinVersion(typ) == 3 && !tried[typ] {
			t.Errorf("%v was not tried", typ)
		}
	}
	for _, node := range []string{"nod_a", "nod_b"} {
		w.ok(w.change(&command.ChangeMember{Node: node, Commands: proto.Uint32(3)}))
	}
	w.ok(w.finalise(3))
	w.ok(w.rotate("cert", step{next: "next"}))
	w.clean()
}

// Each type is refused until its version is active.
func TestCommandsOfLaterVersions(t *testing.T) {
	for active := uint32(1); active < command.Version; active++ {
		w := foundedAt(t, active)
		for n := range command.Type_name {
			typ, tenant := command.Type(n), "ten_a"
			if command.MinVersion(typ) <= active || typ == command.Type_START_EPOCH { // which raises the version
				continue
			}
			if command.IsClusterWide(typ) {
				tenant = ""
			}
			if a := w.do(w.command(typ, tenant, nil)); a.Refusal != string(state.VersionUnsupported) {
				t.Errorf("%v, version %d is active: %v", typ, active, a)
			}
		}
	}
}

// A version is not activated while a member does not know it. One that only this build does not know stops
// it.
func TestFinaliseAsksTheMembers(t *testing.T) {
	tomorrow := command.Version + uint32(1)
	w := clustered(t)
	unsupported := func(what string) {
		t.Helper()
		a := w.do(w.finalise(tomorrow))
		assert.Equal(t, string(state.VersionUnsupported), a.Refusal, "%s: Refusal", what)
	}
	knows := func(node string) *command.Command {
		return w.change(&command.ChangeMember{Node: node, Commands: &tomorrow})
	}
	unsupported("nobody knows it")
	w.ok(knows("nod_a"))
	unsupported("one knows it")
	w.ok(w.finalise(2)) // all know it
	w.ok(knows("nod_b"))
	w.ok(w.removeMember("nod_a"))
	if _, err := w.s.Apply([]state.Entry{w.entry(w.finalise(tomorrow))}); !errors.Is(err, command.ErrUnknown) {
		t.Errorf("all know it but this program: %v", err)
	}
}

func TestAFoundingOfAVersionThatIsNotKnown(t *testing.T) {
	w := empty(t)
	c := w.command(command.Type_FOUND, "", &command.Found{Cluster: "clu_a", Node: "nod_a", SetupCode: hash("code"), Version: command.Version + 1})
	_, err := w.s.Apply([]state.Entry{w.entry(c)})
	assert.ErrorIs(t, err, command.ErrUnknown)
}

func TestActiveVersionFollowsTheState(t *testing.T) {
	w := foundedAt(t, 4)
	expect := func(want uint64) {
		t.Helper()
		if got, err := w.s.ActiveVersion(); got != want || err != nil {
			t.Errorf("version %d, %v; want %d", got, err, want)
		}
	}
	expect(4)
	old, _ := copied(t, w.s)
	w.ok(w.command(command.Type_FINALISE, "", &command.Finalise{Version: 5}))
	expect(5)
	must(t, w.s.Replace(old))
	expect(4)
	w.ok(w.command(command.Type_RECORD, "ten_a", nil))
	must(t, w.s.Close())
	if _, err := w.s.ActiveVersion(); !errors.Is(err, state.ErrClosed) {
		t.Errorf("after Close: %v", err)
	}
}
