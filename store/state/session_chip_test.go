package state_test

import (
	"testing"

	"gatehouse/store/command"
	"gatehouse/store/state"
)

func (w *world) beginChipReading(session string) *command.Command {
	return w.with(w.command(command.Type_BEGIN_CHIP_READING, "ten_a", nil), &command.BeginChipReading{Session: session}, session, "sub_"+session)
}

func TestChipReadingsAreLimitedUntilAReviewerAsksAgain(t *testing.T) {
	w := retaking(t, command.Version)
	for range state.MaxChipReadings {
		w.ok(w.beginChipReading("ses_1"))
	}
	w.refusedWith(w.beginChipReading("ses_1"), state.TriesUsedUp)

	w.ok(w.submit("ses_1"))
	w.refusedWith(w.beginChipReading("ses_1"), state.SessionClosed)
	w.ok(w.complete("ses_1", 1, state.InReview))
	w.ok(w.claim("ses_1", "usr_a"))
	w.ok(w.retakeCase("ses_1", "usr_a", state.SlotFront))
	w.ok(w.beginChipReading("ses_1"))
	w.clean()
}

func TestNoChipReadingBeginsThatCouldNotBeStored(t *testing.T) {
	w := retaking(t, command.Version)
	for n := range int(state.MaxTries(state.SlotChip)) {
		w.ok(w.evidence("ses_1", state.SlotChip, n))
	}
	w.refusedWith(w.beginChipReading("ses_1"), state.TriesUsedUp)
}
