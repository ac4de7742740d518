package standing

import (
	"cmp"
	"context"
	"slices"

	"google.golang.org/protobuf/proto"

	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/kyc/person"
	"gatehouse/appliance/kyc/screening"
	"gatehouse/store/command"
	"gatehouse/store/state"
)

// Verdict says what the approval of a case takes.
type Verdict struct {
	// Objections leaves out what the case shows anyway: the person's own alerts, and the open findings of its own sessions.
	Objections         []Objection
	Second, Compliance bool
	// Joinable holds the subjects that are on file with the applicant's face now. It is empty if the applicant has links already.
	Joinable []string
	// EarlierHolders holds the sessions whose face or document the approval would displace. If there are any, ask the voter what
	// their holder was.
	EarlierHolders []string
	// Followers holds the sessions that follow the case, and that its decision covers.
	Followers []string

	proposed            []*proposed
	changeKeys          []string // see bindByKeys
	bases               []*command.Basis
	weighed, lookAlikes []string
	isSwapped           bool
	verifications       []*command.Session // whose faces the approval puts on file
}

const (
	swappedText       = "the new selfie shows another person than the one before it"
	retiredImportText = "the imported face is retired, as when two people give this customer's document to another person; " +
		"approving this case does not bring it back, but a new verification of the customer can"
)

func (s *Service) assessTogether(ctx context.Context, tenant string, sessions []string, sameAs string) (*Verdict, error) {
	out := &Verdict{Followers: sessions[1:]}
	var group []*command.Session
	err := s.Store.State.View(func(v *state.View) error {
		for _, id := range slices.Concat(sessions[1:], sessions[:1]) { // the case's own session has the last word
			x, err := v.Session(tenant, id)
			if err != nil {
				return err
			}
			if x.State == state.InReview {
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
	for _, x := range group {
		a, err := s.applicantOf(ctx, x)
		if err != nil {
			return nil, err
		}
		a.SameAs, a.with = sameAs, out.proposed
		a.decidedWith = sessions
		if x.Kind == state.KindDocument {
			if a, err = s.withPortrait(ctx, a); err != nil {
				return nil, err
			}
		}
		if err := s.search(ctx, a); err != nil {
			return nil, err
		}
		r, err := s.Assess(ctx, a)
		if err != nil {
			return nil, err
		}
		if err := cmp.Or(s.checkLateDuplicates(r), s.checkReauthenticatedFace(ctx, r)); err != nil {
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
	if x.Marks.GetSwapped() {
		v.isSwapped = true
		r.Objections = append(r.Objections, Objection{Reason: "selfie.other_person", Text: swappedText + ", so the case cannot be approved with it"})
	}
	v.changeKeys = append(v.changeKeys, r.changeKeys()...)
	if p := r.proposed; p != nil {
		v.proposed = append(v.proposed, p)
		v.EarlierHolders = slices.Concat(v.EarlierHolders, p.replaced, p.changes().EarlierHolders())
	}
	if record := r.own[0].Record; record.Entry(x.Id).GetFace() == state.FaceImported && len(record.Faces()) == 0 {
		r.Objections = append(r.Objections, Objection{Reason: ReasonImportedDocument, Text: retiredImportText})
	}
	if x.Past.GetRejected() {
		r.Objections = append(r.Objections, Objection{
			Reason: state.ReasonAppealed,
			change: person.Appeal,
			Text:   "this session was rejected, and is open only for its alert; reject it again unless that rejection was wrong",
		})
	}
	for _, o := range r.Objections {
		v.Second = v.Second || o.takesTwo()
		if o.Reason != screening.HitReason { // the state refuses an approval until compliance has judged the alert
			v.Compliance = v.Compliance || o.takesCompliance()
		}
		if o.Reason != screening.HitReason || (o.Finding != nil && r.isDelisted(o.Finding.List, o.Finding.Entry)) {
			v.weighed = append(v.weighed, o.keys...)
		}
		v.addContacts(o.contacts)
		isOwnDoubt := o.Finding != nil && !o.takesTwo() && slices.Contains(sessions, o.Finding.Source)
		isDuplicate := o.isOnlyContact() && slices.Contains(x.Reasons, reasonDuplicate) && slices.ContainsFunc(o.contacts, contact.isDuplicate)
		isShown := o.Reason == screening.HitReason || isOwnDoubt || isDuplicate
		covers := func(was Objection) bool {
			return (was.Reason == o.Reason || o.isOnlyContact()) && was.Session == o.Session && (was.takesTwo() || !o.takesTwo())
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

// addContacts notes that an approval weighs some contacts. Those with only a similar face can be told apart for good.
func (v *Verdict) addContacts(all []contact) {
	for _, c := range all {
		v.weighed = append(v.weighed, c.key())
		if slices.Equal(c.ways, []Way{ByFace}) {
			v.lookAlikes = append(v.lookAlikes, state.LookAlikeKey(c.Subject))
		}
	}
}

// Weigh adds to an approving vote what the standing demands of it. It refuses a voter who may not judge one of the findings.
func (s *Service) Weigh(ctx context.Context, c access.Caller, p *command.DecideCase) error {
	x, err := s.Store.Session(c.Tenant, p.Session)
	if err != nil {
		return err
	}
	if err := s.storeRecordOf(ctx, c.Tenant, x.Subject); err != nil {
		return err
	}

	v, err := s.AssessCase(ctx, c.Tenant, append([]string{p.Session}, p.Followers...), p.SameAs)
	switch {
	case err != nil:
		return err
	case v.isSwapped:
		return problem.New(problem.CaseClosed, swappedText).
			WithAdvice("ask for another selfie, after dismissing the finding if the earlier one was a slip; or reject the case and start a new session")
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
	if err := cmp.Or(s.addChanges(c.Tenant, v, p), s.bindByKeys(x, v, p)); err != nil {
		return err
	}
	slices.Sort(v.weighed)
	p.Followers = v.Followers
	p.Bases = v.bases
	p.Weighed = slices.Compact(v.weighed)
	p.Second = v.Second
	p.Compliance = v.Compliance
	return nil
}

// addChanges adds to an approving vote what it would put on the record, and binds it to that.
func (s *Service) addChanges(tenant string, v *Verdict, p *command.DecideCase) (err error) {
	p.Changes = nil
	for _, one := range v.proposed {
		change, err := s.sealChange(tenant, one)
		if err != nil {
			return err
		}
		p.Changes = append(p.Changes, change)
	}
	p.ChangeSum, err = s.sumChanges(tenant, v.proposed)
	return err
}
