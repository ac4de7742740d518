package state

import (
	"cmp"
	"errors"
	"slices"

	"google.golang.org/protobuf/proto"

	"gatehouse/store/command"
	"gatehouse/store/state/internal/db"
	"gatehouse/store/state/internal/rule"
	"gatehouse/store/state/table"
)

// recordRescreening records the progress and the results of rescreening everybody on file against a changed
// list. Each new hit goes to a review case.
func (a *applier) recordRescreening(p *command.RepeatScreening) error {
	l, err := a.loadList(p.List)
	if err != nil {
		return err
	}
	r, run := l.Repeat, a.findRun(l, p)
	switch {
	case run == nil: // another node got there first, or the list has changed
		return rule.Refuse(ListChanged)
	case len(p.Raised)+len(p.Withdrawn) > len(a.Events) || p.Finished && len(a.Events) == 0:
		return rule.Refuse(Malformed)
	case len(p.Changes) > MaxChanges || len(p.Skipped) > MaxSkipped || (p.Finished && len(p.Skipped) > 0):
		return rule.Refuse(Malformed)
	}
	for i, h := range p.Raised {
		if !rule.IsValidName(h.Session) || !rule.IsValidName(h.Entry) || !rule.IsHashOrEmpty(h.Sum) || len(h.Sum) == 0 {
			return rule.Refuse(Malformed)
		}
		h.List = l.Name
		is, err := a.raiseHit(h, p, a.DeriveEventID(uint64(i)+1))
		if err != nil {
			return err
		}
		if is {
			r.Raised++
		}
	}
	for _, h := range p.Withdrawn {
		h.List = l.Name
		was, err := a.withdrawHit(h)
		if err != nil {
			return err
		}
		if was {
			r.Withdrawn++
		}
	}
	a.advanceRun(l, run, p)
	a.Answer.Id = p.Version
	return a.SaveList(l)
}

// checkScreenedVersions refuses a name that was screened before a list changed. Rescreening skips sessions in
// progress, so the name would never be checked again.
func (a *applier) checkScreenedVersions(with *command.Screened) (err error) {
	if with == nil {
		return nil
	}
	a.Scan(table.Lists, table.TenantPrefix(a.Tenant), nil, func(k, v []byte) bool {
		l := &command.List{}
		if err = proto.Unmarshal(v, l); err != nil {
			err = db.CorruptRowError(table.Lists, k, err)
		} else if ListApplies(l) && !slices.Contains(with.Versions, l.Active.Id) {
			err = rule.Refuse(ScreenAgain)
		}
		return err == nil
	})
	return err
}

func raisedHitKey(tenant string, h *command.Raised) []byte {
	return table.Key(tenant, h.Session, h.List, h.Entry)
}

// LoadRaisedHits returns the hits that rescreening has raised for a session.
func LoadRaisedHits(r db.Scanner, tenant, session string) (all []*command.Raised, err error) {
	r.Scan(table.RaisedHits, append(table.Key(tenant, session), 0), nil, func(k, v []byte) bool {
		h := &command.Raised{}
		if err = proto.Unmarshal(v, h); err != nil {
			err = db.CorruptRowError(table.RaisedHits, k, err)
			return false
		}
		all = append(all, h)
		return true
	})
	return all, err
}

// listChanged is the reason for a case that rescreening opens.
const listChanged = string(ListChanged)

// raiseHit records a hit, unless it is already dealt with or its session is not rescreened. A
// decided session returns to review.
func (a *applier) raiseHit(h *command.Raised, p *command.RepeatScreening, event string) (bool, error) {
	s, err := db.LoadOptional[command.Session](a, table.Sessions, table.Key(a.Tenant, h.Session))
	if s == nil {
		return false, err
	}
	rejected, err := isRejectedCustomer(a, s)
	if !rejected && !IsRescreened(s) {
		return false, err
	}
	rejected = rejected || (s.State == Rejected && hasCustomerCases(a)) // a monitoring record is rescreened anyway
	known, err := db.Load[command.Raised](a, table.RaisedHits, raisedHitKey(a.Tenant, h))
	if err == nil && string(known.Sum) == string(h.Sum) {
		if again, err := a.isRaisedAgain(s, h); err != nil || !again {
			return false, err
		}
	}
	if err != nil && !errors.Is(err, ErrNotFound) {
		return false, err
	}
	reason, triage := p.Reason, p.Triage
	if !rule.IsLegacy(a, sinceJoinedCases) && h.Triage != nil && h.Reason != "" {
		reason, triage = h.Reason, h.Triage
	}
	h.Reason, h.Triage = "", nil
	if !rule.IsLegacy(a, sinceJoinedCases) {
		h.Reason = reason
	}
	isInCustomerCase := hasCustomerCases(a) && ApprovalStands(s) && HasUndecidedCase(s)
	h.AtNs = a.ProposedAtNs
	h.Approved = IsCleared(s) || isInCustomerCase || (known.GetApproved() && !rejected)
	if err := a.Store(table.RaisedHits, raisedHitKey(a.Tenant, h), h); err != nil {
		return false, err
	}
	if err := a.recordRaisedHit(s, RecordMonitoringAlert, h); err != nil {
		return false, err
	}
	if isInCustomerCase && !slices.Contains(s.Reasons, reason) {
		s.Reasons = append(s.Reasons, reason)
		if err := a.SaveSession(s); err != nil {
			return false, err
		}
	}
	if HasUndecidedCase(s) {
		if err := a.addReason(s.Id, reason, triage); err != nil {
			return false, err
		}
		return true, a.joinCases(s)
	}
	if !slices.Contains(s.Reasons, reason) {
		s.Reasons = append(s.Reasons, reason)
	}
	if rejected {
		s.Past = cmp.Or(s.Past, &command.Past{})
		s.Past.Rejected = true
	}
	reasons := s.Reasons
	if IsCleared(s) && !rule.IsLegacy(a, sinceRecords) { // the approval has settled the others
		reasons = []string{reason}
	}
	at := len(a.Events) // a case is opened before it joins another
	e, err := a.reopenForHit(s, reasons, triage, event)
	if err != nil {
		return false, err
	}
	a.Events = slices.Insert(a.Events, at, e)
	return true, nil
}

