package standing

import (
	"context"
	"slices"

	"gatehouse/appliance/kyc/records"
	"gatehouse/store/command"
	"gatehouse/store/state"
)

// This file has what follows from a photograph in the bank's archive that may be wrong.

// isImported reports whether the session with an id, of the applicant's person or of one who was found, has an imported face.
func (r *Assessment) isImported(id string) bool {
	return slices.ContainsFunc(slices.Concat(r.own, r.others), func(p *Standing) bool { return state.HasImportedFace(p.session(id)) })
}

// importedFaces returns the monitoring records whose faces speak against the applicant.
func (r *Assessment) importedFaces() (all []string) {
	for _, o := range r.Objections {
		if o.Reason == ReasonOtherFace || o.Reason == ReasonOtherHolder {
			all = append(all, o.Session)
		}
	}
	for _, x := range r.duplicates() {
		all = append(all, x.Id)
	}
	return slices.DeleteFunc(all, func(id string) bool { return !r.isImported(id) })
}

// areOfFacesOnFile reports whether a suspicion has reasons, and nothing but other faces on file have given them.
func areOfFacesOnFile(codes []string) bool {
	isOther := func(code string) bool {
		return code != ReasonOtherFace && code != ReasonOtherHolder && code != reasonDuplicate
	}
	return len(codes) > 0 && !slices.ContainsFunc(codes, isOther)
}

// MayRestOnPhotograph reports whether an open finding with some reasons may come from nothing but an imported photograph.
func (f *Finding) MayRestOnPhotograph(codes []string) bool {
	return f.row != nil && !f.Confirmed && len(f.session.Marks.GetImportedFaces()) > 0 && areOfFacesOnFile(codes)
}

// isAnsweredByImport reports whether a finding that a row shares only says that the row's face was not the one on file under its reference.
func (s *Service) isAnsweredByImport(o Objection) (bool, error) {
	if f := o.Finding; f == nil || f.Confirmed || !slices.Contains(o.Ways, ByReference) || !slices.Contains(o.Ways, ByFace) {
		return false, nil
	}
	codes, err := s.Reasons(o.Finding)
	return areOfFacesOnFile(codes) && slices.Contains(codes, ReasonOtherFace), err
}

// recheckFindings ends those of a person's suspicions of which nothing is left, now that an imported face is withdrawn.
func (s *Service) recheckFindings(ctx context.Context, p *Standing) error {
	for _, f := range p.Findings {
		if !f.row.GetRecheck() {
			continue
		}
		r, err := s.assessStored(ctx, f.session)
		var isUnfounded bool
		if err == nil {
			isUnfounded, err = s.isUnfounded(r, f)
		}
		if records.IsUnreadable(err) { // damage must not keep the follow-up due
			continue
		}
		if err != nil {
			return err
		}
		found := &command.FollowUp{Rechecked: f.Source, Unfounded: isUnfounded, Basis: r.Basis}
		if err := s.propose(ctx, f.session.Tenant, command.Type_FOLLOW_UP, found); err != nil {
			return err
		}
	}
	return nil
}

// isUnfounded reports whether the session of a finding, as r has assessed it now, would not be suspected again. One whose face is gone
// cannot be compared, and so stays suspect.
func (s *Service) isUnfounded(r *Assessment, f *Finding) (bool, error) {
	codes, err := s.Reasons(f)
	hasNoFace := r.applicant.Face == nil && (f.session.State != state.InReview || state.NeedsSelfie(f.session.Kind))
	if err != nil || hasNoFace || !areOfFacesOnFile(codes) || r.Has(ReasonOtherFace) || r.Has(ReasonOtherHolder) {
		return false, err
	}
	if len(r.duplicates()) == 0 {
		return true, nil
	}
	return s.isKnownHolder(r)
}
