package state_test

import (
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/store/command"
	"gatehouse/store/state"
)

// proposalKind makes one kind of proposal in the name of an actor, and returns the command by which cli_second approves it.
type proposalKind func(w *world, as func(*command.Command) *command.Command) (approve func() *command.Command)

func proposalKinds() map[string]proposalKind {
	return map[string]proposalKind{
		"settings": func(w *world, as func(*command.Command) *command.Command) func() *command.Command {
			for _, second := range []bool{true, false} {
				p := &command.Policy{Tenant: "ten_a", Sealed: []byte("sealed"), Sum: hash("settings"), Second: second}
				w.ok(as(w.changePolicy(state.Settings, &command.ChangePolicy{Policy: p})))
			}
			p := &command.SettlePolicy{Kind: state.Settings, Change: w.activeVersion(state.Settings).Waiting.Change, Approve: true}
			return func() *command.Command { return w.command(command.Type_SETTLE_POLICY, "ten_a", p) }
		},
		"retention": func(w *world, as func(*command.Command) *command.Command) func() *command.Command {
			var firstApplyAtOnce bool
			w.view(func(v *state.View) { firstApplyAtOnce = v.HasSafeDefaults() })
			if firstApplyAtOnce {
				w.ok(w.keep("cli_first", &command.SetRetention{Periods: &command.Periods{Pictures: 60, Templates: 60, Results: 60}}))
			}
			periods := &command.Periods{Pictures: 1, Templates: 1, Results: 60}
			w.ok(as(w.command(command.Type_SET_RETENTION, "ten_a", &command.SetRetention{Periods: periods})))
			return func() *command.Command {
				return w.command(command.Type_SET_RETENTION, "ten_a", &command.SetRetention{Periods: periods, Approve: true})
			}
		},
		"backup": func(w *world, as func(*command.Command) *command.Command) func() *command.Command {
			w.ok(as(w.command(command.Type_PERMIT_BACKUP, "", &command.PermitBackup{Proposal: &command.BackupProposal{Id: "req_1", Home: "ten_a"}})))
			return func() *command.Command {
				return w.command(command.Type_PERMIT_BACKUP, "", &command.PermitBackup{Id: "req_1", Approve: true})
			}
		},
	}
}

func TestProposalsLapse(t *testing.T) {
	setUser := func(w *world, do func(*command.User)) {
		w.ok(w.save("usr_1", func(p *command.SaveUser) { do(p.User) }))
	}
	for what, c := range map[string]struct {
		proposer  string
		meanwhile func(*world)
		lapses    bool
	}{
		"in time":    {"cli_first", func(w *world) { w.ok(w.tick(w.now + int64(state.ProposalTTL-time.Minute))) }, false},
		"a new role": {"usr_1", func(w *world) { setUser(w, func(u *command.User) { u.Roles = append(u.Roles, "auditor") }) }, false},
		"expired":    {"cli_first", func(w *world) { w.now += int64(state.ProposalTTL) }, true},
		"swept":      {"cli_first", func(w *world) { w.ok(w.tick(w.now + int64(state.ProposalTTL))) }, true},
		"revoked": {"cli_first", func(w *world) {
			w.ok(w.command(command.Type_REVOKE_CLIENT, "ten_a", &command.RevokeClient{Client: "cli_first"}))
		}, true},
		"another role": {"usr_1", func(w *world) { setUser(w, func(u *command.User) { u.Roles = []string{"auditor"} }) }, true},
		"disabled, and enabled again": {"usr_1", func(w *world) {
			setUser(w, func(u *command.User) { u.DisabledNs = w.now })
			setUser(w, func(u *command.User) { u.DisabledNs = 0 })
		}, true},
	} {
		for kind, propose := range proposalKinds() {
			w := foundedAt(t, command.Version)
			for _, id := range []string{"cli_first", "cli_second"} {
				w.ok(w.command(command.Type_CREATE_CLIENT, "ten_a", &command.CreateClient{Client: client("ten_a", id)}))
			}
			setUser(w, func(*command.User) {})
			approve := propose(w, func(cmd *command.Command) *command.Command { return by(c.proposer, cmd) })
			c.meanwhile(w)
			assert.Equal(t, c.lapses, len(w.waitingProposals()) == 0, "%s, %s: whether it has left the list", kind, what)
			if refusal := w.do(by("cli_second", approve())).Refusal; (refusal != "") != c.lapses {
				t.Errorf("%s, %s: the approval is refused with %q", kind, what, refusal)
			}
			assert.Empty(t, w.unapprovedProposals(), "%s, %s: the list after the approval", kind, what)
		}
	}
}

