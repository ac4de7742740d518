package state

import (
	"slices"
	"strings"

	"gatehouse/store/command"
)

// sinceSetAside is the version from which a document is kept when the customer is told to use another, and from which a
// customer can submit a document that was refused on arrival.
const sinceSetAside = 7

// SupportsSetAside reports whether every node keeps an unaccepted document that is replaced.
func (v *View) SupportsSetAside() bool { return v.Version() >= sinceSetAside }

// Reasons for which a customer needs another document, and not a better picture.
const (
	ReasonExpired  = "document.expired"
	ReasonNotTaken = "document.not_taken"
)

// asidePrefix starts the slot of evidence that is set aside; its former slot, a dot and its ID follow. As with an attachment, no
// upload can name that slot, and whatever deletes or moves a session's evidence finds it.
const asidePrefix = "aside_"

// IsSetAside reports whether evidence is of an unaccepted document, and has been replaced.
func IsSetAside(e *command.Evidence) bool { return strings.HasPrefix(e.Slot, asidePrefix) }

// SentAs returns the slot in which evidence was sent, even if it is set aside.
func SentAs(e *command.Evidence) string {
	return strings.TrimSuffix(strings.TrimPrefix(e.Slot, asidePrefix), "."+e.Id)
}

// IsRefusedSide reports whether e, which may be nil, is a side of a document that was refused on arrival.
func IsRefusedSide(e *command.Evidence) bool { return e.GetOnArrival() && isOfDocument(e) }

func isOfDocument(e *command.Evidence) bool {
	return e.Slot == SlotFront || e.Slot == SlotBack || e.Slot == SlotChip
}

// asksForOtherDocument reports whether a reason makes the customer of a capture link replace the whole document.
func (a *applier) asksForOtherDocument(s *command.Session, reason string) bool {
	front := EvidenceIn(s, SlotFront)
	return a.isVersionActive(sinceSetAside) && (reason == ReasonExpired || reason == ReasonNotTaken) &&
		s.Ticket != nil && s.Retakes && front != nil && front.Specimen == ""
}

// refuseDocument moves the refusal of a side that has just arrived to the front, with which the next document begins. If the
// front has no try left, the verification decides.
func refuseDocument(s *command.Session, arrived *command.Evidence, reason string) (front *command.Evidence) {
	arrived.Refused, arrived.OnArrival = "", false
	front = EvidenceIn(s, SlotFront)
	if front.Tries < MaxTries(SlotFront) {
		front.Refused, front.OnArrival = reason, true
		markUnaccepted(s)
	}
	return front
}

// markUnaccepted marks the document's evidence as it was read. What comes later does not join it, because another back could
// hide its name.
func markUnaccepted(s *command.Session) {
	front := EvidenceIn(s, SlotFront)
	if front.Unaccepted != "" {
		return
	}
	for _, e := range s.Evidence {
		if isOfDocument(e) {
			e.Unaccepted = front.Id
		}
	}
}

// setAside keeps marked evidence that has left its slot. A front takes the rest of its document with it.
func setAside(s *command.Session, left *command.Evidence) {
	isFront := left.Slot == SlotFront
	if isFront && s.Ticket != nil {
		s.Ticket.NoBack, s.BackMissing = false, ""
	}
	s.Evidence = append(s.Evidence, left)
	for _, e := range s.Evidence {
		if e == left || isFront && e.Unaccepted == left.Unaccepted && !IsSetAside(e) {
			e.Slot = asidePrefix + e.Slot + "." + e.Id
			e.Refused, e.OnArrival = "", false
		}
	}
}

// HasSetAside reports whether a session has evidence that is set aside.
func HasSetAside(s *command.Session) bool { return slices.ContainsFunc(s.Evidence, IsSetAside) }

// leaveSidesToVerification withdraws the refusals on arrival of a document that the customer submits anyway, as an app written
// for 0.4.0 does. The verification judges the pictures, and asks again.
func (a *applier) leaveSidesToVerification(s *command.Session) {
	if !a.isVersionActive(sinceSetAside) || a.Actor.GetType() != ActorCustomer {
		return
	}
	for _, e := range s.Evidence {
		if IsRefusedSide(e) {
			e.Refused, e.OnArrival = "", false
		}
	}
}
