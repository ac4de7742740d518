package proposal

import (
	"cmp"
	"context"

	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/problem"
	"gatehouse/store/audit"
	"gatehouse/store/command"
	"gatehouse/store/state"
)

// WithPermit calls act if that takes one person, or if a second has approved p for the caller. Otherwise it proposes p, and returns
// problem AwaitsApproval. An act that fails keeps its permit, so that correcting a folder's rights needs no new approval.
func (b Backend) WithPermit(ctx context.Context, c access.Caller, p *command.Permit, act func() error) error {
	if c.Client == "" { // the node follows a policy that people have set
		return act()
	}
	if err := b.Cluster.Read(ctx); err != nil {
		return err
	}

	p.Holder = c.Client
	isNeeded, err1 := state.Read(b.State, func(v *state.View) (bool, error) { return v.NeedsPermit(p) })
	isGranted, err2 := state.Read(b.State, func(v *state.View) (bool, error) { return v.HasPermit(c.Tenant, p, b.Now().UnixNano()) })
	if err := cmp.Or(err1, err2); err != nil {
		return err
	}
	if !isNeeded {
		return act()
	}

	c.Tenant = ""
	if !isGranted {
		_, err := b.Propose(ctx, c, command.Type_GRANT_PERMIT, p, nil, permitEvent(c, audit.ConfigApprove, p))
		if awaiting := problem.AsAwaiting(err); awaiting != nil {
			return awaiting.WithAdvice(awaiting.Advice() + "; then repeat your command")
		}
		if err != nil {
			return err
		}
	}

	if err := act(); err != nil {
		return err
	}
	_, err := b.Propose(context.WithoutCancel(ctx), c, command.Type_USE_PERMIT, p, nil, permitEvent(c, audit.ConfigPermitUse, p))
	return err
}

func permitEvent(c access.Caller, action audit.Action, p *command.Permit) *command.Event {
	if p.TenantKey != nil {
		return Event(c, action, "tenant", p.TenantKey.Tenant)
	}
	return Event(c, action, "slot", "")
}
