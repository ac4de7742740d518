package state

import (
	"bytes"
	"cmp"
	"errors"
	"slices"
	"time"

	"gatehouse/store/audit"
	"gatehouse/store/command"
	"gatehouse/store/id"
	"gatehouse/store/state/internal/db"
	"gatehouse/store/state/internal/rule"
	"gatehouse/store/state/table"
)

// sinceCases is the version from which a session in review has a case. Before it, nobody is assigned to
// decide such a session.
const sinceCases = 4

// States of a case.
const (
	CaseOpen    = "open"    // in a queue
	CaseWaiting = "waiting" // waiting for new pictures
	CaseDecided = "decided"
)

// Review queues.
const (
	QueueReview     = "review"
	QueueCompliance = "compliance"
)

// Actions that reviewers take on a case.
const (
	StepDecide   = "decide"
	StepEscalate = "escalate"
	StepReopen   = "reopen"
	StepRetake   = "retake"
	StepIdentify = "identify" // the note holds the typed name, date of birth and number
	StepRevote   = "revote"   // a judgement, or the leaving of a voter, has voided the votes before it

	// StepWithdrawnVote replaces the action of a vote that its voter has taken back.
	StepWithdrawnVote = "withdrawn_vote"
)

const (
	// ClaimLease is how long a claim on a case lasts: several times the length of a review.
	ClaimLease = 5 * time.Minute
	// MaxClaims limits the claims of one actor, which may be a whole team behind one client. It bounds the
	// work of counting them in a view.
	MaxClaims = 100
	// maxSteps is the number of steps after which a case cannot be reopened or retaken. Its row is 30 KB by
	// then.
	maxSteps = 100
	// Priorities range from 1, the most urgent, to lowestPriority.
	lowestPriority = 4
	// defaultReviewTime is the time to decide a case if the proposer sets none. It matches the lowest
	// priority.
	defaultReviewTime = 24 * time.Hour
)

// CaseID returns the id of a session's case. A session never has more than one.
func CaseID(session string) string { return id.WithKind(id.Case, session) }

// loadCase returns the case of a session of the command's tenant.
func (a *applier) loadCase(session string) (*command.Case, error) {
	c, err := db.Load[command.Case](a, table.Cases, table.Key(a.Tenant, session))
	if errors.Is(err, ErrNotFound) {
		if s, err := db.Load[command.Session](a, table.Sessions, table.Key(a.Tenant, session)); err == nil && s.State == Erased {
			return nil, rule.Refuse(SubjectErased)
		}
		return nil, rule.Refuse(NoCase)
	}
	a.Answer.Id = CaseID(session)
	return c, err
}

// loadClaimedCase returns a session's case, provided that it is open and the actor has claimed it.
func (a *applier) loadClaimedCase(session string) (*command.Case, error) {
	c, err := a.loadCase(session)
	switch {
	case err != nil:
		return nil, err
	case c.State != CaseOpen:
		return nil, rule.Refuse(CaseClosed)
	case !a.isClaimed(c):
		return nil, rule.Refuse(NotClaimed)
	case c.Holder.GetId() != a.Actor.GetId():
		return nil, rule.Refuse(CaseClaimed)
	}
	return c, a.markOverdue(c, a.DeriveEventID(0))
}

// isClaimed reports whether a case has an unexpired lease.
func (a *applier) isClaimed(c *command.Case) bool { return c.LeaseNs > a.MonotonicTime() }

func (a *applier) saveCase(c *command.Case) error {
	return a.Store(table.Cases, table.Key(c.Tenant, c.Session), c)
}

func (a *applier) claimCase(p *command.ClaimCase) error {
	if _, err := a.LoadTenant(); err != nil {
		return err
	}
	if !rule.IsValidName(a.Actor.GetId()) {
		return rule.Refuse(Malformed)
	}
	c, err := a.findClaimableCase(p)
	if err != nil {
		return err
	}
	if !a.isClaimed(c) {
		mine := 0
		for _, queueName := range []string{QueueReview, QueueCompliance} {
			eachClaim(a, a.Tenant, queueName, a.MonotonicTime(), func(_, holder string) bool {
				if holder == a.Actor.Id {
					mine++
				}
				return true
			})
		}
		if mine >= MaxClaims {
			return rule.Refuse(TooManyClaims)
		}
	}
	a.releaseClaim(c)
	c.Holder, c.LeaseNs = a.Actor, a.MonotonicTime()+int64(ClaimLease)
	a.Put(table.Claims, claimKey(c), []byte(c.Holder.Id))
	a.Answer.Id = CaseID(c.Session)
	for _, e := range a.Events { // the proposer may not have known which case it would get
		e.ObjectType = "case"
		e.ObjectId = a.Answer.Id
		e.Subject = c.Subject
		rule.AddFact(e, "session", c.Session)
	}
	return a.saveCase(c)
}

