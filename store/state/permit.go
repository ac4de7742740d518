package state

import (
	"cmp"

	"google.golang.org/protobuf/proto"

	"gatehouse/store/command"
	"gatehouse/store/state/internal/db"
	"gatehouse/store/state/internal/rule"
	"gatehouse/store/state/table"
)

// Some acts that take two cannot be held as they are. A new slot holds the root key, and a tenant's key without its protection
// opens the tenant's data, so neither may enter the log on one person's word. The held command is therefore only a permit, with
// which its proposer repeats the request. Until then it stays among the proposals, so that it can be rejected, and lapses like them.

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

	what := permitAct(p)
	open := cmp.Or(a.approved, a.newProposal(what.kind, a.homeOfActor(), what.object))
	if open.Held == nil { // it has needed no second person
		open.Held = &command.Command{Type: a.Type, Id: a.Id, Payload: a.Payload, Events: a.Events}
	}
	open.Approval = &command.Proposal{By: a.Actor, AtNs: a.MonotonicTime()}
	return a.storeProposal(open)
}

// usePermit is the rule of USE_PERMIT. The act is done by then, so a permit that has lapsed meanwhile is no error.
func (a *applier) usePermit(p *command.Permit) error {
	open, err := findPermit(a, a.homeOfActor(), p, a.MonotonicTime())
	if open == nil {
		return err
	}
	rule.AddFact(a.Events[0], "approved_by", open.Approval.By.GetId())
	return a.removeProposal(open)
}

// findPermit returns the approved proposal of exactly this act, or nil if there is none that can be used at time ns.
func findPermit(r db.Reader, home string, p *command.Permit, ns int64) (*command.OpenProposal, error) {
	what := permitAct(p)
	open, err := db.LoadOptional[command.OpenProposal](r, table.Proposals, table.Key(home, what.kind.Spec().Name, what.object))
	if open.GetApproval() == nil {
		return nil, err
	}
	if granted, err := command.PayloadOf(open.Held); err != nil || !proto.Equal(granted, p) {
		return nil, err
	}
	if why, err := lapseOfProposal(r, open, ns); err != nil || why != "" {
		return nil, err
	}
	return open, nil
}

// NeedsPermit reports whether an act takes two people. Going live needs a slot, so adding one is one person's until then.
func (v *View) NeedsPermit(p *command.Permit) (bool, error) {
	if p.TenantKey != nil {
		return takesTwo(v, p.TenantKey.Tenant), nil
	}
	return v.HasAnyGoneLive()
}

// HasPermit reports whether exactly this act is approved for its holder, who is of the tenant home, at the node's time nowNs.
func (v *View) HasPermit(home string, p *command.Permit, nowNs int64) (bool, error) {
	open, err := findPermit(v, home, p, max(nowNs, v.Time()))
	return open != nil, err
}
