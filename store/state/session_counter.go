package state

import (
	"slices"

	"gatehouse/store/command"
	"gatehouse/store/state/internal/rule"
)

// handIn is the rule of HAND_IN. It records all that staff have gathered from a customer, or nothing, so that no attendance is on
// record without the selfie that it is about.
func (a *applier) handIn(p *command.HandIn) error {
	if !isPerson(a.Actor) {
		return rule.Refuse(Malformed)
	}
	if err := a.takeOver(p); err != nil {
		return err
	}
	for _, one := range p.Evidence {
		if err := a.addHandedEvidence(p.Session, one); err != nil {
			return err
		}
	}

	s, err := a.loadCollectingSession(p.Session)
	if err != nil {
		return err
	}
	if p.Attended {
		if !HasSelfieFrom(s, a.Actor.Id) {
			return rule.Refuse(EvidenceMissing)
		}
		s.Attended = true
		a.noteClaim(s)
	}

	if p.Waive && AwaitsStaff(s) {
		waiveRetakes(s)
	}
	if s.Ticket != nil { // a request that stayed would let the submission waive the retakes of staff's own pictures
		s.Ticket.StaffAskedNs = 0
	}
	return a.saveTicket(s, s.ExpiresNs)
}

// takeOver makes a link's session the job of staff, and records the consent that they have obtained.
func (a *applier) takeOver(p *command.HandIn) error {
	s, err := a.loadCollectingSession(p.Session)
	if err != nil {
		return err
	}
	if (p.Consent != nil) != AwaitsConsent(s) {
		return rule.Refuse(NoConsent)
	}

	a.noteSender(s)
	if s.Ticket != nil {
		s.Ticket.TakenOver = true
	}
	if p.Consent != nil {
		s.Consent = p.Consent
	}
	if p.Consent.GetChannel() == ChannelBranch {
		a.noteClaim(s)
	}
	return a.SaveSession(s)
}

// addHandedEvidence adds one piece of evidence. If the slot has the same bytes already, only the event of that piece is dropped.
func (a *applier) addHandedEvidence(session string, p *command.AddEvidence) error {
	if p.Session != session {
		return rule.Refuse(Malformed)
	}

	events := a.Events
	if err := a.addEvidence(p); err != nil {
		return err
	}
	if a.Events == nil {
		a.Events = slices.DeleteFunc(slices.Clone(events), func(e *command.Event) bool { return e.ObjectId == p.Evidence.Id })
	}
	return nil
}

// HasSelfieFrom reports whether the client or user with this id has uploaded a session's selfie.
func HasSelfieFrom(s *command.Session, id string) bool {
	return IsSelfieFromBank(s) && EvidenceIn(s, SlotSelfie).By.Id == id
}
