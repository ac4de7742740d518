package state

import (
	"cmp"
	"errors"
	"slices"

	"google.golang.org/protobuf/proto"

	"gatehouse/store/audit"
	"gatehouse/store/command"
	"gatehouse/store/state/internal/db"
	"gatehouse/store/state/internal/rule"
	"gatehouse/store/state/table"
)

// Reasons of a case whose session shares a finding.
const (
	ReasonSharedFinding = "finding.shared"
	ReasonSameFace      = "screening.same_face" // the finding is another applicant's alert or true match
)

// StepReasonFinding is the reason of the step with which a finding reopens an approval.
const StepReasonFinding = "finding"

// MaxHeld limits the sessions that one command holds, which bounds the work of its entry.
const MaxHeld = maxFollowers

// isSharedReason reports whether a reason is about the person, so that one case can decide it for all their sessions.
func isSharedReason(code string) bool { return IsHitReason(code) || code == ReasonSharedFinding }

// holdSessions takes some sessions of one person to compliance. The approved ones get one case between them: the first
// undecided one, if there is one.
func (a *applier) holdSessions(p *command.FollowUp) error {
	defer func(id string) { a.Answer.Id = id }(a.Answer.Id)
	p.Triage.Desk = QueueCompliance
	var approved []*command.Session
	var person []string
	var leading string
	for _, id := range slices.Compact(slices.Sorted(slices.Values(p.Sessions))) {
		s, err := a.loadLiveSession(id)
		if s != nil && person == nil {
			person = LinkedSubjects(a, s.Tenant, s.Subject)
		}
		switch {
		case s == nil:
		case !slices.Contains(person, s.Subject): // a link was undone meanwhile
			err = rule.Refuse(SearchAgain)
		case IsCleared(s) && !IsReauthentication(s):
			approved = append(approved, s)
		case HasUndecidedCase(s):
			var c *command.Case
			if c, err = a.holdUndecided(s, p); c != nil && !a.standsAlone(s) {
				leading = cmp.Or(leading, c.Follows, c.Session)
			}
		}
		if err != nil {
			return err
		}
	}
	leader, err := db.LoadOptional[command.Case](a, table.Cases, table.Key(a.Tenant, leading))
	if err != nil {
		return err
	}
	return cmp.Or(a.holdApproved(approved, leader, p), a.settleCases())
}

// holdUndecided gives a session's case the reason and the urgency of p.
func (a *applier) holdUndecided(s *command.Session, p *command.FollowUp) (*command.Case, error) {
	c, err := db.LoadOptional[command.Case](a, table.Cases, table.Key(s.Tenant, s.Id))
	if c == nil {
		return nil, err
	}
	isInCustomerCase := hasCustomerCases(a) && ApprovalStands(s)
	if isInCustomerCase {
		if err := a.passOnDoubt(s, p.Reason); err != nil {
			return nil, err
		}
	}
	if slices.Contains(c.Reasons, p.Reason) && c.Desk == QueueCompliance {
		return c, nil
	}

	a.revise(s.Tenant, s.Subject)
	if isInCustomerCase {
		a.revealVotes(c)
		a.addStep(c, &command.Step{Action: StepRevote, Reason: StepReasonFinding})
		a.touchCaseOf(c)
	}
	a.voidVotes(c)
	c.SameFaceAs = cmp.Or(p.SameFaceAs, c.SameFaceAs)
	a.Events = append(a.Events, &command.Event{
		Id:         a.DeriveEventID(0),
		Action:     string(audit.ReviewEscalate),
		ObjectType: "case",
		ObjectId:   CaseID(s.Id),
		Subject:    s.Subject,
		Result:     string(audit.OK),
		Reason:     StepReasonFinding,
		Facts:      map[string]string{"session": s.Id},
	})
	return c, errors.Join(a.saveCase(c), a.addReason(s.Id, p.Reason, p.Triage))
}

// passOnDoubt notes on an approval that another's finding has reached it. An alert of the customer's own needs no such note.
func (a *applier) passOnDoubt(s *command.Session, reason string) error {
	if reason != ReasonSharedFinding && reason != ReasonSameFace {
		return nil
	}
	return a.rule(s, func(r *Ruling) { r.Suspect(&command.Finding{Compliance: true}, a.MonotonicTime()) })
}

// dropPassedOnDoubt takes that note back.
func (a *applier) dropPassedOnDoubt(s *command.Session) error {
	return a.rule(s, func(r *Ruling) {
		if IsPassedOn(r.Finding) {
			r.Finding = nil
		}
	})
}

