package standing

import (
	"context"

	"gatehouse/store/state"
)

// ReasonOpenAttack is the reason of a session whose subject has left a clear attack in one that is not decided yet.
const ReasonOpenAttack = "liveness.other_session"

// checkOpenAttacks keeps a new session from serving as a retake that forgets an attack. The other session gets the finding when it
// ends. A re-authentication is not held, as it would not be by that finding: the customer is the victim.
func (s *Service) checkOpenAttacks(_ context.Context, r *Assessment) error {
	own := r.applicant.Session
	if r.isTest || state.IsReauthentication(own) || state.IsMonitoring(own) {
		return nil
	}

	for _, p := range r.own {
		for _, x := range p.Sessions {
			isOpen := x.State == state.Collecting || x.State == state.Submitted
			if x.Id != own.Id && isOpen && state.HasUndecidedAttack(x) {
				r.conflict(Objection{
					Reason: ReasonOpenAttack,
					Text:   "a print or a screen was shown under this reference in session " + x.Id + ", which is not decided yet",
					keys:   []string{"attack/" + x.Id},
				})
			}
		}
	}
	return nil
}
