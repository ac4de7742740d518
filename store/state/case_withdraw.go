package state

import (
	"slices"

	"gatehouse/store/command"
	"gatehouse/store/state/internal/rule"
)

// VoteOf returns somebody's valid vote on a case, or nil.
func VoteOf(c *command.Case, voter string) *command.Step {
	votes := Votes(c)
	if i := slices.IndexFunc(votes, func(vote *command.Step) bool { return vote.By.GetId() == voter }); i >= 0 {
		return votes[i]
	}
	return nil
}

// withdrawVote is the rule of WITHDRAW_VOTE. The other votes stand, and the case stays in its queue, so nobody gets around a
// colleague's objection. A secret vote stays secret until a second one reveals it, because its voter may well cast it again.
func (a *applier) withdrawVote(p *command.WithdrawVote) error {
	c, err := a.loadCase(p.Session)
	if err != nil {
		return err
	}

	vote := VoteOf(c, a.Actor.GetId())
	switch {
	case c.State != CaseOpen:
		return rule.Refuse(CaseClosed)
	case vote == nil:
		return rule.Refuse(NoVote)
	case len(c.Steps) >= maxSteps:
		return rule.Refuse(TooManySteps)
	}

	vote.Action = StepWithdrawnVote
	vote.WithdrawnNs = a.ProposedAtNs
	return a.saveCase(c)
}
