package standing

import (
	"context"
	"errors"
	"slices"

	"gatehouse/appliance/kyc/measurement"
	"gatehouse/appliance/kyc/person"
	"gatehouse/appliance/kyc/records"
	"gatehouse/appliance/kyc/ruleset"
	"gatehouse/engine/document"
	"gatehouse/store/command"
	"gatehouse/store/keys"
	"gatehouse/store/state"
)

// isOwnHarmlessAttempt reports whether a contact is only an earlier try of the applicant, in which nothing was wrong with the
// person or the document.
func (s *Service) isOwnHarmlessAttempt(ctx context.Context, r *Assessment, c contact) (bool, error) {
	hasFinding := slices.ContainsFunc(c.of.Findings, func(f *Finding) bool { return f.Source == c.Id })
	if hasFinding || c.Past.GetApproved() || c.Marks.GetReplayed() || state.HasUndecidedAttack(c.Session) {
		return false, nil
	}
	if c.Outcome == "" && !state.IsApplication(c.Session) {
		return s.isOwnUnfinishedAttempt(ctx, r, c)
	}

	if isInnocent, err := s.hasOnlyInnocentReasons(c); !isInnocent {
		return false, err
	}
	if isSame, err := s.hasSameIdentity(r, c); !isSame {
		return false, err
	}
	if c.shares(ByFace) {
		return true, nil
	}
	return s.hasNoOtherFace(ctx, r, c)
}

// isOwnUnfinishedAttempt reports whether an attempt that the rules have not decided shows nobody else. Only its pictures can tell, for as
// long as they are kept and may be used.
func (s *Service) isOwnUnfinishedAttempt(ctx context.Context, r *Assessment, c contact) (bool, error) {
	a := r.applicant
	if len(c.Evidence) == 0 || a.Session.State == state.Collecting { // that examination looks only for findings
		return true, nil
	}
	u, err := state.Read(s.Store.State, func(v *state.View) (*command.Subject, error) { return v.Subject(c.Tenant, c.Subject) })
	if err != nil || state.IsConsentWithdrawn(u, c.Session) {
		return err == nil, err
	}

	if !c.shares(ByReference) { // it has this face
		return s.hasShownSameIdentity(r, c)
	}

	// A vote has no reading, so the case shows each document that may have given its reason.
	if slices.Contains(a.Session.Reasons, ReasonContact) && state.HasUndecidedDocument(c.Session) {
		return false, nil
	}
	for _, d := range a.Unfinished[c.Id] {
		read := CertainIdentity(d)
		if read == nil || read.Number == a.facts.Document.Number { // no check digit protects the name in a poor picture of the same one
			continue
		}
		if isSame, err := s.isApplicantsIdentity(r, measurement.IdentityOf(d)); !isSame {
			return false, err
		}
	}

	if a.SelfieDigest != nil { // a repeated call must not add to the load of a node that has refused the first
		if isSame, err := s.Store.HasFile(c.Session, state.SlotSelfie, a.SelfieDigest()); isSame || err != nil {
			return isSame, err
		}
	}
	return s.hasNoOtherFace(ctx, r, c)
}

// shownDocument is what the template of an undecided attempt keeps of its document.
type shownDocument struct {
	Number     string            `json:"number"`
	Identities []person.Identity `json:"identities"`
}

// NoteShown adds to the template of an undecided attempt, which may be nil, whose document it has come with.
func NoteShown(u *keys.Subject, t *command.Template, d *document.Document) (err error) {
	if read := CertainIdentity(d); t != nil && read != nil {
		t.Shown, err = records.SealJSON(u, shownPlace(t.Session), shownDocument{read.Number, measurement.IdentityOf(d)})
	}
	return err
}

func shownPlace(session string) keys.FieldLocation {
	return records.Place("templates", "shown", session)
}

