package standing

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"google.golang.org/protobuf/proto"

	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/kyc/person"
	"gatehouse/appliance/kyc/policy/ruleset"
	"gatehouse/appliance/kyc/records"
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
	if c.failed(ruleset.Unique) {
		if c.sameHolder, err = s.isKnownHolder(r); err != nil {
			return err
		}
	}
	for _, o := range r.Objections {
		// The rules see these themselves, and may know better that a picture is too poor to tell.
		isSignal := o.Reason == ReasonOtherIdentity || o.Reason == ReasonOtherFace || o.Finding != nil && o.Finding.Kind == Blocklist ||
			o.Reason == screening.HitReason && (r.Basis == nil || slices.ContainsFunc(cmd.Reasons, state.IsHitReason))
		if cmd.Outcome == state.Rejected || isSignal && !isApproved || o.Finding != nil && o.Finding.Source == a.Session.Id {
			continue
		}
		if err := s.hold(a.Session.Tenant, o, d, cmd); err != nil {
			return err
		}
	}
	if cmd.Outcome == state.Approved {
		cmd.SameAs, cmd.Delisted = a.SameAs, r.Delisted
	}
	if cmd.Basis = r.Basis; r.Basis == nil {
		return nil
	}
	cmd.Marks = c.marks(a.Documents)
	if cmd.Suspicion, err = c.suspicion(u); err != nil || !state.AwaitsRetake(a.Session) {
		return err
	}
	return s.keepMarkedFace(ctx, r, cmd)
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
	if !o.Compliance && !state.IsHitReason(o.Reason) && cmd.Triage.GetDesk() != state.QueueCompliance {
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

// isKnownHolder reports whether another reference is on file with the applicant's face and identity. The document may have been
// renewed, and the name changed.
func (s *Service) isKnownHolder(r *Assessment) (bool, error) {
	for _, p := range r.others {
		for _, x := range p.OnFile {
			if !r.hasFaceOf(x) {
				continue
			}
			d, isNamed, err := s.difference(r.applicant, x)
			if err != nil && !records.IsUnreadable(err) {
				return false, err
			}
			if isNamed && d != person.OtherIdentity {
				return true, nil
			}
		}
	}
	return false, nil
}

// keepMarkedFace keeps the face that is on file, or that a finding is attached to, when a reviewer has asked for new pictures.
// Otherwise somebody else's selfie would take its place.
func (s *Service) keepMarkedFace(ctx context.Context, r *Assessment, cmd *command.Complete) error {
	x := r.applicant.Session
	if !r.own[0].marksFace(x.Id) && !(state.IsOnFile(x) && state.VerifiesPerson(x)) {
		return nil
	}
	k, err := s.compare(ctx, r.applicant, x, false)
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

// Verdict says what the approval of a case takes.
type Verdict struct {
	// Objections leaves out what the case shows anyway: the person's own alerts, and the open findings of its own sessions.
	Objections         []Objection
	Second, Compliance bool
	// Joinable holds the subjects that are on file with the applicant's face now. It is empty if the applicant has links already.
	Joinable []string

	bases               []*command.Basis
	weighed, lookAlikes []string
	isSwapped           bool
	verifications       []*command.Session // whose faces the approval puts on file
}

// AssessCase assesses a session in review together with those that follow its case. sameAs is a subject that the approval would
// link it to, or empty.
func (s *Service) AssessCase(ctx context.Context, tenant string, sessions []string, sameAs string) (*Verdict, error) {
	out := &Verdict{}
	var group []*command.Session
	err := s.Store.State.View(func(v *state.View) error {
		for _, id := range sessions {
			x, err := v.Session(tenant, id)
			if err != nil {
				return err
			}
			if x.State == state.InReview && v.SupportsFindings() {
				group = append(group, x)
			}
		}
		if len(group) > 0 { // before the searches, so that a finding that they miss has changed it
			out.bases = append(out.bases, v.Basis(tenant, []string{group[0].Subject}, nil))
		}
		return nil
	})
	if err != nil {
		return nil, err
	}
	for i, x := range group {
		a, err := s.applicantOf(ctx, x)
		if err != nil {
			return nil, err
		}
		a.SameAs, a.with = sameAs, slices.DeleteFunc(slices.Clone(group[:i]), state.IsOnFile)
		if err := s.search(ctx, a); err != nil {
			return nil, err
		}
		r, err := s.Assess(ctx, a)
		if err != nil {
			return nil, err
		}
		if err := errors.Join(s.checkLateDuplicates(r), s.checkRetakenPortrait(ctx, r)); err != nil {
			return nil, err
		}
		out.add(r, sessions)
	}
	return out, nil
}

func (v *Verdict) add(r *Assessment, sessions []string) {
	x := r.applicant.Session
	if !slices.ContainsFunc(v.bases, func(b *command.Basis) bool { return proto.Equal(b, r.Basis) }) {
		v.bases = append(v.bases, r.Basis)
	}
	v.isSwapped = v.isSwapped || x.Marks.GetSwapped()
	if n := r.applicant.typed; n > 0 { // A vote does not count for an identity that was typed after it.
		v.weighed = append(v.weighed, fmt.Sprintf("typed/%s/%d", x.Id, n))
	}
	if x.Past.GetRejected() {
		r.Objections = append(r.Objections, Objection{Reason: state.ReasonAppealed, Second: true,
			Text: "this session was rejected, and is open only for its alert; reject it again unless that rejection was wrong"})
	}
	for _, o := range r.Objections {
		v.Second = v.Second || o.Second
		if o.Reason != screening.HitReason { // the state refuses an approval until compliance has judged the alert
			v.Compliance = v.Compliance || o.Compliance
		}
		if o.Reason != screening.HitReason || o.Finding != nil && r.isDelisted(o.Finding) {
			v.weighed = append(v.weighed, o.keys...)
		}
		isShown := o.Reason == screening.HitReason || o.Finding != nil && !o.Second && slices.Contains(sessions, o.Finding.Source)
		covers := func(was Objection) bool {
			return was.Reason == o.Reason && was.Session == o.Session && (was.Second || !o.Second)
		}
		if !isShown && !slices.ContainsFunc(v.Objections, covers) {
			v.Objections = append(v.Objections, o)
		}
	}
	if len(r.own[0].Subjects) == 1 {
		for _, other := range r.duplicates() {
			v.Joinable = append(v.Joinable, other.Subject)
		}
	}
	if found := r.applicant.Found; found != nil && state.VerifiesPerson(x) {
		v.verifications = append(v.verifications, x)
		for _, c := range found.Subjects.Candidates {
			v.lookAlikes = append(v.lookAlikes, state.LookAlikeKey(c.Subject))
		}
	}
}

// Weigh adds to an approving vote what the standing demands of it. It refuses a voter who may not judge one of the findings.
func (s *Service) Weigh(ctx context.Context, c access.Caller, p *command.DecideCase) error {
	v, err := s.AssessCase(ctx, c.Tenant, append([]string{p.Session}, p.Followers...), p.SameAs)
	switch {
	case err != nil:
		return err
	case v.isSwapped:
		return problem.New(problem.CaseClosed, "the new selfie shows another person than the one before it").
			WithAdvice("ask for another selfie, or reject the case and start a new session")
	case v.Compliance && !c.HasRole(access.Compliance):
		return problem.New(problem.Forbidden, "the case shares a finding that only compliance can judge").WithAdvice("escalate the case")
	case p.Reason == state.ReasonOtherOnFile:
		v.weighed = append(v.weighed, v.lookAlikes...)
	}
	// The voter may have read the case before the other customer was approved. A customer whom the vote joins gives no such objection.
	if p.Reason != state.ReasonOtherOnFile && slices.ContainsFunc(v.Objections, func(o Objection) bool { return o.Reason == reasonDuplicate }) {
		v.Second = true
	}
	for _, x := range v.verifications { // a template may have expired before an appeal, and no finding would reach that customer's face
		if err := s.enrolFace(ctx, x); err != nil {
			return err
		}
	}
	slices.Sort(v.weighed)
	p.Bases, p.Weighed, p.Second, p.Compliance = v.bases, slices.Compact(v.weighed), v.Second, v.Compliance
	return nil
}
