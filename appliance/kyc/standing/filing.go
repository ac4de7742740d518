package standing

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"google.golang.org/protobuf/proto"

	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/walk"
	"gatehouse/appliance/kyc/measurement"
	"gatehouse/appliance/kyc/person"
	"gatehouse/appliance/kyc/records"
	"gatehouse/appliance/kyc/ruleset"
	"gatehouse/appliance/kyc/screening"
	"gatehouse/engine/document"
	"gatehouse/store/command"
	"gatehouse/store/state"
)

// filing returns the progress of a tenant's migration to findings.
func (s *Service) filing(tenant string) (after string, finished bool, err error) {
	err = s.Store.State.View(func(v *state.View) error {
		after, finished = v.Filing(tenant)
		return nil
	})
	return after, finished, err
}

func isUnfiled(x *command.Session) bool {
	return x.Marks == nil && x.Outcome != "" && x.State != state.Erased
}

// fileAll gives all sessions that an earlier version has decided their marks and findings. It continues where it, or another
// node, has stopped.
func (s *Service) fileAll(ctx context.Context, w *walk.Worker, tenant string) error {
	after, _, err := s.filing(tenant)
	if err != nil {
		return err
	}
	done, total, err := s.Store.Count(ctx, w, (*state.View).SessionIDs, tenant, after)
	if err != nil {
		return err
	}

	for {
		w.Report(done, total)
		after, finished, err := s.filing(tenant)
		if finished || err != nil {
			return err
		}
		page, err := state.Read(s.Store.State, func(v *state.View) ([]*command.Session, error) { return v.Sessions(tenant, after, state.MaxFilings) })
		if err != nil {
			return err
		}
		if err := s.filePage(ctx, w, tenant, page); err == nil {
			done += uint64(len(page))
		} else if !IsStale(err) {
			return err
		}
	}
}

// filePage files the next sessions of the walk, and moves its cursor past them.
func (s *Service) filePage(ctx context.Context, w *walk.Worker, tenant string, page []*command.Session) error {
	p := &command.FileSessions{Finished: len(page) < state.MaxFilings}
	if !p.Finished {
		p.After = page[len(page)-1].Id
	}

	unfiled := slices.DeleteFunc(slices.Clone(page), func(x *command.Session) bool { return !isUnfiled(x) })
	filings := make([]*command.Filing, len(unfiled))
	if err := w.Each(ctx, len(unfiled), func(i int) (err error) {
		filings[i], err = s.filingOf(ctx, unfiled[i])
		return err
	}); err != nil {
		return err
	}
	return s.proposeFilings(ctx, tenant, filings, p)
}

// file files some unfiled sessions outside the walk.
func (s *Service) file(ctx context.Context, tenant string, unfiled []*command.Session) (err error) {
	filings := make([]*command.Filing, len(unfiled))
	for i, x := range unfiled {
		if filings[i], err = s.filingOf(ctx, x); err != nil {
			return err
		}
	}
	return s.proposeFilings(ctx, tenant, filings, &command.FileSessions{})
}

func (s *Service) filingOf(ctx context.Context, x *command.Session) (*command.Filing, error) {
	f := &command.Filing{Session: x.Id, Revision: x.Revision, Marks: &command.Marks{}}
	return f, s.fill(ctx, f, x)
}

// proposeFilings proposes p with some filings. If they do not fit, other commands go before it.
func (s *Service) proposeFilings(ctx context.Context, tenant string, filings []*command.Filing, p *command.FileSessions) error {
	size := 0
	for _, f := range filings {
		if size += proto.Size(f); size > command.MaxSize/2 || len(p.Filings) == state.MaxFilings {
			if err := s.propose(ctx, tenant, command.Type_FILE_SESSIONS, &command.FileSessions{Filings: p.Filings}); err != nil {
				return err
			}
			p.Filings, size = nil, proto.Size(f)
		}
		p.Filings = append(p.Filings, f)
	}
	return s.propose(ctx, tenant, command.Type_FILE_SESSIONS, p)
}

