package state

import (
	"slices"

	"gatehouse/store/command"
)

// actorNode is the type of the actor of a command that no request has asked for.
const actorNode = "node"

// SupportsUnfinished reports whether every node keeps the replaced documents of all channels, and lets a node submit a session
// that its client has not finished.
func (v *View) SupportsUnfinished() bool { return v.Version() >= sinceRecords }

// HasUndecidedDocument reports whether an open session has got a side of a real document since its last decision, if any.
func HasUndecidedDocument(s *command.Session) bool {
	return slices.ContainsFunc(s.Evidence, func(e *command.Evidence) bool {
		return e.Tries > 0 && (MayShowName(e) || IsSetAside(e)) // a reviewer's request resets the tries
	})
}

// IsIncomplete reports whether a session has a side of a document, but has never got all the pictures that its kind needs.
func IsIncomplete(s *command.Session) bool {
	hasSide := slices.ContainsFunc(s.Evidence, func(e *command.Evidence) bool { return MayShowName(e) || IsSetAside(e) })
	return hasSide && !IsMonitoring(s) && slices.ContainsFunc(RequiredSlots(s.Kind), func(slot string) bool {
		isDiscarded := slot == SlotSelfie && s.DiscardSelfie
		return EvidenceIn(s, slot) == nil && !isDiscarded
	})
}

// closeEvidence refuses the submission of a session that waits for a picture. Only a node may submit it as it is, which it does
// if it has found something in the document.
func (a *applier) closeEvidence(s *command.Session) error {
	if a.isVersionActive(sinceRecords) && a.Actor.GetType() == actorNode && HasUndecidedDocument(s) {
		withdrawRefusals(s)
		return nil
	}

	if AwaitsStaff(s) {
		waiveRetakes(s)
	}
	a.leaveSidesToVerification(s)
	for _, slot := range RequiredSlots(s.Kind) {
		if e := EvidenceIn(s, slot); e == nil || e.Refused != "" {
			return refuse(EvidenceMissing)
		}
	}
	if s.Retakes && firstSlotToRetake(s) != "" {
		return refuse(EvidenceMissing)
	}
	return nil
}

func withdrawRefusals(s *command.Session) {
	s.BackMissing = ""
	if s.Ticket != nil {
		s.Ticket.StaffAskedNs = 0
	}
	for _, e := range s.Evidence {
		e.Refused, e.OnArrival = "", false
	}
}

// SessionID names a session of any tenant.
type SessionID struct{ Tenant, Session string }

// ExpiringSessions returns the sessions that expire after one time and not after another, the earliest first.
func (v *View) ExpiringSessions(afterNs, untilNs int64) (all []SessionID) {
	until := uint64Key(uint64(untilNs))
	v.scan(deadlines, nil, []byte(uint64Key(uint64(afterNs+1))), func(k, _ []byte) bool {
		if len(k) < 8 || string(k[:8]) > until {
			return false
		}
		if parts := splitKey(k[8:], 3); parts[0] == deadlineExpire && !isTenantDormant(v, parts[1]) {
			all = append(all, SessionID{parts[1], parts[2]})
		}
		return true
	})
	return all
}
