package session

import (
	"cmp"
	"context"
	"errors"

	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/base/proposal"
	"gatehouse/store/audit"
	"gatehouse/store/command"
	"gatehouse/store/state"
)

// checkKind refuses a new session that its kind does not allow, so that nobody takes pictures in vain. known holds the
// subjects that the request names.
func (s *Service) checkKind(tenant string, r Request, known []*command.Subject) error {
	if r.Kind != state.KindReauthentication {
		return nil
	}
	active, err := s.policies.Active(tenant)
	if err != nil {
		return err
	}
	imported := active.Settings.Reauthentication.ImportedFaces
	if len(known) == 0 { // a teller reads the same of everybody who is not clear
		return proposal.Refusal(state.NoFaceOnFile)
	}
	if err := s.checkFaceOnFile(tenant, known[0].Id, imported); err != nil {
		return err
	}
	limit, err := s.maxReauthentications(tenant)
	if err != nil {
		return err
	}
	return s.store.State.View(func(v *state.View) error {
		used, err := v.Reauthentications(tenant, known[0].Id)
		if err == nil && used >= limit && !(r.isAtCounter() && v.HasSafeDefaults()) {
			return proposal.Refusal(state.TooManyAttempts)
		}
		return err
	})
}

// isAtCounter reports whether the caller claims that the customer is with them. The submission shows whether they may vouch for that.
func (r Request) isAtCounter() bool {
	return r.Ticket == nil && (r.Attended || r.Consent.GetChannel() == state.ChannelBranch)
}

// checkFaceOnFile refuses a customer who has no approved face, or none that a model in use can compare.
func (s *Service) checkFaceOnFile(tenant, subject string, imported bool) error {
	set, err := s.models.Current()
	if err != nil {
		return err
	}
	from, err := state.Read(s.store.State, func(v *state.View) (*command.Session, error) { return v.FaceSession(tenant, subject) })
	if errors.Is(err, state.ErrNotFound) {
		return proposal.Refusal(state.NoFaceOnFile)
	}
	if err != nil {
		return err
	}
	if may, err := s.store.MayReauthenticate(from, imported); !may {
		return cmp.Or(err, proposal.Refusal(state.NoFaceOnFile))
	}
	return s.store.State.View(func(v *state.View) error {
		t, err := v.Template(tenant, from.Id)
		if err != nil || state.SealedTemplate(t, set.Active.Model()) != nil || set.Other != nil && state.SealedTemplate(t, set.Other.Model()) != nil {
			return err
		}
		return problem.New(problem.NoFaceOnFile, "the customer's face was stored by a retired model, and no selfie was kept to compute it again")
	})
}

// maxReauthentications returns how many re-authentications of one customer may fail in a row.
func (s *Service) maxReauthentications(tenant string) (uint32, error) {
	p, err := s.policies.Active(tenant)
	if err != nil {
		return 0, err
	}
	return p.Settings.MaxReauthentications(), nil
}

// Unlock gives a customer all attempts at re-authentication back, and closes the case that their failures have opened.
func (s *Service) Unlock(ctx context.Context, c access.Caller, subject string) error {
	e := proposal.Event(c, audit.SubjectUnlock, "subject", subject)
	e.Subject = subject
	if _, _, err := s.store.Subject(c.Tenant, subject); err != nil { // the log must not get an unchecked id
		return err
	}
	_, err := s.store.Propose(ctx, c, command.Type_UNLOCK_SUBJECT, &command.UnlockSubject{Subject: subject}, nil, e)
	return err
}

// CheckSlot refuses evidence that a kind of session has no use for.
func CheckSlot(kind, slot string) error {
	if state.AcceptsSlot(kind, slot) {
		return nil
	}
	return problem.New(problem.BadValue, "a session of the kind %s takes no %s", kind, slot).WithField(slot).
		WithAdvice("leave it out, or use the kind identity")
}
