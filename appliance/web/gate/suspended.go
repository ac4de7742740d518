package gate

import (
	"errors"

	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/base/proposal"
	"gatehouse/store/state"
)

// checkSuspension notes in c whether its tenant belongs to a trial or is suspended, and refuses the request if
// the suspension closes the route.
func (g *gate) checkSuspension(route access.Route, c *access.Caller) error {
	if c.Tenant == "" {
		return nil
	}
	err := g.Sources.State.View(func(v *state.View) error {
		t, err := v.Tenant(c.Tenant)
		c.Trial = v.IsTrial()
		c.Suspended = t.GetSuspendedNs() != 0
		return err
	})
	switch {
	case errors.Is(err, state.ErrNotFound): // deleted just now
		return problem.New(problem.Unauthorized, "the credential is unknown or was revoked")
	case err == nil && c.IsSuspendedFrom(route):
		return proposal.Refusal(state.TenantSuspended)
	}
	return err
}
