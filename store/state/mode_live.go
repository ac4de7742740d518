package state

import (
	"errors"
	"slices"

	"gatehouse/store/audit"
	"gatehouse/store/command"
	"gatehouse/store/state/eventlog"
	"gatehouse/store/state/internal/db"
	"gatehouse/store/state/internal/rule"
	"gatehouse/store/state/table"
)

// The state cannot see where a key lies, or whether a backup was written. So a node checks the conditions for going live,
// and these rules only record its verdict.

// goLive records that a tenant has met the conditions. Nothing takes that back.
func (a *applier) goLive(*command.GoLive) error {
	t, err := a.LoadTenant()
	if err != nil {
		return err
	}
	if !isLive(a, t.Id) {
		return rule.Refuse(Malformed)
	}

	a.Answer.Id = t.Id
	if t.LiveSinceNs != 0 { // another node was faster
		a.Events = nil
		return nil
	}
	t.LiveSinceNs = max(a.ProposedAtNs, 1)
	return a.Store(table.Tenants, table.Key(t.Id), t)
}

// screenElsewhere records that the bank screens its customers in another system, or takes that back.
func (a *applier) screenElsewhere(p *command.ScreenElsewhere) error {
	t, err := a.LoadTenant()
	if err != nil {
		return err
	}
	a.Answer.Id = t.Id
	withdrawsProposal := !p.Enabled && a.dropOvertaken(ProposedScreeningElsewhere, t.Id)
	if t.ScreensElsewhere == p.Enabled && !withdrawsProposal {
		a.Events = nil
		return nil
	}

	if p.Enabled {
		if isLive(a, t.Id) && !takesTwo(a, t.Id) { // unlike other acts, the first administrator cannot do this alone
			return rule.Refuse(NoSecondAdmin)
		}
		if err := a.requireApproval(ProposedScreeningElsewhere, t.Id); err != nil {
			return err
		}
	}
	t.ScreensElsewhere = p.Enabled
	return a.Store(table.Tenants, table.Key(t.Id), t)
}

// applyChoices gives an existing cluster its mode, in the entry that activates sinceSafeDefaults.
func (a *applier) applyChoices(p *command.Finalise) error {
	if p.Trial {
		found, err := db.Load[command.Found](a, table.Meta, table.MetaFound)
		if err != nil {
			return err
		}
		found.Trial = true
		return a.Store(table.Meta, table.MetaFound, found)
	}

	for _, choices := range p.Tenants {
		if err := a.applyTenantChoices(choices); err != nil {
			return err
		}
	}
	return nil
}

func (a *applier) applyTenantChoices(choices *command.TenantChoices) error {
	t, err := a.loadLiveTenant(choices.Tenant)
	if err != nil {
		return err
	}
	if t.Test != "" {
		return rule.Refuse(Malformed)
	}

	var events []*command.Event
	note := func(action audit.Action, kind, object string) *command.Event {
		e := &command.Event{Action: string(action), ObjectType: kind, ObjectId: object, Result: string(audit.OK)}
		rule.AddFact(e, "proposed_by", a.Events[0].Facts["proposed_by"])
		events = append(events, e)
		return e
	}
	for _, id := range choices.MayVouch {
		if err := a.grantVouching(t.Id, id); err != nil {
			return err
		}
		rule.AddFact(note(audit.ClientBranch, "client", id), "may_vouch", "true")
	}
	if choices.ScreensElsewhere {
		t.ScreensElsewhere = true
		rule.AddFact(note(audit.ScreeningElsewhere, "tenant", t.Id), "enabled", "true")
	}
	if choices.Live {
		t.LiveSinceNs = max(a.ProposedAtNs, 1)
		note(audit.TenantLive, "tenant", t.Id)
		if err := a.untieAdministrators(t.Id); err != nil {
			return err
		}
	}

	for i, e := range events {
		e.Id = a.DeriveEventID(uint64(i))
		if _, err := eventlog.Append(&a.Context, t.Id, e); err != nil {
			return err
		}
	}
	return a.Store(table.Tenants, table.Key(t.Id), t)
}

// untieAdministrators lets a tenant's only two administrators count as two at once, as in a new tenant. One of them may have just
// created the other, to meet the conditions.
func (a *applier) untieAdministrators(tenant string) error {
	var all []*command.Client
	var err error
	a.Scan(table.Clients, table.TenantPrefix(tenant), nil, func(k, _ []byte) bool {
		var c *command.Client
		if c, err = db.Load[command.Client](a, table.Clients, k); err == nil && c.RevokedNs == 0 && slices.ContainsFunc(c.Roles, administers) {
			all = append(all, c)
		}
		return err == nil
	})
	if err != nil || len(all) != 2 {
		return err
	}

	for i, c := range all {
		if other := all[1-i]; c.Issuer.GetId() == other.Id && other.EmergencySecretNs == 0 {
			c.Issuer = nil
			return a.Store(table.Clients, table.Key(tenant, c.Id), c)
		}
	}
	return nil
}

func (a *applier) grantVouching(tenant, client string) error {
	c, err := db.Load[command.Client](a, table.Clients, table.Key(tenant, client))
	if errors.Is(err, ErrNotFound) {
		return rule.Refuse(NoClient)
	}
	if err != nil {
		return err
	}
	c.MayVouch = true
	return a.Store(table.Clients, table.Key(tenant, client), c)
}
