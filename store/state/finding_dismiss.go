package state

import (
	"cmp"
	"slices"

	"gatehouse/store/audit"
	"gatehouse/store/command"
	"gatehouse/store/state/internal/db"
	"gatehouse/store/state/internal/rule"
	"gatehouse/store/state/table"
)

// StepReasonDismissed is the reason of the step that closes a case whose finding was dismissed.
const StepReasonDismissed = "finding_dismissed"

// hasFirstDismissal reports whether one of two people has dismissed f, which may be nil. That proposal may have lapsed.
func hasFirstDismissal(f *command.Finding) bool { return Stands(f) && len(f.Dismissals) > 0 }

// WasConfirmedInError reports whether f, which may be nil, was confirmed until two people dismissed it.
func WasConfirmedInError(f *command.Finding) bool {
	return f.GetDismissed() && len(f.Dismissals) == twoPeople
}

// MayHaveReachedOthers reports whether f, which may be nil, has ended, and may have been confirmed until then.
func MayHaveReachedOthers(f *command.Finding) bool {
	return WasConfirmedInError(f) || (f.GetState() == FindingEnded && f.Compliance && !f.Dismissed)
}

// IsPassedOn reports whether f, which may be nil, is only the doubt that something else has cast on an approval.
func IsPassedOn(f *command.Finding) bool { return IsDoubt(f) && !f.Face }

// Dismissals returns the steps of those who have dismissed a session's finding f, or of the one who awaits a second person.
func (v *View) Dismissals(s *command.Session, f *command.Finding) ([]*command.Step, error) {
	if f.GetDismissed() {
		return f.Dismissals, nil
	}
	if !hasFirstDismissal(f) {
		return nil, nil
	}

	proposal, err := v.PendingDeletion(ProposedDismissal, s.Tenant, s.Id)
	if proposal == nil {
		return nil, err
	}
	return f.Dismissals, nil
}

// dismissFinding is the rule of DISMISS_FINDING. The session keeps its outcome and its case.
func (a *applier) dismissFinding(p *command.DismissFinding) error {
	s, f, err := a.loadFindingToDismiss(p)
	if err != nil {
		return err
	}
	defer func() { a.Answer.Id = s.Id }()

	if p.Withdraw {
		f.Dismissals = nil
		return cmp.Or(a.stepDeletion(ProposedDismissal, s.Id, StepWithdraw), a.Store(table.Findings, FindingKey(s), f))
	}
	if len(p.Note) == 0 {
		return rule.Refuse(Malformed)
	}
	if err := a.requireOtherThanSender(s); err != nil {
		return err
	}

	a.Events[0].Reason = StepApprove
	rule.AddFact(a.Events[0], "finding", f.State)
	step := &command.Step{By: a.Actor, AtNs: a.ProposedAtNs, Note: p.Note}
	if f.State == FindingConfirmed {
		isProposed, err := a.isDismissalProposed(s, f)
		if err != nil {
			return err
		}
		if !isProposed {
			if err := a.proposeDismissal(s, f, step); err != nil || !isFree(a, s.Tenant) {
				return err
			}
		}
		if err := a.stepDeletion(ProposedDismissal, s.Id, StepApprove); err != nil {
			return err
		}
		a.requestFollowUp(s.Tenant, s.Subject) // only a confirmed finding has opened cases
	}

	wasDoubt := IsDoubt(f)
	f.Dismissals = append(f.Dismissals, step)
	if err := a.endAsError(s, f); err != nil || !wasDoubt || !hasCustomerCases(a) {
		return err
	}
	return a.endDoubt(s)
}

// endAsError ends a session's finding so that it leaves no trace in the risk.
func (a *applier) endAsError(s *command.Session, f *command.Finding) error {
	f.State = FindingEnded
	f.Dismissed = true
	a.revise(s.Tenant, s.Subject)
	return cmp.Or(a.dropImpostorRecord(s.Tenant, f), a.Store(table.Findings, FindingKey(s), f))
}

// loadFindingToDismiss returns a session with its finding, provided that this stands, and that the actor's role may judge it.
func (a *applier) loadFindingToDismiss(p *command.DismissFinding) (*command.Session, *command.Finding, error) {
	s, err := a.loadLiveSession(p.Session)
	if s == nil {
		return nil, nil, cmp.Or(err, rule.Refuse(NoFinding))
	}
	f, err1 := db.LoadOptional[command.Finding](a, table.Findings, FindingKey(s))
	original, err2 := LoadOriginal(a, s)
	if err := cmp.Or(err1, err2); err != nil || !Stands(f) || original != nil {
		return nil, nil, cmp.Or(err, rule.Refuse(NoFinding))
	}
	c, err := db.LoadOptional[command.Case](a, table.Cases, table.Key(s.Tenant, s.Id))
	if err != nil {
		return nil, nil, err
	}

	needsCompliance := f.Compliance || f.State == FindingConfirmed || c.GetDesk() == QueueCompliance
	switch {
	case needsCompliance && !p.Compliance:
		return nil, nil, rule.Refuse(NeedsCompliance)
	case IsPassedOn(f) && HasUndecidedCase(s): // or one person would lower the risk that a confirmed finding has raised
		return nil, nil, rule.Refuse(HeldByOtherFinding)
	}
	return s, f, nil
}

