package state

import (
	"cmp"
	"slices"
	"time"

	"google.golang.org/protobuf/proto"

	"gatehouse/store/command"
	"gatehouse/store/state/internal/db"
	"gatehouse/store/state/internal/rule"
	"gatehouse/store/state/table"
)

// Some acts that take two cannot be held as they are. A new slot holds the root key, and a tenant's key without its protection
// opens the tenant's data, so neither may enter the log on one person's word. The held command is therefore only a permit, with
// which its proposer repeats the request.

// PermitLife is how long an approved permit can be used. We chose it to span a change of shifts.
const PermitLife = 24 * time.Hour

// permitAct returns the act that a permit allows. Each person has their own proposal about a node or a tenant.
func permitAct(p *command.Permit) act {
	if key := p.GetTenantKey(); key != nil {
		return act{ProposedTenantKey, key.Tenant + "/" + p.Holder}
	}
	return act{ProposedSlot, cmp.Or(p.GetSlot().GetNode(), "cluster") + "/" + p.GetSlot().GetKind() + "/" + p.GetHolder()}
}

// grantPermit is the rule of GRANT_PERMIT, which classify holds for a second person.
func (a *applier) grantPermit(p *command.Permit) error {
	if !rule.IsValidName(p.Holder) || (p.Slot == nil) == (p.TenantKey == nil) {
		return rule.Refuse(Malformed)
	}

	granted, err := validPermits(a, a.MonotonicTime())
	if err != nil {
		return err
	}
	granted = slices.DeleteFunc(granted, func(g *command.GrantedPermit) bool { return permitAct(g.Permit) == permitAct(p) })
	return a.storePermits(append(granted, &command.GrantedPermit{Permit: p, By: a.Actor, AtNs: a.MonotonicTime()}))
}

// usePermit is the rule of USE_PERMIT. The act is done by then, so a permit that has expired meanwhile is no error.
func (a *applier) usePermit(p *command.Permit) error {
	granted, err := validPermits(a, a.MonotonicTime())
	if err != nil {
		return err
	}

	if i := indexOfPermit(granted, p); i >= 0 {
		rule.AddFact(a.Events[0], "approved_by", granted[i].By.GetId())
		granted = slices.Delete(granted, i, i+1)
	}
	return a.storePermits(granted)
}

func (a *applier) storePermits(granted []*command.GrantedPermit) error {
	if len(granted) == 0 {
		a.Del(table.Meta, table.MetaPermits)
		return nil
	}
	return a.Store(table.Meta, table.MetaPermits, &command.Permits{Granted: granted})
}

// validPermits returns the permits that can be used at time ns. One from before a reset of the time is of unknown age.
func validPermits(r db.Reader, ns int64) ([]*command.GrantedPermit, error) {
	row, err := db.LoadOptional[command.Permits](r, table.Meta, table.MetaPermits)
	return slices.DeleteFunc(row.GetGranted(), func(g *command.GrantedPermit) bool { return g.AtNs > ns || ns-g.AtNs >= int64(PermitLife) }), err
}

func indexOfPermit(granted []*command.GrantedPermit, p *command.Permit) int {
	return slices.IndexFunc(granted, func(g *command.GrantedPermit) bool { return proto.Equal(g.Permit, p) })
}

// NeedsPermit reports whether an act takes two people. Going live needs a slot, so adding one is one person's until then.
func (v *View) NeedsPermit(p *command.Permit) (bool, error) {
	if p.TenantKey != nil {
		return takesTwo(v, p.TenantKey.Tenant), nil
	}
	return v.HasAnyGoneLive()
}

// HasPermit reports whether exactly this act is approved for its holder at the node's time nowNs.
func (v *View) HasPermit(p *command.Permit, nowNs int64) (bool, error) {
	granted, err := validPermits(v, max(nowNs, v.Time()))
	return indexOfPermit(granted, p) >= 0, err
}
