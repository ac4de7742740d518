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

// This file has the case that opens when the bank reports an account for an applicant whom it has never accepted. A case needs a
// session, and deciding this one must approve no application. So it gets an empty one of its own, which has no name and is never on file.

// ReasonAccount is the reason of that case.
const ReasonAccount = "relationship.not_accepted"

// IsAccountReport reports whether a session, which may be nil, only carries that case.
func IsAccountReport(s *command.Session) bool {
	return IsApplication(s) && slices.Contains(s.Reasons, ReasonAccount)
}

// isImportedApplication reports whether a session, which may be nil, is the one that takes the archive's rows.
func isImportedApplication(s *command.Session) bool { return IsApplication(s) && !IsAccountReport(s) }

func loadAccountReports(r db.Scanner, first *command.Subject) (all []*command.Session, err error) {
	for _, id := range SessionsOfPerson(r, first.Tenant, first.Id) {
		k := table.Key(first.Tenant, id)
		if r.Get(table.Cases, k) == nil {
			continue
		}
		s, err := db.Load[command.Session](r, table.Sessions, k)
		if err != nil {
			return nil, db.CorruptRowError(table.Sessions, k, err)
		}
		if IsAccountReport(s) {
			all = append(all, s)
		}
	}
	return all, nil
}

// reportAccount opens the case, unless the person was ever accepted, or the bank only repeats its report.
func (a *applier) reportAccount(first *command.Subject, p *command.SetRelationship, isRepeated bool) error {
	if p.Report == "" || !hasStatuses(a) {
		return nil
	}
	t, err1 := a.LoadTenant()
	status, err2 := LoadCustomerStatus(a, first.Tenant, first.Id)
	earlier, err3 := loadAccountReports(a, first)
	if err := cmp.Or(err1, err2, err3); err != nil || status != "" || t.Test == LoadTestTenant {
		return err
	}
	if (isRepeated && len(earlier) > 0) || slices.ContainsFunc(earlier, HasUndecidedCase) {
		return nil
	}

	s, err := a.createAccountReport(p.Subject, p.Report)
	if err != nil {
		return err
	}
	triage := &command.Triage{Priority: 2, Desk: QueueCompliance}
	opened, err := a.openCase(s, triage, a.DeriveEventID(0), "relationship")
	a.Events = append(a.Events, opened)
	return err
}

func (a *applier) createAccountReport(subject, id string) (*command.Session, error) {
	k := table.Key(a.Tenant, id)
	switch {
	case !rule.IsValidName(id):
		return nil, rule.Refuse(Malformed)
	case a.Get(table.Sessions, k) != nil || a.Get(table.Blocked, k) != nil:
		return nil, rule.Refuse(Exists)
	}

	s := &command.Session{
		Id:        id,
		Tenant:    a.Tenant,
		Subject:   subject,
		Kind:      KindMonitoring,
		State:     InReview,
		Outcome:   InReview,
		Reasons:   []string{ReasonAccount},
		CreatedBy: a.Actor.GetId(),
		CreatedNs: a.ProposedAtNs,
		ExpiresNs: a.ProposedAtNs,
		Imported:  &command.Imported{Application: true, NewRecord: true},
	}
	a.setMonitoringEnd(s, a.ProposedAtNs)
	a.Put(table.SessionsBySubject, table.Key(a.Tenant, subject, s.Id), nil)
	a.Events = append(a.Events, &command.Event{
		Id:         a.DeriveEventID(0),
		Action:     string(audit.MonitoringStart),
		ObjectType: "session",
		ObjectId:   s.Id,
		Subject:    subject,
		Result:     string(audit.OK),
		Reason:     "relationship",
	})
	return s, a.SaveSession(s)
}

// closeAccountReports closes a person's case, because they were accepted or the account has ended. One that staff have begun to
// decide stays theirs.
func (a *applier) closeAccountReports(first *command.Subject) error {
	if !hasStatuses(a) {
		return nil
	}
	reports, err := loadAccountReports(a, first)
	if err != nil {
		return err
	}

	for _, s := range reports {
		c, err := db.Load[command.Case](a, table.Cases, table.Key(s.Tenant, s.Id))
		if err != nil {
			return err
		}
		if c.State != CaseOpen || len(c.Reasons) > 1 || len(c.Steps) > 0 {
			continue
		}

		a.Events = append(a.Events, &command.Event{
			Id:         a.DeriveEventID(0),
			Action:     string(audit.ReviewClose),
			ObjectType: "case",
			ObjectId:   CaseID(s.Id),
			Subject:    s.Subject,
			Result:     string(audit.OK),
			Reason:     "relationship",
			Facts:      map[string]string{"session": s.Id},
		})
		if err := a.concludeCase(c, Approved); err != nil {
			return err
		}
	}
	return nil
}
