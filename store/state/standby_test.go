package state_test

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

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
	all := standbys()
	require.Len(t, all, 1, "standbys")
	require.EqualValues(t, 1, all[0].WipedUntil, "standbys[0].WipedUntil")
	require.NotZero(t, all[0].RemovedNs, "standbys[0].RemovedNs")
	for i := range state.MaxStandbys { // the last takes the place of the removed one
		w.ok(note(fmt.Sprint("nod_", i), 0))
	}
	for name, c := range map[string]*command.Command{
		"one too many": note("nod_t", 0), "wiped in the future": note("nod_0", 1<<40), "unknown": remove("nod_s", false),
		"an empty fence": w.command(command.Type_FENCE, "", &command.Fence{Epoch: 2}),
	} {
		a := w.do(c)
		assert.Equal(t, string(state.Malformed), a.Refusal, "%s: Refusal", name)
	}
	w.ok(remove("nod_0", true))
	w.ok(remove("nod_0", true))
	all = standbys()
	require.Len(t, all, state.MaxStandbys-1, "standbys")
	assert.Equal(t, "nod_1", all[0].Id, "standbys[0].Id")
}
