package screening

import (
	"context"
	"errors"
	"fmt"
	"time"

	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/proposal"
	"gatehouse/store/audit"
	"gatehouse/store/command"
	"gatehouse/store/state"
)

// GateAdvice says how to open a closed gate.
const GateAdvice = "import and activate the current list, or have two people run 'gatehouse lists waive'"

// Gate says whether the state of a tenant's lists lets new customers be approved.
type Gate struct {
	// Applies means that the tenant has gone live, and does not screen elsewhere. Otherwise its rules decide what an old list means.
	Applies bool
	// Gap says which list is too old or missing. It is empty if there is none, or the gate does not apply.
	Gap string
	// WaivedUntil is zero unless a waiver is in force.
	WaivedUntil time.Time
	// Waiting counts the sessions that wait for the gate to open, or for their turn since it has.
	Waiting int
}

// IsClosed reports whether no new customer may be approved.
func (g Gate) IsClosed() bool { return g.Gap != "" && g.WaivedUntil.IsZero() }

// Gate returns the present state of a tenant's gate.
func (s *Service) Gate(ctx context.Context, tenant string) (g Gate, err error) {
	err = s.State.View(func(v *state.View) error {
		t, err := v.Tenant(tenant)
		if err != nil {
			return err
		}
		g.Applies = v.IsLive(tenant) && v.HasGoneLive(tenant) && !t.ScreensElsewhere
		if until := time.Unix(0, t.ListsWaivedUntilNs).UTC(); s.Now().Before(until) {
			g.WaivedUntil = until
		}

		waiting, err := v.CountCases(tenant, state.QueueLists, "", 0)
		g.Waiting = waiting.Open
		return err
	})
	if err != nil || !g.Applies {
		return g, err
	}

	g.Gap, err = s.SanctionsGap(ctx, tenant)
	if err != nil && ctx.Err() == nil && !errors.Is(err, ErrLoading) && !isKeyUnavailable(err) { // a list that cannot be read is missing
		g.Gap = Unloaded
		return g, nil
	}
	return g, err
}

// ClosedGate says why a tenant approves no new customer, and how many sessions wait. It returns "" if they are approved, or if that
// is not known within a moment, because a health check must not wait for a list to load.
func (s *Service) ClosedGate(ctx context.Context, tenant string) string {
	ctx, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	g, err := s.Gate(ctx, tenant)
	if err != nil || !g.IsClosed() {
		return ""
	}
	return fmt.Sprintf("%s (sessions waiting: %d)", g.Gap, g.Waiting)
}

// ClosedGates describes each tenant that approves no new customer.
func (s *Service) ClosedGates(ctx context.Context) (all []string) {
	tenants, err := s.tenants()
	if err != nil { // the state reports its own errors
		return nil
	}
	for _, t := range tenants {
		if why := s.ClosedGate(ctx, t.Id); why != "" && t.SuspendedNs == 0 {
			all = append(all, "in "+t.Id+", "+why)
		}
	}
	return all
}

// Waive proposes or approves that new customers need no current list for a week.
func (s *Service) Waive(ctx context.Context, c access.Caller, idem *proposal.Idempotency) error {
	return s.proposeWaiver(ctx, c, &command.WaiveLists{}, "granted", idem)
}

// EndWaiver ends a waiver at once. It takes one person, because it only restores a protection.
func (s *Service) EndWaiver(ctx context.Context, c access.Caller, idem *proposal.Idempotency) error {
	return s.proposeWaiver(ctx, c, &command.WaiveLists{End: true}, "ended", idem)
}

func (s *Service) proposeWaiver(ctx context.Context, c access.Caller, p *command.WaiveLists, reason string, idem *proposal.Idempotency) error {
	e := proposal.Event(c, audit.ListWaive, "tenant", c.Tenant)
	e.Reason = reason
	_, err := s.Propose(ctx, c, command.Type_WAIVE_LISTS, p, idem, e)
	return err
}
