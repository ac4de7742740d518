package session

import (
	"cmp"
	"fmt"
	"strings"

	"gatehouse/appliance/kyc/verification/records"
	"gatehouse/store/command"
	"gatehouse/store/state"
)

// Retake is a picture that must be taken again.
type Retake struct {
	Slot, Code string
	TriesLeft  int
}

// RetakeOf returns the retake that evidence needs, or nil.
func RetakeOf(e *command.Evidence) *Retake {
	if e.Refused == "" {
		return nil
	}
	code, _, _ := strings.Cut(e.Refused, ":") // sessions without retakes add the slot
	return &Retake{e.Slot, code, max(0, int(state.MaxTries(e.Slot))-int(e.Tries))}
}

// Retakes returns the retakes that a session is waiting for.
func Retakes(row *command.Session) (all []Retake) {
	if row.State != state.Collecting {
		return nil
	}
	if row.BackMissing != "" {
		all = append(all, Retake{state.SlotBack, row.BackMissing, int(state.MaxTries(state.SlotBack))})
	}
	for _, e := range records.SortedEvidence(row.Evidence) {
		if r := RetakeOf(e); r != nil {
			all = append(all, *r)
		}
	}
	return all
}

// AwaitsRetake reports whether a session is waiting for another picture rather than for a worker.
func AwaitsRetake(row *command.Session) bool {
	return row.State == state.Collecting && (row.Failure != "" || len(Retakes(row)) > 0)
}

// triesUsedText returns the message for a slot whose tries are used up.
func triesUsedText(slot string) string {
	what := map[string]string{state.SlotFront: "pictures of the document's front",
		state.SlotBack: "pictures of the document's back", state.SlotSelfie: "selfies", state.SlotChip: "readings of the chip"}[slot]
	return fmt.Sprintf("%s %s were sent", map[uint32]string{2: "Two", 3: "Three"}[state.MaxTries(slot)], cmp.Or(what, "pictures for "+slot))
}