// isRaisedAgain reports whether a hit that was raised before needs another review: it has facts that were not judged, or the
// session is approved although the hit is neither a false positive nor accepted. That happens if it was approved while the
// list lacked the entry.
func (a *applier) isRaisedAgain(s *command.Session, h *command.Raised) (bool, error) {
	if h.Beyond {
		open, err := a.isOpenIn(s, h.List, h.Entry)
		return !open, err
	}
	c, err := db.LoadOptional[command.Case](a, table.Cases, table.Key(s.Tenant, s.Id))
	isView := hasCustomerCases(a) && c.GetState() == CaseJoined && len(c.Reasons) == 0
	if err != nil || rule.IsLegacy(a, sinceScreeningHistory) || !(IsCleared(s) || isView) {
		return false, err
	}
	all, err := loadJudgements(a, a.Tenant, LinkedSubjects(a, a.Tenant, s.Subject))
	j := prevailing(all, h.List, h.Entry)
	return string(j.GetSum()) != string(h.Sum) || j.GetSame() && j.GetAcceptedIn() == "", err
}

// reopenForHit revokes a customer's approval because of a list hit, and returns the event of the case that it
// opens with these reasons.
func (a *applier) reopenForHit(s *command.Session, reasons []string, t *command.Triage, event string) (*command.Event, error) {
	if err := a.demoteToApplicant(s); err != nil {
		return nil, err
	}

	reviewed := proto.CloneOf(s)
	reviewed.Reasons = reasons
	e, err := a.openCase(reviewed, t, event, listChanged)
	if err != nil {
		return nil, err
	}
	if err := a.joinCases(s); err != nil {
		return nil, err
	}
	s.State, s.Outcome, s.FinishedNs = InReview, InReview, a.ProposedAtNs
	a.Answer.Sessions = append(a.Answer.Sessions, s.Id)
	if err := a.SaveSession(s); err != nil {
		return nil, err
	}
	if hasCustomerCases(a) && ApprovalStands(s) { // at once, so that the webhook names the case that decides
		err = a.settleCase(touchedCase{tenant: s.Tenant, subject: s.Subject})
	}
	return e, cmp.Or(err, a.notifyWebhooks(s))
}

// addReason gives an existing case one more reason, and raises its urgency to match.
func (a *applier) addReason(session, reason string, t *command.Triage) error {
	c, err := a.loadCase(session)
	if err != nil {
		return err
	}
	if !slices.Contains(c.Reasons, reason) {
		c.Reasons = append(c.Reasons, reason)
	}
	c.Triage.Second = c.Triage.Second || t.GetSecond()
	if err := a.passToReviewers(c, t); err != nil {
		return err
	}
	if err := a.raiseUrgency(c, t); err != nil {
		return err
	}
	if err := a.saveCase(c); err != nil {
		return err
	}
	return a.passToLeader(c)
}

// raiseUrgency applies the queue, priority and deadline of t to a case, if they are stricter.
func (a *applier) raiseUrgency(c *command.Case, t *command.Triage) error {
	moves := t.GetDesk() == QueueCompliance && c.Desk != QueueCompliance
	urgent := t.GetPriority() != 0 && t.Priority < c.Triage.Priority
	queued := c.State == CaseOpen && (moves || urgent)
	if queued {
		if err := a.dequeueCase(c); err != nil {
			return err
		}
	}
	if moves {
		c.Desk = QueueCompliance
	}
	if urgent {
		c.Triage.Priority = t.Priority
	}
	if urgent && t.WithinNs > 0 {
		c.Triage.WithinNs, c.DueNs = min(c.Triage.WithinNs, t.WithinNs), min(c.DueNs, a.MonotonicTime()+t.WithinNs)
	}
	if queued {
		return a.enqueueCase(c)
	}
	return nil
}

