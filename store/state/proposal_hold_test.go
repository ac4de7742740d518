package state_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"google.golang.org/protobuf/proto"

	"gatehouse/store/audit"
	"gatehouse/store/command"
	"gatehouse/store/state"
)

// twoAdministrators returns a live world in which ten_a has the administrators cli_1 and cli_2, and the customer sub_ses_1.
func twoAdministrators(t *testing.T) *world {
	w := foundedAt(t, command.Version)
	w.ok(w.newClient("cli_admin", "cli_officer", "compliance"))
	w.ok(w.save("usr_1", func(*command.SaveUser) {}))
	w.ok(w.newClient("cli_admin", "cli_1", state.TenantAdmin))
	w.ok(w.newClient("cli_1", "cli_2", state.TenantAdmin))
	w.ok(w.create("ses_1", "sub_1", "K-1"))
	return w
}

func (w *world) newClient(creator, id string, roles ...string) *command.Command {
	c := client("ten_a", id, roles...)
	c.Name = id
	c.CreatedNs = w.now
	return by(creator, w.command(command.Type_CREATE_CLIENT, "ten_a", &command.CreateClient{Client: c}))
}

// sentBy returns the same act as a new command of another actor.
func (w *world) sentBy(who string, c *command.Command) *command.Command {
	payload, err := command.PayloadOf(c)
	require.NoError(w.t, err)
	again := by(who, w.command(c.Type, c.Tenant, payload))
	again.Events[0].Action = c.Events[0].Action
	return again
}

func (w *world) rejectProposal(who, id string) *command.Command {
	return by(who, w.command(command.Type_REJECT_PROPOSAL, "ten_a", &command.RejectProposal{Id: id}))
}

func (w *world) hasClient(id string) (found bool) {
	w.view(func(v *state.View) {
		_, err := v.Client("ten_a", id)
		found = err == nil
	})
	return found
}

func TestActsThatTakeTwo(t *testing.T) {
	of := func(w *world, typ command.Type, payload proto.Message) *command.Command {
		return w.command(typ, "ten_a", payload)
	}
	hook := &command.Webhook{Id: "whk_1", Tenant: "ten_a", Url: "https://bank.example", Secrets: []*command.Secret{{Sealed: []byte("x")}}}
	for name, act := range map[string]func(*world) *command.Command{
		"a key that decides": func(w *world) *command.Command { return w.newClient("cli_1", "cli_new", "reviewer") },
		"a key that vouches": func(w *world) *command.Command {
			c := client("ten_a", "cli_new", "operator")
			c.MayVouch = true
			return of(w, command.Type_CREATE_CLIENT, &command.CreateClient{Client: c})
		},
		"an officer's new key": func(w *world) *command.Command {
			return of(w, command.Type_ROTATE_CLIENT_KEY, &command.RotateClientKey{Client: "cli_officer", Key: hash("new")})
		},
		"an invitation": func(w *world) *command.Command { return w.save("usr_2", func(*command.SaveUser) {}) },
		"a reset": func(w *world) *command.Command {
			return w.save("usr_1", func(p *command.SaveUser) { p.User.Link = hash("link") })
		},
		"a promotion": func(w *world) *command.Command {
			return w.save("usr_1", func(p *command.SaveUser) { p.User.Roles = []string{"compliance"} })
		},
		"an identity provider": func(w *world) *command.Command {
			return of(w, command.Type_SET_PROVIDER, &command.SetProvider{Provider: &command.Provider{Tenant: "ten_a", Issuer: "https://x", Client: "c"}})
		},
		"a token issuer": func(w *world) *command.Command {
			return of(w, command.Type_SET_TOKEN_ISSUER, &command.SetTokenIssuer{Issuer: &command.TokenIssuer{Issuer: "https://x", Audience: "a"}})
		},
		"a webhook": func(w *world) *command.Command {
			return of(w, command.Type_ADD_WEBHOOK, &command.AddWebhook{Webhook: hook})
		},
		"an erasure":      func(w *world) *command.Command { return w.erase("sub_1") },
		"a backdated end": func(w *world) *command.Command { return w.relation("sub_1", state.RelationshipEnded, w.now-400*day) },
		"lifting a hold": func(w *world) *command.Command {
			w.ok(w.hold("sub_1", 0))
			return w.lift("sub_1")
		},
		"shortening a hold": func(w *world) *command.Command {
			w.ok(w.hold("sub_1", w.now+30*day))
			return w.hold("sub_1", w.now+day)
		},
		"unblocking": func(w *world) *command.Command {
			w.ok(w.block("blk_1", ""))
			return w.unblock("blk_1")
		},
	} {
		t.Run(name, func(t *testing.T) {
			w := twoAdministrators(t)
			first := by("cli_1", act(w))
			id := w.ok(first).Proposal
			require.NotEmpty(t, id, "the proposal")
			assert.Equal(t, id, w.ok(w.sentBy("cli_1", first)).Proposal, "the answer if the proposer repeats it")
			require.Len(t, w.waitingProposals(), 1, "proposals")
			assert.Equal(t, id, w.waitingProposals()[0].ID, "the listed id")

			approval := w.ok(w.sentBy("cli_2", first))
			assert.Empty(t, approval.Proposal, "the answer to the second person")
			assert.Contains(t, string(w.leaf("ten_a", approval.Seq)), "cli_1", "the event of the act names its proposer")
			assert.Empty(t, w.waitingProposals(), "proposals afterwards")
		})
	}
}