// fill derives a filing from a session's result and case. If the result is damaged, the case still counts.
func (s *Service) fill(ctx context.Context, f *command.Filing, x *command.Session) error {
	c, err1 := s.caseOf(x)
	p, err2 := s.Of(x.Tenant, x.Subject)
	if err := errors.Join(err1, err2); err != nil {
		return err
	}
	r := &state.Ruling{Past: &command.Past{}}
	weighed, err := s.replayResult(r, f, x, c, p)
	if err == nil {
		err = s.fillAlerts(ctx, f, x)
	}
	if records.IsUnreadable(err) {
		s.Store.Log.Error("a session is filed without its result", "session", x.Id, "error", err)
	} else if err != nil {
		return err
	}
	x = proto.CloneOf(x)
	x.Marks, x.Past = f.Marks, r.Past
	replayCase(r, x, c, weighed, slices.ContainsFunc(p.Findings, func(f *Finding) bool { return f.Kind == Alert && f.Confirmed && f.alert.IsAbout(x) }))
	f.Past, f.Finding = r.Past, r.Finding
	return nil
}

// storedDetail is the part of records.Detail that a filing needs. The whole cannot be decoded, because its faces are only written.
type storedDetail struct {
	Document *document.Document        `json:"document"`
	Likeness *measurement.SearchResult `json:"likeness"`
}

// replayResult applies the rules' decisions on a session. It returns the keys of what its case has shown to the reviewers.
func (s *Service) replayResult(r *state.Ruling, f *command.Filing, x *command.Session, c *command.Case, p *Standing) (weighed []string, err error) {
	if state.IsMonitoring(x) {
		return nil, nil
	}
	u, err := s.Store.SubjectKey(x.Tenant, x.Subject)
	if err != nil {
		return nil, err
	}
	results, err := state.Read(s.Store.State, func(v *state.View) ([]*command.Result, error) {
		earlier, err1 := v.PreviousResults(x.Tenant, x.Id)
		latest, err2 := v.Result(x.Tenant, x.Id)
		return append(earlier, latest), errors.Join(err1, err2)
	})
	if err != nil {
		return nil, records.DamagedError(err, "the result of session "+x.Id)
	}
	var detail storedDetail
	for i, result := range results {
		detail = storedDetail{}
		d, err := records.OpenDecision(u, x, result)
		if err = cmp.Or(err, records.OpenJSON(u, records.Place("results", "detail", x.Id), result.Detail, &detail)); err != nil {
			return nil, records.DamagedError(err, "the result of session "+x.Id)
		}
		read := checks{Decision: d, session: x}
		if read.failed(ruleset.Unique) {
			if read.sameHolder, err = s.wasKnownHolder(x.Tenant, &detail); err != nil {
				return nil, err
			}
		}
		documents, err1 := s.DocumentIndex(x.Tenant, detail.Document)
		suspicion, err2 := read.suspicion(u)
		if err := errors.Join(err1, err2); err != nil {
			return nil, err
		}
		if f.Marks = read.marks(append(f.Marks.Documents, documents...)); suspicion != nil {
			suspicion.Compliance = c.GetDesk() == state.QueueCompliance
			r.Suspect(suspicion, x.SubmittedNs)
		} else if i == 0 && d.Outcome == state.Approved {
			r.Approve(0, nil)
		}
	}
	return s.shownIn(c, f.Marks, &detail, p)
}

// wasKnownHolder is isKnownHolder for a stored result. It compares the documents, because no customer has a record yet.
func (s *Service) wasKnownHolder(tenant string, detail *storedDetail) (bool, error) {
	claim := measurement.IdentityOf(detail.Document)
	if detail.Likeness == nil || len(claim) == 0 {
		return false, nil
	}
	for _, candidate := range detail.Likeness.Subjects.Candidates {
		other, err := state.Read(s.Store.State, func(v *state.View) (*command.Session, error) { return v.Session(tenant, candidate.ID) })
		if err != nil && !errors.Is(err, state.ErrNotFound) {
			return false, err
		}
		if other.GetState() != state.Approved || state.IsMonitoring(other) {
			continue
		}
		h, err := s.history(other)
		if records.IsUnreadable(err) {
			continue
		}
		if err != nil {
			return false, err
		}
		if known := measurement.IdentityOf(h.Document); len(known) > 0 && person.Differ(claim, known) != person.OtherIdentity {
			return true, nil
		}
	}
	return false, nil
}

