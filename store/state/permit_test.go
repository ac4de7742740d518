package state_test

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/store/command"
	"gatehouse/store/state"
)

func sharesFor(holder string, shares uint32) *command.Permit {
	return &command.Permit{Holder: holder, Slot: &command.SlotPlan{Kind: "shamir", Threshold: 2, Shares: shares}}
}

func (w *world) hasPermit(p *command.Permit) (has bool) {
	w.view(func(v *state.View) {
		var err error
		has, err = v.HasPermit("ten_a", p, w.now)
		require.NoError(w.t, err)
	})
	return has
}

func (w *world) needsPermit(p *command.Permit) (needs bool) {
	w.view(func(v *state.View) {
		var err error
		needs, err = v.NeedsPermit(p)
		require.NoError(w.t, err)
	})
	return needs
}

func TestAPermitAllowsOneActOfOnePerson(t *testing.T) {
	w := twoAdministrators(t)
	permit := sharesFor("cli_1", 3)
	first := by("cli_1", w.command(command.Type_GRANT_PERMIT, "", permit))
	require.NotEmpty(t, w.ok(first).Proposal, "the proposal")
	w.ok(w.sentBy("cli_1", first))
	assert.False(t, w.hasPermit(permit), "after the proposer has asked twice")

	w.ok(w.sentBy("cli_2", first))
	assert.True(t, w.hasPermit(permit), "after the approval")
	assert.False(t, w.hasPermit(sharesFor("cli_2", 3)), "for the approver")
	assert.False(t, w.hasPermit(sharesFor("cli_1", 2)), "for other shares")

	used := w.ok(by("cli_1", w.command(command.Type_USE_PERMIT, "", permit)))
	assert.Empty(t, used.Proposal, "the proposal of its use")
	assert.False(t, w.hasPermit(permit), "after its use")

	w.ok(w.sentBy("cli_1", first))
	w.ok(w.sentBy("cli_2", first))
	w.ok(w.tick(w.now + int64(state.ProposalTTL)))
	assert.False(t, w.hasPermit(permit), "once the proposal has expired")
}

func TestAnUnusedPermitCanBeTakenBack(t *testing.T) {
	for how, takeBack := range map[string]func(*world){
		"a rejection": func(w *world) { w.ok(w.rejectProposal("cli_2", w.waitingProposals()[0].ID)) },
		"revoking its approver": func(w *world) {
			w.ok(w.command(command.Type_REVOKE_CLIENT, "ten_a", &command.RevokeClient{Client: "cli_2"}))
		},
	} {
		w := twoAdministrators(t)
		permit := sharesFor("cli_1", 3)
		for _, who := range []string{"cli_1", "cli_2"} {
			w.ok(by(who, w.command(command.Type_GRANT_PERMIT, "", permit)))
		}
		assert.True(t, w.waitingProposals()[0].IsApproved, "whether the list shows the approval")

		takeBack(w)
		assert.False(t, w.hasPermit(permit), "after %s", how)
		assert.Empty(t, w.waitingProposals(), "the list after %s", how)
	}
}

func TestWhatNeedsAPermit(t *testing.T) {
	removal := &command.Permit{TenantKey: &command.TenantKeyPlan{Tenant: "ten_a"}}
	assert.False(t, foundedAt(t, command.Version).needsPermit(removal), "a tenant's key, with one administrator")

	w := twoAdministrators(t)
	assert.True(t, w.needsPermit(removal), "a tenant's key, with two")
	assert.False(t, w.needsPermit(sharesFor("cli_1", 3)), "shares, before going live")
	w.ok(w.command(command.Type_GO_LIVE, "ten_a", &command.GoLive{}))
	w.ok(by("cli_1", w.command(command.Type_REVOKE_CLIENT, "ten_a", &command.RevokeClient{Client: "cli_2"})))
	assert.True(t, w.needsPermit(sharesFor("cli_1", 3)), "shares, after going live and revoking the colleague")
}
