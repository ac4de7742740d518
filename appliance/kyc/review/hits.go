package review

import (
	"context"
	"errors"
	"slices"

	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/base/proposal"
	"gatehouse/appliance/kyc/screening"
	"gatehouse/store/state"
)

// Judgement says whether the hits of a case are the customer. It is about one entry, or about the alerts of a
// group.
type Judgement struct {
	List, Entry string
	Group       string
	Judgement   string // as screening.ParseJudgement accepts it
	Rationale   string
}

// Judge records a judgement in a case that the caller has claimed. It returns all hits with their current
// judgements. Judging a true match a false positive only proposes that, and ends the claim: a second person must
// do the same. A true match sends everybody else with its face to compliance.
func (s *Service) Judge(ctx context.Context, c access.Caller, of string, j Judgement, idem *proposal.Idempotency) (*screening.Result, error) {
	judgement, err := screening.ParseJudgement(j.Judgement)
	if err != nil {
		return nil, err
	}
	if j.Group != "" && j.List+j.Entry != "" || j.Group == "" && (j.List == "" || j.Entry == "") {
		return nil, problem.New(problem.BadValue, "name either a list and an entry, or a group").WithField("entry")
	}
	if err := s.store.Cluster.Read(ctx); err != nil {
		return nil, err
	}
	row, now, err := s.loadCase(c.Tenant, of)
	if err != nil {
		return nil, err
	}
	if row.State != state.CaseOpen {
		return nil, s.caseStateError(c, of, 0, proposal.Refusal(state.CaseClosed))
	}
	// The state machine checks the claim, and can so replay a request that has ended it.
	if (row.LeaseNs <= now || row.Holder.GetId() != c.Client) && idem == nil {
		return nil, s.claimError(c.Tenant, of)
	}
	r, err := s.ScreeningResult(ctx, c.Tenant, row.Session)
	if err != nil {
		return nil, err
	}
	v := screening.Verdict{Subject: row.Subject, Session: row.Session, Judgement: judgement, Rationale: j.Rationale}
	if v.Hits, err = j.selectHits(r); err != nil {
		return nil, err
	}
	if err := s.screening.Record(ctx, c, v, idem); errors.Is(err, problem.New(problem.NotClaimed, "")) {
		return nil, s.claimError(c.Tenant, of)
	} else if err != nil {
		return nil, err
	}
	if err := s.store.Cluster.Read(ctx); err != nil {
		return nil, err
	}
	s.standing.FollowUp(ctx, c.Tenant, row.Subject)
	return r, s.screening.ApplyJudgements(c.Tenant, row.Subject, r)
}

// selectHits returns the hits of r, which may be nil, that j is about.
func (j *Judgement) selectHits(r *screening.Result) ([]screening.Hit, error) {
	var hits []screening.Hit
	if r != nil {
		hits = slices.DeleteFunc(slices.Clone(r.Hits), func(h screening.Hit) bool {
			if j.Group != "" {
				return h.Group != j.Group || !h.Alert
			}
			return h.List != j.List || h.Entry != j.Entry
		})
	}
	switch {
	case len(hits) > 0:
		return hits, nil
	case j.Group != "":
		return nil, problem.New(problem.NotFound, "the case has no alert in this group").WithField("group").
			WithAdvice("look at the case again: a group changes with its entries")
	}
	return nil, problem.New(problem.NotFound, "the case has no screening hit for this list entry").WithField("entry")
}
