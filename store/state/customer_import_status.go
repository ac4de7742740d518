package state

import (
	"cmp"
	"slices"

	"gatehouse/store/command"
	"gatehouse/store/state/internal/db"
	"gatehouse/store/state/table"
)

// This file has what an import's status means for the relationship and the retention.

// Statuses of an imported row. A customer's is empty.
const (
	ImportedFormer    = "former"
	ImportedApplicant = "applicant"
	ImportedRejected  = "rejected"
	ImportedFraud     = "fraud"
)

// IsApplicationStatus reports whether a row with a status goes into an application, and not into the customer's record.
func IsApplicationStatus(status string) bool {
	return slices.Contains([]string{ImportedApplicant, ImportedRejected, ImportedFraud}, status)
}

// ImportedStatus returns the status that the newest standing import has given a session, which may be nil.
func ImportedStatus(s *command.Session) string { return newestImportEntry(s).GetStatus() }

func newestImportEntry(s *command.Session) *command.ImportEntry {
	if all := s.GetImported().GetEntries(); len(all) > 0 {
		return all[len(all)-1]
	}
	return nil
}

// beginRetention sets when the retention of a row that is about to join s begins. That is the bank's date, but never earlier than
// it has been, nor before today for a relationship with somebody who was on file.
func (a *applier) beginRetention(s *command.Session, e *command.ImportEntry, isNewSubject bool) error {
	if e.Status == "" {
		return nil
	}

	before, ns := newestImportEntry(s), min(e.EndedNs, a.ProposedAtNs)
	isFromToday := ns == 0 || (e.Status == ImportedFormer && !isNewSubject)
	if isFromToday && before.GetStatus() != e.Status {
		ns = a.ProposedAtNs
	}
	e.RetainedNs = max(ns, before.GetRetainedNs())
	if !isNewSubject || e.RetainedNs == a.ProposedAtNs {
		return nil
	}

	t, err := a.LoadTenant()
	if err != nil {
		return err
	}
	t.ArchivedNs = max(t.ArchivedNs, a.ProposedAtNs)
	return a.Store(table.Tenants, table.Key(a.Tenant), t)
}

// retainedFrom returns when the retention of an imported session has begun, or 0 if the import does not say, or staff have a say too.
func retainedFrom(s *command.Session) int64 {
	if s.State != Monitored && s.State != Unmonitored {
		return 0
	}
	return newestImportEntry(s).GetRetainedNs()
}

// settleRelationship gives a person the relationship that the newest import in their record s has. What the bank has reported itself
// prevails, and so does any other sign that they are a customer.
func (a *applier) settleRelationship(s *command.Session) error {
	u, err := loadFirstSubject(a, s.Tenant, s.Subject)
	if err != nil || IsApplication(s) || (u.Relationship != "" && !hasImportedRelationship(u, s)) {
		return err
	}

	switch newest := newestImportEntry(s); {
	case newest == nil && u.Relationship == "", newest != nil && newest.Status == "" && u.Relationship == RelationshipActive:
		return nil
	case newest == nil:
		u.Relationship, u.RelationshipNs = "", 0
	case newest.Status == "":
		u.Relationship, u.RelationshipNs = RelationshipActive, a.ProposedAtNs
		s.Imported.ActiveNs = u.RelationshipNs
	default:
		if is, err := isCustomerBeside(a, s); is || err != nil {
			return err
		}
		u.Relationship, u.RelationshipNs = RelationshipEnded, cmp.Or(newest.EndedNs, newest.RetainedNs)
		s.Imported.EndedNs = u.RelationshipNs
	}
	return a.Store(table.Subjects, table.Key(u.Tenant, u.Id), u)
}

// isCustomerBeside reports whether the person of a monitoring record was verified, or is monitored as a customer under another reference.
func isCustomerBeside(r db.Scanner, s *command.Session) (bool, error) {
	for _, id := range SessionsOfPerson(r, s.Tenant, s.Subject) {
		o, err := db.Load[command.Session](r, table.Sessions, table.Key(s.Tenant, id))
		if err != nil {
			return false, db.CorruptRowError(table.Sessions, table.Key(s.Tenant, id), err)
		}
		isMonitored := IsMonitoring(o) && o.MonitoringEndedNs == 0 && ImportedStatus(o) == ""
		if id != s.Id && IsOnFile(o) && (VerifiesPerson(o) || isMonitored) {
			return true, nil
		}
	}
	return false, nil
}

// hasImportedRelationship reports whether the relationship of u is as the imports in s have left it.
func hasImportedRelationship(u *command.Subject, s *command.Session) bool {
	switch u.Relationship {
	case RelationshipActive:
		return u.RelationshipNs == s.Imported.GetActiveNs()
	case RelationshipEnded:
		return u.RelationshipNs == s.Imported.GetEndedNs()
	}
	return IsApplication(s)
}

// dropImportedRelationship ends what an import has made active, which would keep the retention periods from ever beginning.
func (a *applier) dropImportedRelationship(s *command.Session) error {
	u, err := loadFirstSubject(a, s.Tenant, s.Subject)
	if err != nil || u.Relationship != RelationshipActive || !hasImportedRelationship(u, s) {
		return err
	}
	u.Relationship, u.RelationshipNs = "", 0
	return a.Store(table.Subjects, table.Key(u.Tenant, u.Id), u)
}