// withdrawHit removes a hit whose list entry was deleted or changed. The customer's case closes if that was its last reason.
// Until version 8, withdrawing a session's last hit restores its approval, unless a review has started.
func (a *applier) withdrawHit(h *command.Raised) (bool, error) {
	h, err := db.Load[command.Raised](a, table.RaisedHits, raisedHitKey(a.Tenant, h))
	if errors.Is(err, ErrNotFound) {
		return false, nil
	}
	if err != nil {
		return false, err
	}
	a.Del(table.RaisedHits, raisedHitKey(a.Tenant, h))
	if err := a.recordWithdrawal(h); err != nil {
		return false, err
	}
	if hasCustomerCases(a) {
		return true, cmp.Or(a.dropReason(h.Session, h), a.endAlertReasons(h.Session))
	}
	if err := a.dropReason(h.Session, h); err != nil || !h.Approved {
		return true, err
	}
	rest, err := a.remainingHits(h.Session)
	if err != nil {
		return false, err
	}
	if len(rest) > 0 {
		rest[0].Approved = true
		return true, a.Store(table.RaisedHits, raisedHitKey(a.Tenant, rest[0]), rest[0])
	}
	c, err := a.loadCase(h.Session)
	if err != nil || c.State != CaseOpen && c.State != CaseJoined || hasReviewStarted(c) ||
		slices.Contains(c.Reasons, ReasonSameFace) || slices.Contains(c.Reasons, ReasonSharedFinding) || a.caseStandsAlone(c) {
		return true, err
	}
	if f, err := db.LoadOptional[command.Finding](a, table.Findings, table.Key(c.Tenant, c.Subject, c.Session)); err != nil || Stands(f) { // only people end it
		return true, err
	}
	if held, err := a.hasUnacceptedMatch(c.Subject); err != nil || held {
		return true, err
	}
	if c.State == CaseJoined {
		if leader, err := db.LoadOptional[command.Case](a, table.Cases, table.Key(a.Tenant, c.Follows)); err != nil || leader == nil ||
			hasReviewStarted(leader) {
			return true, err
		}
	}
	if !a.LegacyDefects && a.enrolled { // an entry can enrol one customer: the proposer must split it
		return false, rule.Refuse(Malformed)
	}
	return true, a.concludeCase(c, Approved)
}

// remainingHits returns the raised hits of a session, without those that this entry has deleted.
func (a *applier) remainingHits(session string) ([]*command.Raised, error) {
	all, err := LoadRaisedHits(a, a.Tenant, session)
	return slices.DeleteFunc(all, func(h *command.Raised) bool { return a.Get(table.RaisedHits, raisedHitKey(a.Tenant, h)) == nil }), err
}

// dropReason takes the reason of a withdrawn hit from a session's undecided case and from its leader, unless
// something else gives that reason too. A case keeps its last reason, its queue and its deadline.
func (a *applier) dropReason(session string, gone *command.Raised) error {
	if gone.Reason == "" { // raised before version 5
		return nil
	}
	c, err := db.LoadOptional[command.Case](a, table.Cases, table.Key(a.Tenant, session))
	if err != nil || c == nil || c.State == CaseDecided || len(c.Reasons) < 2 {
		return err
	}
	s, err1 := db.Load[command.Session](a, table.Sessions, table.Key(a.Tenant, session))
	rest, err2 := a.remainingHits(session)
	followers, err3 := loadFollowers(a, c)
	held, err4 := a.hasUnacceptedMatch(c.Subject)
	if err := errors.Join(err1, err2, err3, err4); err != nil {
		return err
	}
	wasApproved := gone.Session == session && gone.Approved || slices.ContainsFunc(rest, (*command.Raised).GetApproved)
	fromVerification := !wasApproved && slices.Contains(s.Reasons, gone.Reason)
	if held || fromVerification || slices.ContainsFunc(rest, func(h *command.Raised) bool { return h.Reason == "" || h.Reason == gone.Reason }) ||
		slices.ContainsFunc(followers, func(f *command.Case) bool { return slices.Contains(f.Reasons, gone.Reason) }) {
		return nil
	}
	c.Reasons = slices.DeleteFunc(c.Reasons, func(code string) bool { return code == gone.Reason })
	if err := a.saveCase(c); err != nil || c.State != CaseJoined {
		return err
	}
	return a.dropReason(c.Follows, gone)
}

// hasReviewStarted reports whether a reviewer has acted on a case since rescreening opened it.
func hasReviewStarted(c *command.Case) bool {
	for _, s := range slices.Backward(c.Steps) {
		switch s.Action {
		case StepDecide, StepWithdrawnVote, StepRetake, StepIdentify:
			return true
		case StepReopen:
			return s.Reason != listChanged
		}
	}
	return false
}
