package standing

import (
	"cmp"
	"context"
	"slices"
	"strings"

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
	Objections []Objection
	Need
	// Joinable holds the subjects that are on file with the applicant's face now. It is empty if the applicant has links already.
	Joinable []string
	// EarlierHolders holds the sessions whose face or document the approval would displace. If there are any, ask the voter what
	// their holder was.
	EarlierHolders []string
	// Followers holds the customer's other approvals, which are in review for as long as the case is open.
	Followers []string

	assessment          *Assessment // nil if the session is not in review
	proposed            *proposed   // nil if the approval would leave the record as it is
	unblock             []string    // the blocklist entries that an appeal would end
	changeKeys          []string    // see bindByKeys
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

// AssessCase assesses the first of some sessions, if that is in review. The others follow its case, and add only the confirmed
// findings that have reached the customer through their face or document. sameAs is a subject that the approval would link it to, or empty.
func (s *Service) AssessCase(ctx context.Context, tenant string, sessions []string, sameAs string) (*Verdict, error) {
	out := &Verdict{Followers: sessions[1:]}
	x, err := state.Read(s.Store.State, func(v *state.View) (*command.Session, error) {
		x, err := v.Session(tenant, sessions[0])
		if err == nil && x.State == state.InReview { // before the searches, so that a finding that they miss has changed it
			out.bases = append(out.bases, v.Basis(tenant, []string{x.Subject}, nil))
		}
		return x, err
	})
	if err != nil || x.State != state.InReview {
		return out, err
	}

	r, err := s.assessInReview(ctx, x, sameAs)
	if err != nil {
		return nil, err
	}
	for _, id := range out.Followers {
		if err := s.addFindingsThrough(ctx, out, r, id); err != nil {
			return nil, err
		}
	}
	if err := s.explainHold(r); err != nil {
		return nil, err
	}
	out.add(r, sessions)
	return out, nil
}

func (s *Service) assessInReview(ctx context.Context, x *command.Session, sameAs string) (*Assessment, error) {
	a, err := s.applicantOf(ctx, x)
	if err != nil {
		return nil, err
	}
	a.SameAs = sameAs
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
	return r, cmp.Or(s.checkLateDuplicates(r), s.checkReauthenticatedFace(ctx, r), s.listFailedAttempts(r), s.recallFurther(r))
}

// addFindingsThrough adds to the assessment of a customer's case the confirmed findings that have reached another of their approvals.
func (s *Service) addFindingsThrough(ctx context.Context, v *Verdict, r *Assessment, session string) error {
	x, err := s.Store.Session(r.applicant.Session.Tenant, session)
	if err != nil {
		return err
	}
	c, err := s.caseOf(x)
	if !slices.Contains(c.GetReasons(), state.ReasonSharedFinding) && !slices.Contains(c.GetReasons(), state.ReasonSameFace) {
		return err
	}

	reached, err := s.assessStored(ctx, x)
	if err != nil {
		return err
	}
	v.addBasis(reached.Basis)
	for _, o := range reached.Objections {
		if o.Finding != nil && o.Finding.Confirmed {
			r.Objections = append(r.Objections, o)
		}
	}
	return nil
}

func (v *Verdict) addBasis(basis *command.Basis) {
	if !slices.ContainsFunc(v.bases, func(b *command.Basis) bool { return proto.Equal(b, basis) }) {
		v.bases = append(v.bases, basis)
	}
}

func (v *Verdict) add(r *Assessment, sessions []string) {
	x := r.applicant.Session
	v.addBasis(r.Basis)
	if x.Marks.GetSwapped() {
		v.isSwapped = true
		r.Objections = append(r.Objections, Objection{Reason: "selfie.other_person", Text: swappedText + ", so the case cannot be approved with it"})
	}
	v.changeKeys = append(v.changeKeys, r.changeKeys()...)
	if p := r.proposed; p != nil {
		v.proposed = p
		v.EarlierHolders = slices.Concat(v.EarlierHolders, p.replaced, p.changes().EarlierHolders())
	}
	if record := r.own[0].Record; record.Entry(x.Id).GetFace() == state.FaceImported && len(record.Faces()) == 0 {
		r.Objections = append(r.Objections, Objection{Reason: ReasonImportedDocument, Text: retiredImportText})
	}
	if x.Past.GetRejected() {
		r.Objections = append(r.Objections, Objection{
			Reason: state.ReasonAppealed,
			change: person.Appeal,
			Text:   "this session was rejected; reject it again unless that rejection was wrong",
		})
	}
	v.assessment, v.Need = r, needOf(r.Objections, r.held, "")
	for _, o := range r.Objections {
		if f := o.Finding; f != nil && x.Past.GetRejected() && slices.Contains(sessions, f.madeFrom) {
			o.Reason = state.ReasonAppealed
			o.Session = f.madeFrom
			o.Text = "this very face was put on the blocklist, and an approval removes that entry"
			v.unblock = append(v.unblock, f.Source)
		}
		if o.Reason != screening.HitReason || (o.Finding != nil && r.isDelisted(o.Finding.List, o.Finding.Entry)) {
			v.weighed = append(v.weighed, o.keys...)
		}
		v.addContacts(o.contacts)
		isOwnDoubt := o.Finding != nil && !o.need().TakesTwo() && slices.Contains(sessions, o.Finding.Source)
		isDuplicate := o.isOnlyContact() && slices.Contains(x.Reasons, reasonDuplicate) && slices.ContainsFunc(o.contacts, contact.isDuplicate)
		isShown := o.Reason == screening.HitReason || isOwnDoubt || isDuplicate
		covers := func(was Objection) bool {
			saysTheSame := was.Session == o.Session && (was.Reason == o.Reason || o.isOnlyContact())
			return saysTheSame && (was.need().TakesTwo() || !o.need().TakesTwo())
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
		for _, c := range slices.Concat(found.Subjects.Candidates, r.further) {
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
	case v.OfCompliance && !c.HasRole(access.Compliance):
		return problem.New(problem.Forbidden, "the case shares a finding that only compliance can judge").WithAdvice("escalate the case")
	case p.Reason == state.ReasonOtherOnFile:
		v.weighed = append(v.weighed, v.lookAlikes...)
	}
	if r := v.assessment; r != nil {
		v.Need = needOf(r.Objections, r.held, p.Reason)
	}
	for _, x := range v.verifications { // a template may have expired before an appeal, and no finding would reach that customer's face
		if err := s.enrolFace(ctx, x); err != nil {
			return err
		}
	}
	if err := cmp.Or(s.addChanges(c.Tenant, v, p), s.bindByKeys(x, v, p), s.keepEarlierVotes(x, v)); err != nil {
		return err
	}
	slices.Sort(v.weighed)
	p.Unblock = slices.Compact(slices.Sorted(slices.Values(v.unblock)))
	p.Bases = v.bases
	p.Weighed = slices.Compact(v.weighed)
	p.Second = v.TakesTwo()
	p.Compliance = v.OfCompliance
	return nil
}

// keepEarlierVotes leaves out of a vote the contacts that an earlier approval lacks, such as one of release 0.7.0. A contact takes
// only one person, so it must not void that vote. It is then not recorded as weighed.
func (s *Service) keepEarlierVotes(x *command.Session, v *Verdict) error {
	c, err := s.caseOf(x)
	v.weighed = slices.DeleteFunc(v.weighed, func(key string) bool {
		lacksIt := func(vote *command.Step) bool {
			return vote.Outcome == state.Approved && !slices.Contains(vote.Weighed, key)
		}
		return strings.HasPrefix(key, "contact/") && slices.ContainsFunc(state.Votes(c), lacksIt)
	})
	return err
}

// addChanges adds to an approving vote what it would put on the record, and binds it to that.
func (s *Service) addChanges(tenant string, v *Verdict, p *command.DecideCase) (err error) {
	p.Changes = nil
	if v.proposed != nil {
		change, err := s.sealChange(tenant, v.proposed)
		if err != nil {
			return err
		}
		p.Changes = append(p.Changes, change)
	}
	p.ChangeSum, err = s.sumChanges(tenant, v.proposed)
	return err
}
