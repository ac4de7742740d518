package state_test

import (
	"testing"

	"gatehouse/store/command"
	"gatehouse/store/state"
)

// wantDeletionRefused checks that the open request to delete ten_a can be neither approved nor repeated.
func (w *world) wantDeletionRefused(code state.Refusal) {
	w.t.Helper()
	w.refusedWith(w.approveRequest(), code)
	w.refusedWith(w.requestDeletion(), code)
	if w.tombstone("ten_a") != nil {
		w.t.Fatal("the tenant is deleted")
	}
}

// wantDeletion approves the open request to delete ten_a, and checks that it takes effect.
func (w *world) wantDeletion() {
	w.t.Helper()
	w.ok(w.approveRequest())
	if w.tombstone("ten_a") == nil {
		w.t.Fatal("the tenant is not deleted")
	}
	w.sound()
}

// wantRetained checks that one person keeps ten_a from being deleted for so many years.
func (w *world) wantRetained(years int64, unapproved bool) {
	w.t.Helper()
	w.view(func(v *state.View) {
		var b state.DeletionBlockers
		_, err := v.CountDeletionBlockers(tenant("ten_a"), "", &b)
		must(w.t, err)
		if got := (b.RetainedNs - w.now + 30*day) / (365 * day); b.People != 1 || got != years || b.Unapproved != unapproved {
			w.t.Errorf("retained for %d years, not %d: %+v", got, years, b)
		}
	})
}

func TestPendingPeriodsBlockDeletion(t *testing.T) {
	w := hosted(t)
	w.collected("ses_1")
	w.ok(w.suspend("ten_a", false))
	w.ok(w.requestDeletion())
	w.ok(w.keep("cli_1", &command.SetRetention{Periods: periods(60, 60, 60)}))
	w.wantDeletionRefused(state.UnderRetention)
	w.wantRetained(5, true)
	w.ok(w.keep("cli_2", &command.SetRetention{Periods: periods(60, 60, 60), Approve: true}))
	w.wantDeletionRefused(state.UnderRetention)
	w.wantRetained(5, false)
	w.ok(w.keep("cli_1", &command.SetRetention{Withdraw: true}))
	w.wantDeletion()
}

func TestLongerOfActiveAndPendingPeriodsBlocksDeletion(t *testing.T) {
	w := hosted(t)
	w.collected("ses_1")
	w.kept(periods(60, 60, 84))
	w.ok(w.keep("cli_1", &command.SetRetention{Periods: periods(60, 60, 60)}))
	w.wantRetained(7, false)
	w.ok(w.keep("cli_1", &command.SetRetention{Withdraw: true}))
	w.ok(w.keep("cli_1", &command.SetRetention{Periods: periods(12, 60, 120)})) // pending, because pictures go sooner
	w.wantRetained(10, false)
}

func TestOpenExportBlocksDeletion(t *testing.T) {
	for name, end := range map[string]func(*world){
		"received":  func(w *world) { w.ok(w.exportStep(&command.RecordExport{Export: "req_x", Received: hash("file")})) },
		"withdrawn": func(w *world) { w.ok(by("cli_one", w.settleRequest("ten_a", "req_x", false))) },
		"expired":   func(w *world) { w.days(2) },
	} {
		t.Run(name, func(t *testing.T) {
			w := hosted(t)
			w.ok(w.suspend("ten_a", false))
			w.ok(w.requestDeletion())
			w.ok(by("cli_one", w.requestAction("ten_a", "ten_b", "req_x", state.ActionExport)))
			w.wantDeletionRefused(state.ExportOpen)
			w.ok(by("cli_two", w.settleRequest("ten_a", "req_x", true)))
			w.wantDeletionRefused(state.ExportOpen)
			w.ok(w.startExport("req_x"))
			w.wantDeletionRefused(state.ExportOpen)
			w.ok(w.exportStep(&command.RecordExport{Export: "req_x", Failure: "cut"}))
			w.wantDeletionRefused(state.ExportOpen)
			end(w)
			w.wantDeletion()
		})
	}
}
