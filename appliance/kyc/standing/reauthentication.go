package standing

import (
	"context"

	"gatehouse/appliance/kyc/person"
	"gatehouse/store/state"
)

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
