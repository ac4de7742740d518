package state

import (
	"cmp"
	"errors"
	"slices"

	"gatehouse/store/command"
)

// DefaultMaxReauthentications is the number of consecutive failed attempts that NIST SP 800-63B, 5.2.3, allows for a
// biometric comparison.
const DefaultMaxReauthentications = 5

// FaceSession returns the session whose face a person is re-authenticated against: the newest approved identity
// verification that still has its template or, if no verification is on file, an imported record. Error: ErrNotFound.
func (v *View) FaceSession(tenant, subject string) (*command.Session, error) {
	return findFaceSession(v, tenant, subject)
}

func findFaceSession(r scanner, tenant, subject string) (*command.Session, error) {
	for _, id := range slices.Backward(slices.Sorted(slices.Values(sessionsOfPerson(r, tenant, subject)))) {
		if r.get(templates, key(tenant, id)) == nil {
			continue
		}
		if s, err := load[command.Session](r, sessions, key(tenant, id)); err != nil || s.State == Approved && VerifiesPerson(s) {
			return s, err
		}
	}
	return findImportedFace(r, tenant, subject)
}

// findImportedFace returns the record with a person's imported face. A verification ends its use even while that is under review,
// because it may have shown that the imported face is somebody else's.
func findImportedFace(r scanner, tenant, subject string) (found *command.Session, err error) {
	for _, id := range sessionsOfPerson(r, tenant, subject) {
		s, err := load[command.Session](r, sessions, key(tenant, id))
		switch {
		case err != nil:
			return nil, err
		case IsOnFile(s) && VerifiesPerson(s):
			return nil, ErrNotFound
		case s.State == Monitored && HasImportedFace(s) && r.get(templates, key(tenant, id)) != nil:
			found = s
		}
	}
	if found == nil {
		return nil, ErrNotFound
	}
	return found, nil
}

// Reauthentications returns how many re-authentications a person has submitted since the last approval or unlock.
func (v *View) Reauthentications(tenant, subject string) (uint32, error) {
	u, err := loadFirstSubject(v, tenant, subject)
	return u.GetReauthentications(), err
}

// loadFirstSubject returns the subject that holds what is common to all subjects of a person.
func loadFirstSubject(r reader, tenant, subject string) (*command.Subject, error) {
	u, err := load[command.Subject](r, subjects, key(tenant, subject))
	if err != nil || u.Person == "" {
		return u, err
	}
	return load[command.Subject](r, subjects, key(tenant, u.Person))
}

// chooseFace sets the face that a re-authentication is compared with.
func (a *applier) chooseFace(s *command.Session) error {
	if !IsReauthentication(s) {
		return nil
	}
	from, err := findFaceSession(a, s.Tenant, s.Subject)
	if errors.Is(err, ErrNotFound) {
		return refuse(NoFaceOnFile)
	}
	if err != nil {
		return err
	}
	if stands, err := hasConsent(a, from); err != nil || !stands {
		return cmp.Or(err, refuse(ConsentWithdrawn))
	}
	s.FaceSession = from.Id
	return nil
}

// beginAttempt counts the submission of a re-authentication against the person's limit. It counts before the result is
// known, so that parallel sessions gain nothing. A picture that a reviewer has asked for is no new attempt.
func (a *applier) beginAttempt(s *command.Session, limit uint32) error {
	if !IsReauthentication(s) || AwaitsRetake(s) {
		return nil
	}
	if err := a.chooseFace(s); err != nil {
		return err
	}
	u, err := loadFirstSubject(a, s.Tenant, s.Subject)
	if err != nil {
		return err
	}
	if u.Reauthentications >= cmp.Or(limit, DefaultMaxReauthentications) {
		return refuse(TooManyAttempts)
	}
	u.Reauthentications++
	return a.store(subjects, key(u.Tenant, u.Id), u)
}

// ReasonNoConnector is the reason of a session that goes to review because a connector did not answer.
const ReasonNoConnector = "connector.unavailable"

