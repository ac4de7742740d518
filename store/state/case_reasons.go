package state

import (
	"cmp"
	"slices"
	"time"

	"gatehouse/store/command"
	"gatehouse/store/state/internal/rule"
)

// This file has the ways in which the case of a customer (case_customer.go) gains and loses its reasons.

// isCustomerReason reports whether the leader of a customer's case shows a reason that one of its followers has.
func isCustomerReason(code string) bool {
	return isSharedReason(code) || code == ReasonDoubted || code == ReasonCorrection || code == ReasonLocked
}

// addCause gives the row of an approval in review a reason, and the urgency of t.
func (a *applier) addCause(c *command.Case, reason string, t *command.Triage) error {
	if !slices.Contains(c.Reasons, reason) {
		c.Reasons = append(c.Reasons, reason)
		a.voidVotes(c)
	}
	a.revise(c.Tenant, c.Subject)
	a.touchCaseOf(c)
	return cmp.Or(a.raiseUrgency(c, t), a.saveCase(c))
}

// dropReasons takes the reasons that have ended from all rows of a customer's case.
func (a *applier) dropReasons(t touchedCase, rows []caseRow, hasEnded func(code string) bool) error {
	for _, row := range rows {
		if !slices.ContainsFunc(row.Reasons, hasEnded) {
			continue
		}
		row.Reasons = slices.DeleteFunc(row.Reasons, hasEnded)
		a.touchCase(t)
		if err := a.saveCase(row.Case); err != nil {
			return err
		}
	}
	return nil
}

// doubtedTriage returns the urgency of a case about an approval that staff doubt.
func doubtedTriage() *command.Triage {
	return &command.Triage{Priority: 2, WithinNs: int64(30 * time.Minute)}
}

// reopenInCustomerCase lets staff reopen or correct an approval while its customer has a case. That case then continues as the
// approval's own, so that a rejection revokes this very one.
func (a *applier) reopenInCustomerCase(row caseRow, p *command.ReopenCase) error {
	step := &command.Step{Action: StepReopen, Note: p.Note}
	reason, triage := ReasonDoubted, doubtedTriage()
	if p.Correction {
		step.Reason = StepReasonCorrection
		reason = ReasonCorrection
		triage = nil
	}

	isRepeated := row.State == CaseOpen && row.hasStep(func(had *command.Step) bool {
		return had.Action == StepReopen && (had.Reason == "" || had.Reason == step.Reason)
	})
	switch {
	case !hasCustomerCases(a) || !row.isInCustomerCase() || row.State == CaseWaiting || isRepeated:
		return rule.Refuse(CaseClosed)
	case len(row.Steps) >= maxSteps:
		return rule.Refuse(TooManySteps)
	case p.Correction && IsMonitoring(row.session):
		return rule.Refuse(SessionClosed)
	}

	a.revealVotes(row.Case)
	a.addStep(row.Case, step)
	if !p.Correction {
		if err := cmp.Or(a.doubt(row.Case, true), a.revokeAcceptance(row.Case)); err != nil {
			return err
		}
	}
	a.touchCase(touchedCase{tenant: row.Tenant, subject: row.Subject, lead: row.Session})
	return a.addCause(row.Case, reason, triage)
}

// explainReopening gives a decided case that staff reopen a reason, if it has had none of its own that still applies.
func explainReopening(c *command.Case, s *command.Session) {
	c.Reasons = slices.DeleteFunc(c.Reasons, func(code string) bool { return code == ReasonLocked })
	switch {
	case len(c.Reasons) > 0:
	case s.State == Rejected:
		c.Reasons = []string{ReasonAppealed}
	default:
		c.Reasons = []string{ReasonDoubted}
		c.Triage.Priority = doubtedTriage().Priority
		c.Triage.WithinNs = doubtedTriage().WithinNs
	}
}

