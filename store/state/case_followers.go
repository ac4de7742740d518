package state

import (
	"errors"

	"gatehouse/store/command"
	"gatehouse/store/state/internal/db"
	"gatehouse/store/state/internal/rule"
	"gatehouse/store/state/table"
)

// This file has what becomes of the cases that follow another (case_join.go) when they leave it, or when it is reopened.

// ReasonListed is the reviewer's reason for rejecting a person whom a screening list names.
const ReasonListed = "listed"

// deadlinePromote is the kind of deadline at which an approved follower's face moves to the customers.
const deadlinePromote = "promote"

// queueAlone queues a case that has followed another.
func (a *applier) queueAlone(c *command.Case) error {
	c.Follows, c.Separate = "", false
	if err := a.startReview(c); err != nil {
		return err
	}
	return a.logCaseEvent(c.Tenant, caseOpenedEvent(c, a.DeriveEventID(0), "released"))
}

// reopenFollowers revokes the decision that other sessions got from c, which is being reopened. It must be called
// while c is still decided.
func (a *applier) reopenFollowers(c *command.Case) error {
	if rule.IsLegacy(a, sinceJoinedCases) {
		return nil
	}
	settled, err := loadFollowers(a, c)
	if err != nil {
		return err
	}
	t, err := db.Load[command.Tenant](a, table.Tenants, table.Key(c.Tenant))
	if err != nil {
		return err
	}
	c.Follows, c.Separate = "", false
	for _, f := range settled[:min(len(settled), 2*maxFollowers)] {
		k := table.Key(f.Tenant, f.Session)
		s, err := db.Load[command.Session](a, table.Sessions, k)
		if err != nil {
			return db.CorruptRowError(table.Sessions, k, err)
		}
		step := &command.Step{Action: StepReopen}
		if hasCustomerCases(a) {
			if s.State != Rejected { // an approval joins the customer's case, without a doubt of its own
				continue
			}
			step.Reason = StepReasonFollows
			explainReopening(f, s)
			a.touchCaseOf(f)
		}
		if err := a.demoteToApplicant(s); err != nil {
			return err
		}
		a.addStep(f, step)
		a.guardRejection(f, s)
		if f.Separate || t.Test != "" { // a test tenant may delete the leader's session alone
			err = a.queueAlone(f)
		} else {
			err = a.follow(c, []*command.Case{f})
		}
		if err != nil {
			return err
		}
		s.State = InReview
		s.Outcome = InReview
		s.FinishedNs = a.ProposedAtNs
		a.Answer.Sessions = append(a.Answer.Sessions, s.Id)
		if err := a.saveAndNotify(s); err != nil {
			return err
		}
	}
	return nil
}

// promoteFollower moves the face of an approved follower to the customers. It keeps the deadline for the next
// TICK if this one has already enrolled a face.
func (a *applier) promoteFollower(row []byte, tenant, session string) error {
	if a.enrolled {
		return nil
	}
	a.Del(table.Deadlines, row)
	s, err := db.Load[command.Session](a, table.Sessions, table.Key(tenant, session))
	if errors.Is(err, ErrNotFound) || (err == nil && !hasCustomerFace(s)) {
		return nil
	}
	if err != nil {
		return err
	}
	return a.promoteToCustomer(s)
}

// awaitsPromotion reports whether the face of an approved follower is about to move to the customers.
func awaitsPromotion(r db.Reader, s *command.Session) bool {
	return hasCustomerFace(s) && r.Get(table.Deadlines, rule.DeadlineKey(s.FinishedNs, deadlinePromote, s)) != nil
}
