package standing

import (
	"context"
	"slices"

	"gatehouse/appliance/kyc/records"
	"gatehouse/appliance/kyc/ruleset"
	"gatehouse/appliance/kyc/screening"
	"gatehouse/store/command"
	"gatehouse/store/keys"
	"gatehouse/store/state"
)

// Apply makes the rules' decision d and its command agree with an assessment. An objection sends to review whatever the rules
// have not rejected. It also adds what the session leaves behind for later ones. u is the key of the session's subject.
func (s *Service) Apply(ctx context.Context, r *Assessment, u *keys.Subject, d *records.Decision, cmd *command.Complete) (err error) {
	a, isApproved := r.applicant, d.Outcome == state.Approved
	c := checks{Decision: d, session: a.Session, otherHolder: r.Has(ReasonOtherHolder), otherPortrait: r.otherPortrait, setAside: a.SetAside}
	c.isReplay = r.isReplay
	if c.lacksUsableSelfie() {
		if c.isStrangersDocument, err = s.showsStranger(ctx, r); err != nil {
			return err
		}
	}
	if c.failed(ruleset.Unique) {
		if c.sameHolder, err = s.isKnownHolder(r); err != nil {
			return err
		}
	}
	// A case that has only alerts is decided together with the customer's other cases, so it must not hide a conflict.
	hasOnlyAlerts := len(cmd.Reasons) > 0 && !slices.ContainsFunc(cmd.Reasons, func(code string) bool { return !state.IsHitReason(code) })
	for _, o := range r.Objections {
		isOwn := o.Finding != nil && o.Finding.Source == a.Session.Id
		if o.isOnlyContact() && cmd.Outcome != state.Approved { // the case shows it anyway
			continue
		}
		mayBeSeen := !isApproved && (!hasOnlyAlerts || o.Reason == screening.HitReason)
		if cmd.Outcome == state.Rejected || isOwn || (mayBeSeen && r.isSeenByRules(o, cmd)) {
			continue
		}
		if err := s.hold(a.Session.Tenant, o, d, cmd); err != nil {
			return err
		}
	}
	if cmd.Outcome == state.Approved {
		cmd.SameAs, cmd.Delisted = a.SameAs, r.Delisted
	}
	if cmd.Outcome == state.Approved && r.proposed != nil {
		if cmd.Change, err = s.sealChange(a.Session.Tenant, r.proposed); err != nil {
			return err
		}
	}
	if cmd.Basis = r.Basis; r.Basis == nil {
		return nil
	}
	cmd.Marks = c.marks(slices.Concat(a.Documents, a.similar.own))
	cmd.Marks.SignedFace = a.HasSignedFace
	if cmd.Suspicion, err = c.suspicion(u); cmd.Suspicion != nil {
		cmd.Marks.ImportedFaces = r.importedFaces()
	}
	if err != nil || !state.AwaitsRetake(a.Session) {
		return err
	}
	return s.keepMarkedFace(ctx, r, cmd)
}

// isSeenByRules reports whether a signal shows the rules what an objection says. If they have not approved, it adds nothing, and
// they may know better that a picture is too poor to tell.
func (r *Assessment) isSeenByRules(o Objection, cmd *command.Complete) bool {
	switch o.Reason {
	case ReasonOtherIdentity, ReasonOtherFace, ReasonNotCompared, ReasonSelfieOnFile:
		return true
	case screening.HitReason:
		return r.Basis == nil || slices.ContainsFunc(cmd.Reasons, state.IsHitReason)
	}
	return o.Finding != nil && o.Finding.Kind == Blocklist && state.TakesSelfie(r.applicant.Session) && !slices.Contains(o.Ways, ByName)
}

// hold sends a decision to review because of an objection.
func (s *Service) hold(tenant string, o Objection, d *records.Decision, cmd *command.Complete) error {
	reason := records.Reason{Rule: records.StandingRule, Outcome: state.InReview, Class: ruleset.NeedsReview, Text: o.Text}
	if state.IsHitReason(o.Reason) {
		reason.Rule, reason.Signal = records.HeldRule, ruleset.NoHit
	}
	if o.Reason == state.ReasonSameFace {
		cmd.SameFaceAs = o.Session
	}
	if !slices.Contains(cmd.Reasons, o.Reason) {
		d.Reasons, cmd.Reasons = append(d.Reasons, reason), append(cmd.Reasons, o.Reason)
	}
	t, err := s.Policies.HitTriage(tenant, triageReason(o.Reason))
	if err != nil {
		return err
	}
	if !o.need().OfCompliance && !state.IsHitReason(o.Reason) && cmd.Triage.GetDesk() != state.QueueCompliance {
		t.Desk = state.QueueReview
	}
	if was := cmd.Triage; was != nil {
		t.Priority, t.WithinNs, t.Second = min(t.Priority, was.Priority), min(t.WithinNs, was.WithinNs), t.Second || was.Second
	}
	cmd.Outcome, cmd.Triage, d.Outcome, d.Nearest = state.InReview, t, state.InReview, nil
	return nil
}

// triageReason returns the reason by which the settings say how urgent a case is.
func triageReason(code string) string {
	if code == state.ReasonSameFace {
		return screening.HitReason
	}
	return code
}

// keepMarkedFace keeps the face that is on file, or that a finding is attached to, when a reviewer has asked for new pictures.
// Otherwise somebody else's selfie would take its place.
func (s *Service) keepMarkedFace(ctx context.Context, r *Assessment, cmd *command.Complete) error {
	x := r.applicant.Session
	if !r.own[0].marksFace(x.Id) && !(state.IsOnFile(x) && state.VerifiesPerson(x)) {
		return nil
	}
	k, err := s.compare(ctx, r.applicant, x, fromTemplate)
	isProven := state.ProvesPresenter(x) || cmd.Marks.Live && k != nil && k.Comparison.Match
	cmd.Marks.Live, cmd.Marks.Unproven, cmd.Marks.Replayed = isProven, !isProven, false
	if cmd.Marks.Swapped = k != nil && !k.Comparison.Match && !k.Comparison.Review; cmd.Marks.Swapped || k == nil {
		cmd.Marks.OtherFace = x.Marks.GetOtherFace()
	}
	if cmd.Marks.Swapped {
		cmd.Template = nil
	}
	return err
}
