package state

import (
	"slices"

	"gatehouse/store/command"
	"gatehouse/store/state/internal/db"
	"gatehouse/store/state/table"
)

// This file holds the rules by which the versions before 8 derive a customer's face from the sessions. Their commands must still
// be applied in the same way.

// findNewestApprovedFace returns the newest approved identity verification that still has its template or, if no verification is on
// file, an imported record.
func findNewestApprovedFace(r db.Scanner, tenant, subject string) (*command.Session, error) {
	for _, id := range slices.Backward(slices.Sorted(slices.Values(SessionsOfPerson(r, tenant, subject)))) {
		if r.Get(table.Templates, table.Key(tenant, id)) == nil {
			continue
		}
		if s, err := db.Load[command.Session](r, table.Sessions, table.Key(tenant, id)); err != nil || (s.State == Approved && VerifiesPerson(s)) {
			return s, err
		}
	}
	return findImportedFace(r, tenant, subject)
}

// findImportedFace returns the record with a person's imported face. A verification ends its use even while that is under review,
// because it may have shown that the imported face is another person's.
func findImportedFace(r db.Scanner, tenant, subject string) (found *command.Session, err error) {
	for _, id := range SessionsOfPerson(r, tenant, subject) {
		s, err := db.Load[command.Session](r, table.Sessions, table.Key(tenant, id))
		switch {
		case err != nil:
			return nil, err
		case IsOnFile(s) && VerifiesPerson(s):
			return nil, ErrNotFound
		case s.State == Monitored && HasImportedFace(s) && r.Get(table.Templates, table.Key(tenant, id)) != nil:
			found = s
		}
	}
	if found == nil {
		return nil, ErrNotFound
	}
	return found, nil
}

// findApprovedFace returns the session that a re-authentication was compared with, if that is approved or has the imported face.
func findApprovedFace(r db.Scanner, s *command.Session) (*command.Session, error) {
	from, err := db.LoadOptional[command.Session](r, table.Sessions, table.Key(s.Tenant, s.FaceSession))
	if err != nil || from.GetState() == Approved {
		return from, err
	}

	if from, err = findImportedFace(r, s.Tenant, s.Subject); err == nil && from.Id != s.FaceSession {
		return nil, ErrNotFound
	}
	return from, err
}

// holdLaterApprovals returns to review the verifications that were compared with the face of s, a stranger who was approved
// by mistake. Otherwise one of them would stay the face on file.
func (a *applier) holdLaterApprovals(s *command.Session) error {
	if KeepsRecords(a, s.Tenant) || !s.Marks.GetOtherFace() || !s.Past.GetApproved() || !VerifiesPerson(s) {
		return nil
	}
	replaced := false
	later, err := a.clearedSessions(s.Subject, func(o *command.Session) bool {
		replaced = replaced || (o.Id > s.Id && o.Marks.GetOtherFace())
		return o.Id > s.Id && VerifiesPerson(o) && !replaced
	})
	if err != nil {
		return err
	}
	return a.holdApproved(later, nil, &command.FollowUp{Reason: ReasonSharedFinding, Triage: &command.Triage{Priority: 2, WithinNs: int64(defaultReviewTime)}})
}