func TestFinalisingKeepsWhatIsProposed(t *testing.T) {
	for kind, propose := range proposalKinds() {
		w := foundedAt(t, 8)
		for _, id := range []string{"cli_first", "cli_second"} {
			w.ok(w.command(command.Type_CREATE_CLIENT, "ten_a", &command.CreateClient{Client: client("ten_a", id)}))
		}
		approve := propose(w, func(cmd *command.Command) *command.Command { return by("cli_first", cmd) })
		before := w.waitingProposals()
		require.Len(t, before, 1, "%s: the list before finalising", kind)

		w.ok(w.finalise(command.Version))
		after := w.waitingProposals()
		require.Len(t, after, 1, "%s: the list after finalising", kind)
		assert.Equal(t, before[0].ID, after[0].ID, "%s: the id", kind)
		assert.Equal(t, before[0].ExpiresNs, after[0].ExpiresNs, "%s: the deadline", kind)
		assert.Equal(t, before[0].Command(), after[0].Command(), "%s: the command", kind)
		w.view(func(v *state.View) {
			stray, err := v.ProposalsOutsideTheTable()
			require.NoError(t, err)
			assert.Empty(t, stray, "%s: proposals outside the table", kind)
		})

		w.ok(by("cli_second", approve()))
		assert.Empty(t, w.unapprovedProposals(), "%s: the list after the approval", kind)
	}
}

func TestVoteLapsesWithItsVoter(t *testing.T) {
	w := foundedAt(t, command.Version)
	w.ok(w.command(command.Type_CREATE_CLIENT, "ten_a", &command.CreateClient{Client: client("ten_a", "anna")}))
	w.inReview("ses_1", &command.Triage{Second: true})
	for _, who := range []string{"anna", "ben", "carla"} {
		if s := w.session("ses_1"); s.State != state.InReview {
			t.Fatalf("before the vote of %s, the session is %s", who, s.State)
		}
		w.ok(w.claim("ses_1", who))
		w.ok(w.vote("ses_1", who, state.Approved))
		w.ok(w.command(command.Type_REVOKE_CLIENT, "ten_a", &command.RevokeClient{Client: "anna"}))
	}
	if s := w.session("ses_1"); s.State != state.Approved {
		t.Errorf("the session is %s", s.State)
	}
}

// waitingProposals returns what ten_a and the cluster have, outside cases.
func (w *world) waitingProposals() (all []state.Pending) {
	w.view(func(v *state.View) {
		var err error
		all, err = v.Proposals("ten_a", w.now)
		require.NoError(w.t, err)
	})
	return all
}

func (w *world) unapprovedProposals() []state.Pending {
	return slices.DeleteFunc(w.waitingProposals(), func(p state.Pending) bool { return p.IsApproved })
}

func TestTimeResetExpiresByTheClocks(t *testing.T) {
	w := foundedAt(t, command.Version)
	right := w.now
	w.ok(w.tick(right + 365*day))
	w.now = right
	w.ok(w.resetTime("cli_admin", right))

	expires := right + int64(state.ProposedTimeReset.Spec().TTL)
	w.now = expires - 1
	waiting := w.waitingProposals()
	require.Len(t, waiting, 1, "proposals just before the deadline")
	assert.Equal(t, expires, waiting[0].ExpiresNs, "the deadline")

	w.now = expires
	assert.Empty(t, w.waitingProposals(), "proposals at the deadline")
}

func TestTimeResetEndsWhenTheClocksCatchUp(t *testing.T) {
	w := foundedAt(t, command.Version)
	right := w.now
	w.ok(w.tick(right + day/2))
	w.now = right
	w.ok(w.resetTime("cli_admin", right))
	require.Len(t, w.waitingProposals(), 1, "proposals while the time is ahead")

	w.now = right + day
	w.ok(w.tick(w.now))
	assert.Empty(t, w.waitingProposals(), "proposals once there is nothing to reset")
}

func TestDeadlinesBeforeVersion6(t *testing.T) {
	w := foundedAt(t, 5)
	w.ok(w.keep("cli_admin", &command.SetRetention{Periods: &command.Periods{Pictures: 1, Templates: 1, Results: 60}}))
	w.now += 30 * day

	waiting := w.waitingProposals()
	require.Len(t, waiting, 1, "proposals after a month")
	assert.Zero(t, waiting[0].ExpiresNs, "the deadline of retention periods")
	w.view(func(v *state.View) {
		assert.Equal(t, 24*time.Hour, v.ProposalTTL(state.ProposedListUndo), "the time for a list's undo")
	})
}

func TestApproverOfASecretVote(t *testing.T) {
	w := twoColleagues(t)
	w.inReview("ses_1", &command.Triage{Second: true})
	w.now += day
	w.issue("cli_x", "cli_voter")
	w.issue("cli_y", "cli_early")
	w.ok(w.claim("ses_1", "cli_voter"))
	w.ok(w.vote("ses_1", "cli_voter", state.Approved))
	w.now += day / 2
	w.issue("cli_y", "cli_late")

	w.view(func(v *state.View) {
		row, err := v.Case("ten_a", "ses_1")
		require.NoError(t, err)
		waiting, err := v.CaseProposals(state.ProposedDecision, row, w.now)
		require.NoError(t, err)
		refusalOf := func(id string, nowNs int64) state.Refusal {
			refusal, err := v.CheckApproverOf(waiting[0], id, nowNs)
			require.NoError(t, err)
			return refusal
		}

		assert.Empty(t, refusalOf("cli_early", w.now), "a credential from between the opening and the vote")
		assert.Equal(t, state.ApproverTooNew, refusalOf("cli_late", w.now), "a credential from after the vote")
		assert.Equal(t, state.ApproverRelated, refusalOf("cli_x", w.now), "the voter's creator")
		assert.Empty(t, refusalOf("cli_x", w.now+day), "the voter's creator, after a day without commands")
	})
}
