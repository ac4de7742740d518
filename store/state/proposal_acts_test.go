package state_test

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/store/command"
	"gatehouse/store/state"
)

func TestRemovingAWebhookOrTheHSMPolicyTakesTwo(t *testing.T) {
	w := twoAdministrators(t)
	hook := &command.Webhook{Id: "whk_1", Tenant: "ten_a", Url: "https://bank.example", Secrets: []*command.Secret{{Sealed: []byte("x")}}}
	addition := by("cli_1", w.command(command.Type_ADD_WEBHOOK, "ten_a", &command.AddWebhook{Webhook: hook}))
	w.ok(addition)
	w.ok(w.sentBy("cli_2", addition))
	for _, required := range []bool{false, true} {
		policy := w.command(command.Type_SET_SEAL_POLICY, "", &command.SealPolicy{RequireHsm: required})
		assert.Empty(t, w.ok(by("cli_1", policy)).Proposal, "the proposal of a policy that is no weaker: %t", required)
	}

	for name, act := range map[string]*command.Command{
		"the webhook": w.command(command.Type_REMOVE_WEBHOOK, "ten_a", &command.RemoveWebhook{Webhook: "whk_1"}),
		"the policy":  w.command(command.Type_SET_SEAL_POLICY, "", &command.SealPolicy{}),
	} {
		assert.NotEmpty(t, w.ok(w.sentBy("cli_1", act)).Proposal, "the proposal to remove %s", name)
		assert.Empty(t, w.ok(w.sentBy("cli_2", act)).Proposal, "the approval to remove %s", name)
	}
}

func TestAnOvertakenProposalIsDropped(t *testing.T) {
	vouching := func(w *world, may bool) *command.Command {
		return w.command(command.Type_SET_BRANCH, "ten_a", &command.SetBranch{Client: "cli_app", KeepsBranch: true, MayVouch: &may})
	}
	for name, acts := range map[string]func(*world) (proposal, overtaking *command.Command){
		"a promotion, by a new link": func(w *world) (_, _ *command.Command) {
			w.ok(by("cli_1", w.save("usr_2", func(p *command.SaveUser) { p.User.Roles = []string{"auditor"} })))
			return w.save("usr_2", func(p *command.SaveUser) { p.User.Roles = []string{"compliance"} }),
				w.save("usr_2", func(p *command.SaveUser) { p.User.Link = hash("another link") })
		},
		"vouching, by a new key": func(w *world) (_, _ *command.Command) {
			return vouching(w, true), w.command(command.Type_ROTATE_CLIENT_KEY, "ten_a", &command.RotateClientKey{Client: "cli_app", Key: hash("new")})
		},
		"vouching, by its withdrawal": func(w *world) (_, _ *command.Command) { return vouching(w, true), vouching(w, false) },
		"a waiver, by its end": func(w *world) (_, _ *command.Command) {
			return w.command(command.Type_WAIVE_LISTS, "ten_a", &command.WaiveLists{}),
				w.command(command.Type_WAIVE_LISTS, "ten_a", &command.WaiveLists{End: true})
		},
		"screening elsewhere, by its undo": func(w *world) (_, _ *command.Command) {
			return w.command(command.Type_SCREEN_ELSEWHERE, "ten_a", &command.ScreenElsewhere{Enabled: true}),
				w.command(command.Type_SCREEN_ELSEWHERE, "ten_a", &command.ScreenElsewhere{})
		},
		"lifting a hold, by a new one": func(w *world) (_, _ *command.Command) {
			w.ok(w.hold("sub_1", w.now+day))
			return w.lift("sub_1"), w.hold("sub_1", 0)
		},
	} {
		t.Run(name, func(t *testing.T) {
			w := twoAdministrators(t)
			w.ok(w.newClient("cli_1", "cli_app", "operator"))
			proposal, overtaking := acts(w)
			require.NotEmpty(t, w.ok(by("cli_1", proposal)).Proposal, "the proposal")

			answer := w.ok(by("cli_1", overtaking))
			assert.Empty(t, answer.Proposal, "the proposal of what one person may do")
			assert.Contains(t, string(w.leaf("ten_a", answer.Seq)), "dropped_proposal", "its event")
			assert.Empty(t, w.waitingProposals(), "proposals afterwards")
		})
	}
}

func TestEndingTheMonitoringTakesTwo(t *testing.T) {
	w := twoAdministrators(t)
	subject := &command.Subject{Id: "sub_2", Key: []byte("key"), Reference: hash("K-2"), CreatedNs: w.now}
	w.ok(w.command(command.Type_MONITOR_CUSTOMERS, "ten_a", &command.MonitorCustomers{
		Customers: []*command.MonitoredCustomer{{Session: "ses_2", Identity: []byte("a"), Subject: subject}},
		Screened:  &command.Screened{},
		Reason:    "screening.hit",
	}))
	assert.Empty(t, w.ok(by("cli_1", w.relation("sub_2", state.RelationshipEnded, w.now))).Proposal, "the proposal of the relationship's end")

	first := by("cli_1", w.command(command.Type_END_MONITORING, "ten_a", &command.EndMonitoring{Session: "ses_2"}))
	require.NotEmpty(t, w.ok(first).Proposal, "the proposal")
	assert.Equal(t, state.Monitored, w.session("ses_2").State, "the state while it waits")
	w.ok(w.sentBy("cli_2", first))
	assert.Equal(t, state.Unmonitored, w.session("ses_2").State, "the state after the approval")
	assert.Empty(t, w.ok(w.sentBy("cli_1", first)).Proposal, "the proposal of an end that is in force")
}

func TestASecondPlatformAdministratorIsNotYetASecondAppointer(t *testing.T) {
	w := foundedAt(t, command.Version)
	isSole := func() (is bool) {
		w.view(func(v *state.View) {
			var err error
			is, err = v.HasSolePlatformAppointer()
			require.NoError(t, err)
		})
		return is
	}
	w.ok(w.newClient("cli_admin", "cli_1", state.PlatformAdmin, state.TenantAdmin))
	w.ok(w.newClient("cli_1", "cli_2", state.PlatformAdmin))
	assert.True(t, isSole(), "with one tenant_admin")
	w.ok(w.newClient("cli_1", "cli_3", state.TenantAdmin))
	assert.False(t, isSole(), "with two")
}
