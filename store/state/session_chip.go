package state

import (
	"gatehouse/store/command"
	"gatehouse/store/state/internal/rule"
)

// MaxChipReadings limits the readings that a session may start. A person needs a few to find the place on the phone, and each
// lets the relay test one guess of the document's access data.
const MaxChipReadings = 10

// ChipReadingRefusal returns why a session cannot start a reading of a chip, or "" if it can.
func ChipReadingRefusal(s *command.Session) Refusal {
	switch {
	case s.State == Expired:
		return SessionExpired
	case !isCollecting(s):
		return SessionClosed
	case AwaitsConsent(s):
		return NoConsent
	case !TakesSlot(s, SlotChip):
		return Malformed
	case s.ChipReadings >= MaxChipReadings || EvidenceIn(s, SlotChip).GetTries() >= MaxTries(SlotChip):
		return TriesUsedUp
	}
	return ""
}

// beginChipReading counts a reading before the node sends its first command, so that the limit holds across nodes and their deaths.
func (a *applier) beginChipReading(p *command.BeginChipReading) error {
	s, err := a.loadSession(p.Session)
	if err != nil {
		return err
	}
	if why := ChipReadingRefusal(s); why != "" {
		return rule.Refuse(why)
	}
	s.ChipReadings++
	return a.SaveSession(s)
}
