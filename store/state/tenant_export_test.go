package state_test

import (
	"fmt"
	"maps"
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"

	"gatehouse/store/command"
	"gatehouse/store/state"
	"gatehouse/store/state/transfer"
)

// startExport returns the command that starts a download of ten_a as it is now.
func (w *world) startExport(id string) *command.Command {
	at := &command.ExportPoint{}
	w.view(func(v *state.View) { at.Index, at.TimeNs, at.Epoch = v.Index(), v.Time(), v.Epoch() })
	return w.exportStep(&command.RecordExport{Export: id, Start: at})
}

func (w *world) exportStep(p *command.RecordExport) *command.Command {
	p.Tenant = "ten_a"
	return w.command(command.Type_RECORD_EXPORT, "", p)
}

func (w *world) approveExport(id string) {
	w.ok(by("cli_one", w.requestAction("ten_a", "ten_b", id, state.ActionExport)))
	w.ok(by("cli_two", w.settleRequest("ten_a", id, true)))
}

// exportsHolding returns the ids of the exports that may hold an erased subject of ten_a.
func (w *world) exportsHolding(subject string) (ids []string) {
	w.view(func(v *state.View) {
		t, err := v.Tenant("ten_a")
		must(w.t, err)
		u, err := v.Subject("ten_a", subject)
		must(w.t, err)
		for _, x := range state.ExportsHolding(t, u) {
			ids = append(ids, x.Id)
		}
	})
	return ids
}

// exportMove downloads an export of ten_a, approved or not, while its people are erased.
func (g *generator) exportMove() {
	id := g.name("req")
	g.step(by("cli_platform", g.requestAction("ten_a", "ten_b", id, state.ActionExport)))
	g.step(by(oneOf(g, "cli_platform", "cli_second", "cli_second"), g.settleRequest("ten_a", id, true)))
	for range 1 + g.r.IntN(2) {
		g.step(g.startExport(id))
		oneOf(g, g.sessionStep, g.erasure, g.timeMove)()
		g.step(g.exportStep(oneOf(g, &command.RecordExport{Export: id, Failure: "cut"}, &command.RecordExport{Export: id, Received: hash(id)})))
	}
}

func TestExportNeedsAnApproval(t *testing.T) {
	w := hosted(t)
	received := func() *command.Command {
		return w.exportStep(&command.RecordExport{Export: "req_1", Received: hash("file")})
	}
	w.refusedWith(w.startExport("req_1"), state.NoChange)
	w.ok(by("cli_one", w.requestAction("ten_a", "ten_b", "req_1", state.ActionExport)))
	w.refusedWith(w.startExport("req_1"), state.NoChange)
	w.ok(w.approveRequest())
	w.refusedWith(w.startExport("req_other"), state.NoChange)
	w.refusedWith(received(), state.NoChange)

	w.ok(w.startExport("req_1"))
	w.refusedWith(w.exportStep(&command.RecordExport{Export: "req_1"}), state.Malformed)
	w.ok(w.exportStep(&command.RecordExport{Export: "req_1", Failure: "cut"}))
	if own, system := w.lastAction("ten_a"), w.lastAction("system"); own != "tenant.export failed" || system != own {
		t.Errorf("the logs end with %q and %q", own, system)
	}
	w.ok(w.startExport("req_1"))
	w.ok(received())
	size := w.size("ten_a")
	w.ok(received())
	if last := w.lastAction("ten_a"); last != "tenant.export.receive ok" || w.size("ten_a") != size {
		t.Errorf("after a repeated receipt the log has %d events, not %d, and ends with %q", w.size("ten_a"), size, last)
	}
	w.refusedWith(w.startExport("req_1"), state.NoChange)

	w.approveExport("req_2")
	w.days(2)
	w.refusedWith(w.startExport("req_2"), state.NoChange)
	w.sound()
}

func TestExportsHoldingASubject(t *testing.T) {
	w := hosted(t)
	w.collected("ses_before")
	w.collected("ses_held")
	w.ok(w.erase("sub_ses_before"))
	for i := range 70 {
		id := fmt.Sprintf("req_%d", i)
		w.approveExport(id)
		w.ok(w.startExport(id))
		if i > 0 {
			continue
		}
		w.ok(w.erase("sub_ses_held"))
		if held, before := w.exportsHolding("sub_ses_held"), w.exportsHolding("sub_ses_before"); !slices.Equal(held, []string{id}) || before != nil {
			t.Errorf("erased after the export: %v; before it: %v", held, before)
		}
	}
	if held := w.exportsHolding("sub_ses_held"); !slices.Equal(held, []string{state.MergedExports}) {
		t.Errorf("after many exports the person is in %v", held)
	}
	w.view(func(v *state.View) {
		row, err := v.Tenant("ten_a")
		if err != nil || len(row.Exports) != 64 {
			t.Errorf("%d exports are on record: %v", len(row.GetExports()), err)
		}
	})
}

// The export has every row that mentions the tenant, apart from the rows of its logs, and none of another tenant. It is
// that of the snapshot, whatever happens afterwards.
func TestExportRowsAreCompleteAndConsistent(t *testing.T) {
	w := hosted(t)
	w.collected("ses_1")
	w.ok(w.submit("ses_1"))
	w.ok(w.complete("ses_1", 1, state.Approved))
	w.collected("ses_2")
	w.ok(w.hold("ses_2", 0))
	want := map[string]bool{"tenants ten_a": true}
	for _, row := range w.leftOf("ten_a") {
		want[row] = true
	}
	snapshot, err := w.s.Snapshot()
	must(t, err)
	defer snapshot.Close()
	w.ok(w.erase("sub_ses_1"))

	got, keyed := map[string]bool{}, 0
	must(t, snapshot.Read(func(v *state.View) error {
		return transfer.ExportRows(v, "ten_a", func(r transfer.ExportedRow) error {
			if got[r.Table+" "+string(r.Key)] = true; r.Subject != nil {
				keyed++
			}
			return nil
		})
	}))
	if !maps.Equal(got, want) || keyed != 2 {
		t.Errorf("exported %d keys and\n%q\nand not\n%q", keyed, slices.Sorted(maps.Keys(got)), slices.Sorted(maps.Keys(want)))
	}
}

func TestErasureNamesTheLinkedSubjects(t *testing.T) {
	w := hosted(t)
	for i, sameAs := range []string{"", "sub_ses_0", "sub_ses_0"} {
		session := fmt.Sprintf("ses_%d", i)
		w.collected(session)
		w.ok(w.submit(session))
		c := w.complete(session, 1, state.Approved)
		p := decoded[command.Complete](t, c)
		p.SameAs = sameAs
		w.ok(w.with(c, p, session, "sub_"+session))
	}
	at := w.size("ten_a")
	w.ok(w.erase("sub_ses_1"))
	assert.Contains(t, string(w.leaf("ten_a", at)), `"linked_subjects":"sub_ses_0 sub_ses_2"`)
}
