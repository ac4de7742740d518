package review

import (
	"context"
	"errors"
	"slices"
	"time"

	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/base/proposal"
	"gatehouse/appliance/kyc/screening"
	"gatehouse/appliance/kyc/standing"
	"gatehouse/store/command"
	"gatehouse/store/state"
)

// ScreeningResult returns a session's screening hits with their current judgements, or nil if the tenant had
// no lists.
func (s *Service) ScreeningResult(ctx context.Context, tenant, session string) (*screening.Result, error) {
	row, err := s.store.Session(tenant, session)
	if err != nil {
		return nil, err
	}
	u, _, err := s.store.Subject(tenant, row.Subject)
	if err != nil {
		return nil, err
	}
	return s.store.Hits(ctx, s.screening, row, u)
}

// NeedsName reports whether a list is active and the case has no name to compare with it.
func (s *Service) NeedsName(c *command.Case) (needed bool, err error) {
	err = s.store.State.View(func(v *state.View) error {
		if _, err := v.Identity(c.Tenant, c.Session); !errors.Is(err, state.ErrNotFound) {
			return err
		}
		if row, err := v.Session(c.Tenant, c.Session); err == nil && (state.IsReauthentication(row) || state.IsAccountReport(row)) {
			return nil
		}
		lists, err := v.Lists(c.Tenant)
		needed = slices.ContainsFunc(lists, state.ListApplies)
		return err
	})
	if err != nil || !needed {
		return false, err
	}
	// Sessions of 0.2.0 have the name only in their result. An unreadable result is treated as having no
	// name, so that it does not fail the whole queue; opening the case reports the cause.
	q, err := s.store.Holder(c.Tenant, c.Session)
	return err != nil || len(q.Names) == 0, nil
}

// CheckCleared checks that screening allows the approval of a session in review, and returns the list
// versions that the approval must name. While a list is active, the session needs a name, and each of its
// alerts must have been judged. The state machine decides what a true match allows.
func (s *Service) CheckCleared(ctx context.Context, tenant, session string) (*command.Screened, error) {
	if err := s.store.Cluster.Read(ctx); err != nil {
		return nil, err
	}
	// The state machine refuses or replays the approval of a session that is not in review. That of a report accepts nobody.
	if row, err := s.store.Session(tenant, session); err != nil || row.State != state.InReview || state.IsAccountReport(row) {
		return nil, err
	}
	r, err := s.ScreeningResult(ctx, tenant, session)
	switch {
	case err != nil || r == nil:
		return nil, err
	case r.Missing == screening.NoName:
		return nil, proposal.Refusal(state.NotScreened)
	case r.Missing == screening.Unloaded:
		return nil, problem.New(problem.Unavailable,
			"the screening lists could not be loaded, so nobody can be approved now").WithAdvice("try again in a minute; the node's log has the cause")
	case slices.ContainsFunc(r.Hits, isUnjudged):
		return nil, problem.New(problem.CaseClosed, "a screening list could name this person").
			WithAdvice("judge each alert as a false positive or a true match")
	}
	if err := s.checkOtherSessions(ctx, tenant, session); err != nil {
		return nil, err
	}
	return r.Current, nil
}

// checkListGate refuses to approve a new customer while the rules may not either.
func (s *Service) checkListGate(ctx context.Context, tenant string, c *command.Case) error {
	if c.State != state.CaseOpen { // the state refuses or replays the vote
		return nil
	}
	row, err := s.store.Session(tenant, c.Session)
	if err != nil || state.IsReauthentication(row) || state.IsMonitoring(row) || state.IsOnFile(row) {
		return err
	}
	gate, err := s.screening.Gate(ctx, tenant)
	if err != nil || !gate.IsClosed() {
		return err
	}
	person, err := s.standing.Of(tenant, c.Subject)
	if err != nil || person.IsCustomer() {
		return err
	}
	return problem.New(problem.NotScreened, "no new customer can be approved, because %s", gate.Gap).WithAdvice(screening.GateAdvice)
}

func isUnjudged(h screening.Hit) bool { return h.Alert && h.Judged == "" }

// addClearance adds to an approval what the state machine needs to weigh the person's true matches.
func (s *Service) addClearance(ctx context.Context, row *command.Case, d Decision, p *command.DecideCase) (err error) {
	if p.Aliases, err = s.screening.Aliases(row.Tenant, row.Subject, p.SameAs); err != nil {
		return err
	}
	if p.Delisted, err = s.screening.Delisted(ctx, row.Tenant, row.Subject, p.SameAs); err != nil || d.Diligence == "" {
		return err
	}
	u, err := s.store.SubjectKey(row.Tenant, row.Subject)
	if err != nil {
		return err
	}
	p.Diligence, err = screening.SealNote(u, row.Session, d.Diligence)
	return err
}

