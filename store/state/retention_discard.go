package state

import (
	"slices"
	"strconv"

	"gatehouse/store/audit"
	"gatehouse/store/command"
	"gatehouse/store/state/internal/db"
	"gatehouse/store/state/internal/rule"
	"gatehouse/store/state/table"
)

// deadlineDiscard is the kind of deadline that deletes the pictures which a tenant does not keep after a decision.
const deadlineDiscard = "discard"

// discardDeadlineKey returns the key of a discard deadline. Its time is 0, so that it is due at once and a
// session has at most one.
func discardDeadlineKey(s *command.Session) []byte { return rule.DeadlineKey(0, deadlineDiscard, s) }

// isDiscarded reports whether a session's evidence is not kept after the decision. Frames show the face as well
// as the selfie does, so they go with it.
func isDiscarded(s *command.Session, e *command.Evidence) bool {
	return ShowsFace(e) && (s.DiscardSelfie || (s.DiscardFrames && SentAs(e) != SlotSelfie))
}

// awaitsDiscard reports whether a session is decided and has evidence to discard. A reviewer needs the pictures
// for as long as the session is in review.
func awaitsDiscard(s *command.Session) bool {
	return (s.State == Approved || s.State == Rejected) && slices.ContainsFunc(s.Evidence, func(e *command.Evidence) bool { return isDiscarded(s, e) })
}

// scheduleDiscard leaves the deletion to a TICK, which checks for holds and writes the audit event.
func (a *applier) scheduleDiscard(s *command.Session) {
	if awaitsDiscard(s) && a.Get(table.Deadlines, discardDeadlineKey(s)) == nil {
		a.Put(table.Deadlines, discardDeadlineKey(s), nil)
	}
}

// discardEvidence deletes the discarded pictures of a session and those that a reviewer had replaced. It
// completes e, the audit event. The caller saves the session.
func (a *applier) discardEvidence(s *command.Session, e *command.Event) error {
	var gone []*command.Evidence
	discard := func(one *command.Evidence) bool {
		if !isDiscarded(s, one) {
			return false
		}
		gone = append(gone, one)
		return true
	}
	s.Evidence = slices.DeleteFunc(s.Evidence, discard)
	c, err := db.LoadOptional[command.Case](a, table.Cases, table.Key(s.Tenant, s.Id))
	if err != nil {
		return err
	}
	if len(c.GetEarlier()) > 0 {
		c.Earlier = slices.DeleteFunc(c.Earlier, discard)
		if err := a.saveCase(c); err != nil {
			return err
		}
	}
	for _, one := range gone {
		if err := a.deleteEvidence(one); err != nil {
			return err
		}
	}
	e.Action, e.Reason, e.Facts = string(audit.RetentionDelete), "discarded", map[string]string{"evidence": strconv.Itoa(len(gone))}
	return nil
}
