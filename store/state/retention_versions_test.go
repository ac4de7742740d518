package state_test

import (
	"fmt"
	"slices"
	"testing"

	"gatehouse/store/command"
	"gatehouse/store/state"
)

func (w *world) undoRetention(who string, version uint64) *command.Command {
	c := w.command(command.Type_UNDO_RETENTION, "ten_a", &command.UndoRetention{Version: version})
	c.Actor.Id = who
	return c
}

// wantVersions compares ten_a's versions, each as "number: months of pictures, author, approver, restored version".
func (w *world) wantVersions(want ...string) {
	w.t.Helper()
	var got []string
	for _, v := range state.RetentionVersions(w.retention()) {
		got = append(got, fmt.Sprintf("%d: %d %s %s %d", v.Number, v.Periods.Pictures, v.By.GetId(), v.ApprovedBy.GetId(), v.Restores))
	}
	if !slices.Equal(got, want) {
		w.t.Errorf("versions %q, want %q", got, want)
	}
}

func TestRetentionIsUndone(t *testing.T) {
	w := foundedAt(t, command.Version)
	refusedWith(t, w, w.undoRetention("cli_1", 0), state.NoPolicy, "ten_a")
	w.kept(periods(24, 24, 60))
	refusedWith(t, w, w.undoRetention("cli_1", 0), state.NoPolicy, "ten_a") // retention cannot be switched off
	w.ok(w.keep("cli_3", &command.SetRetention{Periods: periods(36, 24, 60)}))
	w.kept(periods(12, 24, 60))
	history := []string{"1: 24 cli_1  0", "2: 36 cli_3  0", "3: 12 cli_1 cli_2 0"}
	w.wantVersions(history...)
	refusedWith(t, w, w.undoRetention("cli_1", 4), state.NoPolicy, "ten_a")

	from := w.size("ten_a")
	w.ok(w.undoRetention("cli_3", 0)) // longer, so at once
	history = append(history, "4: 36 cli_3  2")
	w.wantVersions(history...)

	w.ok(w.undoRetention("cli_3", 0)) // further back, and shorter
	refusedWith(t, w, w.undoRetention("cli_1", 3), state.ProposalPending, "ten_a")
	approval := &command.SetRetention{Periods: periods(24, 24, 60), Approve: true}
	refusedWith(t, w, w.keep("cli_3", approval), state.SamePerson, "ten_a")
	w.ok(w.keep("cli_2", approval))
	w.wantVersions(history...)
	w.days(2)
	history = append(history, "5: 24 cli_3 cli_2 1")
	w.wantVersions(history...)
	refusedWith(t, w, w.undoRetention("cli_1", 0), state.NoPolicy, "ten_a")

	w.ok(w.undoRetention("cli_1", 3))
	w.ok(w.keep("cli_2", &command.SetRetention{Withdraw: true}))
	w.ok(w.undoRetention("cli_1", 5)) // active already
	w.ok(w.undoRetention("cli_1", 2))
	w.ok(w.undoRetention("cli_1", 0)) // a return to a named version is undone like any change
	if next := w.retention().Next; next.GetPictures() != 24 {
		t.Errorf("proposed: %v", next)
	}
	w.wantVersions(append(history, "6: 36 cli_1  2")...)
	if got := w.after(from, "config.rollback"); len(got) != 3 {
		t.Errorf("%d rollbacks are in the log, want 3", len(got))
	}
	w.clean()
}

// Until the upgrade is finalised, the row stays as an earlier release writes it. Its periods then count as version 1.
func TestEarlierRetentionIsTheFirstVersion(t *testing.T) {
	w := foundedAt(t, 5)
	w.kept(periods(12, 24, 60))
	w.ok(w.keep("cli_1", &command.SetRetention{Periods: periods(24, 24, 60)}))
	if stored := w.retention().Versions; stored != nil {
		t.Errorf("stored before command version 6: %v", stored)
	}
	w.ok(w.command(command.Type_FINALISE, "", &command.Finalise{Version: command.Version}))
	w.ok(w.keep("cli_1", &command.SetRetention{Periods: periods(36, 24, 60)}))
	w.wantVersions("1: 24   0", "2: 36 cli_1  0")
}

func TestOldRetentionVersionsAreDropped(t *testing.T) {
	w := foundedAt(t, command.Version)
	w.kept(periods(1, 1, 120))
	for months := range uint32(101) {
		w.ok(w.keep("cli_1", &command.SetRetention{Periods: periods(months+2, 1, 120)}))
	}
	if all := w.retention().Versions; len(all) != 100 || all[0].Number != 3 {
		t.Errorf("%d versions, from %d", len(all), all[0].Number)
	}
	refusedWith(t, w, w.undoRetention("cli_1", 2), state.NoPolicy, "ten_a")
}
