package review

import (
	"context"
	"slices"

	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/kyc/records"
	"gatehouse/store/command"
	"gatehouse/store/state"
)

// checkComplete refuses to approve a session that its customer has not finished. It may have a case only for its finding, or have
// got new pictures that were never compared with anything.
func (s *Service) checkComplete(ctx context.Context, tenant, id string) error {
	row, err := s.store.Session(tenant, id)
	if err != nil {
		return err
	}
	if state.IsIncomplete(row) {
		return problem.New(problem.EvidenceMissing, "the customer has not sent all pictures, so session %s cannot be approved", id).
			WithAdvice("reject it as withdrawn, unless you confirm its finding; the customer can begin a new session")
	}

	if err := s.checkWallet(ctx, row); err != nil {
		return err
	}

	hasUnchecked, err := s.hasUncheckedPictures(row)
	if err != nil {
		return err
	}
	if hasUnchecked {
		advice := "ask for new pictures again, or reject the session as withdrawn"
		if state.AwaitsRetake(row) {
			advice = "wait until the customer submits them, or the case returns to the queue"
		}
		return problem.New(problem.EvidenceMissing, "the customer has not finished the retake, so the new pictures of session %s are unchecked", id).
			WithAdvice(advice)
	}
	return nil
}

// hasUncheckedPictures reports whether a reviewer's request has brought a picture of the person or the document on which no
// result rests.
func (s *Service) hasUncheckedPictures(row *command.Session) (bool, error) {
	result, err := state.Read(s.store.State, func(v *state.View) (*command.Result, error) {
		c, err := v.Case(row.Tenant, row.Id)
		if err != nil || !slices.ContainsFunc(c.Steps, func(step *command.Step) bool { return step.Action == state.StepRetake }) {
			return nil, err
		}
		return v.Result(row.Tenant, row.Id)
	})
	if result == nil || err != nil {
		return false, err
	}

	u, err := s.store.SubjectKey(row.Tenant, row.Subject)
	if err != nil {
		return false, err
	}
	d, err := records.OpenDecision(u, row, result)
	if err != nil || len(d.Evidence) == 0 { // the first releases did not list it
		return false, err
	}
	return slices.ContainsFunc(records.PictureIDs(row.Evidence), func(id string) bool { return !slices.Contains(d.Evidence, id) }), nil
}

// checkWallet refuses to approve a forged or revoked credential. There is no picture from which a reviewer could know better.
func (s *Service) checkWallet(ctx context.Context, row *command.Session) error {
	if !state.HasWallet(row) {
		return nil
	}
	u, err := s.store.SubjectKey(row.Tenant, row.Subject)
	if err != nil {
		return err
	}
	h, err := s.store.History(u, row.Tenant, row.Id)
	if err != nil {
		return err
	}

	why := "the wallet's credential is revoked, altered or not from a trusted issuer"
	if h.Document.UsableIdentity() != nil {
		if state.IsOnFile(row) { // a customer's credential is revoked whenever they change their phone
			return nil
		}
		if isRevoked, err := s.IsRevoked(ctx, row); !isRevoked || err != nil {
			return err
		}
		why = "a status list that has come meanwhile revokes the wallet's credential"
	}
	return problem.New(problem.EvidenceMissing, "%s, so session %s cannot be approved", why, row.Id).
		WithAdvice("reject it; the customer can begin a new session, and use pictures")
}
