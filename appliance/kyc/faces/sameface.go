package faces

import (
	"cmp"
	"context"
	"slices"

	"gatehouse/appliance/kyc/models/packs"
	"gatehouse/appliance/kyc/verification/measurement"
	"gatehouse/engine/face"
	"gatehouse/store/command"
	"gatehouse/store/state"
)

// maxProbes limits the faces of one person that SameFace searches for. They nearly always show one person.
const maxProbes = 5

// SameFace returns the sessions of other customers and applicants that have the face of a person, the most similar
// first. The caller records the search.
func (s *Service) SameFace(ctx context.Context, tenant, subject string) (sessions []string, err error) {
	set, err := s.models.Current()
	if err != nil {
		return nil, err
	}
	own, err := identitySessions(s.store, tenant, subject, func(_ *state.View, row *command.Session) (bool, error) { return row.Outcome != "", nil })
	if err != nil {
		return nil, err
	}
	for _, row := range own[:min(len(own), maxProbes)] {
		first, err1 := Load(ctx, s.store, row, set.Active)
		second, err2 := StoredTemplate(s.store, row, set.Other)
		if err := cmp.Or(err1, err2); err != nil {
			return nil, err
		}
		if first == nil {
			continue
		}
		probe := Probe{Template: first.Template, Second: func() face.Template { return cmp.Or(second, &OnFile{}).Template }}
		found, err := s.galleries.Search(ctx, tenant, probe, Query{K: state.MaxSameFace / 2, Subject: subject})
		if err != nil {
			return nil, err
		}
		for _, id := range Matching(&found.SearchResult, set.Active) {
			if !slices.Contains(sessions, id) {
				sessions = append(sessions, id)
			}
		}
	}
	return sessions[:min(len(sessions), state.MaxSameFace)], nil
}

// Matching returns the sessions of the customers and applicants in a search result whose face also passes as a match.
// In a small gallery, the search's threshold is lower.
func Matching(found *measurement.SearchResult, by *packs.Pack) (sessions []string) {
	for _, c := range slices.Concat(found.Subjects.Candidates, cmp.Or(found.Applicants, &measurement.ListResult{}).Candidates) {
		if c.Model != by.Model() || c.Similarity >= by.Calibration().Match.Match {
			sessions = append(sessions, c.ID)
		}
	}
	return sessions
}
