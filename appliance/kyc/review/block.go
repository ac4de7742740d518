package review

import (
	"cmp"
	"context"
	"errors"
	"net/http"

	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/kyc/faces"
	"gatehouse/store/command"
	"gatehouse/store/state"
)

// CheckBlocking returns an error if the face of a case could not be put on the blocklist once the caller has rejected it for a reason.
// Somebody who asks for both is then told before either happens.
func (s *Service) CheckBlocking(ctx context.Context, c access.Caller, of, reason string, blocklist *faces.Service) error {
	refuse := func(why string) error {
		return problem.New(problem.BadValue, "%s", why).WithField("blocklist").WithAdvice("the case is unchanged: send the decision without the blocklist")
	}
	if !c.HasRole(access.Compliance) {
		return problem.New(problem.Forbidden, "adding a face to the blocklist requires the role compliance").
			WithAdvice("the case is unchanged: send the decision without the blocklist")
	}
	row, err := s.loadForTeamwork(ctx, c.Tenant, of)
	if err != nil || row.State != state.CaseOpen { // the decision is refused, or is a repetition
		return err
	}
	if row.Triage.GetSecond() && len(state.Votes(row)) == 0 {
		return refuse("a face can be blocked only with the second decision")
	}

	vote := &command.Step{Action: state.StepDecide, Outcome: state.Rejected, Reason: reason}
	if reason == state.ReasonOtherPerson {
		vote.Replayed, err = s.standing.ShowsVictim(ctx, c.Tenant, row.Session)
	}
	isReplay, unread := state.Read(s.store.State, func(v *state.View) (bool, error) { return v.WouldShowReplay(row, vote) })
	if err := cmp.Or(err, unread); err != nil {
		return err
	}
	if isReplay {
		return refuse("with this reason the selfie counts as a replay, so blocking its face would stop the victim")
	}

	err = blocklist.CheckFace(ctx, c, row.Session)
	if p, ok := errors.AsType[*problem.Problem](err); ok && p.Kind.Status() < http.StatusInternalServerError {
		return refuse("the case has no face to block")
	}
	return err
}
