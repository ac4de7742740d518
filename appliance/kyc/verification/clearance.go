package verification

import (
	"context"

	"gatehouse/appliance/kyc/faces"
	"gatehouse/appliance/kyc/policy/ruleset"
	"gatehouse/appliance/kyc/verification/records"
	"gatehouse/store/command"
	"gatehouse/store/state"
)

// checkClearance reports whether the person's screening history holds back an approval by the rules, which see
// only the name on this document. The state machine would refuse that approval.
func (p *Pipeline) checkClearance(ctx context.Context, row *command.Session, outcome, sameAs string) (delisted []*command.EntryRef, held bool, err error) {
	if outcome != state.Approved {
		return nil, false, nil
	}
	c, delisted, err := p.screening.Clearance(ctx, row.Tenant, row.Subject, sameAs)
	return delisted, err == nil && !c.IsClear(), err
}

// heldReason returns the reason of a session that checkClearance sends to review.
func heldReason() records.Reason {
	return records.Reason{Rule: records.HeldRule, Signal: ruleset.NoHit, Outcome: state.InReview, Class: ruleset.Class(state.InReview),
		Text: "this customer has an open screening alert or a true match from another verification, or shares an entry with a true match"}
}

// findListedFace returns the session of another person who is a true match and has the applicant's face, or "".
func (p *Pipeline) findListedFace(v *verification) (match string, err error) {
	if v.found == nil || !state.VerifiesPerson(v.session) {
		return "", nil
	}
	return state.Read(p.store.State, func(s *state.View) (string, error) {
		return s.FirstTrueMatch(v.session.Tenant, v.session.Subject, faces.Matching(&v.found.SearchResult, v.pack))
	})
}

// listedFaceReason returns the reason of a session for which findListedFace has found somebody.
func listedFaceReason() records.Reason {
	r := heldReason()
	r.Text = records.ListedFaceText
	return r
}
