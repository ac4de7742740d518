package state

import "gatehouse/store/command"

// sinceApplicantChecks is the version from which a session can have an expected identity, and can wait for a
// side of the document that was never sent.
const sinceApplicantChecks = 5

// resolvesMissingBack reports whether a picture for a slot satisfies the request for a missing document back.
// An unrequested new front also does, because the customer may have switched to a passport.
func resolvesMissingBack(s *command.Session, slot string) bool {
	if slot != SlotFront {
		return slot == SlotBack
	}
	for _, e := range s.Evidence {
		if e.Slot == slot {
			return e.Refused == ""
		}
	}
	return false
}