// findClaimableCase returns the case that a claim names, or the most urgent free one that the actor can vote
// on. A reviewer who fails the four-eyes check may still claim a case by name, to escalate it or request new
// pictures: otherwise a case would be stuck once all earlier reviewers have left.
func (a *applier) findClaimableCase(p *command.ClaimCase) (*command.Case, error) {
	if p.Session == "" {
		return a.mostUrgentCase(p.Desks)
	}
	c, err := a.loadCase(p.Session)
	switch {
	case err != nil:
		return nil, err
	case c.State != CaseOpen:
		return nil, rule.Refuse(CaseClosed)
	case !slices.Contains(p.Desks, c.Desk):
		return nil, rule.Refuse(OtherQueue)
	case a.isClaimed(c) && c.Holder.GetId() != a.Actor.Id:
		return nil, rule.Refuse(CaseClaimed)
	case hasVoted(c, a.Actor.Id):
		return nil, rule.Refuse(SamePerson)
	}
	return c, nil
}

func (a *applier) mostUrgentCase(queueNames []string) (first *command.Case, err error) {
	var place []byte
	for _, queueName := range queueNames {
		prefix := append(table.Key(a.Tenant, queueName), 0)
		a.Scan(table.Queue, prefix, nil, func(k, _ []byte) bool {
			at := k[len(prefix):]
			if first != nil && bytes.Compare(at, place) >= 0 {
				return false
			}
			var c *command.Case
			if c, err = db.Load[command.Case](a, table.Cases, table.Key(a.Tenant, sessionAtPosition(at))); err != nil {
				err = db.CorruptRowError(table.Queue, k, err)
				return false
			}
			if a.isClaimed(c) || a.isKeptForAnother(c) {
				return true
			}
			if _, err = a.checkFourEyes(ProposedDecision, votesAsProposals(c)); err == nil {
				err = a.refuseSender(c, a.Actor.Id)
			}
			if err != nil {
				if !errors.As(err, &rule.RefusalError{}) {
					return false
				}
				err = nil // the actor could not vote on this case
				return true
			}
			first, place = c, bytes.Clone(at)
			return false
		})
		if err != nil {
			return nil, err
		}
	}
	if first == nil {
		return nil, rule.Refuse(NoCaseFree)
	}
	return first, nil
}

func (a *applier) releaseCase(p *command.ReleaseCase) error {
	c, err := a.loadClaimedCase(p.Session)
	if err != nil {
		return err
	}
	a.releaseClaim(c)
	if c.Assignee == a.Actor.GetId() {
		c.Assignee = ""
	}
	return a.saveCase(c)
}

// escalateCase passes a case to compliance.
func (a *applier) escalateCase(p *command.EscalateCase) error {
	c, err := a.loadClaimedCase(p.Session)
	if err != nil {
		return err
	}
	if c.Desk == QueueCompliance {
		return rule.Refuse(CaseClosed)
	}
	a.addStep(c, &command.Step{Action: StepEscalate, Note: p.Note})
	if err := a.moveToCompliance(c); err != nil {
		return err
	}
	return errors.Join(a.saveCase(c), a.doubt(c, true))
}

func (a *applier) moveToCompliance(c *command.Case) error {
	if err := a.dequeueCase(c); err != nil {
		return err
	}
	c.Desk = QueueCompliance
	return a.enqueueCase(c)
}

// addStep records an action of the actor in a case.
func (a *applier) addStep(c *command.Case, s *command.Step) *command.Step {
	s.By, s.AtNs = a.Actor, a.ProposedAtNs
	c.Steps = append(c.Steps, s)
	return s
}

// Reasons of a case that compliance has opened about an approval or a rejection by the rules.
const (
	ReasonDoubted  = "approval.doubted"
	ReasonAppealed = "rejection.appealed"
)

// sinceDoubtedApprovals is the version from which a decision by the rules can be reopened, although it has no case.
const sinceDoubtedApprovals = 6

// loadDecidedCase is loadCase, but treats a decision by the rules as a decided case of compliance.
func (a *applier) loadDecidedCase(session string) (*command.Case, error) {
	if rule.IsLegacy(a, sinceDoubtedApprovals) || a.Get(table.Cases, table.Key(a.Tenant, session)) != nil {
		return a.loadCase(session)
	}
	s, err := db.LoadOptional[command.Session](a, table.Sessions, table.Key(a.Tenant, session))
	if err != nil {
		return nil, err
	}
	original, err := LoadOriginal(a, s)
	if err != nil {
		return nil, err
	}
	keepsFinding := s.GetAlertsOf() != "" && original == nil && a.Get(table.Findings, FindingKey(s)) != nil // so that it can still be appealed
	keepsFinding = keepsFinding || (IsApplication(s) && a.Get(table.Findings, FindingKey(s)) != nil)
	if s.GetState() != Approved && s.GetState() != Rejected && !keepsFinding && !(IsImported(s) && s.State == Monitored) {
		return a.loadCase(session) // which says why there is none
	}
	if live, err := a.IsLiveSubject(s.Subject); err != nil || !live {
		return nil, cmp.Or(err, rule.Refuse(SubjectErased))
	}
	a.Answer.Id = CaseID(session)
	c := &command.Case{Tenant: s.Tenant, Session: s.Id, Subject: s.Subject, State: CaseDecided, Desk: QueueCompliance, Reasons: []string{ReasonDoubted},
		Triage: &command.Triage{Priority: 2, WithinNs: int64(30 * time.Minute), Desk: QueueCompliance}}
	if s.State == Rejected || keepsFinding { // nobody is let in meanwhile, so it is not urgent
		c.Reasons = append([]string{ReasonAppealed}, slices.DeleteFunc(s.Reasons, func(code string) bool { return code == "" })...)
		c.Triage.Priority, c.Triage.WithinNs = lowestPriority, int64(defaultReviewTime)
	}
	return c, nil
}

