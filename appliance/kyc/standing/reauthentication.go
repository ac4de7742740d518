package standing

import (
	"context"
	"slices"

	"gatehouse/appliance/kyc/person"
	"gatehouse/appliance/kyc/screening"
	"gatehouse/store/command"
	"gatehouse/store/state"
)

// This file is rule 8 of docs/compliance/findings.md: a clear customer re-authenticates, whatever strangers have tried.

// stopsReauthentication reports whether a finding that a re-authentication shares is its own, or will hold the customer anyway. A
// follow-up may have yet to bring them one that is confirmed, and under version 8 the state does not look at their status.
func (s *Service) stopsReauthentication(r *Assessment, o Objection) (bool, error) {
	x, f := r.applicant.Session, o.Finding
	if o.Reason != screening.HitReason {
		return f.Source == x.Id || (f.Confirmed && slices.Contains(o.keys, f.keyOf(ByFace))), nil
	}
	status, err := state.Read(s.Store.State, func(v *state.View) (string, error) { return v.CustomerStatus(x.Tenant, x.Subject) })
	return !f.OfStranger && status == state.StatusHeld, err
}

// explainLock opens the case of a customer who has used up their attempts under version 8, which opened none.
func (s *Service) explainLock(ctx context.Context, tenant string, p *Standing) error {
	isUndecidedAttempt := func(x *command.Session) bool { return x.LastAttempt }
	approval := slices.IndexFunc(p.Sessions, state.ApprovalStands)
	if !p.IsCustomer() || approval < 0 || slices.ContainsFunc(p.Sessions, isUndecidedAttempt) {
		return nil
	}
	x := p.Sessions[approval]
	used, err := state.Read(s.Store.State, func(v *state.View) (uint32, error) {
		if !v.HasSafeDefaults() {
			return 0, nil
		}
		return v.Reauthentications(tenant, x.Subject)
	})
	if used == 0 {
		return err
	}

	active, err := s.Policies.Active(tenant)
	if err != nil || used < active.Settings.MaxReauthentications() {
		return err
	}
	return s.propose(ctx, tenant, command.Type_FOLLOW_UP, &command.FollowUp{Reason: state.ReasonLocked, Sessions: []string{x.Id}})
}

// listFailedAttempts shows the newest failed re-authentications in the case that they have opened.
func (s *Service) listFailedAttempts(r *Assessment) error {
	c, err := s.caseOf(r.applicant.Session)
	if !slices.Contains(c.GetReasons(), state.ReasonLocked) {
		return err
	}

	listed := 0
	for _, x := range r.own[0].Sessions {
		if state.IsReauthentication(x) && x.State == state.Rejected && listed < state.DefaultMaxReauthentications {
			r.Objections = append(r.Objections, Objection{Reason: state.ReasonLocked, Session: x.Id, Text: "this re-authentication has failed"})
			listed++
		}
	}
	return nil
}

// ShowsVictim reports whether a session in review has the face and the name of somebody who was a customer before it. If staff find
// that another person has come, that face was replayed. It reports false if that cannot be told, so that staff can always reject.
func (s *Service) ShowsVictim(ctx context.Context, tenant, session string) (bool, error) {
	shows, err := s.showsEarlierCustomer(ctx, tenant, session)
	if err != nil {
		s.Store.Log.Warn("the face of a case cannot be compared with the customers", "session", session, "error", err)
		return false, ctx.Err()
	}
	return shows, nil
}

func (s *Service) showsEarlierCustomer(ctx context.Context, tenant, session string) (bool, error) {
	x, err := s.Store.Session(tenant, session)
	if err != nil || x.State != state.InReview || state.IsMonitoring(x) {
		return false, err
	}
	r, err := s.assessStored(ctx, x)
	if err != nil {
		return false, err
	}

	people := r.own
	if !state.IsReauthentication(x) { // which has no name but that of its reference
		people = slices.Concat(r.own, r.others)
	}
	for _, p := range people {
		for _, e := range p.Record.Faces() {
			if e.Session >= x.Id || e.FaceFrom >= x.Id {
				continue
			}
			known := p.session(e.Session)
			k, err := s.compare(ctx, r.applicant, known, fromTemplate)
			if err != nil {
				return false, err
			}
			if similarityOf(k) != person.Same {
				break
			}
			if d, err := s.differenceFrom(r.applicant, known); d == person.SameIdentity || err != nil {
				return err == nil, err
			}
			break
		}
	}
	return false, nil
}

// checkReauthenticatedFace makes two people approve a re-authentication in review whose selfie is clearly not the face on file. A
// retake may have brought that selfie, or a tenant's rules may review a mismatch.
func (s *Service) checkReauthenticatedFace(ctx context.Context, r *Assessment) error {
	known := r.own[0].faceOnFile()
	if !state.IsReauthentication(r.applicant.Session) || known == nil { // the state refuses the vote if the face is gone
		return nil
	}

	k, err := s.compare(ctx, r.applicant, known, fromTemplate)
	if similarityOf(k) == person.Different {
		r.Objections = append(r.Objections, objectionTo(person.Change{Kind: person.OtherFace, Against: known.Id}))
	}
	return err
}