// Clearance returns what stands against the approval of a case's customer.
func (s *Service) Clearance(ctx context.Context, c *Case) (*state.Clearance, error) {
	held, _, err := s.screening.Clearance(ctx, c.Tenant, c.Subject, "")
	return held, err
}

// Verdict returns what stands against the approval of a case that Get has returned, and what that approval takes. It leaves a case
// readable while a gallery, a list or a picture is not, so that it can still be rejected.
func (s *Service) Verdict(ctx context.Context, c *Case) (*standing.Verdict, error) {
	v, err := s.standing.AssessCase(ctx, c.Tenant, append([]string{c.Session}, c.Followers...), "")
	if err != nil && ctx.Err() == nil {
		s.store.Log.Warn("the findings of a case cannot be compared", "case", c.ID, "error", err)
		unknown := standing.Objection{Reason: "duplicate.not_searched", Text: "the findings cannot be compared at present, so the case cannot be approved"}
		return &standing.Verdict{Objections: []standing.Objection{unknown}, Followers: c.Followers}, nil
	}
	return v, err
}

// EarlierMatches returns the true matches that the hits of an open case do not show, and that its approvers must
// know of. Like Hits, it leaves a case readable while the lists are being loaded, when nobody can be approved.
func (s *Service) EarlierMatches(ctx context.Context, c *Case, hits *screening.Result) ([]screening.EarlierMatch, error) {
	if c.State == state.CaseDecided || hits != nil && (hits.Missing == screening.Unloaded || hits.Missing == screening.ErrLoading.Error()) {
		return nil, nil
	}
	return s.screening.EarlierMatches(ctx, c.Tenant, c.Subject)
}

// claimError returns the error for a caller who does not hold a case. A new alert that makes a case more urgent
// ends the claim on it, which the holder could not otherwise tell from an expiry.
func (s *Service) claimError(tenant, of string) error {
	row, now, err := s.loadCase(tenant, of)
	if err != nil {
		return err
	}
	history, err := state.Read(s.store.State, func(v *state.View) ([]*command.ScreeningRecord, error) {
		return v.ScreeningHistory(tenant, row.Subject)
	})
	if err == nil && row.Holder == nil && len(history) > 0 {
		if last := history[len(history)-1]; last.Kind == state.RecordMonitoringAlert && last.AtNs > max(row.OpenedNs, now-int64(state.ClaimLease)) {
			return problem.New(problem.NotClaimed, "a new screening alert has arrived, and the case is no longer claimed").
				WithAdvice("claim it again, and look at the new alert")
		}
	}
	return proposal.Refusal(state.NotClaimed)
}

// Hits returns the screening result of a case, or nil, and a text that says which alerts ongoing monitoring has
// found, or "". A case stays readable while the lists are being loaded.
func (s *Service) Hits(ctx context.Context, c *Case) (r *screening.Result, origin string, err error) {
	r, err = s.ScreeningResult(ctx, c.Tenant, c.Session)
	if errors.Is(err, screening.ErrLoading) {
		return &screening.Result{Missing: screening.ErrLoading.Error()}, "", nil
	}
	if err != nil || c.AlertsOf != "" { // monitoring has not found those
		return r, "", err
	}
	var since int64
	label := "Customer"
	err = s.store.State.View(func(v *state.View) error {
		row, err := v.Subject(c.Tenant, c.Subject)
		if err != nil {
			return err
		}
		first, _, err := v.PrimarySubject(row)
		if since = first.GetCreatedNs(); first.GetRelationship() == state.RelationshipActive {
			since = min(since, first.RelationshipNs)
		}
		if err != nil || !c.Monitoring {
			return err
		}
		record, err := v.Session(c.Tenant, c.Session) // a file does not say since when somebody is a customer
		label, since = "Monitored", record.GetCreatedNs()
		return err
	})
	return r, r.DescribeMonitoring(label, time.Unix(0, since)), err
}

// checkOtherSessions refuses an approval while another session of the same person has a hit that compliance
// has yet to judge. The person may have come back under another name. The state machine repeats this for the
// alerts on the history, and weighs true matches; before version 5 it does neither.
func (s *Service) checkOtherSessions(ctx context.Context, tenant, session string) error {
	row, err := s.store.Session(tenant, session)
	if err != nil {
		return err
	}
	sessions, err := s.store.SessionsOfPerson(tenant, row.Subject)
	if err != nil {
		return err
	}
	for _, id := range sessions {
		other, err := s.store.Session(tenant, id)
		if err != nil {
			return err
		}
		open := other.State == state.InReview || state.AwaitsRetake(other)
		if id == session || !open {
			continue
		}
		r, err := s.ScreeningResult(ctx, tenant, id)
		if err != nil {
			return err
		}
		if r != nil && slices.ContainsFunc(r.Hits, isUnjudged) {
			return problem.New(problem.CaseClosed, "session %s of the same customer has a screening hit", id).
				WithAdvice("compliance must judge that hit first")
		}
	}
	return nil
}
