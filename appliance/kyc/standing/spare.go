package standing

import "gatehouse/store/state"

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
