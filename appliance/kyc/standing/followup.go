package standing

import (
	"cmp"
	"context"
	"slices"
	"time"

	"google.golang.org/protobuf/proto"

	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/task"
	"gatehouse/appliance/kyc/faces"
	"gatehouse/appliance/kyc/measurement"
	"gatehouse/appliance/kyc/records"
	"gatehouse/appliance/kyc/screening"
	"gatehouse/engine/gallery"
	"gatehouse/store/command"
	"gatehouse/store/state"
)

// workEvery is how often the leader looks for follow-ups that no request has done.
const workEvery = time.Second

// Run does Work on the leader until ctx is done.
func (s *Service) Run(ctx context.Context, leading func() bool) {
	task.Job{When: task.UnsealedLeader(leading, s.Store.Keys), Every: workEvery, Trouble: "some findings have not reached the customers yet", Log: s.Store.Log,
		Step: func(ctx context.Context) (bool, error) { return false, s.Work(ctx) }}.Run(ctx)
}

// Work does all follow-ups. One that fails stays due, and delays no other.
func (s *Service) Work(ctx context.Context) error {
	tenants, err := state.Read(s.Store.State, (*state.View).Tenants)
	for _, t := range tenants {
		if !s.Store.IsLocked(t.Id) {
			err = cmp.Or(err, s.workOn(ctx, t.Id))
		}
	}
	return err
}

func (s *Service) workOn(ctx context.Context, tenant string) (failed error) {
	s.following.Lock()
	defer s.following.Unlock()
	for from := ""; ctx.Err() == nil; {
		due, err := s.nextFollowUp(tenant, from)
		if due.Subject == "" {
			return cmp.Or(failed, err)
		}
		failed, from = cmp.Or(failed, s.followUp(ctx, tenant, due)), due.Subject+"\x00"
	}
	return ctx.Err()
}

// nextFollowUp returns the first follow-up from a subject on. It has no subject if there is none, or if the documents of
// earlier sessions are not indexed yet.
func (s *Service) nextFollowUp(tenant, from string) (state.FollowUp, error) {
	return state.Read(s.Store.State, func(v *state.View) (state.FollowUp, error) {
		if _, isFiled := v.Filing(tenant); !isFiled {
			return state.FollowUp{}, nil
		}
		return append(v.FollowUps(tenant, from, 1), state.FollowUp{})[0], nil
	})
}

// FollowUp does a subject's follow-up now, if one is due, so that whoever has confirmed a finding sees its cases. If that fails,
// Work does it.
func (s *Service) FollowUp(ctx context.Context, tenant, subject string) {
	due, err := s.nextFollowUp(tenant, subject)
	if due.Subject == subject {
		err = s.followUp(ctx, tenant, due)
	}
	if err != nil {
		s.Store.Log.Warn("a finding will reach the customers later", "subject", subject, "error", err)
	}
}

// FollowUpAll is FollowUp for all of a tenant's subjects.
func (s *Service) FollowUpAll(ctx context.Context, tenant string) {
	if err := s.workOn(ctx, tenant); err != nil {
		s.Store.Log.Warn("some findings will reach the customers later", "tenant", tenant, "error", err)
	}
}

// followUp stores the faces that a person's findings need, and opens a case for each customer who shares one. A session that is
// decided meanwhile sees the finding itself, so none is missed. It also closes the cases of findings that have ended,
// ends the suspicions that a wrong photograph has raised, and gives impostors their records.
func (s *Service) followUp(ctx context.Context, tenant string, due state.FollowUp) error {
	p, err := s.Of(tenant, due.Subject)
	if err != nil {
		return err
	}
	unfiled := slices.DeleteFunc(slices.Clone(p.Sessions), func(x *command.Session) bool { return !isUnfiled(x) || state.IsMonitoring(x) })
	if len(unfiled) > 0 {
		if err := s.file(ctx, tenant, unfiled); err != nil {
			return err
		}
		if p, err = s.Of(tenant, due.Subject); err != nil {
			return err
		}
	}
	if err := cmp.Or(s.enrolFaces(ctx, p), s.recheckFindings(ctx, p)); err != nil {
		return err
	}
	reaching := slices.DeleteFunc(slices.Clone(p.Findings), func(f *Finding) bool {
		isSanctions := f.Kind == Alert && (!f.Confirmed || f.alert.Match.IsSanctioned())
		return !p.reaches(f) || due.Revision == 0 && !isSanctions // the migration only reports the others
	})
	err = s.eachSharer(ctx, tenant, p, reaching, func(shares []Contradiction) error { return s.openCase(ctx, tenant, shares) })
	if err := cmp.Or(err, s.releaseSharers(ctx, tenant, p), s.KeepImpostors(ctx, tenant, due.Subject), s.explainLock(ctx, tenant, p)); err != nil {
		return err
	}
	return s.propose(ctx, tenant, command.Type_FOLLOW_UP, &command.FollowUp{Finished: due.Subject, Revision: due.Revision})
}

