package standing

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"slices"

	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/kyc/measurement"
	"gatehouse/appliance/kyc/person"
	"gatehouse/appliance/kyc/records"
	"gatehouse/store/command"
	"gatehouse/store/state"
)

// This file holds what earlier command versions need: the guards of version 6, which apply until a tenant's sessions are filed, and
// the keys to which version 7 binds a vote.

// bindByKeys adds the keys of a verdict's changes to a vote, where their hash cannot bind it: before the state keeps records, beside
// a vote from that time, and for a link. It refuses an answer that only records can take.
func (s *Service) bindByKeys(x *command.Session, v *Verdict, p *command.DecideCase) error {
	c, err1 := s.caseOf(x)
	keepsRecords, err2 := state.Read(s.Store.State, func(v *state.View) (bool, error) { return v.KeepsRecords(x.Tenant), nil })
	isUnbound := func(vote *command.Step) bool { return vote.Outcome == state.Approved && len(vote.ChangeSum) == 0 }

	if err := errors.Join(err1, err2); err != nil {
		return err
	}
	if !keepsRecords && p.EarlierHolder != "" {
		return problem.NotFinalised("a vote cannot say what the earlier holder was", "vote without that, and then reopen and reject their approval")
	}
	if !keepsRecords || p.SameAs != "" || slices.ContainsFunc(state.Votes(c), isUnbound) {
		v.weighed = append(v.weighed, v.changeKeys...)
	}
	return nil
}

// changeKeys returns the keys in Past.weighed with which version 7 says that people have accepted the changes of a session.
func (r *Assessment) changeKeys() (keys []string) {
	x := r.applicant.Session
	if n := r.applicant.typed; n > 0 {
		keys = append(keys, fmt.Sprintf("typed/%s/%d", x.Id, n))
	}
	if r.proposed == nil {
		return keys
	}

	for _, c := range r.proposed.changes() {
		one := person.Changes{c}
		switch {
		case c.Against == x.Id:
		case c.Kind == person.NameOrBirth:
			keys = append(keys, changedKey(c.Against))
		case c.Kind == person.WholeIdentity:
			keys = append(keys, changedKey(c.Against), "replaced/"+c.Against)
		case one.ReplacesFace():
			keys = append(keys, fmt.Sprintf("%s%s/%d/%s", state.WeighedFace, x.Id, x.Attempt, c.Against))
		case c.Kind == person.OtherHolder:
			keys = append(keys, "holder/"+c.Against)
		}
	}
	return keys
}

func changedKey(session string) string { return "changed/" + session }

// checkLegacy objects to the face of another person who is a true match.
func (s *Service) checkLegacy(_ context.Context, r *Assessment) error {
	x := r.applicant.Session
	if r.isFiled || !state.VerifiesPerson(x) || r.Has(state.ReasonSameFace) {
		return nil
	}
	match, err := state.Read(s.Store.State, func(v *state.View) (string, error) { return v.FirstTrueMatch(x.Tenant, x.Subject, idsOf(r.matching)) })
	if match != "" {
		r.Objections = append(r.Objections, Objection{Reason: state.ReasonSameFace, Text: records.ListedFaceText, Session: match})
	}
	return err
}

func idsOf(all []measurement.Candidate) (ids []string) {
	for _, c := range all {
		ids = append(ids, c.ID)
	}
	return ids
}

// LegacyLimit allows no second document for a face whose earlier case went to compliance or was reopened. own is the index of
// the applicant's document in its template.
func (s *Service) LegacyLimit(r *Assessment, found *measurement.SearchResult, own []byte) error {
	if r.isFiled || found.Applicants == nil {
		return nil
	}
	x := r.applicant.Session
	for _, other := range found.Applicants.Candidates {
		if other.ID == x.Id || len(own) > 0 && bytes.Equal(other.Document, own) {
			continue
		}
		c, err := s.caseOf(&command.Session{Tenant: x.Tenant, Id: other.ID})
		if err != nil {
			return err
		}
		if c.GetDesk() == state.QueueCompliance || slices.ContainsFunc(c.GetSteps(), func(s *command.Step) bool { return s.Action == state.StepReopen }) {
			found.Documents, found.MaxDocuments = max(found.Documents, 2), 2
		}
	}
	return nil
}

// LegacySameFace returns the sessions of other people that have the face of a new true match, for JUDGE_HITS.
func (s *Service) LegacySameFace(ctx context.Context, tenant, subject string) ([]string, error) {
	if _, isFiled, err := s.filing(tenant); isFiled || err != nil {
		return nil, err
	}
	p, err := s.Of(tenant, subject)
	if err != nil {
		return nil, err
	}
	found, err := s.similar(ctx, slices.DeleteFunc(p.Sessions, func(x *command.Session) bool { return x.Outcome == "" || !state.VerifiesPerson(x) }))
	ids := slices.Compact(slices.Sorted(slices.Values(idsOf(found))))
	return ids[:min(len(ids), state.MaxSameFace)], err
}
