package rest

import (
	"slices"
	"strings"

	"gatehouse/appliance/api"
	"gatehouse/appliance/base/opt"
	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/kyc/review/approval"
	"gatehouse/appliance/ops/finalise"
)

func (s *Server) listApprovals(r *request, params api.ListApprovalsParams) (*api.PendingApprovals, error) {
	after, limit, err := parsePage(params.Cursor, params.Limit)
	if err != nil {
		return nil, err
	}
	if after != "" && !approval.IsPosition(after) {
		return nil, badCursor()
	}

	waiting, err := s.Approvals.List(r.ctx, r.who)
	if err != nil {
		return nil, err
	}

	page := &api.PendingApprovals{Approvals: []api.PendingApproval{}}
	if after == "" { // a proposal to finalise is not in the state, and so has no position
		finalising, err := s.Finaliser.Waiting(r.ctx, r.who)
		if err != nil {
			return nil, err
		}
		page.Approvals = append(page.Approvals, finalising...)
	}

	waiting = slices.DeleteFunc(waiting, func(one approval.Request) bool { return one.Position <= after })
	if len(waiting) > limit {
		waiting = waiting[:limit]
		page.Next = new(encodeCursor(waiting[limit-1].Position))
	}

	for _, one := range waiting {
		spec := one.Kind.Spec()
		shown := api.PendingApproval{
			Id:             one.ID,
			Kind:           spec.Name,
			Title:          spec.Title,
			Object:         opt.Of(one.Object),
			ProposedBy:     opt.Of(one.By),
			ProposedByName: opt.Of(s.Staff.ActorName(one.Home, one.By)),
			ProposedAt:     timeFromNs(one.SinceNs),
			ExpiresAt:      opt.Time(one.ExpiresNs),
			Own:            one.Own,
			MayApprove:     one.MayApprove(),
			WhyNot:         opt.Of(one.WhyNot),
			Route:          one.Route(),
			Body:           opt.Of(spec.Body),
			Command:        opt.Of(one.Command()),
		}
		if facts := one.ToConfirm(); len(facts) > 0 {
			shown.Confirm = &facts
		}
		page.Approvals = append(page.Approvals, shown)
	}
	return page, nil
}

func (s *Server) approveProposal(r *request, id string) (*api.SettledApproval, error) {
	if strings.HasPrefix(id, finalise.ProposalPrefix) {
		return nil, errFinalising()
	}
	one, err := s.Approvals.Approve(r.ctx, r.who, id)
	if err != nil {
		return nil, err
	}

	settled := settledApproval(one)
	settled.Approved = true
	settled.Next = opt.Of(one.AfterApproval())
	return settled, nil
}

func (s *Server) rejectProposal(r *request, id string) (*api.SettledApproval, error) {
	if strings.HasPrefix(id, finalise.ProposalPrefix) {
		return nil, errFinalising()
	}
	one, err := s.Approvals.Reject(r.ctx, r.who, id)
	if err != nil {
		return nil, err
	}
	return settledApproval(one), nil
}

func errFinalising() error {
	return problem.New(problem.SecondPerson, "a proposal to finalise is approved by finalising with the same choices, and otherwise lapses in a day").
		WithAdvice("to approve it, run '" + finalise.ApproveCommand + "' with the proposer's file")
}

func settledApproval(one approval.Request) *api.SettledApproval {
	return &api.SettledApproval{Id: one.ID, Kind: one.Kind.Spec().Name, Title: one.Kind.Spec().Title}
}