func TestOnePersonMayStopSomebody(t *testing.T) {
	w := twoAdministrators(t)
	for name, act := range map[string]func() *command.Command{
		"a key that only sends": func() *command.Command { return w.newClient("cli_1", "cli_app", "operator") },
		"a hold":                func() *command.Command { return w.hold("sub_1", 0) },
		"blocking":              func() *command.Command { return w.block("blk_1", "") },
		"an end of last week":   func() *command.Command { return w.relation("sub_1", state.RelationshipEnded, w.now-7*day) },
		"disabling": func() *command.Command {
			return w.save("usr_1", func(p *command.SaveUser) { p.User.DisabledNs = w.now })
		},
		"revoking": func() *command.Command {
			return w.command(command.Type_REVOKE_CLIENT, "ten_a", &command.RevokeClient{Client: "cli_officer"})
		},
	} {
		assert.Empty(t, w.ok(by("cli_1", act())).Proposal, "the proposal for %s", name)
	}
}

func TestAHeldCommandHasNoEffect(t *testing.T) {
	w := twoAdministrators(t)
	first := keyed(w.newClient("cli_1", "cli_new", "reviewer"), "key", "request")
	id := w.ok(first).Proposal
	assert.False(t, w.hasClient("cli_new"), "whether the client exists")
	assert.Equal(t, id, w.ok(keyed(w.sentBy("cli_1", first), "key", "request")).Proposal, "the answer to a retry")

	w.ok(w.rejectProposal("cli_2", id))
	assert.NotEmpty(t, w.ok(w.sentBy("cli_2", first)).Proposal, "the same command after a rejection")
	assert.False(t, w.hasClient("cli_new"), "whether the client exists after that")

	w.ok(w.hold("sub_1", 0))
	assert.Equal(t, string(state.OnHold), w.do(by("cli_1", w.erase("sub_1"))).Refusal, "what cannot be done is not proposed")
}

func TestAHeldCommandLapses(t *testing.T) {
	for name, end := range map[string]func(*world){
		"in time": func(w *world) { w.ok(w.tick(w.now + int64(state.ProposalTTL+time.Second))) },
		"with its proposer": func(w *world) {
			w.ok(by("cli_2", w.command(command.Type_REVOKE_CLIENT, "ten_a", &command.RevokeClient{Client: "cli_1"})))
		},
	} {
		w := twoAdministrators(t)
		first := w.newClient("cli_1", "cli_new", "reviewer")
		w.ok(first)
		end(w)
		assert.Empty(t, w.waitingProposals(), "proposals that lapse %s", name)
		assert.NotEmpty(t, w.ok(w.sentBy("cli_2", first)).Proposal, "a second person after the lapse %s", name)
	}
}

