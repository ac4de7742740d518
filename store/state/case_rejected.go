package state

import (
	"cmp"
	"slices"

	"gatehouse/store/audit"
	"gatehouse/store/command"
)

// This file has the case that a list opens for a customer whom the bank has rejected, and still screens. Nobody has appealed, so
// the end of that case leaves the rejection as it was.

// IsRescreenedRejection reports whether a rejected session has its case c only because a list has changed.
func IsRescreenedRejection(s *command.Session, c *command.Case) bool {
	for _, step := range slices.Backward(c.GetSteps()) {
		if step.Action == StepReopen {
			return step.Reason == listChanged && s.Past.GetRejected()
		}
	}
	return s.Past.GetRejected() // by the rules, so it has had no case before
}

// resumeRejection closes such a case once none of its hits waits for a judgement. One that staff have begun to decide stays theirs.
func (a *applier) resumeRejection(row caseRow) error {
	s, c := row.session, row.Case
	if c.GetState() != CaseOpen || !IsRescreenedRejection(s, c) || hasReviewStarted(c) {
		return nil
	}
	hits, err := a.remainingHits(s.Id)
	if err != nil {
		return err
	}
	for _, h := range hits {
		if isOpen, err := a.isOpenIn(s, h.List, h.Entry); isOpen || err != nil {
			return err
		}
	}

	c.Reasons = slices.DeleteFunc(c.Reasons, IsHitReason)
	a.addStep(c, &command.Step{Action: StepRevote, Reason: StepReasonWithdrawn})
	closed := &command.Event{
		Id:         a.DeriveEventID(0),
		Action:     string(audit.ReviewClose),
		ObjectType: "case",
		ObjectId:   CaseID(s.Id),
		Subject:    s.Subject,
		Result:     string(audit.OK),
		Reason:     StepReasonWithdrawn,
		Facts:      map[string]string{"session": s.Id, "outcome": Rejected},
	}
	return cmp.Or(a.logCaseEvent(s.Tenant, closed), a.dequeueCase(c), a.restoreDeadlines(s), a.endReview(c, s, Rejected))
}
