package state

import (
	"slices"
	"time"

	"gatehouse/store/audit"
	"gatehouse/store/command"
	"gatehouse/store/state/internal/db"
	"gatehouse/store/state/internal/rule"
	"gatehouse/store/state/table"
	"gatehouse/store/state/tally"
)

// While a sanctions list is too old or missing, a new customer whom the rules would approve gets a case in a queue of its own,
// which nobody works on and which has no deadlines. So erasure, retention and rescreening treat the session like any other in
// review. The case leaves that queue when the rules decide anew, or when anything else speaks against the approval.

const (
	// QueueLists is the queue of the sessions that wait for nothing but a current sanctions list.
	QueueLists = "lists"
	// ReasonAwaitsList is the reason of such a session.
	ReasonAwaitsList = "screening.awaits_list"
	// ListWaiverPeriod is how long a waiver lets customers be approved without a current list, as the product's requirements specify.
	ListWaiverPeriod = 7 * 24 * time.Hour
	// MaxResumed limits the sessions of one RESUME_SESSIONS, which bounds the work of its entry.
	MaxResumed = 64
)

// AwaitsList reports whether a case, which may be nil, is left to the rules: it waits for a list, or is being decided anew.
func AwaitsList(c *command.Case) bool { return c.GetDesk() == QueueLists }

// waiveLists is the rule of WAIVE_LISTS. The period begins with the second person's approval.
func (a *applier) waiveLists(p *command.WaiveLists) error {
	t, err := a.LoadTenant()
	if err != nil {
		return err
	}

	t.ListsWaivedUntilNs = 0
	if p.End {
		a.dropOvertaken(ProposedListWaiver, a.Tenant)
	} else {
		if err := a.requireApproval(ProposedListWaiver, a.Tenant); err != nil {
			return err
		}
		t.ListsWaivedUntilNs = a.ProposedAtNs + int64(ListWaiverPeriod)
		rule.AddFact(a.Events[0], "until", time.Unix(0, t.ListsWaivedUntilNs).UTC().Format(time.RFC3339))
	}
	return a.Store(table.Tenants, table.Key(a.Tenant), t)
}

// resumeSessions is the rule of RESUME_SESSIONS. It skips the sessions that no longer wait, so a new leader may repeat it.
func (a *applier) resumeSessions(p *command.ResumeSessions) error {
	if len(p.Sessions) > MaxResumed || len(p.Nodes) != len(p.Sessions) {
		return rule.Refuse(Malformed)
	}

	for i, id := range p.Sessions {
		c, err := db.LoadOptional[command.Case](a, table.Cases, table.Key(a.Tenant, id))
		if err != nil {
			return err
		}
		if err := a.takeFromReviewers(c); err != nil {
			return err
		}
		if !AwaitsList(c) || c.State != CaseOpen {
			continue
		}
		if err := a.resumeSession(c, p.Nodes[i]); err != nil {
			return err
		}
	}
	return nil
}

// resumeSession submits a session again. Its case stays until the new decision, as it does for new pictures, so that the
// reviewers get it if the verification fails.
func (a *applier) resumeSession(c *command.Case, node string) error {
	s, err := a.loadLiveSession(c.Session)
	if s == nil {
		return err
	}
	consents, err := hasConsent(a, s)
	if err != nil {
		return err
	}
	if !consents {
		return a.passToReviewers(c, nil)
	}

	if err := a.dequeueCase(c); err != nil {
		return err
	}
	c.State = CaseWaiting
	if err := a.saveCase(c); err != nil {
		return err
	}

	s.State = Submitted
	s.SubmittedNs = a.ProposedAtNs
	s.Node = node
	s.Deaths = 0
	s.Attempt++
	a.Put(table.Jobs, table.Key(s.Tenant, s.Id), nil)
	a.Answer.Sessions = append(a.Answer.Sessions, s.Id)
	a.Events = append(a.Events, &command.Event{
		Id:         a.DeriveEventID(0),
		Action:     string(audit.SessionSubmit),
		ObjectType: "session",
		ObjectId:   s.Id,
		Subject:    s.Subject,
		Result:     string(audit.OK),
		Reason:     "list_awaited",
	})
	return a.SaveSession(s)
}

// passToReviewers makes a case that awaits a list an ordinary one, whose deadline begins now. t, which may be nil, says how urgent
// it is. Any other case stays as it is.
func (a *applier) passToReviewers(c *command.Case, t *command.Triage) error {
	if !AwaitsList(c) {
		return nil
	}

	isQueued := c.State == CaseOpen
	if isQueued {
		if err := a.dequeueCase(c); err != nil {
			return err
		}
	}
	c.Desk = QueueReview
	c.Triage.Desk = QueueReview
	c.State = CaseWaiting // so that raiseUrgency finds it in no queue
	if err := a.raiseUrgency(c, t); err != nil {
		return err
	}
	if s, err := a.loadLiveSession(c.Session); err != nil {
		return err
	} else if s != nil && !lacksOnlyStatus(a, s) { // which was counted when it first came to them
		tally.Count(&a.Context, s, tally.Of(tally.CountReview, "", 1))
	}
	if !isQueued { // the end of its verification queues it
		return a.saveCase(c)
	}

	if err := a.startReview(c); err != nil {
		return err
	}
	return a.logCaseEvent(c.Tenant, caseOpenedEvent(c, a.DeriveEventID(0), "released"))
}

// mayAwaitList reports whether the reasons of a session allow its case to be left to the rules.
func (a *applier) mayAwaitList(s *command.Session) bool {
	return slices.Contains(s.Reasons, ReasonAwaitsList) || lacksOnlyStatus(a, s)
}

// stopAwaitingList passes a session's case to the reviewers if it awaits a list, because the rules must not approve it any more.
func (a *applier) stopAwaitingList(s *command.Session) error {
	if !a.mayAwaitList(s) {
		return nil
	}
	c, err := db.LoadOptional[command.Case](a, table.Cases, table.Key(s.Tenant, s.Id))
	if err != nil {
		return err
	}
	return a.passToReviewers(c, nil)
}

// endWaitForList deletes the case of a session that the rules have decided anew, and reports whether there was such a case. It
// refuses their decision if the case has gone to the reviewers meanwhile.
func (a *applier) endWaitForList(s *command.Session, p *command.Complete) (hasWaited bool, err error) {
	if !a.mayAwaitList(s) {
		return false, nil
	}
	key := table.Key(s.Tenant, s.Id)
	c, err := db.LoadOptional[command.Case](a, table.Cases, key)
	switch {
	case err != nil:
		return false, err
	case AwaitsList(c):
		if lacksOnlyStatus(a, s) && p.Outcome != InReview {
			a.countDecision(s, c, p.Outcome)
		}
		a.Del(table.Cases, key)
		return true, nil
	case p.Outcome != InReview || p.Triage.GetDesk() == QueueLists:
		return false, rule.Refuse(ScreenAgain)
	}
	return false, nil
}

// awaitList gives a session the case with which it waits for a list.
func (a *applier) awaitList(s *command.Session) error {
	return a.startReview(&command.Case{
		Tenant:  s.Tenant,
		Session: s.Id,
		Subject: s.Subject,
		Desk:    QueueLists,
		Reasons: s.Reasons,
		Triage:  &command.Triage{Priority: lowestPriority, Desk: QueueLists, WithinNs: int64(defaultReviewTime)},
	})
}

// beginsWaitForList reports whether a decision leaves its session waiting for a list.
func (a *applier) beginsWaitForList(p *command.Complete) bool {
	return p.Outcome == InReview && p.Triage.GetDesk() == QueueLists && hasSafeDefaults(a)
}