func TestRevokingTheColleagueDoesNotLeaveOneInCharge(t *testing.T) {
	w := twoAdministrators(t)
	w.ok(by("cli_1", w.command(command.Type_REVOKE_CLIENT, "ten_a", &command.RevokeClient{Client: "cli_2"})))
	first := w.newClient("cli_1", "cli_3", state.TenantAdmin)
	require.NotEmpty(t, w.ok(first).Proposal, "the proposal of another administrator")
}

func TestEmergencyAccessReplacesLostAdministrators(t *testing.T) {
	for name, age := range map[string]int64{"old shares": 30 * day, "new shares": 0} {
		w := twoAdministrators(t)
		rescue := client("ten_a", "cli_rescue", state.TenantAdmin)
		rescue.EmergencySecretNs = w.now - age
		emergency := w.command(command.Type_CREATE_CLIENT, "ten_a", &command.CreateClient{Client: rescue})
		emergency.Actor = &command.Actor{Type: "node", Id: "nod_a"}
		w.ok(emergency)

		for _, id := range []string{"cli_3", "cli_4"} {
			assert.Empty(t, w.ok(w.newClient("cli_rescue", id, state.TenantAdmin)).Proposal, "%s: the proposal of an administrator", name)
		}
		assert.NotEmpty(t, w.ok(w.newClient("cli_rescue", "cli_5", "reviewer")).Proposal, "%s: the proposal of a reviewer", name)
		for _, role := range []string{"compliance", "reviewer", "operator"} {
			both := by("cli_rescue", w.command(command.Type_CREATE_CLIENT, "ten_a",
				&command.CreateClient{Client: client("ten_a", "cli_"+role, state.TenantAdmin, role)}))
			assert.NotEmpty(t, w.ok(both).Proposal, "%s: the proposal of an administrator who is also %s", name, role)
		}

		first := w.newClient("cli_3", "cli_6", "reviewer")
		w.ok(first)
		w.do(w.sentBy("cli_4", first))
		assert.Equal(t, age != 0, w.hasClient("cli_6"), "%s: whether the new administrators count as two", name)
	}
}

func TestAnApprovedCredentialNeedsNoCoolingOff(t *testing.T) {
	w := twoAdministrators(t)
	erasure := by("cli_1", w.erase("sub_1"))
	w.ok(erasure)
	first := w.newClient("cli_1", "cli_new", "compliance")
	w.ok(first)
	w.ok(w.sentBy("cli_2", first))
	assert.Empty(t, w.ok(w.sentBy("cli_new", erasure)).Proposal, "the approval by the new credential")
}

func TestAPromotionSurvivesASignIn(t *testing.T) {
	w := twoAdministrators(t)
	promote := func() *command.Command {
		c := by("cli_1", w.save("usr_1", func(p *command.SaveUser) { p.User.Roles = append(p.User.Roles, "compliance") }))
		c.Events[0].Action = string(audit.UserChange)
		return c
	}

	first := promote()
	w.ok(first)
	w.ok(w.save("usr_1", func(p *command.SaveUser) { p.User.DisabledNs = w.now }))
	assert.Equal(t, string(state.UserChanged), w.do(w.sentBy("cli_2", first)).Refusal, "the approval after the user was disabled")

	w = twoAdministrators(t)
	first = promote()
	w.ok(first)
	w.ok(w.save("usr_1", func(p *command.SaveUser) { p.User.Secrets = []byte("a newer code") }))
	w.ok(w.sentBy("cli_2", first))
	assert.Equal(t, []string{"reviewer", "compliance"}, w.user("usr_1").Roles, "the roles")
	assert.Equal(t, "a newer code", string(w.user("usr_1").Secrets), "the secrets")
}