// hasShownSameIdentity reports whether what NoteShown has kept of a contact, if anything, agrees with the applicant.
func (s *Service) hasShownSameIdentity(r *Assessment, c contact) (bool, error) {
	t, err := state.Read(s.Store.State, func(v *state.View) (*command.Template, error) { return v.Template(c.Tenant, c.Id) })
	if err != nil && !errors.Is(err, state.ErrNotFound) {
		return false, err
	}
	if len(t.GetShown()) == 0 {
		return true, nil
	}

	u, err := s.Store.SubjectKey(c.Tenant, c.Subject)
	if err != nil {
		return false, err
	}
	var shown shownDocument
	if err := records.OpenJSON(u, shownPlace(c.Id), t.Shown, &shown); err != nil {
		return false, records.DamagedError(err, "the template of session "+c.Id)
	}
	if shown.Number == r.applicant.facts.Document.Number { // as above
		return true, nil
	}
	return s.isApplicantsIdentity(r, shown.Identities)
}

// hasNoOtherFace reports whether a contact's face, if one is kept, may be the applicant's.
func (s *Service) hasNoOtherFace(ctx context.Context, r *Assessment, c contact) (bool, error) {
	k, err := s.compareIfReadable(ctx, r.applicant, c.Session, fromTemplate|fromPictures)
	similarity := similarityOf(k)
	return similarity != person.Different && similarity != person.Unreadable, err
}

// hasOnlyInnocentReasons reports whether staff have held nothing against an attempt, and the rules only what happens to honest people.
func (s *Service) hasOnlyInnocentReasons(c contact) (bool, error) {
	row, err := s.caseOf(c.Session)
	if err != nil || slices.ContainsFunc(row.GetSteps(), isAgainst) {
		return false, err
	}
	if state.IsApplication(c.Session) {
		return state.ImportedStatus(c.Session) == state.ImportedApplicant, nil
	}
	d, err := s.decisionOf(c.Session)
	if err != nil || len(d.Reasons) != len(c.Reasons) { // a case has added a reason
		return false, err
	}

	isPoor := slices.ContainsFunc(d.Reasons, func(reason records.Reason) bool { return reason.Class == ruleset.Retake })
	for i, reason := range d.Reasons {
		isExpired := reason.Signal == ruleset.Unexpired
		followsFromPicture := isPoor && (reason.Class == ruleset.Retake || reason.Signal == ruleset.Match || reason.Signal == "")
		isSecondReference := reason.Signal == ruleset.Unique // under another identity, it would have a finding
		if !isExpired && !followsFromPicture && !isSecondReference && !isOnlyWaiting(c.Reasons[i]) {
			return false, nil
		}
	}
	return true, nil
}

// isAgainst reports whether staff have done more in a case than to ask for pictures or type a name. A secret vote counts, or its
// effect would give it away.
func isAgainst(step *command.Step) bool {
	return step.Action != state.StepRetake && step.Action != state.StepIdentify
}

// isOnlyWaiting reports whether a reason says nothing about the applicant, but that the bank lacks something.
func isOnlyWaiting(code string) bool {
	return slices.Contains([]string{"presence.not_vouched", "presence.insufficient", state.ReasonAwaitsList, state.ReasonNoConnector}, code)
}

// hasSameIdentity reports whether what a contact has shown with certainty is the applicant's identity, or one on their record.
func (s *Service) hasSameIdentity(r *Assessment, c contact) (bool, error) {
	if state.IsReauthentication(c.Session) {
		return true, nil
	}
	h, err := s.history(c.Session)
	if err != nil {
		return false, err
	}

	var shown []person.Identity
	switch {
	case state.IsApplication(c.Session) && len(h.Queries) > 0:
		shown = measurement.IdentitiesOf(h.Queries[0])
	case CertainIdentity(h.Document) != nil:
		shown = measurement.IdentityOf(h.Document)
	}
	return s.isApplicantsIdentity(r, shown)
}

func (s *Service) isApplicantsIdentity(r *Assessment, shown []person.Identity) (bool, error) {
	differs := func(own []person.Identity) bool { return person.Differ(own, shown) != person.SameIdentity }
	if !slices.ContainsFunc(r.applicant.Identities, differs) {
		return true, nil
	}

	record, err := s.recordOf(r)
	isOnRecord := func(e *person.Entry) bool { return e.IsLive() && len(e.Spellings) > 0 && !differs(e.Spellings) }
	return slices.ContainsFunc(record, isOnRecord), err
}
