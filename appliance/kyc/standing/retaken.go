package standing

import (
	"context"
	"errors"
	"slices"

	"google.golang.org/protobuf/proto"

	"gatehouse/appliance/kyc/verification/measurement"
	"gatehouse/appliance/kyc/verification/records"
	"gatehouse/store/command"
	"gatehouse/store/state"
)

// unapprovedRetake returns the first request for new pictures since a session's last approval, with its case. The step is nil if
// there is none.
func (s *Service) unapprovedRetake(x *command.Session) (*command.Case, *command.Step, error) {
	if !x.Past.GetApproved() || x.State == state.Approved {
		return nil, nil, nil
	}
	c, err := s.caseOf(x)
	for i, step := range c.GetSteps() {
		if i >= int(x.Past.Steps) && step.Action == state.StepRetake {
			return c, step, nil
		}
	}
	return nil, nil, err
}

// asApproved returns a session with the pictures of its last approval, which stay on file until new ones are approved.
func (s *Service) asApproved(x *command.Session) (*command.Session, error) {
	c, retake, err := s.unapprovedRetake(x)
	if retake == nil {
		return x, err
	}
	approved := proto.CloneOf(x)
	all := slices.Concat(c.Earlier, approved.Evidence)
	approved.Evidence = nil
	for _, e := range slices.Backward(all) {
		if e.AddedNs < retake.AtNs && state.EvidenceIn(approved, e.Slot) == nil {
			e.Refused = "" // by the request
			approved.Evidence = append(approved.Evidence, e)
		}
	}
	return approved, nil
}

// checkRetakenPortrait objects unless the new pictures of a reopened document check show the face that it was approved with.
// keepMarkedFace guards a selfie.
func (s *Service) checkRetakenPortrait(ctx context.Context, r *Assessment) error {
	x := r.applicant.Session
	if _, retake, err := s.unapprovedRetake(x); retake == nil || x.Kind != state.KindDocument || r.isTest {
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
func (s *Service) differenceBeforeRetake(a *Applicant, x *command.Session) (worst measurement.Difference, err error) {
	if _, retake, err := s.unapprovedRetake(x); retake == nil {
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
			worst = max(worst, measurement.Differ(own, measurement.IdentityOf(d)))
		}
	}
	return worst, nil
}
