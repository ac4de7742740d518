package state

import (
	"bytes"
	"slices"
	"strings"

	"gatehouse/store/command"
	"gatehouse/store/state/internal/rule"
)

// sinceSetAside is the version from which a document is kept when the customer replaces it, and from which a
// customer can submit a document that was refused on arrival.
const sinceSetAside = 7

// Reasons for which a customer needs another document, and not a better picture.
const (
	ReasonExpired  = "document.expired"
	ReasonNotTaken = "document.not_taken"
)

// asidePrefix starts the slot of evidence that is set aside; its former slot, a dot and its ID follow. As with an attachment, no
// upload can name that slot, and whatever deletes or moves a session's evidence finds it.
const asidePrefix = "aside_"

// IsSetAside reports whether evidence has been replaced but kept: a part of a document, or a picture that may show an attack.
func IsSetAside(e *command.Evidence) bool { return strings.HasPrefix(e.Slot, asidePrefix) }

// SentAs returns the slot in which evidence was sent, even if it is set aside.
func SentAs(e *command.Evidence) string {
	return strings.TrimSuffix(strings.TrimPrefix(e.Slot, asidePrefix), "."+e.Id)
}

// IsRefusedSide reports whether e, which may be nil, is a side of a document that was refused on arrival.
func IsRefusedSide(e *command.Evidence) bool { return e.GetOnArrival() && isOfDocument(e) }

// ShowsFace reports whether evidence was sent as a selfie or a frame, even if it is set aside.
func ShowsFace(e *command.Evidence) bool {
	return SentAs(e) == SlotSelfie || LookupSlot(SentAs(e)).Kind == FrameSlot
}

func isSetAsideSide(e *command.Evidence) bool { return IsSetAside(e) && !ShowsFace(e) }

func isOfDocument(e *command.Evidence) bool {
	return e.Slot == SlotFront || e.Slot == SlotBack || e.Slot == SlotChip
}

// asksForOtherDocument reports whether a reason makes the customer of a capture link replace the whole document.
func (a *applier) asksForOtherDocument(s *command.Session, reason string) bool {
	front := EvidenceIn(s, SlotFront)
	return !rule.IsLegacy(a, sinceSetAside) && (reason == ReasonExpired || reason == ReasonNotTaken) &&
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

// maxSetAside is how much a session may have set aside and still keep a back. Tries do not bound those, because withdrawing one renews them.
const maxSetAside = 8

// keepsReplaced reports whether evidence that has left its slot may show a name, which must still be screened, or an attack.
func (a *applier) keepsReplaced(s *command.Session, e *command.Evidence) bool {
	if s.Ticket == nil && rule.IsLegacy(a, sinceRecords) {
		return false
	}
	isSentAgain := len(e.Request) > 0 && bytes.Equal(e.Request, EvidenceIn(s, e.Slot).GetRequest())
	if isSentAgain && !rule.IsLegacy(a, sinceRecords) {
		return false
	}
	if mayShowAttack(e) {
		return !rule.IsLegacy(a, sinceRecords)
	}

	kept := 0
	for _, other := range s.Evidence {
		if isSetAsideSide(other) {
			kept++
		}
	}
	return !rule.IsLegacy(a, sinceSetAside) && MayShowName(e) && (e.Slot == SlotFront || kept < maxSetAside)
}

// MayShowName reports whether evidence is a side of a real document, and not a file that the decoder has refused.
func MayShowName(e *command.Evidence) bool {
	return (e.Slot == SlotFront || e.Slot == SlotBack) && e.Specimen == "" && !strings.HasPrefix(e.Refused, "picture_")
}

func setAside(e *command.Evidence) {
	e.Slot = asidePrefix + e.Slot + "." + e.Id
	e.Refused, e.OnArrival = "", false
}

// setAsideUnaccepted keeps marked evidence that has left its slot. A front takes the rest of its document with it. A back that came
// after the refusal leaves too, by itself, because the next document begins with its front.
func (a *applier) setAsideUnaccepted(s *command.Session, left *command.Evidence) error {
	isFront := left.Slot == SlotFront
	if isFront && s.Ticket != nil {
		s.Ticket.NoBack, s.BackMissing = false, ""
	}
	s.Evidence = append(s.Evidence, left)
	for _, e := range s.Evidence {
		if e == left || isFront && e.Unaccepted == left.Unaccepted && !IsSetAside(e) {
			setAside(e)
		}
	}
	back := EvidenceIn(s, SlotBack)
	if !isFront || back == nil {
		return nil
	}
	s.Evidence = slices.DeleteFunc(s.Evidence, func(e *command.Evidence) bool { return e == back })
	return a.retireEvidence(s, back)
}

// HasChangedDocument reports whether a session has set aside an unaccepted document.
func HasChangedDocument(s *command.Session) bool {
	return slices.ContainsFunc(s.Evidence, func(e *command.Evidence) bool { return IsSetAside(e) && e.Unaccepted != "" })
}

// leaveToVerification withdraws the refusals on arrival that a program of an earlier release does not expect, and so submits
// anyway: those of a customer's document, and those for liveness. The verification judges the pictures, and asks again.
func (a *applier) leaveToVerification(s *command.Session) {
	takesSides := !rule.IsLegacy(a, sinceSetAside) && a.Actor.GetType() == ActorCustomer
	for _, e := range s.Evidence {
		if (takesSides && IsRefusedSide(e)) || IsAdvised(e) {
			e.Refused, e.OnArrival = "", false
		}
	}
}