// shownIn returns the keys of what the case of an earlier version has shown, so that nobody is reviewed twice for it.
func (s *Service) shownIn(c *command.Case, m *command.Marks, detail *storedDetail, p *Standing) (keys []string, err error) {
	for _, earlier := range p.Sessions {
		if m.OtherIdentity && earlier.Id < c.GetSession() {
			keys = append(keys, changedKey(earlier.Id))
		}
	}
	if found := detail.Likeness; found != nil {
		for _, entry := range found.Blocklist.Candidates {
			keys = append(keys, (&Finding{key: entry.ID}).keyOf(ByFace))
		}
		for _, other := range found.Subjects.Candidates {
			if slices.ContainsFunc(state.Votes(c), func(vote *command.Step) bool { return vote.Reason == state.ReasonOtherOnFile }) {
				keys = append(keys, state.LookAlikeKey(other.Subject))
			}
		}
	}
	if c.GetSameFaceAs() == "" || c.State != state.CaseDecided {
		return keys, nil
	}
	match, err := s.Store.Session(c.Tenant, c.SameFaceAs)
	if err != nil {
		return keys, err
	}
	listed, err := s.Of(c.Tenant, match.Subject)
	if err != nil {
		return keys, err
	}
	for _, f := range listed.Findings {
		if f.Kind == Alert {
			keys = append(keys, f.keyOf(ByFace))
		}
	}
	return keys, nil
}

// replayCase applies the steps of a case, which may be nil, as the state applies them today.
func replayCase(r *state.Ruling, x *command.Session, c *command.Case, weighed []string, isMatch bool) {
	isApproved := r.Past.Approved
	conclude := func(steps []*command.Step) {
		votes := state.Votes(&command.Case{Steps: steps})
		if len(votes) == 0 {
			return
		}
		if x.Past, isApproved = r.Past, votes[len(votes)-1].Outcome == state.Approved; isApproved {
			r.Approve(len(steps), weighed)
		} else {
			r.Reject(x, votes, isMatch)
		}
	}
	for i, step := range c.GetSteps() {
		if step.Action == state.StepReopen {
			conclude(c.Steps[:i])
		}
		if step.Action == state.StepEscalate || step.Action == state.StepReopen && step.Reason == "" && isApproved {
			r.Suspect(&command.Finding{Face: true, Compliance: c.Desk == state.QueueCompliance}, step.AtNs)
		}
	}
	if c.GetState() == state.CaseDecided {
		conclude(c.Steps)
	} else if c.GetSameFaceAs() != "" && r.Past.Approved {
		r.Suspect(&command.Finding{Compliance: true}, c.OpenedNs)
	}
	if x.State == state.Approved {
		r.Approve(len(c.GetSteps()), nil)
	}
}

// fillAlerts adds the alerts that earlier versions have dropped: those of a rejection that nobody has judged, and sanctions
// alerts that a false positive on weaker facts has hidden.
func (s *Service) fillAlerts(ctx context.Context, f *command.Filing, x *command.Session) error {
	judged, err1 := s.Screening.Judgements(x.Tenant, x.Subject)
	u, err2 := s.Store.SubjectKey(x.Tenant, x.Subject)
	if err := errors.Join(err1, err2); err != nil {
		return err
	}
	if x.State == state.Rejected && !state.IsMonitoring(x) {
		stored, err := s.Store.Screened(u, x.Tenant, x.Id)
		if stored != nil {
			stored.Hits = slices.DeleteFunc(stored.Hits, func(h screening.Hit) bool { return judged.On(h.List, h.Entry) != nil })
			f.Alerts, err = s.Screening.AlertRecords(u, x.Tenant, x.Subject, x.Id, stored)
		}
		return err
	}
	hidden, err := s.hiddenAlerts(ctx, x)
	if err != nil {
		return err
	}
	hidden = slices.DeleteFunc(hidden, func(h screening.Hit) bool { return h.Category != screening.Sanctions })
	alerts, err := s.Screening.SealNewAlerts(access.Caller{Tenant: x.Tenant}, u, x.Subject, x.Id, &screening.Result{Hits: hidden})
	for _, a := range alerts {
		f.Raised = append(f.Raised, a.Raised)
	}
	return err
}

// hiddenAlerts returns the hits of an approved session that go beyond the facts of a false positive.
func (s *Service) hiddenAlerts(ctx context.Context, x *command.Session) ([]screening.Hit, error) {
	if judged, err := s.Screening.Judgements(x.Tenant, x.Subject); len(judged) == 0 || !state.IsCleared(x) {
		return nil, err
	}
	h, err := s.history(x)
	if err != nil {
		return nil, err
	}
	now, err := s.Screening.Search(ctx, x.Tenant, x.Subject, h.Queries...)
	if now == nil {
		return nil, err
	}
	if now.Missing == screening.Unloaded {
		return nil, screening.ErrLoading
	}
	return slices.DeleteFunc(now.Hits, func(h screening.Hit) bool { return !h.Beyond }), nil
}
