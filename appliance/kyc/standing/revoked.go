package standing

import (
	"cmp"
	"fmt"
	"slices"

	"gatehouse/store/command"
	"gatehouse/store/state"
)

// checkRevoked objects if a revocation has left a customer without a face on file. One person can revoke, and nothing is compared with
// a revoked session, so they could otherwise give the reference to a stranger.
func (r *Assessment) checkRevoked() {
	x := r.applicant.Session
	for i, p := range r.own {
		isKnown := i == 0 && state.IsOnFile(x)
		if isKnown || slices.ContainsFunc(p.OnFile, state.GivesFace) {
			continue
		}
		o := Objection{Reason: state.ReasonSharedFinding, Second: true,
			Text: "a revocation has left this customer without a face on file, so compare the applicant with the revoked session"}
		for _, earlier := range p.Sessions {
			if earlier.Id != x.Id && isRevoked(earlier) && !p.weighed[revokedKey(earlier)] {
				o.Session, o.keys = cmp.Or(o.Session, earlier.Id), append(o.keys, revokedKey(earlier))
			}
		}
		if o.Session != "" {
			r.Objections = append(r.Objections, o)
		}
	}
}

// isRevoked reports whether the pictures of a session were on file until staff rejected them as fraud or error.
func isRevoked(x *command.Session) bool {
	switch {
	case !x.Past.GetRevoked() || x.State == state.Erased || state.IsReauthentication(x):
		return false
	case state.IsMonitoring(x):
		return state.HasImportedFace(x)
	}
	return x.Past.Approved
}

// revokedKey returns the key which says that two people have replaced a revoked session. It changes if an appeal restores that.
func revokedKey(x *command.Session) string { return fmt.Sprintf("revoked/%s/%d", x.Id, x.Past.Steps) }