// CustomersToHold returns the customers who share one of a person's confirmed findings and are not held, each by the least id of their
// subjects. The migration of the statuses gives them a case.
func (s *Service) CustomersToHold(ctx context.Context, tenant, subject string) (all []string, _ error) {
	p, err := s.Of(tenant, subject)
	if err != nil {
		return nil, err
	}
	confirmed := slices.DeleteFunc(slices.Clone(p.Findings), func(f *Finding) bool { return !f.Confirmed })
	err = s.eachReached(ctx, tenant, p, confirmed, func(sharer *Standing) error {
		if sharer.Status == state.StatusHeld {
			return nil
		}
		shares, err := s.sharesOf(ctx, sharer, confirmed)
		if slices.ContainsFunc(shares, func(c Contradiction) bool { return state.IsCleared(c.Approval) }) {
			all = append(all, slices.Min(sharer.Subjects))
		}
		return err
	})
	return all, err
}

// reaches reports whether a finding calls for cases: it is confirmed, or it is an alert that no case shows.
func (p *Standing) reaches(f *Finding) bool {
	return f.Confirmed || f.Kind == Alert && !slices.ContainsFunc(f.alert.OpenIn, func(id string) bool { return p.session(id).GetState() != state.Rejected })
}

func (s *Service) propose(ctx context.Context, tenant string, t command.Type, payload proto.Message) error {
	_, err := s.Store.Propose(ctx, access.Caller{Tenant: tenant}, t, payload, nil)
	return err
}

// enrolFaces stores the templates that findings are attached to, if they are missing: a re-authentication has none, and an
// applicant's may have expired before its finding arose.
func (s *Service) enrolFaces(ctx context.Context, p *Standing) error {
	for _, x := range p.Sessions {
		if !p.marksFace(x.Id) {
			continue
		}
		if err := s.enrolFace(ctx, x); err != nil {
			return err
		}
	}
	return nil
}

// enrolFace stores a session's template if that is missing and the selfie is still kept.
func (s *Service) enrolFace(ctx context.Context, x *command.Session) error {
	if s.hasTemplate(x) {
		return nil
	}
	u, err := s.Store.SubjectKey(x.Tenant, x.Subject)
	if err != nil {
		return err
	}
	t, err := s.sealFace(ctx, x, u, x.Id)
	if t != nil {
		err = s.propose(ctx, x.Tenant, command.Type_FOLLOW_UP, &command.FollowUp{Template: t})
	}
	if records.IsUnreadable(err) {
		return nil
	}
	return err
}

// similar returns the other people's sessions that have the selfie of one of some sessions or blocklist entries.
func (s *Service) similar(ctx context.Context, sources []*command.Session) (all []measurement.Candidate, err error) {
	for _, x := range sources {
		selfie, err := s.Faces.SelfieOf(ctx, x)
		if err != nil && !records.IsUnreadable(err) {
			return nil, err
		}
		if selfie == nil || err != nil {
			continue
		}
		found, err := s.Galleries.Search(ctx, x.Tenant, *selfie, faces.Query{K: gallery.MaxK, Subject: x.Subject})
		if err != nil {
			return nil, err
		}
		found.Blocklist.Candidates = nil
		some, err := s.matching(&found.SearchResult)
		if err != nil {
			return nil, err
		}
		all = append(all, some...)
	}
	return all, nil
}

