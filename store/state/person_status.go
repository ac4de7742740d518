package state

import (
	"slices"

	"gatehouse/store/command"
	"gatehouse/store/state/internal/db"
	"gatehouse/store/state/table"
)

// This file is rule 6 of docs/compliance/findings.md: it computes a customer's status from their rows. Nothing else may.

// Statuses of a customer. An applicant who was never accepted has none, and neither has an erased person.
const (
	StatusClear = "clear"
	StatusHeld  = "held"
	StatusEnded = "ended"
)

// reasonSanctions is the reason of a case about a hit of a sanctions list, or of the bank's own.
const reasonSanctions = "screening.hit"

// CustomerStatus returns the status of the person to whom a subject belongs, or "" if they have none. Error: ErrNotFound.
func (v *View) CustomerStatus(tenant, subject string) (string, error) {
	return LoadCustomerStatus(v, tenant, subject)
}

// LoadCustomerStatus is CustomerStatus for a rule. A stored status is that of the start of the rule's entry.
func LoadCustomerStatus(r db.Scanner, tenant, subject string) (string, error) {
	first, err := loadFirstSubject(r, tenant, subject)
	if err != nil {
		return "", err
	}
	if first.Status != "" || isBackfillDone(r, table.StatusesKey(tenant)) {
		return first.Status, nil
	}
	computed, err := computeStatus(r, first)
	return computed.status, err
}

// computedStatus is what a person's rows say.
type computedStatus struct {
	status string
	// unexplained is the reason of a hold that no case shows, and approvals are the sessions that must then get one.
	unexplained string
	approvals   []string
}

// approval is a session by which the bank has accepted a customer, and which nobody has rejected since.
type approval struct {
	*command.Session
	review *command.Case // nil if it has never had a case
}

// computeStatus returns the status of the person whose first subject is given. It reads only the sessions that have had a case, and
// the newest that stands, so a long history costs little.
func computeStatus(r db.Scanner, first *command.Subject) (computedStatus, error) {
	if first.ErasedNs != 0 || !IsPerson(first) {
		return computedStatus{}, nil
	}
	record, err := LoadRecord(r, first.Tenant, first.Id)
	if err != nil || len(record.Entries) == 0 {
		return computedStatus{}, err
	}
	approvals, stands, err := loadApprovals(r, first, record)
	if err != nil || len(approvals) == 0 {
		return computedStatus{status: StatusEnded}, err
	}

	for _, one := range approvals {
		if holds, err := one.holdsCustomer(r, record); holds || err != nil {
			return computedStatus{status: StatusHeld}, err
		}
	}
	if held, err := holdForAlerts(r, first, approvals); held.status != "" || err != nil {
		return held, err
	}

	if !stands || first.Relationship == RelationshipEnded {
		return computedStatus{status: StatusEnded}, nil
	}
	return computedStatus{status: StatusClear}, nil
}

// loadApprovals returns those of a person's approvals that decide the status, and whether one of them makes the person a customer today.
func loadApprovals(r db.Scanner, first *command.Subject, record *Record) (all []approval, stands bool, err error) {
	seen := map[string]bool{}
	for _, id := range approvalCandidates(r, record) {
		if seen[id] || (stands && r.Get(table.Cases, table.Key(first.Tenant, id)) == nil) {
			continue
		}
		seen[id] = true

		one, err := loadApproval(r, first.Tenant, id)
		if err != nil {
			return nil, false, err
		}
		if entry := record.Entry(id); one.isInForce(entry) && !record.hasSuperseded(entry) {
			all = append(all, one)
			stands = stands || one.makesCustomer(first, entry)
		}
	}
	return all, stands, nil
}

func loadApproval(r db.Reader, tenant, session string) (approval, error) {
	k := table.Key(tenant, session)
	s, err := db.Load[command.Session](r, table.Sessions, k)
	if err != nil {
		return approval{}, db.CorruptRowError(table.Sessions, k, err)
	}
	c, err := db.LoadOptional[command.Case](r, table.Cases, k)
	return approval{s, c}, err
}