// holdApproved returns approved sessions to review. They follow leader or, if that is nil, the newest of them.
func (a *applier) holdApproved(approved []*command.Session, leader *command.Case, p *command.FollowUp) error {
	isTest, err := a.IsTestLog(a.Tenant)
	if err != nil {
		return err
	}
	if hasCustomerCases(a) && len(approved) > 0 { // they join the customer's case at the end of the entry
		leader = nil
		a.touchCase(touchedCase{tenant: approved[0].Tenant, subject: approved[0].Subject})
	}
	for _, s := range slices.Backward(approved) {
		c, err := a.revokeApproval(s, p.Triage, p.Reason)
		if err != nil {
			return err
		}
		if c.SameFaceAs = p.SameFaceAs; leader != nil && !isTest { // test tenants delete single sessions
			err = a.follow(leader, []*command.Case{c})
		} else {
			leader, err = c, a.startReview(c)
		}
		if err == nil && (p.Reason == ReasonSharedFinding || p.Reason == ReasonSameFace) { // an alert of their own holds the reference already
			err = a.doubt(c, false)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// clearedSessions returns as many of a person's approved and monitored sessions as one entry may hold.
func (a *applier) clearedSessions(subject string, keep func(*command.Session) bool) (all []*command.Session, err error) {
	for _, id := range SessionsOfPerson(a, a.Tenant, subject) {
		s, err := a.loadLiveSession(id)
		if err != nil {
			return nil, err
		}
		if s != nil && IsCleared(s) && !IsReauthentication(s) && len(all) < MaxHeld && keep(s) {
			all = append(all, s)
		}
	}
	return all, nil
}

// holdForMatch takes the other approved sessions of c's person to review, because the person has become a true match that is
// not accepted. The caller saves c.
func (a *applier) holdForMatch(c *command.Case, category string) error {
	if rule.IsLegacy(a, sinceFindings) {
		return a.holdApprovedSessions(c, category)
	}
	a.requestFollowUp(c.Tenant, c.Subject)
	if is, err := a.isAboutStranger(c); is || err != nil {
		return err
	}
	if err := a.addMatchToCase(c, category); err != nil {
		return err
	}
	approved, err := a.clearedSessions(c.Subject, func(s *command.Session) bool { return s.Id != c.Session })
	if err != nil {
		return err
	}
	return a.holdApproved(approved, c, &command.FollowUp{Reason: hitReason(category), Triage: c.Triage})
}

// addMatchToCase gives the reason of a true match that was found in c to the other rows of its customer's case.
func (a *applier) addMatchToCase(c *command.Case, category string) error {
	if !hasCustomerCases(a) {
		return nil
	}
	rows, err := loadCaseRows(a, c.Tenant, c.Subject, func(row caseRow) bool { return row.isInCustomerCase() && row.Session != c.Session })
	for _, row := range rows {
		triage := proto.CloneOf(c.Triage)
		triage.Desk = QueueCompliance
		err = cmp.Or(err, a.addCause(row.Case, hitReason(category), triage))
	}
	return err
}

// ReasonContested is the reason of an application that shows another person than one that waits under the same reference.
const ReasonContested = "subject.contested"

// isContested reports whether s, which may be nil, has that reason, and has not been accepted since.
func (a *applier) isContested(s *command.Session) bool {
	return !rule.IsLegacy(a, sinceComparedFollowers) && slices.Contains(s.GetReasons(), ReasonContested) && !IsOnFile(s)
}

// revokeApproval returns an approved session to review because of a finding. Its case is not stored yet.
func (a *applier) revokeApproval(s *command.Session, t *command.Triage, reason string) (*command.Case, error) {
	had, err := db.LoadOptional[command.Case](a, table.Cases, table.Key(s.Tenant, s.Id))
	if err != nil {
		return nil, err
	}
	now := a.MonotonicTime()
	c := &command.Case{Tenant: s.Tenant, Session: s.Id, Subject: s.Subject, Triage: proto.CloneOf(t), Desk: QueueCompliance, Reasons: []string{reason},
		Steps: had.GetSteps(), Earlier: had.GetEarlier(), Comments: had.GetComments(), OpenedNs: now, DueNs: now + t.WithinNs}
	c.Triage.Desk = QueueCompliance
	why := RecordTrueMatch
	if reason == ReasonSharedFinding || a.Type == command.Type_FOLLOW_UP && reason != ReasonSameFace {
		why = StepReasonFinding
	}
	if a.Type == command.Type_REAPPLY {
		why = RollbackReason
	}
	a.addStep(c, &command.Step{Action: StepReopen, Reason: why})
	a.Events = append(a.Events, caseOpenedEvent(c, a.DeriveEventID(0), why))
	if err := a.demoteToApplicant(s); err != nil {
		return nil, err
	}
	if !slices.Contains(s.Reasons, reason) {
		s.Reasons = append(s.Reasons, reason)
	}
	s.State, s.Outcome, s.FinishedNs = InReview, InReview, a.ProposedAtNs
	a.Answer.Sessions = append(a.Answer.Sessions, s.Id)
	return c, a.saveAndNotify(s)
}

// hitReason returns the reason code of a case about a hit of a category.
func hitReason(category string) string {
	if category == CategoryPEP || category == CategoryAdverseMedia {
		return "screening." + category
	}
	return "screening.hit"
}

// noteSameFace records in a new case the session of the true match whose face its applicant has, if there is one.
func (a *applier) noteSameFace(session, match string) error {
	if match == "" {
		return nil
	}
	c, err := db.Load[command.Case](a, table.Cases, table.Key(a.Tenant, session))
	if err != nil {
		return err
	}
	c.SameFaceAs = match
	return a.saveCase(c)
}