// eachSharer calls do once for each person who shares one of some findings of p, with their approved and undecided sessions that do.
func (s *Service) eachSharer(ctx context.Context, tenant string, p *Standing, findings []*Finding, do func([]Contradiction) error) error {
	return s.eachReached(ctx, tenant, p, findings, func(sharer *Standing) error {
		shares, err := s.sharesOf(ctx, sharer, findings)
		if len(shares) == 0 {
			return err
		}
		return do(shares)
	})
}

// eachReached calls do for p, and once for each other person who has a face or a document of those of p's findings that are
// confirmed. An error for one person does not keep the others back.
func (s *Service) eachReached(ctx context.Context, tenant string, p *Standing, findings []*Finding, do func(*Standing) error) error {
	if len(findings) == 0 {
		return nil
	}
	subjects := slices.Clone(p.Subjects)
	for _, f := range findings {
		if !f.Confirmed {
			continue
		}
		found, err := s.similar(ctx, f.faces)
		for _, c := range found {
			subjects = append(subjects, c.Subject)
		}
		err = cmp.Or(err, s.Store.State.View(func(v *state.View) error {
			for _, d := range f.documents {
				subjects = append(subjects, v.Sharers(tenant, d)...)
			}
			return nil
		}))
		if err != nil {
			return err
		}
	}
	var failed error
	for len(subjects) > 0 {
		sharer, err := s.Of(tenant, subjects[0])
		if err != nil {
			return err
		}
		subjects = slices.DeleteFunc(subjects, func(id string) bool { return slices.Contains(sharer.Subjects, id) })
		failed = cmp.Or(failed, do(sharer))
	}
	return failed
}

// sharesOf returns the approved and undecided sessions of a person that one of some findings stands against.
func (s *Service) sharesOf(ctx context.Context, p *Standing, findings []*Finding) (all []Contradiction, err error) {
	for _, x := range p.Sessions {
		if !isUndecided(x) && (!state.IsCleared(x) || state.IsReauthentication(x)) {
			continue
		}
		r, err := s.assessStored(ctx, x)
		if err != nil {
			return nil, err
		}
		for _, o := range r.Objections {
			f := o.Finding
			isSpared := o.Victim && state.IsOnFile(x) // a victim's application still needs compliance
			if f == nil || isSpared || !slices.ContainsFunc(findings, func(one *Finding) bool { return one.key == f.key }) {
				continue
			}
			isOwnAlert := o.Reason == screening.HitReason
			callsForCase := f.Confirmed && f.Source != x.Id
			if isOwnAlert {
				callsForCase = !isUndecided(x) && !r.isDelisted(f.List, f.Entry)
			}
			if callsForCase {
				all = append(all, Contradiction{x, o})
				break
			}
		}
	}
	return all, nil
}

// assessStored assesses a session that the rules have decided, or a monitoring record.
func (s *Service) assessStored(ctx context.Context, x *command.Session) (*Assessment, error) {
	a, err := s.applicantOf(ctx, x)
	if err != nil {
		return nil, err
	}
	if err := s.search(ctx, a); err != nil {
		return nil, err
	}
	return s.Assess(ctx, a)
}

// openCase takes sessions of one person to compliance.
func (s *Service) openCase(ctx context.Context, tenant string, shares []Contradiction) (err error) {
	for some := range slices.Chunk(shares, state.MaxHeld) {
		p := &command.FollowUp{Reason: some[0].Reason}
		if p.Reason == state.ReasonSameFace {
			p.SameFaceAs = some[0].Session
		}
		if f := some[0].Finding; f != nil && f.Kind == Blocklist {
			p.Blocked = f.Source
		}
		for _, c := range some {
			p.Sessions = append(p.Sessions, c.Approval.Id)
		}
		if p.Triage, err = s.Screening.MonitoringTriage(tenant, triageReason(p.Reason)); err != nil {
			return err
		}
		if err := s.propose(ctx, tenant, command.Type_FOLLOW_UP, p); err != nil {
			return err
		}
	}
	return nil
}
