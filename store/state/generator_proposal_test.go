package state_test

import (
	"gatehouse/store/command"
	"gatehouse/store/state"
)

// proposalMove gives ten_b two administrators, who propose, approve and reject keys while other things happen.
func (g *generator) proposalMove() {
	create := func(who, id, role string) *command.Command {
		return by(who, g.command(command.Type_CREATE_CLIENT, "ten_b", &command.CreateClient{Client: client("ten_b", id, role)}))
	}
	g.step(create("cli_platform", "cli_admin_1", state.TenantAdmin))
	g.step(create("cli_platform", "cli_admin_2", state.TenantAdmin))

	first := create("cli_admin_1", g.name("cli"), "reviewer")
	g.step(first)
	oneOf(g, func() {}, func() {}, g.timeMove, g.restoreMove)()
	if g.oneIn(2) {
		g.step(g.sentBy(oneOf(g, "cli_admin_1", "cli_admin_2"), first))
	}

	permit := &command.Permit{Holder: "cli_admin_1", Slot: &command.SlotPlan{Kind: oneOf(g, "shamir", "passphrase")}}
	grant := by("cli_admin_1", g.command(command.Type_GRANT_PERMIT, "", permit))
	g.step(grant)
	if g.oneIn(2) {
		g.step(g.sentBy("cli_admin_2", grant))
	}
	if g.oneIn(2) {
		g.step(by("cli_admin_1", g.command(command.Type_USE_PERMIT, "", permit)))
	}

	var open []state.Pending
	g.view(func(v *state.View) { open, _ = v.Proposals("ten_b", g.now) }) // Check reports a damaged row
	for _, p := range open {
		g.step(by("cli_admin_2", g.command(command.Type_REJECT_PROPOSAL, "ten_b", &command.RejectProposal{Id: p.ID})))
	}
}
