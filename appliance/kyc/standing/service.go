package standing

import (
	"context"
	"errors"
	"slices"
	"sync"

	"gatehouse/appliance/base/proposal"
	"gatehouse/appliance/kyc/faces"
	"gatehouse/appliance/kyc/packs"
	"gatehouse/appliance/kyc/policy"
	"gatehouse/appliance/kyc/records"
	"gatehouse/appliance/kyc/screening"
	"gatehouse/engine/face"
	"gatehouse/store/command"
	"gatehouse/store/keys"
	"gatehouse/store/state"
)

// Service assesses sessions, and follows up on findings. It is safe for concurrent use.
type Service struct {
	Store     *records.Store
	Screening *screening.Service
	Policies  *policy.Manager
	Models    packs.Source
	Galleries *faces.Manager
	Faces     Selfies
	// LoadFace, if not nil, replaces faces.FromPictures, which runs models.
	LoadFace func(context.Context, *command.Session) (*faces.OnFile, error)

	following sync.Mutex // held during a round of follow-ups
	births    sync.Map   // by tenant, the birthIndex of its last search for namesakes
}

// Selfies returns the face of whoever came in a session, or nil if it is not kept.
type Selfies interface {
	SelfieOf(context.Context, *command.Session) (*faces.Probe, error)
	LatestSelfieOf(context.Context, *command.Session) (*faces.Probe, error)
}

// Of returns the standing of the person to whom a subject belongs.
func (s *Service) Of(tenant, subject string) (*Standing, error) {
	return state.Read(s.Store.State, func(v *state.View) (*Standing, error) { return Of(v, tenant, subject) })
}

func (s *Service) loadFace(ctx context.Context, x *command.Session, by *packs.Pack) (*faces.OnFile, error) {
	if s.LoadFace != nil {
		return s.LoadFace(ctx, x)
	}
	return faces.FromPictures(ctx, s.Store, x, by)
}

// caseOf returns a session's case, or nil.
func (s *Service) caseOf(x *command.Session) (*command.Case, error) {
	c, err := state.Read(s.Store.State, func(v *state.View) (*command.Case, error) { return v.Case(x.Tenant, x.Id) })
	if errors.Is(err, state.ErrNotFound) {
		return nil, nil
	}
	return c, err
}

func (s *Service) hasTemplate(x *command.Session) bool {
	_, err := state.Read(s.Store.State, func(v *state.View) (*command.Template, error) { return v.Template(x.Tenant, x.Id) })
	return !errors.Is(err, state.ErrNotFound) // the next use of the row reports another error
}

func (s *Service) history(x *command.Session) (*records.History, error) {
	u, err := s.Store.SubjectKey(x.Tenant, x.Subject)
	if err != nil {
		return nil, err
	}
	return s.Store.History(u, x.Tenant, x.Id)
}

// decisionOf returns the rules' latest decision on a session.
func (s *Service) decisionOf(x *command.Session) (*records.Decision, error) {
	u, err := s.Store.SubjectKey(x.Tenant, x.Subject)
	if err != nil {
		return nil, err
	}
	result, err := state.Read(s.Store.State, func(v *state.View) (*command.Result, error) { return v.Result(x.Tenant, x.Id) })
	if err != nil {
		return nil, records.DamagedError(err, "the result of session "+x.Id)
	}
	return records.OpenDecision(u, x, result)
}

// IsStale reports whether the state has refused a command because a standing or a gallery has changed since it was read.
func IsStale(err error) bool {
	r, ok := errors.AsType[proposal.RefusalError](err)
	return ok && r.Refusal == state.SearchAgain
}

// Bequeath adds to a detachment what its successor needs to keep the findings of the session x. to is the successor's key.
func (s *Service) Bequeath(ctx context.Context, x *command.Session, to *keys.Subject, p *command.DetachSession) error {
	person, err := s.Of(x.Tenant, x.Subject)
	if err != nil {
		return err
	}
	for _, f := range person.Findings {
		if f.Source == x.Id && f.Kind == Fraud && !state.IsDoubt(f.row) {
			if p.Finding, err = s.sealReasons(f, to, p.Successor.Session); err != nil {
				return err
			}
		}
	}
	if person.marksFace(x.Id) {
		p.Template, err = s.sealFace(ctx, x, to, p.Successor.Session)
	}
	return err
}

// marksFace reports whether a finding is attached to the selfie of one of the person's sessions.
func (p *Standing) marksFace(session string) bool {
	return slices.ContainsFunc(p.Findings, func(f *Finding) bool { return slices.Contains(f.faces, p.session(session)) })
}

// sealFace returns the templates of x's selfie, sealed for a session, or nil if they cannot be had any more.
func (s *Service) sealFace(ctx context.Context, x *command.Session, u *keys.Subject, session string) (*command.Template, error) {
	selfie, err := s.Faces.SelfieOf(ctx, x)
	if selfie == nil || err != nil {
		return nil, err
	}
	return sealProbe(selfie, u, session)
}

func sealProbe(selfie *faces.Probe, u *keys.Subject, session string) (*command.Template, error) {
	second := selfie.Second()
	if second.Model == selfie.Model {
		second = face.Template{}
	}
	return faces.SealTemplates(u, session, selfie.Template, second)
}
