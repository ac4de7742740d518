package standing

import (
	"context"
	"errors"
	"slices"

	"google.golang.org/protobuf/proto"

	"gatehouse/appliance/kyc/measurement"
	"gatehouse/appliance/kyc/person"
	"gatehouse/appliance/kyc/records"
	"gatehouse/store/command"
	"gatehouse/store/state"
)

// asApproved returns a session with the pictures of its last approval, and whether new ones were asked for since.
func (s *Service) asApproved(x *command.Session) (approved *command.Session, isRetaken bool, err error) {
	if x.State == state.Approved {
		return x, false, nil
	}
	c, err := s.caseOf(x)
	approved = proto.CloneOf(x)
	if approved.Evidence, isRetaken = records.BeforeRetake(approved, c); !isRetaken {
		return x, false, err
	}
	slices.Reverse(approved.Evidence) // The first picture of a slot counts.
	for _, e := range approved.Evidence {
		e.Refused = "" // by the request
	}
	return approved, true, nil
}

// comparedHistory returns what an applicant is compared with: what was approved or, if x is not on file, what is about to be.
func (s *Service) comparedHistory(x *command.Session) (*records.History, error) {
	if !state.IsOnFile(x) {
		return s.history(x)
	}
	u, err := s.Store.SubjectKey(x.Tenant, x.Subject)
	if err != nil {
		return nil, err
	}
	return s.Store.HistoryOnFile(u, x.Tenant, x.Id)
}

// checkRetakenPortrait objects unless the new pictures of a reopened document check show the face that it was approved with.
// keepMarkedFace guards a selfie.
func (s *Service) checkRetakenPortrait(ctx context.Context, r *Assessment) error {
	x := r.applicant.Session
	if _, isRetaken, err := s.asApproved(x); !isRetaken || x.Kind != state.KindDocument || r.isTest {
		return err
	}
	a, err := s.withPortrait(ctx, r.applicant)
	if err != nil {
		return err
	}
	k, err := s.compareOnFile(ctx, a, x)
	if k == nil || k.Unreadable || !k.Comparison.Match {
		r.conflict(Objection{Reason: ReasonOtherFace, Text: "the new portrait could not be matched with the one that was approved", Second: true})
	}
	return err
}

// differenceBeforeRetake compares the applicant with the earlier documents of a session that has got new pictures since its
// approval. They stay on file until the new ones are approved.
func (s *Service) differenceBeforeRetake(a *Applicant, x *command.Session) (worst person.Difference, err error) {
	if _, isRetaken, err := s.asApproved(x); !isRetaken {
		return worst, err
	}
	u, err1 := s.Store.SubjectKey(x.Tenant, x.Subject)
	earlier, err2 := state.Read(s.Store.State, func(v *state.View) ([]*command.Result, error) { return v.PreviousResults(x.Tenant, x.Id) })
	if err := errors.Join(err1, err2); err != nil {
		return worst, err
	}
	for _, result := range earlier {
		d, err := records.OpenDocument(u, result)
		if err != nil {
			return worst, err
		}
		for _, own := range a.Identities {
			worst = max(worst, person.Differ(own, measurement.IdentityOf(d)))
		}
	}
	return worst, nil
}
