package approval

import (
	"context"
	"slices"

	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/base/proposal"
	"gatehouse/store/audit"
	"gatehouse/store/command"
)

// Settler approves and rejects the requests of one kind. Without Approve, the held command is sent again. Without Reject, the
// state drops the proposal.
type Settler struct {
	Approve, Reject func(context.Context, access.Caller, Request) error
}

// Approve carries out a request, with the caller as its second person.
func (s *Service) Approve(ctx context.Context, c access.Caller, id string) (Request, error) {
	r, err := s.find(ctx, c, id)
	if err != nil {
		return r, err
	}
	if !r.MayApprove() {
		return r, problem.New(problem.SecondPerson, "%s", r.WhyNot).WithAdvice("ask a colleague to approve it")
	}

	if approve := s.Settlers[r.Kind].Approve; approve != nil {
		return r, approve(ctx, c, r)
	}
	if r.Held == nil {
		return r, onlyInItsPlace(r)
	}
	return r, s.sendAgain(ctx, c, r.Held)
}

// Reject drops a request. Its proposer may do that too.
func (s *Service) Reject(ctx context.Context, c access.Caller, id string) (Request, error) {
	r, err := s.find(ctx, c, id)
	if err != nil {
		return r, err
	}

	if reject := s.Settlers[r.Kind].Reject; reject != nil {
		return r, reject(ctx, c, r)
	}
	if r.IsInCase() {
		return r, onlyInItsPlace(r)
	}
	if r.IsOptional { // the state has no proposal to drop
		p := &command.ActivateList{List: r.Object, Version: r.Row.(*command.List).Waiting.Id}
		_, err = s.store.Propose(ctx, c, command.Type_DISCARD_LIST, p, nil, proposal.Event(c, audit.ListReject, "list", r.Object))
		return r, err
	}
	_, err = s.store.Propose(ctx, c, command.Type_REJECT_PROPOSAL, &command.RejectProposal{Id: r.ID}, nil,
		proposal.Event(c, audit.ConfigReject, "proposal", r.ID))
	return r, err
}

// find returns a request that the caller's roles may settle.
func (s *Service) find(ctx context.Context, c access.Caller, id string) (Request, error) {
	all, err := s.List(ctx, c)
	if err != nil {
		return Request{}, err
	}

	i := slices.IndexFunc(all, func(r Request) bool { return r.ID == id })
	if i < 0 {
		return Request{}, problem.New(problem.NotFound, "no such proposal awaits you: it is settled, replaced or lapsed, or it is for another role").
			WithAdvice("'gatehouse approvals list' shows what waits")
	}
	if !all[i].MayDecide && !all[i].Own {
		return Request{}, problem.New(problem.Forbidden, "your roles cannot approve or reject this proposal")
	}
	return all[i], nil
}

func onlyInItsPlace(r Request) error {
	return problem.New(problem.SecondPerson, "a case is decided in the case, because the second person must judge it").WithAdvice("run '" + r.Command() + "'")
}

// sendAgain sends a held command as the caller's own, which approves it.
func (s *Service) sendAgain(ctx context.Context, c access.Caller, held *command.Command) error {
	payload, err := command.PayloadOf(held)
	if err != nil {
		return err
	}
	for _, e := range held.Events {
		e.RequestId = c.Request
		e.Route = c.Route
	}
	if command.IsClusterWide(held.Type) {
		c.Tenant = ""
	}

	answer, err := s.store.Propose(ctx, c, held.Type, payload, nil, held.Events...)
	if err != nil {
		return err
	}
	_, err = s.store.RemoveBlobs(answer.Blobs)
	return err
}