// sinceFreeOutages is the version from which a connector's outage costs no attempt.
const sinceFreeOutages = 6

// settleAttempts updates a person's count when a session ends. The approval of their face clears it. A failure, which
// compared nothing, gives its attempt back, and so does a matching face that lacks only a connector's answer.
func (a *applier) settleAttempts(s *command.Session) error {
	isOutage := s.State == InReview && a.isVersionActive(sinceFreeOutages) &&
		slices.Equal(slices.Compact(slices.Clone(s.Reasons)), []string{ReasonNoConnector})
	approved, failed := s.State == Approved && NeedsSelfie(s.Kind), (s.State == Failed || isOutage) && IsReauthentication(s)
	if !approved && !failed || !a.isVersionActive(sinceKinds) {
		return nil
	}
	u, err := loadFirstSubject(a, s.Tenant, s.Subject)
	if err != nil || u.Reauthentications == 0 {
		return err
	}
	if u.Reauthentications--; approved {
		u.Reauthentications = 0
	}
	return a.store(subjects, key(u.Tenant, u.Id), u)
}

// requireApprovedFace refuses the approval of a re-authentication whose identity verification is not approved any more,
// or whose imported face was withdrawn or replaced.
func (a *applier) requireApprovedFace(s *command.Session) error {
	if !IsReauthentication(s) {
		return nil
	}
	from, err := loadOptional[command.Session](a, sessions, key(s.Tenant, s.FaceSession))
	if err != nil || from.GetState() == Approved {
		return err
	}
	from, err = findImportedFace(a, s.Tenant, s.Subject)
	since := from.GetImported().GetFaceNs() // it lies ahead only after a reset of the time
	if errors.Is(err, ErrNotFound) || err == nil && (from.Id != s.FaceSession || s.SubmittedNs < since && since <= a.monotonicTime()) {
		return refuse(NoFaceOnFile)
	}
	return err
}

// checkCompletionOfKind refuses a decision that does more than its kind of session may.
func (a *applier) checkCompletionOfKind(s *command.Session, p *command.Complete) error {
	if !VerifiesPerson(s) && (p.Template != nil || p.SameAs != "") || IsReauthentication(s) && len(p.Identity) > 0 {
		return refuse(Malformed)
	}
	if p.Outcome != Approved {
		return nil
	}
	return a.requireApprovedFace(s)
}

// checkApprovingVote refuses a reviewer's approval that a session's kind or its screening does not allow.
func (a *applier) checkApprovingVote(c *command.Case, p *command.DecideCase) error {
	s, err := loadOptional[command.Session](a, sessions, key(c.Tenant, c.Session))
	switch {
	case err != nil:
		return err
	case !IsReauthentication(s):
		return a.requireScreening(p.Screened)
	case p.SameAs != "":
		return refuse(Malformed)
	}
	return a.requireApprovedFace(s) // it has no name to screen
}

// unlockSubject gives a person all attempts at re-authentication back.
func (a *applier) unlockSubject(p *command.UnlockSubject) error {
	u, err := loadFirstSubject(a, a.Tenant, p.Subject)
	switch {
	case errors.Is(err, ErrNotFound) || err == nil && !IsPerson(u):
		return refuse(NoSubject)
	case err != nil:
		return err
	case u.ErasedNs != 0:
		return refuse(SubjectErased)
	}
	u.Reauthentications, a.answer.Id = 0, p.Subject
	return a.store(subjects, key(u.Tenant, u.Id), u)
}

// extendsRetention reports whether a session can move the start of a person's retention periods. Anybody can attempt a
// re-authentication, so only an approved one shows that the customer is still there, and not against the bank's word.
// One with an undecided case counts until the decision.
func extendsRetention(s *command.Session, person *command.Subject) bool {
	return !IsReauthentication(s) || hasUndecidedCase(s) || s.State == Approved && person.Relationship != RelationshipEnded
}
