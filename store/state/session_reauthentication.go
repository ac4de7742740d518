package state

import (
	"cmp"
	"errors"

	"gatehouse/store/command"
	"gatehouse/store/state/internal/db"
	"gatehouse/store/state/internal/rule"
	"gatehouse/store/state/table"
)

// DefaultMaxReauthentications is the number of consecutive failed attempts that NIST SP 800-63B, 5.2.3, allows for a
// biometric comparison.
const DefaultMaxReauthentications = 5

// FaceSession returns the session whose face a person is re-authenticated against. Error: ErrNotFound, also if they are not clear.
func (v *View) FaceSession(tenant, subject string) (*command.Session, error) {
	from, err := findFaceSession(v, tenant, subject)
	if err != nil || hasStatuses(v) {
		return from, err
	}

	// The state cannot refuse these yet, but no new session gets a retired face, or that of somebody who is not clear.
	record, err := LoadRecord(v, tenant, subject)
	if err != nil {
		return nil, err
	}
	if e := record.Entry(from.Id); e != nil && !HasFace(e) {
		return nil, ErrNotFound
	}
	return from, requireClear(v, tenant, subject)
}

func findFaceSession(r db.Scanner, tenant, subject string) (*command.Session, error) {
	switch {
	case hasStatuses(r):
		return findFaceOnFile(r, tenant, subject, "")
	case KeepsRecords(r, tenant):
		return findVouchedFace(r, tenant, subject, "")
	}
	return findNewestApprovedFace(r, tenant, subject)
}

// Reauthentications returns how many re-authentications a person has submitted since the last approval or unlock.
func (v *View) Reauthentications(tenant, subject string) (uint32, error) {
	u, err := loadFirstSubject(v, tenant, subject)
	return u.GetReauthentications(), err
}

// loadFirstSubject returns the subject that holds what is common to all subjects of a person.
func loadFirstSubject(r db.Reader, tenant, subject string) (*command.Subject, error) {
	u, err := db.Load[command.Subject](r, table.Subjects, table.Key(tenant, subject))
	if err != nil || u.Person == "" {
		return u, err
	}
	return db.Load[command.Subject](r, table.Subjects, table.Key(tenant, u.Person))
}

// chooseFace sets the face that a re-authentication is compared with.
func (a *applier) chooseFace(s *command.Session) error {
	if !IsReauthentication(s) {
		return nil
	}
	from, err := findFaceSession(a, s.Tenant, s.Subject)
	if errors.Is(err, ErrNotFound) {
		return rule.Refuse(NoFaceOnFile)
	}
	if err != nil {
		return err
	}
	if stands, err := hasConsent(a, from); err != nil || !stands {
		return cmp.Or(err, rule.Refuse(ConsentWithdrawn))
	}
	s.FaceSession = from.Id
	return nil
}

// requireApprovedFace refuses the approval of a re-authentication whose face is not on file any more, or whose customer is not clear.
func (a *applier) requireApprovedFace(s *command.Session) (err error) {
	if !IsReauthentication(s) {
		return nil
	}

	var from *command.Session
	switch {
	case hasStatuses(a):
		from, err = findFaceOnFile(a, s.Tenant, s.Subject, s.FaceSession)
	case KeepsRecords(a, s.Tenant):
		from, err = findVouchedFace(a, s.Tenant, s.Subject, s.FaceSession)
	default:
		from, err = findApprovedFace(a, s)
	}
	if errors.Is(err, ErrNotFound) {
		return rule.Refuse(NoFaceOnFile)
	}
	if err != nil {
		return err
	}

	since := from.Imported.GetFaceNs() // it lies ahead only after a reset of the time
	if s.SubmittedNs < since && since <= a.MonotonicTime() {
		return rule.Refuse(NoFaceOnFile) // an import has replaced the face
	}
	return nil
}

// checkCompletionOfKind refuses a decision that does more than its kind of session may.
func (a *applier) checkCompletionOfKind(s *command.Session, p *command.Complete) error {
	if !VerifiesPerson(s) && (p.Template != nil || p.SameAs != "") || IsReauthentication(s) && len(p.Identity) > 0 {
		return rule.Refuse(Malformed)
	}
	if p.Outcome != Approved {
		return nil
	}
	return a.requireApprovedFace(s)
}

// checkApprovingVote refuses a reviewer's approval that a session's consent, kind or screening does not allow.
func (a *applier) checkApprovingVote(c *command.Case, p *command.DecideCase) error {
	s, err := db.LoadOptional[command.Session](a, table.Sessions, table.Key(c.Tenant, c.Session))
	if s != nil {
		err = a.requireConsentToApprove(s)
	}
	switch {
	case err != nil:
		return err
	case IsAccountReport(s) && p.SameAs == "": // it accepts nobody
		return nil
	case !IsReauthentication(s):
		return a.requireScreening(p.Screened)
	case p.SameAs != "":
		return rule.Refuse(Malformed)
	}
	return a.requireApprovedFace(s) // it has no name to screen
}

// extendsRetention reports whether a session can move the start of a person's retention periods. Anybody can attempt a
// re-authentication, so only an approved one shows that the customer is still there, and not against the bank's word.
// One with an undecided case counts until the decision.
func extendsRetention(s *command.Session, person *command.Subject) bool {
	return !IsReauthentication(s) || HasUndecidedCase(s) || (s.State == Approved && person.Relationship != RelationshipEnded)
}
