package standing

import (
	"context"
	"errors"
	"slices"
	"time"

	"gatehouse/appliance/kyc/measurement"
	"gatehouse/appliance/kyc/person"
	"gatehouse/appliance/kyc/records"
	"gatehouse/store/command"
	"gatehouse/store/state"
)

// This file holds a wallet that no face binds if its name and date of birth are those of a confirmed finding. Nothing else would
// connect it to a fraud that was committed with pictures.

// birthIndex holds keyed hashes of the dates of birth of each accused, so that only those with the applicant's are decrypted. An
// empty hash stands for a date that is known in part. An index is never changed.
type birthIndex map[state.Accused][]string

// checkNamesakes objects to each such finding, unless people have weighed it for this person.
func (s *Service) checkNamesakes(ctx context.Context, r *Assessment) error {
	a := r.applicant
	if !a.isUnbound() || len(a.read) == 0 || r.isTest {
		return nil
	}
	tenant := a.Session.Tenant
	candidates, err := s.accusedBornOn(ctx, tenant, a.read[0].Birth)
	if err != nil {
		return err
	}

	for _, accused := range candidates {
		identities, err := s.identitiesOf(tenant, accused)
		if err != nil {
			return err
		}
		if len(identities) == 0 || person.Differ(a.read, identities) != person.SameIdentity {
			continue
		}
		p, err := s.Of(tenant, accused.Subject)
		if err != nil {
			return err
		}
		for _, f := range p.Findings {
			if f.Source == accused.Source && f.Confirmed && f.Kind != Alert {
				r.objectToNamesake(f, accused.Session)
			}
		}
	}
	return nil
}

func (r *Assessment) objectToNamesake(f *Finding, session string) {
	isHeld := slices.ContainsFunc(r.Objections, func(o Objection) bool { return o.Finding != nil && o.Finding.key == f.key })
	isOwn := slices.ContainsFunc(r.own, func(p *Standing) bool { return slices.Contains(p.Subjects, f.Subject) })
	if isHeld || isOwn || r.isWeighed(f.keyOf(ByName)) {
		return
	}
	ways := []Way{ByName}
	r.Objections = append(r.Objections, Objection{
		Reason:  state.ReasonSharedFinding,
		Text:    describe(f, ways),
		Session: session,
		Finding: f,
		Ways:    ways,
		keys:    []string{f.keyOf(ByName)},
	})
}

// accusedBornOn returns the accused who may have a date of birth.
func (s *Service) accusedBornOn(ctx context.Context, tenant, birth string) (found []state.Accused, err error) {
	all, err1 := state.Read(s.Store.State, func(v *state.View) ([]state.Accused, error) { return v.AllAccused(tenant) })
	t, err2 := s.Store.TenantKey(tenant)
	if err := errors.Join(err1, err2); err != nil {
		return nil, err
	}
	hash := func(date string) (string, error) {
		if len(date) < len(time.DateOnly) {
			return "", nil
		}
		index, err := t.BlindIndex("document", []byte("birth "+date))
		return string(index), err
	}
	wanted, err := hash(birth)
	if err != nil {
		return nil, err
	}

	last, _ := s.births.Load(tenant)
	known, _ := last.(birthIndex)
	next := make(birthIndex, len(all))
	for _, accused := range all {
		hashes, isKnown := known[accused]
		if !isKnown {
			if hashes, err = s.hashBirths(ctx, tenant, accused, hash); err != nil {
				return nil, err
			}
		}
		next[accused] = hashes
		if slices.ContainsFunc(hashes, func(h string) bool { return h == wanted || h == "" || wanted == "" }) {
			found = append(found, accused)
		}
	}
	s.births.Store(tenant, next)
	return found, nil
}

func (s *Service) hashBirths(ctx context.Context, tenant string, of state.Accused, hash func(string) (string, error)) (hashes []string, err error) {
	identities, err := s.identitiesOf(tenant, of)
	if err != nil {
		return nil, err
	}
	for _, identity := range identities {
		h, err := hash(identity.Birth)
		if err != nil {
			return nil, err
		}
		hashes = append(hashes, h)
	}
	return hashes, ctx.Err()
}

// identitiesOf returns the names with a date of birth that the session of an accused has shown, or none if that is gone.
func (s *Service) identitiesOf(tenant string, of state.Accused) (all []person.Identity, err error) {
	x, err := state.Read(s.Store.State, func(v *state.View) (*command.Session, error) { return v.Session(tenant, of.Session) })
	if errors.Is(err, state.ErrNotFound) || x.GetState() == state.Erased {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	h, err := s.history(x)
	if records.IsUnreadable(err) { // its damage must not stop every other customer
		s.Store.Log.Warn("the name of a confirmed finding cannot be read", "session", x.Id, "error", err)
		return nil, nil
	}
	if err != nil {
		return nil, err
	}

	all = measurement.IdentityOf(h.Document)
	for _, q := range h.Queries {
		all = append(all, measurement.IdentitiesOf(q)...)
	}
	return slices.DeleteFunc(all, func(i person.Identity) bool { return i.Birth == "" }), nil
}
