package customers

import (
	"cmp"
	"context"
	"slices"

	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/base/proposal"
	"gatehouse/appliance/kyc/records"
	"gatehouse/appliance/kyc/screening"
	"gatehouse/store/audit"
	"gatehouse/store/command"
	"gatehouse/store/id"
	"gatehouse/store/keys"
	"gatehouse/store/state"
)

// Unlink makes a subject that was joined to an earlier customer a person of its own again.
func (s *Service) Unlink(ctx context.Context, c access.Caller, subject string, idem *proposal.Idempotency) error {
	if id.Check(id.Subject, subject) != nil {
		return proposal.Refusal(state.NoSubject)
	}
	e := proposal.Event(c, audit.SubjectUnlink, "subject", subject)
	e.Subject = subject
	_, err := s.store.Propose(ctx, c, command.Type_UNLINK_SUBJECT, &command.UnlinkSubject{Subject: subject}, idem, e)
	return err
}

// Detach takes one step towards detaching a session that was made under the wrong reference: state.StepPropose,
// StepApprove or StepWithdraw. Whoever can see the session may propose that, and a second person from compliance approves.
// It returns the monitoring record that has taken over the session's alerts, if there is one.
func (s *Service) Detach(ctx context.Context, c access.Caller, session, step string, idem *proposal.Idempotency) (alertsKeptIn string, err error) {
	if err := proposal.CheckStep(step); err != nil {
		return "", err
	}
	if step == state.StepApprove && !c.HasRole(access.Compliance) {
		return "", problem.New(problem.Forbidden, "only compliance can approve the detachment of a verification").WithField("step")
	}
	for {
		if err := s.store.Cluster.Read(ctx); err != nil {
			return "", err
		}
		row, err := s.store.Session(c.Tenant, session)
		if err != nil {
			return "", err
		}
		isFree, err := state.Read(s.store.State, func(v *state.View) (bool, error) { return v.IsFree(c.Tenant), nil })
		if err != nil || (isFree && step == state.StepApprove && row.DetachedNs != 0) { // the proposal has taken effect at once
			return "", err
		}
		if isFree && step == state.StepPropose {
			step = state.StepApprove
		}
		p := &command.DetachSession{Session: row.Id, Step: step}
		if step == state.StepApprove && row.State != state.Erased {
			if err := s.addSuccessor(ctx, c, row, p); err != nil {
				return "", err
			}
		}
		e := proposal.Event(c, audit.SessionDetach, "session", row.Id)
		e.Subject = row.Subject
		a, err := s.store.Propose(ctx, c, command.Type_DETACH_SESSION, p, idem, e)
		switch {
		case records.IsListsChanged(err) || records.ShouldRetry(ctx, err):
			continue
		case err != nil:
			return "", err
		}
		_, err = s.cleanUp(c.Tenant, a)
		return p.Successor.GetSession(), err
	}
}

// addSuccessor adds a new subject with the findings and the screening history of a session, if it has any, sealed under its own key.
func (s *Service) addSuccessor(ctx context.Context, c access.Caller, row *command.Session, p *command.DetachSession) error {
	finding, err := state.Read(s.store.State, func(v *state.View) (*command.Finding, error) {
		p.Basis = v.Basis(row.Tenant, []string{row.Subject}, nil)
		return v.Finding(row)
	})
	if err != nil {
		return err
	}
	u, err := s.store.SubjectKey(row.Tenant, row.Subject)
	if err != nil {
		return err
	}
	h, err := s.store.History(u, row.Tenant, row.Id)
	if err != nil {
		return err
	}
	hits, err := s.screening.AddRescreeningHits(row.Tenant, row.Id, u, h.Screening)
	if err != nil {
		return err
	}
	history, err := state.Read(s.store.State, func(v *state.View) ([]*command.ScreeningRecord, error) { return v.SessionRecords(row) })
	if hits = cmp.Or(hits, &screening.Result{}); err != nil || !state.Stands(finding) && len(history) == 0 && !slices.ContainsFunc(hits.Hits,
		func(h screening.Hit) bool { return h.Alert }) {
		return err
	}
	var successor *keys.Subject
	if p.Successor, successor, err = s.standing.NewSuccessor(row.Tenant); err != nil {
		return err
	}
	if len(h.Queries) == 0 { // the session only has a judgement on an alert of the customer's own
		h.Queries = append(h.Queries, records.Identity{Name: "Name not read"}.Query())
	}
	if p.Successor.Identity, err = screening.SealIdentities(successor, p.Successor.Session, records.WithSetAside(h.Queries, h.SetAside)...); err != nil {
		return err
	}
	if err := s.standing.Bequeath(ctx, row, successor, p); err != nil {
		return err
	}
	for _, r := range history {
		moved, err := screening.ResealRecord(r, u, successor, p.Successor.Session)
		if err != nil {
			return err
		}
		p.Records = append(p.Records, moved)
	}
	if err := s.screening.ApplyJudgements(row.Tenant, row.Subject, hits); err != nil {
		return err
	}
	alerts, err := s.screening.SealMovedAlerts(c, successor, row.Subject, p.Successor.Subject.Id, p.Successor.Session, hits)
	for _, a := range alerts {
		p.Successor.Raised = append(p.Successor.Raised, a.Raised)
	}
	return err
}

// PendingDetachment returns the proposal to detach a session, or nil.
func (s *Service) PendingDetachment(c access.Caller, session string) (*command.Proposal, error) {
	return state.Read(s.store.State, func(v *state.View) (*command.Proposal, error) {
		return v.PendingDeletion(state.ProposedDetachment, c.Tenant, session)
	})
}
