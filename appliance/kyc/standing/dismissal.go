package standing

import (
	"cmp"
	"context"
	"slices"
	"time"

	"gatehouse/appliance/kyc/records"
	"gatehouse/store/command"
	"gatehouse/store/state"
)

// Dismissals says who has dismissed a finding as an error.
type Dismissals struct {
	// Done is false if the finding stands. A confirmed one may then have the first of its two dismissals.
	Done bool
	All  []Dismissal
}

// Dismissal is one person's dismissal of a finding.
type Dismissal struct {
	By     string
	At     time.Time
	Reason string // empty if it is damaged
	// OfImport means that an import was undone or corrected, so that nobody has given a reason.
	OfImport bool
}

// Dismissals returns the dismissals of a session's finding. It has none if there is no finding.
func (s *Service) Dismissals(x *command.Session) (*Dismissals, error) {
	out := &Dismissals{}
	steps, err := state.Read(s.Store.State, func(v *state.View) ([]*command.Step, error) {
		f, err := v.Finding(x)
		if err != nil {
			return nil, err
		}
		out.Done = f.GetDismissed()
		return v.Dismissals(x, f)
	})
	if len(steps) == 0 {
		return out, err
	}

	u, err := s.Store.SubjectKey(x.Tenant, x.Subject)
	if err != nil {
		return nil, err
	}
	for _, step := range steps {
		reason, _ := u.Open(records.Place("cases", "note", x.Id), step.Note) // damage must not hide who has dismissed it
		out.All = append(out.All, Dismissal{By: step.By.GetId(), At: timeOf(step.AtNs), Reason: string(reason), OfImport: len(step.Note) == 0})
	}
	return out, nil
}

// ProposedDismissal returns the first of the two dismissals that a confirmed finding takes, or nil.
func (s *Service) ProposedDismissal(f *Finding) (*Dismissal, error) {
	if len(f.row.GetDismissals()) == 0 {
		return nil, nil
	}

	found, err := s.Dismissals(f.session)
	if err != nil || len(found.All) == 0 {
		return nil, err
	}
	return &found.All[0], nil
}

// releaseSharers closes the cases of a person that no finding calls for any more, and those of the customers whom one of the
// person's findings had reached until it was dismissed, overturned or accepted.
func (s *Service) releaseSharers(ctx context.Context, tenant string, p *Standing) error {
	var ended []*Finding
	for _, x := range p.Sessions {
		row, err := state.Read(s.Store.State, func(v *state.View) (*command.Finding, error) { return v.Finding(x) })
		if err != nil {
			return err
		}
		if state.MayHaveReachedOthers(row) {
			ended = append(ended, &Finding{Confirmed: true, faces: []*command.Session{x}, documents: x.Marks.GetDocuments()})
		}
	}

	history, err := state.Read(s.Store.State, func(v *state.View) ([]*command.ScreeningRecord, error) {
		return v.ScreeningHistory(tenant, p.Subjects[0])
	})
	if err != nil {
		return err
	}
	if len(history) > 0 { // an alert that has ended leaves no row that says which sessions it has marked
		ended = append(ended, s.markingAll(p))
	}

	release := func(sharer *Standing) error { return s.release(ctx, sharer) }
	if len(ended) == 0 {
		return release(p)
	}
	return s.eachReached(ctx, tenant, p, ended, release)
}

// markingAll returns a finding that has a person's documents and their newest faces.
func (s *Service) markingAll(p *Standing) *Finding {
	f := &Finding{Confirmed: true}
	for _, x := range p.Sessions {
		f.documents = append(f.documents, x.Marks.GetDocuments()...)
		if len(f.faces) < maxSearchedFaces && s.hasTemplate(x) {
			f.faces = append(f.faces, x)
		}
	}
	return f
}

// release proposes the release of each session of a customer that a finding had reached, unless a confirmed one still does.
func (s *Service) release(ctx context.Context, p *Standing) error {
	var leaders, followers []*command.Session
	for _, x := range p.Sessions {
		if state.IsCleared(x) || !state.IsOnFile(x) {
			continue
		}
		c, err := s.caseOf(x)
		switch {
		case err != nil:
			return err
		case !wasReached(x, c):
		case c.State == state.CaseJoined:
			followers = append(followers, x)
		default:
			leaders = append(leaders, x)
		}
	}

	var failed error
	for _, x := range slices.Concat(followers, leaders) { // a leader keeps the reason while a follower has it
		failed = cmp.Or(failed, s.releaseSession(ctx, x))
	}
	return failed
}

// wasReached reports whether only follow-ups or imports have given a session's case c, which may be nil, the reason of a shared finding
// or face.
func wasReached(x *command.Session, c *command.Case) bool {
	if !slices.ContainsFunc(c.GetReasons(), state.IsReachedReason) || c.Disputed {
		return false
	}
	return state.IsMonitoring(x) || !wasHeldByPeople(x, c)
}

// wasHeldByPeople reports whether a request, and no follow-up, has given a case such a reason. For a row, that is its import.
func wasHeldByPeople(x *command.Session, c *command.Case) bool {
	return slices.ContainsFunc(state.StepsSinceApproval(x, c), func(step *command.Step) bool {
		return step.Reason == state.StepReasonFinding && step.By.GetType() != "node"
	})
}

func (s *Service) releaseSession(ctx context.Context, x *command.Session) error {
	r, err := s.assessStored(ctx, x)
	if err != nil {
		return err
	}
	c, err := s.caseOf(x)
	if err != nil {
		return err
	}

	isAboutFace := slices.Contains(c.GetReasons(), state.ReasonSameFace) // an open alert is enough for that in an import
	isOfImport := wasHeldByPeople(x, c)
	holds := func(o Objection) bool {
		if o.Finding == nil {
			return o.need().TakesTwo()
		}
		if isOfImport && !o.Finding.IsPassedOn() { // a row gets a case for any finding
			return true
		}
		return (o.Finding.Confirmed && !o.Victim) || (isAboutFace && o.Reason == state.ReasonSameFace)
	}
	if slices.ContainsFunc(r.Objections, holds) {
		return nil
	}
	return s.propose(ctx, x.Tenant, command.Type_FOLLOW_UP, &command.FollowUp{Release: x.Id, Basis: r.Basis})
}

// explainHold says why a customer's case is open, if nothing is left of the finding that has reached them.
func (s *Service) explainHold(r *Assessment) error {
	x := r.applicant.Session
	c, err := s.caseOf(x)
	if err != nil || !state.ApprovalStands(x) || !wasReached(x, c) {
		return err
	}

	isOfFinding := func(step *command.Step) bool {
		return step.Reason == state.StepReasonFinding || step.Reason == state.RecordTrueMatch
	}
	isExplained := slices.ContainsFunc(r.Objections, func(o Objection) bool { return o.Finding == nil || !o.Finding.IsPassedOn() })
	if !isExplained && slices.ContainsFunc(state.StepsSinceApproval(x, c), isOfFinding) {
		r.Objections = append(r.Objections, Objection{
			Reason: state.ReasonSharedFinding,
			Text:   "this customer has shared a finding that was erased or removed since, and only a decision ends their case",
		})
	}
	return nil
}