// alertReasons returns the reasons that a customer's own alerts give their case, whose rows are given. An alert that an application
// in review shows gives none, and neither does a true match on a removed entry that people have approved them in view of.
func (a *applier) alertReasons(tenant, subject string, rows []caseRow) (reasons []string, _ error) {
	alerts, err1 := loadAlerts(a, tenant, subject)
	history, err2 := loadScreeningHistory(a, tenant, LinkedSubjects(a, tenant, subject))
	if err := cmp.Or(err1, err2); err != nil {
		return nil, err
	}

	for _, alert := range alerts.Standing {
		if alert.OfStranger {
			continue
		}
		isWeighed := slices.ContainsFunc(rows, func(row caseRow) bool { return approval{row.session, row.Case}.wasGivenAfter(alert.Match) })
		if alert.Match.GetSame() && !isWeighed {
			reasons = append(reasons, hitReason(alert.Match.Category))
		}

		for _, h := range history {
			if !isAlertRecord(h) || h.List != alert.List || h.Entry != alert.Entry || !slices.Contains(alert.OpenIn, h.Session) {
				continue
			}
			row, err1 := loadCaseRow(a, tenant, h.Session)
			reason, err2 := reasonOfAlert(a, tenant, h)
			if err := cmp.Or(err1, err2); err != nil {
				return nil, err
			}
			if !row.isUndecided() || row.isInCustomerCase() {
				reasons = append(reasons, reason)
			}
		}
	}
	return slices.Compact(slices.Sorted(slices.Values(reasons))), nil
}

// endAlertReasons takes from a customer's case the reasons of the alerts that are gone, after a list has withdrawn one of a session.
func (a *applier) endAlertReasons(session string) error {
	s, err := a.loadLiveSession(session)
	if s == nil {
		return err
	}
	a.followUpOnEndedAlert(s.Subject)
	row, err := loadCaseRow(a, s.Tenant, s.Id)
	if err == nil {
		err = a.resumeRejection(row)
	}
	if err != nil {
		return err
	}
	rows, err := loadCaseRows(a, s.Tenant, s.Subject, caseRow.isInCustomerCase)
	if len(rows) == 0 {
		return err
	}

	left, err1 := a.alertReasons(s.Tenant, s.Subject, rows)
	held, err2 := loadClearance(a, s.Tenant, s.Subject, "", nil)
	if err := cmp.Or(err1, err2); err != nil || len(held.Unconfirmed)+len(held.doubted) > 0 { // a judgement awaits its second person
		return err
	}
	return a.dropReasons(touchedCase{tenant: s.Tenant, subject: s.Subject, why: StepReasonWithdrawn}, rows, func(code string) bool {
		return IsHitReason(code) && code != ReasonSameFace && !slices.Contains(left, code)
	})
}

// IsReachedReason reports whether a follow-up gives a reason to the customers whom a finding reaches, and so may take it back.
func IsReachedReason(code string) bool { return code == ReasonSharedFinding || code == ReasonSameFace }

// endSharedFinding takes from a row the reasons that findings have given it. A leader keeps one while any of its followers does.
func (a *applier) endSharedFinding(row caseRow) error {
	followers, err := loadFollowers(a, row.Case)
	if err != nil {
		return err
	}
	t := touchedCase{tenant: row.Tenant, subject: row.Subject, why: StepReasonDismissed}
	return a.dropReasons(t, []caseRow{row}, func(code string) bool {
		return IsReachedReason(code) && !slices.ContainsFunc(followers, func(f *command.Case) bool { return slices.Contains(f.Reasons, code) })
	})
}

// endDoubt takes back the reopening or escalation of an approval, after staff have dismissed that doubt. It does not once they have
// done more than to doubt.
func (a *applier) endDoubt(s *command.Session) error {
	row, err := loadCaseRow(a, s.Tenant, s.Id)
	if err != nil || !row.isInCustomerCase() {
		return err
	}
	hasMore := row.hasStep(func(step *command.Step) bool {
		isOtherOpening := reopensApproval(step) && (step.Action != StepReopen || step.Reason != "")
		return isOtherOpening || step.Action == StepIdentify || mayReject(step)
	})
	if hasMore || row.Disputed {
		return nil
	}

	t := touchedCase{tenant: s.Tenant, subject: s.Subject, why: StepReasonDismissed}
	a.touchCase(t)
	hasEnded := func(code string) bool { return !isSharedReason(code) && code != ReasonLocked }
	return cmp.Or(a.forgetSteps(row), a.dropReasons(t, []caseRow{row}, hasEnded))
}