// requireOtherThanSender refuses the actor who has sent a session, or the detached one whose finding it keeps. Whoever runs an
// import only passes on the bank's archive.
func (a *applier) requireOtherThanSender(s *command.Session) error {
	sent, err := db.LoadOptional[command.Session](a, table.Sessions, table.Key(s.Tenant, cmp.Or(s.AlertsOf, s.Id)))
	if sent == nil || IsApplication(sent) {
		return err
	}
	if actor := a.Actor.GetId(); sent.CreatedBy == actor || slices.Contains(sent.OtherSenders, actor) {
		return rule.Refuse(OwnSession)
	}
	return nil
}

// isDismissalProposed reports whether the dismissal of a confirmed finding awaits its second person.
func (a *applier) isDismissalProposed(s *command.Session, f *command.Finding) (bool, error) {
	t, err := a.LoadTenant()
	if err != nil {
		return false, err
	}
	open, err := a.findProposal(t, ProposedDismissal, s.Id)
	if open == nil || !hasFirstDismissal(f) {
		return false, err
	}

	lapse, err := lapseOf(a, ProposedDismissal, s.Tenant, proposalOf(open), a.MonotonicTime())
	return lapse == "", err
}

// proposeDismissal records the first of two dismissals, in place of any that has lapsed or was about an earlier finding.
func (a *applier) proposeDismissal(s *command.Session, f *command.Finding, step *command.Step) error {
	if err := a.removeProposal(a.newProposal(ProposedDismissal, a.Tenant, s.Id)); err != nil {
		return err
	}
	if err := a.stepDeletion(ProposedDismissal, s.Id, StepPropose); err != nil {
		return err
	}

	f.Dismissals = []*command.Step{step}
	return a.Store(table.Findings, FindingKey(s), f)
}

// release ends what a finding that has ended has done to a customer's session. Its proposer has found that it shares no other
// confirmed finding. The approval returns only if nothing else has come up in the case.
func (a *applier) release(p *command.FollowUp) error {
	if p.Basis == nil {
		return rule.Refuse(Malformed)
	}
	if err := a.checkBases(p.Basis); err != nil {
		return err
	}

	s, err := a.loadLiveSession(p.Release)
	if s == nil || !IsOnFile(s) {
		return err
	}
	c, err := db.LoadOptional[command.Case](a, table.Cases, table.Key(s.Tenant, s.Id))
	if c == nil || c.Disputed {
		return err
	}
	record, err := LoadRecord(a, s.Tenant, s.Subject)
	if err != nil || record.IsRevoked(s.Id) {
		return err
	}

	isInCustomerCase := hasCustomerCases(a) && caseRow{s, c}.isInCustomerCase()
	if isInCustomerCase && c.SameFaceAs != "" && slices.Contains(c.Reasons, ReasonSameFace) {
		if match, err := a.loadLiveSession(c.SameFaceAs); match == nil { // erasing another person closes no case
			return err
		}
	}

	if err := a.dropPassedOnDoubt(s); err != nil {
		return err
	}
	if isInCustomerCase {
		return a.endSharedFinding(caseRow{s, c})
	}
	if c.State == CaseDecided || !slices.Contains(c.Reasons, ReasonSharedFinding) {
		return nil
	}
	if len(c.Reasons) > 1 {
		c.Reasons = slices.DeleteFunc(c.Reasons, func(code string) bool { return code == ReasonSharedFinding })
		return a.saveCase(c)
	}
	return a.restoreApproval(s, c)
}

// markDisputed notes in the undecided cases of some sessions that the person's record calls for them, so that no dismissal closes them.
func (a *applier) markDisputed(ids []string) error {
	for _, id := range ids {
		c, err := db.LoadOptional[command.Case](a, table.Cases, table.Key(a.Tenant, id))
		if err != nil {
			return err
		}
		if c == nil || c.State == CaseDecided || c.Disputed {
			continue
		}

		c.Disputed = true
		if err := cmp.Or(a.saveCase(c), a.addDispute(c)); err != nil {
			return err
		}
	}
	return nil
}

// addDispute gives a customer's case the reason of a row that was in review already when the record called for it.
func (a *applier) addDispute(c *command.Case) error {
	if !hasCustomerCases(a) {
		return nil
	}
	s, err := a.loadLiveSession(c.Session)
	if s == nil || !ApprovalStands(s) {
		return err
	}
	triage := &command.Triage{Priority: 2, WithinNs: int64(defaultReviewTime), Desk: QueueCompliance}
	return cmp.Or(a.passOnDoubt(s, ReasonSharedFinding), a.addCause(c, ReasonSharedFinding, triage))
}

// restoreApproval closes a case that only a finding has opened, unless people or an alert stand against the approval. It is
// the rule of version 8.
func (a *applier) restoreApproval(s *command.Session, c *command.Case) error {
	if intact, err := isApprovalIntact(a, s, c, StepReasonFinding); !intact {
		return err
	}
	if slices.ContainsFunc(StepsSinceApproval(s, c), func(step *command.Step) bool { return step.Action == StepIdentify }) {
		return nil // nobody has accepted that identity
	}
	alerts, err := loadAlerts(a, s.Tenant, s.Subject)
	if err != nil || slices.ContainsFunc(alerts.Standing, func(alert *Alert) bool { return !alert.OfStranger }) {
		return err
	}

	a.revealVotes(c)
	a.addStep(c, &command.Step{Action: StepRevote, Reason: StepReasonDismissed})
	a.Events = append(a.Events, &command.Event{
		Id:         a.DeriveEventID(0),
		Action:     string(audit.ReviewClose),
		ObjectType: "case",
		ObjectId:   CaseID(s.Id),
		Subject:    s.Subject,
		Result:     string(audit.OK),
		Reason:     StepReasonDismissed,
		Facts:      map[string]string{"session": s.Id, "outcome": Approved},
	})
	return a.concludeCase(c, Approved)
}
