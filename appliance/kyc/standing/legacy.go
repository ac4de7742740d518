package standing

import (
	"bytes"
	"context"
	"slices"

	"gatehouse/appliance/kyc/measurement"
	"gatehouse/appliance/kyc/records"
	"gatehouse/store/command"
	"gatehouse/store/state"
)

// This file holds the guards of command version 6, which apply until a tenant's sessions are filed.

// isOnFile is state.IsOnFile, also for a session that has no past yet.
func isOnFile(v *state.View, x *command.Session) (bool, error) {
	if is := state.IsOnFile(x); is || x.Marks != nil || !isUndecided(x) || state.IsMonitoring(x) {
		return is, nil
	}
	return v.IsApprovalUnderReview(x)
}

// legacyIdentities returns the newest approved identity verification, if there is one.
func legacyIdentities(onFile []*command.Session) []*command.Session {
	if len(onFile) > 0 && onFile[0].State == state.Approved && state.VerifiesPerson(onFile[0]) {
		return onFile[:1]
	}
	return nil
}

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
