package state

import (
	"slices"

	"gatehouse/store/command"
	"gatehouse/store/state/internal/db"
	"gatehouse/store/state/internal/rule"
)

// This file says which of a person's identities are rescreened. A session that is approved, monitored or in review answers for its own.
// For every other, the record decides.

// ScreenedThrough returns the session whose case gets the alerts that rescreening finds for s, or nil if s is not rescreened.
func (v *View) ScreenedThrough(s *command.Session) (*command.Session, error) {
	if IsRescreened(s) {
		return s, nil
	}
	isRejected, err := isRejectedCustomer(v, s)
	if err != nil || !(isRejected || isEndedFile(v, s)) {
		return nil, err
	}

	record, err := v.Record(s.Tenant, s.Subject)
	if err != nil {
		return nil, err
	}
	screened := slices.DeleteFunc(record.Entries, func(e *command.PersonEntry) bool { return !staysScreened(e) })
	isOnRecord := slices.ContainsFunc(screened, func(e *command.PersonEntry) bool { return e.Session == s.Id })
	hasCustomer := false
	for _, e := range screened {
		source, err := v.Session(s.Tenant, e.Session)
		if err != nil {
			return nil, err
		}
		// An alert is sealed with the key of its session's subject, so it cannot go to a linked one.
		if isOnRecord && IsRescreened(source) && source.Subject == s.Subject {
			return source, nil
		}
		hasCustomer = hasCustomer || IsRescreened(source) || !e.FromFile
	}

	// If the record has no customer to screen, the relationship can only be with whoever was rejected.
	if isRejected && (isOnRecord || !hasCustomer) {
		return v.rejectionToReopen(s)
	}
	return nil, nil
}

// staysScreened reports whether the names of an entry are rescreened. One person cannot take a name out of the screening.
func staysScreened(e *command.PersonEntry) bool { return e.RevokedBy < twoPeople }

// rejectionToReopen returns the rejection of a session's subject that is in review again, or else the newest, preferring one that was
// approved before. So all of the subject's alerts get one case.
func (v *View) rejectionToReopen(s *command.Session) (*command.Session, error) {
	newest := s
	for _, id := range sessionsOfSubject(v, s.Tenant, s.Subject) {
		other, err := v.Session(s.Tenant, id)
		if err != nil {
			return nil, err
		}
		if IsRescreened(other) && other.Past.GetRejected() {
			return other, nil
		}
		if isRejectedApplication(other) && (other.Past.GetApproved() || !newest.Past.GetApproved()) {
			newest = other
		}
	}
	return newest, nil
}

func isRejectedApplication(s *command.Session) bool {
	return s.State == Rejected && !IsReauthentication(s) && !IsMonitoring(s)
}

// isRejectedCustomer reports whether s is a rejected session of somebody whose relationship with the bank goes on.
func isRejectedCustomer(r db.Reader, s *command.Session) (bool, error) {
	if !isRejectedApplication(s) || rule.IsLegacy(r, sinceFindings) {
		return false, nil
	}
	u, err := loadFirstSubject(r, s.Tenant, s.Subject)
	return err == nil && (u.Relationship == RelationshipActive || (u.Relationship == "" && s.Past.GetApproved())), err
}

// isEndedFile reports whether s holds what the bank's file has said about a customer, and is no longer monitored.
func isEndedFile(r db.Reader, s *command.Session) bool {
	return IsMonitoring(s) && IsOnFile(s) && s.MonitoringEndedNs != 0 && !rule.IsLegacy(r, sinceRecords)
}
