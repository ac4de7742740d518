package state_test

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/store/command"
	"gatehouse/store/state"
)

func (w *world) tenantRow(id string) (row *command.Tenant) {
	w.view(func(v *state.View) {
		var err error
		row, err = v.Tenant(id)
		require.NoError(w.t, err)
	})
	return row
}

func TestGoingLiveIsRecordedOnce(t *testing.T) {
	w := foundedAt(t, 9)
	w.ok(w.command(command.Type_GO_LIVE, "ten_a", &command.GoLive{}))
	since := w.tenantRow("ten_a").LiveSinceNs
	assert.Equal(t, w.now, since)

	w.ok(w.command(command.Type_GO_LIVE, "ten_a", &command.GoLive{}))
	assert.Equal(t, since, w.tenantRow("ten_a").LiveSinceNs, "after a second node's command")
	assert.Zero(t, w.tenantRow("ten_b").LiveSinceNs, "of another tenant")
}

func TestScreeningElsewhereTakesTwoAndEndsWithOne(t *testing.T) {
	w := foundedAt(t, 9)
	set := func(by string, enabled bool) *command.Answer {
		c := w.command(command.Type_SCREEN_ELSEWHERE, "ten_a", &command.ScreenElsewhere{Enabled: enabled})
		c.Actor.Id = by
		return w.do(c)
	}
	assert.EqualValues(t, state.NoSecondAdmin, set("cli_admin", true).Refusal, "the only administrator")

	create := w.command(command.Type_CREATE_CLIENT, "ten_a", &command.CreateClient{Client: client("ten_a", "cli_other", "compliance")})
	create.Actor = &command.Actor{Type: "node", Id: "nod_a"}
	w.ok(create)
	w.ok(w.command(command.Type_GO_LIVE, "ten_a", &command.GoLive{}))
	assert.NotEmpty(t, set("cli_admin", true).Proposal)
	assert.False(t, w.tenantRow("ten_a").ScreensElsewhere, "after the proposal")
	set("cli_other", true)
	assert.True(t, w.tenantRow("ten_a").ScreensElsewhere, "after the approval")
	set("cli_admin", false)
	assert.False(t, w.tenantRow("ten_a").ScreensElsewhere, "after one person took it back")
}

func TestFinalisingAppliesTheChoicesOnce(t *testing.T) {
	w := foundedAt(t, 8)
	finalise := func(p *command.Finalise) *command.Answer {
		p.Version = 9
		c, err := command.Downgrade(w.command(command.Type_FINALISE, "", p), 8)
		require.NoError(t, err)
		return w.do(c)
	}
	unknown := finalise(&command.Finalise{Tenants: []*command.TenantChoices{{Tenant: "ten_b", Live: true, MayVouch: []string{"cli_none"}}}})
	assert.EqualValues(t, state.NoClient, unknown.Refusal)
	w.view(func(v *state.View) { assert.EqualValues(t, 8, v.Version(), "after a refusal") })

	finalise(&command.Finalise{Tenants: []*command.TenantChoices{{Tenant: "ten_b", Live: true, ScreensElsewhere: true, MayVouch: []string{"cli_b"}}}})
	w.view(func(v *state.View) {
		key, err := v.Client("ten_b", "cli_b")
		require.NoError(t, err)
		assert.True(t, key.MayVouch, "MayVouch")
		assert.True(t, v.HasGoneLive("ten_b"), "the chosen tenant is live")
		assert.False(t, v.HasGoneLive("ten_a"), "the other tenant is live")
	})
	assert.True(t, w.tenantRow("ten_b").ScreensElsewhere, "ScreensElsewhere")
	assert.Contains(t, w.lastAction("ten_b"), "tenant.live")

	finalise(&command.Finalise{Trial: true})
	assert.False(t, w.s.IsTrial(), "a live cluster has become a trial")
}

func TestTheSecondAdministratorCountsOnceFinalised(t *testing.T) {
	w := foundedAt(t, 8)
	w.ok(w.newClient("cli_admin", "cli_2", state.TenantAdmin))
	w.ok(w.command(command.Type_FINALISE, "", &command.Finalise{Version: 9, Tenants: []*command.TenantChoices{{Tenant: "ten_a", Live: true}}}))

	first := w.newClient("cli_admin", "cli_3", "reviewer")
	require.NotEmpty(t, w.ok(first).Proposal, "the proposal")
	w.ok(w.sentBy("cli_2", first))
	assert.True(t, w.hasClient("cli_3"), "whether the approval has counted")
}

func TestTrialNeverGoesLive(t *testing.T) {
	w := foundedAt(t, 8)
	w.ok(w.command(command.Type_FINALISE, "", &command.Finalise{Version: 9, Trial: true}))
	w.ok(w.command(command.Type_FINALISE, "", &command.Finalise{Version: 9}))
	assert.True(t, w.s.IsTrial(), "IsTrial")
	assert.EqualValues(t, state.Malformed, w.do(w.command(command.Type_GO_LIVE, "ten_a", &command.GoLive{})).Refusal)
}
