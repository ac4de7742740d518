package state_test

import (
	"fmt"
	"testing"

	"gatehouse/store/command"
	"gatehouse/store/state"
)

func (g *generator) standbyMove() {
	id := oneOf(g, "nod_s1", "nod_s2", "")
	switch g.r.IntN(4) {
	case 0:
		g.step(g.command(command.Type_REMOVE_STANDBY, "", &command.RemoveStandby{Id: id, Promoted: g.r.IntN(2) == 0, LastReportNs: start}))
	case 1:
		g.step(g.command(command.Type_FENCE, "", &command.Fence{Epoch: uint64(g.r.IntN(4)), Note: []byte(oneOf(g, "", "signed"))}))
	default:
		g.step(g.command(command.Type_NOTE_STANDBY, "", &command.NoteStandby{Id: id, Name: g.name("site"), WipedUntil: uint64(g.r.IntN(200))}))
	}
}

func TestStandbyRecords(t *testing.T) {
	w := foundedAt(t, command.Version)
	note := func(id string, wiped uint64) *command.Command {
		return w.command(command.Type_NOTE_STANDBY, "", &command.NoteStandby{Id: id, WipedUntil: wiped})
	}
	remove := func(id string, promoted bool) *command.Command {
		return w.command(command.Type_REMOVE_STANDBY, "", &command.RemoveStandby{Id: id, Promoted: promoted})
	}
	standbys := func() (all []*command.Standby) {
		must(t, w.s.View(func(v *state.View) (err error) { all, err = v.Standbys(); return err }))
		return all
	}
	w.ok(note("nod_s", 1))
	w.ok(note("nod_s", 0)) // a late report takes nothing back
	w.ok(remove("nod_s", false))
	if all := standbys(); len(all) != 1 || all[0].WipedUntil != 1 || all[0].RemovedNs == 0 {
		t.Fatal(all)
	}
	for i := range state.MaxStandbys { // the last takes the place of the removed one
		w.ok(note(fmt.Sprint("nod_", i), 0))
	}
	for name, c := range map[string]*command.Command{
		"one too many": note("nod_t", 0), "wiped in the future": note("nod_0", 1<<40), "unknown": remove("nod_s", false),
		"an empty fence": w.command(command.Type_FENCE, "", &command.Fence{Epoch: 2}),
	} {
		if a := w.do(c); a.Refusal != string(state.Malformed) {
			t.Errorf("%s: %v", name, a)
		}
	}
	w.ok(remove("nod_0", true))
	w.ok(remove("nod_0", true))
	if all := standbys(); len(all) != state.MaxStandbys-1 || all[0].Id != "nod_1" {
		t.Error(all)
	}
}