// approvalCandidates returns the sessions on a record, the newest first, and then those with a finding. A long record drops
// repetitions, which staff can still doubt.
func approvalCandidates(r db.Scanner, record *Record) (ids []string) {
	for _, e := range slices.Backward(record.Entries) {
		ids = append(ids, e.Session)
	}
	for _, subject := range record.subjects {
		prefix := append(table.Key(record.tenant, subject), 0)
		r.Scan(table.Findings, prefix, nil, func(k, _ []byte) bool {
			ids = append(ids, string(k[len(prefix):]))
			return true
		})
	}
	return ids
}

// isInForce reports whether the session is the customer's approval, with or without an open case. entry may be nil.
func (one approval) isInForce(entry *command.PersonEntry) bool {
	isOfEarlierHolder := entry.GetReplacedAs() != "" && entry.ReplacedAs != EarlierSamePerson && !entry.FromFile
	if isOfEarlierHolder || (entry == nil && !IsOnFile(one.Session)) {
		return false
	}
	if !HasUndecidedCase(one.Session) {
		return IsCleared(one.Session)
	}
	return !one.Past.GetRejected() && !one.isAppealed()
}

// hasSuperseded reports whether an entry, which may be nil, was revoked, and two people have accepted the customer anew after it. Its
// case may then be about an earlier holder.
func (r *Record) hasSuperseded(entry *command.PersonEntry) bool {
	return entry != nil && !IsLive(entry) && slices.ContainsFunc(r.Faces(), func(later *command.PersonEntry) bool {
		return later.People == twoPeople && later.Revision > entry.Revision
	})
}

// isAppealed reports whether the case has rejected the approval, and was reopened afterwards.
func (one approval) isAppealed() bool {
	outcome := ""
	for _, step := range StepsSinceApproval(one.Session, one.review) {
		switch {
		case step.Action == StepReopen && outcome == Rejected:
			return true
		case step.Action == StepDecide:
			outcome = step.Outcome
		case step.Action == StepRevote, step.Action == StepRetake:
			outcome = ""
		}
	}
	return false
}

// makesCustomer reports whether an approval in force says that its person is a customer today. entry may be nil.
func (one approval) makesCustomer(first *command.Subject, entry *command.PersonEntry) bool {
	if !IsMonitoring(one.Session) {
		return entry != nil && IsLive(entry)
	}
	isUndone := restsOnImports(one.Session) && !IsImported(one.Session)
	isFormer := ImportedStatus(one.Session) != "" && first.Relationship != RelationshipActive
	return one.MonitoringEndedNs == 0 && !isUndone && !isFormer
}

// holdsCustomer reports whether the approval has a case that holds its customer. Every other case holds nobody.
func (one approval) holdsCustomer(r db.Reader, record *Record) (bool, error) {
	if !HasUndecidedCase(one.Session) {
		return false, nil
	}
	c := one.review
	if c == nil || c.Disputed || record.IsRevoked(one.Id) || slices.ContainsFunc(c.Reasons, isHoldingReason) {
		return true, nil
	}
	if slices.ContainsFunc(StepsSinceApproval(one.Session, c), questionsApproval) {
		return true, nil
	}

	f, err := db.LoadOptional[command.Finding](r, table.Findings, FindingKey(one.Session))
	return Stands(f), err
}

// isHoldingReason reports whether the reason of an approval's case is a sanctions alert, or a confirmed finding that a follow-up has
// found to be the customer's own. Only a follow-up can, because that takes their face.
func isHoldingReason(code string) bool {
	return code == reasonSanctions || code == ReasonSharedFinding || code == ReasonSameFace
}

// questionsApproval reports whether staff have reopened an approval with a step, or have cast doubt on it.
func questionsApproval(step *command.Step) bool {
	isReopenedByStaff := step.Action == StepReopen && step.Reason == ""
	return isReopenedByStaff || step.Action == StepEscalate || step.Action == StepRetake || mayReject(step)
}

// StepsSinceApproval returns what has happened in a session's case, which may be nil, after its last approval.
func StepsSinceApproval(s *command.Session, c *command.Case) []*command.Step {
	steps := c.GetSteps()
	return steps[min(len(steps), int(s.Past.GetSteps())):]
}

// mayReject reports whether a step is a rejecting vote. A secret one counts as such, or its effect would give it away.
func mayReject(step *command.Step) bool {
	return step.Action == StepDecide && (step.Secret || step.Outcome == Rejected)
}