// guardRejection makes two people decide the reopened case of a rejected session, because one must not turn a rejection
// into an approval. It marks the session, whose earlier approval does not stand during the appeal. The caller saves both.
func (a *applier) guardRejection(c *command.Case, s *command.Session) {
	if s.State != Rejected || rule.IsLegacy(a, sinceCustomerRecords) {
		return
	}
	c.Triage.Second = true
	if hasCustomerCases(a) {
		s.Past = cmp.Or(s.Past, &command.Past{})
		s.Past.Rejected = true
	}
}

// reopenCase revokes the decision on a case and queues it again.
func (a *applier) reopenCase(p *command.ReopenCase) error {
	c, err := a.loadDecidedCase(p.Session)
	if err != nil {
		return err
	}
	s, err := db.Load[command.Session](a, table.Sessions, table.Key(a.Tenant, p.Session))
	if err != nil {
		return db.CorruptRowError(table.Sessions, table.Key(a.Tenant, p.Session), err)
	}
	if c.State != CaseDecided {
		return a.reopenInCustomerCase(caseRow{s, c}, p)
	}
	if len(c.Steps) >= maxSteps {
		return rule.Refuse(TooManySteps)
	}

	if hasCustomerCases(a) {
		if IsCleared(s) { // the approval has weighed those findings, and the next one must be seen to be new
			c.Reasons = slices.DeleteFunc(c.Reasons, func(code string) bool { return code == ReasonSharedFinding })
		}
		explainReopening(c, s)
	}
	if ApprovalStands(s) {
		a.touchCase(touchedCase{tenant: c.Tenant, subject: c.Subject, lead: c.Session})
	}
	if p.Correction {
		return a.openCorrection(c, s, p.Note)
	}
	if hasCustomerFace(s) {
		if err := a.demoteToApplicant(s); err != nil {
			return err
		}
	}
	if IsCleared(s) {
		if err := a.doubt(c, true); err != nil {
			return err
		}
	}
	a.guardRejection(c, s)
	if err := a.revokeAcceptance(c); err != nil {
		return err
	}
	if err := a.reopenFollowers(c); err != nil {
		return err
	}
	return a.returnToReview(c, s, &command.Step{Action: StepReopen, Note: p.Note})
}

// ReasonCorrection is the reason of a case in which staff correct a customer's name or date of birth.
const ReasonCorrection = "approval.correction"

// StepReasonCorrection is the reason of the step that opens such a case.
const StepReasonCorrection = "correction"

// openCorrection reopens an approval that nobody doubts. What its case has accepted, and has decided for other sessions, stays.
func (a *applier) openCorrection(c *command.Case, s *command.Session, note []byte) error {
	if s.State != Approved || IsReauthentication(s) {
		return rule.Refuse(SessionClosed)
	}
	if err := a.demoteToApplicant(s); err != nil {
		return err
	}

	c.Reasons = []string{ReasonCorrection}
	c.Follows = ""
	c.Separate = false
	c.SameFaceAs = ""
	c.Disputed = false
	c.Triage.Priority = lowestPriority // the customer is served meanwhile
	c.Triage.WithinNs = int64(defaultReviewTime)
	return a.returnToReview(c, s, &command.Step{Action: StepReopen, Reason: StepReasonCorrection, Note: note})
}

// returnToReview queues the decided case of a session again.
func (a *applier) returnToReview(c *command.Case, s *command.Session, step *command.Step) error {
	a.addStep(c, step)
	s.State = InReview
	s.Outcome = InReview
	s.FinishedNs = a.ProposedAtNs
	a.Answer.Sessions = append(a.Answer.Sessions, s.Id)
	if err := a.startReview(c); err != nil {
		return err
	}
	return a.saveAndNotify(s)
}

// caseOpenedEvent returns the audit event for a case that has entered a queue.
func caseOpenedEvent(c *command.Case, event, why string) *command.Event {
	e := &command.Event{Id: event, Action: string(audit.ReviewOpen), ObjectType: "case", ObjectId: CaseID(c.Session), Subject: c.Subject,
		Result: string(audit.OK), Reason: why, Facts: map[string]string{"session": c.Session, "desk": c.Desk,
			"priority": string('0' + rune(c.Triage.Priority))}}
	if c.Triage.Second {
		e.Facts["people"] = "2"
	}
	return e
}