func TestRulesAndOwnListsTakeTwo(t *testing.T) {
	w := twoAdministrators(t)
	id := w.ok(by("cli_1", w.write(state.Rules, "laxer", false))).Proposal
	assert.Zero(t, w.activeVersion(state.Rules).Number, "the active rules")
	assert.Equal(t, id, w.waitingProposals()[0].ID, "the id in the answer")
	w.ok(by("cli_2", w.settlePolicy(state.Rules, true)))

	for i, lost := range []uint64{0, 1} {
		version := []string{"lst_1", "lst_2"}[i]
		p := w.importOf("own", version, map[string]string{"lst_2": "lst_1"}[version], 100, version)
		p.Version.Format = "own"
		p.Version.Loss = &command.ListLoss{Entries: lost, Of: 100}
		w.ok(by("cli_1", w.command(command.Type_IMPORT_LIST, "ten_a", p)))
		assert.Equal(t, lost > 0, w.do(by("cli_1", w.activated("own", version))).Refusal != "", "whether one person is refused a loss of %d", lost)
	}
}

func TestProposalsOfATrialTakeEffectAtOnce(t *testing.T) {
	w := empty(t)
	w.ok(w.command(command.Type_FOUND, "", &command.Found{Cluster: "clu_a", SetupCode: hash("code"), Version: command.Version, Trial: true}))
	w.ok(w.command(command.Type_SETUP, "", &command.Setup{SetupCode: hash("code"), Tenant: tenant("ten_a"), Admin: admin("ten_a", "cli_admin")}))
	w.ok(w.newClient("cli_admin", "cli_1", state.TenantAdmin))
	w.ok(w.newClient("cli_admin", "cli_2", state.TenantAdmin))
	w.ok(w.create("ses_1", "sub_1", "K-1"))

	w.ok(w.write(state.Settings, "two people", true))
	w.ok(w.write(state.Rules, "laxer", false))
	assert.NotZero(t, w.activeVersion(state.Rules).Number, "the active rules")
	for _, months := range []uint32{60, 1} {
		periods := &command.Periods{Pictures: months, Templates: months, Results: 60}
		w.ok(w.keep("cli_1", &command.SetRetention{Periods: periods}))
		assert.Equal(t, months, w.retention().Periods.GetPictures(), "the period in force")
		w.ok(w.keep("cli_2", &command.SetRetention{Periods: periods, Approve: true}))
	}
	assert.Empty(t, w.ok(w.erase("sub_1")).Proposal, "the proposal of an erasure")
	assert.Empty(t, w.waitingProposals(), "proposals")
}

func TestFirstPeriodsApplyAtOnceIfTheyCanDeleteNothing(t *testing.T) {
	periods := &command.Periods{Pictures: 60, Templates: 60, Results: 60}
	w := foundedAt(t, command.Version)
	w.ok(w.keep("cli_admin", &command.SetRetention{Periods: periods}))
	assert.NotNil(t, w.retention().Periods, "the periods of a new tenant")

	w = twoAdministrators(t)
	w.ok(w.keep("cli_1", &command.SetRetention{Periods: periods}))
	assert.Nil(t, w.retention().Periods, "the periods of a tenant with customers")
}

// Such a tenant may have been suspended, and so not have held up finalising.
func TestPeopleFromBeforeAreProtectedWithoutASecondAdministrator(t *testing.T) {
	w := foundedAt(t, command.OldestServed)
	w.ok(w.newClient("cli_admin", "cli_1", state.TenantAdmin))
	w.ok(w.create("ses_1", "sub_1", "K-1"))
	w.ok(w.command(command.Type_FINALISE, "", &command.Finalise{Version: command.Version}))

	assert.NotEmpty(t, w.ok(by("cli_1", w.erase("sub_1"))).Proposal, "the proposal of an erasure")
	assert.Empty(t, w.ok(w.newClient("cli_1", "cli_2", state.TenantAdmin)).Proposal, "the proposal of the second administrator")
	assert.NotEmpty(t, w.ok(w.newClient("cli_1", "cli_3", state.TenantAdmin)).Proposal, "the proposal of a third")
}