// holdForAlerts returns the status held if one of the customer's own alerts calls for it, and otherwise no status.
func holdForAlerts(r db.Scanner, first *command.Subject, approvals []approval) (computedStatus, error) {
	alerts, err := loadAlerts(r, first.Tenant, first.Id)
	if err != nil {
		return computedStatus{}, err
	}

	var held computedStatus
	for _, alert := range alerts.Standing {
		reason, err := holdingReasonOf(r, first, alert, approvals)
		if err != nil {
			return computedStatus{}, err
		}
		if reason == "" {
			continue
		}
		if isShown, err := isShownInCase(r, first.Tenant, alert, approvals); isShown || err != nil {
			return computedStatus{status: StatusHeld}, err
		}
		held = computedStatus{status: StatusHeld, unexplained: reason}
	}

	if held.unexplained != "" {
		for _, one := range approvals {
			held.approvals = append(held.approvals, one.Id)
		}
	}
	return held, nil
}

// holdingReasonOf returns the reason for which an alert holds a customer, or "" if it does not.
func holdingReasonOf(r db.Scanner, first *command.Subject, alert *Alert, approvals []approval) (string, error) {
	if alert.OfStranger {
		return "", nil
	}
	// No approval accepts a true match whose entry is delisted, so it stands on after two people have approved in view of it.
	isWeighed := slices.ContainsFunc(approvals, func(one approval) bool { return one.wasGivenAfter(alert.Match) })
	if alert.Match.GetSame() && !isWeighed {
		return hitReason(alert.Match.Category), nil
	}

	if isSanctions, err := isOpenSanctionsAlert(r, first.Tenant, first.Id, alert); isSanctions || err != nil {
		return reasonSanctions, err
	}
	return "", nil
}

// isOpenSanctionsAlert reports whether an alert waits for its judgement, and is about more than a PEP or adverse media.
func isOpenSanctionsAlert(r db.Scanner, tenant, subject string, alert *Alert) (bool, error) {
	history, err := loadScreeningHistory(r, tenant, LinkedSubjects(r, tenant, subject))
	if err != nil {
		return false, err
	}
	for _, h := range history {
		if !isAlertRecord(h) || h.List != alert.List || h.Entry != alert.Entry || !slices.Contains(alert.OpenIn, h.Session) {
			continue
		}
		if reason, err := reasonOfAlert(r, tenant, h); isHoldingReason(reason) || err != nil {
			return err == nil, err
		}
	}
	return false, nil
}

// wasGivenAfter reports whether people have approved the session in view of a judgement.
func (one approval) wasGivenAfter(j Judged) bool {
	steps := one.review.GetSteps()
	steps = steps[:len(steps)-len(StepsSinceApproval(one.Session, one.review))]
	return slices.ContainsFunc(steps, func(step *command.Step) bool { return step.Outcome == Approved && step.Index > j.GetIndex() })
}

// reasonOfAlert returns the reason that the record of an alert gives a case. For one from rescreening, only the raised hit has it.
func reasonOfAlert(r db.Reader, tenant string, h *command.ScreeningRecord) (string, error) {
	if h.Kind != RecordMonitoringAlert {
		return hitReason(h.Category), nil
	}
	raised, err := db.LoadOptional[command.Raised](r, table.RaisedHits, table.Key(tenant, h.Session, h.List, h.Entry))
	if reason := raised.GetReason(); IsHitReason(reason) {
		return reason, nil
	}
	return reasonSanctions, err
}

// isShownInCase reports whether an undecided case has an alert: that of a session in which it came up, or the customer's about hits.
func isShownInCase(r db.Reader, tenant string, alert *Alert, approvals []approval) (bool, error) {
	for _, one := range approvals {
		if HasUndecidedCase(one.Session) && slices.ContainsFunc(one.review.GetReasons(), IsHitReason) {
			return true, nil
		}
	}
	for _, id := range alert.Sessions {
		s, err := db.LoadOptional[command.Session](r, table.Sessions, table.Key(tenant, id))
		if err != nil || (s != nil && HasUndecidedCase(s)) {
			return err == nil, err
		}
	}
	return false, nil
}
