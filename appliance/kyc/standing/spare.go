package standing

import (
	"context"
	"slices"

	"gatehouse/store/command"
	"gatehouse/store/state"
)

// This file has what follows from the cases that leave a customer's approval in force. store/state/person_vouch.go lists them.

// sparesReauthentication reports whether a finding that a re-authentication shares must not hold it, although it is not about a
// stranger.
func (s *Service) sparesReauthentication(r *Assessment, f *Finding) (bool, error) {
	if f.Kind != Alert || f.Confirmed {
		return false, nil
	}

	return state.Read(s.Store.State, func(v *state.View) (bool, error) {
		return v.SparesReauthentication(r.applicant.Session.Tenant, f.Subject, f.alert)
	})
}

// checkCorrectedDuplicates objects to each customer who has the applicant's face, and whose name is being corrected. The rules miss
// them, because the face of a session in review is among the applicants, and no doubt is attached to it.
func (s *Service) checkCorrectedDuplicates(_ context.Context, r *Assessment) error {
	if r.applicant.Session.Outcome != "" { // its case has checkLateDuplicates
		return nil
	}

	for _, other := range r.duplicates() {
		if !isUndecided(other) {
			continue
		}
		c, err := s.caseOf(other)
		if err != nil {
			return err
		}
		if slices.ContainsFunc(state.StepsSinceApproval(other, c), isCorrection) {
			r.conflict(Objection{Reason: reasonDuplicate, Session: other.Id, Text: "this face is on file as another customer"})
		}
	}
	return nil
}

func isCorrection(step *command.Step) bool { return step.Reason == state.StepReasonCorrection }
