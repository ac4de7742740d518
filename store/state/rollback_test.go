package state_test

import (
	"errors"
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/store/audit"
	"gatehouse/store/audit/sample"
	"gatehouse/store/command"
	"gatehouse/store/state"
	"gatehouse/store/state/rollback"
	"gatehouse/store/testtier"
)

// rollbackMove stops the cluster, repeats a change, and may continue.
func (g *generator) rollbackMove() {
	var epoch uint64
	g.view(func(v *state.View) { epoch = v.Epoch() })
	g.step(g.command(command.Type_NOTE_ROLLBACK, "", &command.Rollback{Epoch: epoch}))
	g.step(g.command(command.Type_REAPPLY, "ten_a", oneOf(g, &command.Reapply{}, &command.Reapply{Periods: periods(12, 12, 60)})))
	g.step(g.command(command.Type_END_ROLLBACK, "", &command.StartEpoch{Epoch: epoch + uint64(g.r.IntN(2))}))
}

// rolledBack returns w as it was after its first entries.
func rolledBack(t *testing.T, w *world, entries int) *world {
	back := *w
	back.log = slices.Clone(w.log[:entries])
	back.s = replayed(t, back.log)
	return &back
}

// reapplyFrom stops w, repeats the changes of lost, and returns their number.
func (w *world) reapplyFrom(lost *world) (changes int) {
	var epoch uint64
	w.view(func(v *state.View) { epoch = v.Epoch() })
	w.ok(w.command(command.Type_NOTE_ROLLBACK, "", &command.Rollback{Epoch: epoch}))
	must(w.t, rollback.ForEachLostChange(w.s, lost.s, w.rollback(), func(l rollback.LostChange) error {
		c := w.command(command.Type_REAPPLY, l.Tenant, l.Payload)
		l.Event.Id = c.Events[0].Id
		c.Events = []*command.Event{l.Event}
		require.Empty(w.t, w.do(c).Refusal, "refusal of %v", l.Payload)
		if l.Payload.Erase+l.Payload.Detach != "" {
			leaf := &audit.Leaf{Action: audit.Action(l.Event.Action), Reason: l.Event.Reason, Result: audit.OK}
			file := sample.File{Events: []*audit.Leaf{leaf}}
			assert.NotNil(w.t, file.Erasure(), "want an auditor to take %s for an erasure", leaf.Action)
		}
		changes++
		return nil
	}))
	findings, err := w.s.Check(w.t.Context(), nil, nil)
	must(w.t, err)
	assert.Empty(w.t, findings, "findings")
	return changes
}

func (w *world) rollback() *command.Rollback {
	r, err := state.Read(w.s, (*state.View).Rollback)
	must(w.t, err)
	return r
}

func TestRollbackKeepsRevocations(t *testing.T) {
	lost := foundedAt(t, command.Version)
	add := func(w *world, id string) {
		w.ok(w.command(command.Type_CREATE_CLIENT, "ten_a", &command.CreateClient{Client: client("ten_a", id, "operator")}))
	}
	for _, id := range []string{"cli_kept", "cli_revoked", "cli_rotated"} {
		add(lost, id)
	}
	for _, id := range []string{"usr_1", "usr_2"} {
		lost.ok(lost.save(id, func(p *command.SaveUser) { p.User.Login, p.User.Roles = hash(id), []string{"reviewer", "auditor"} }))
	}
	lost.ok(lost.logIn("usr_1", 1))
	lost.ok(lost.addWebhook("whk_1"))
	lost.ok(lost.command(command.Type_SET_TOKEN_ISSUER, "ten_a", &command.SetTokenIssuer{Issuer: &command.TokenIssuer{Issuer: "i", Audience: "a"}}))
	snapshot := len(lost.log)

	token := &command.EnrolTokenClient{Client: &command.Client{Id: "cli_token", Tenant: "ten_a", TokenSubject: "s"}}
	lost.ok(lost.command(command.Type_ENROL_TOKEN_CLIENT, "ten_a", token))
	for _, id := range []string{"cli_revoked", "cli_token"} {
		lost.ok(lost.command(command.Type_REVOKE_CLIENT, "ten_a", &command.RevokeClient{Client: id}))
	}
	lost.ok(lost.command(command.Type_ROTATE_CLIENT_KEY, "ten_a", &command.RotateClientKey{Client: "cli_rotated", Key: hash("key of ten_anext")}))
	lost.ok(lost.command(command.Type_SET_TOKEN_ISSUER, "ten_a", &command.SetTokenIssuer{}))
	lost.ok(lost.save("usr_1", func(p *command.SaveUser) {
		p.User.Secrets, p.User.Roles = []byte("new"), []string{"reviewer", "compliance"}
	}))
	lost.ok(lost.save("usr_2", func(p *command.SaveUser) { p.User.DisabledNs = lost.now }))
	lost.ok(lost.command(command.Type_REMOVE_WEBHOOK, "ten_a", &command.RemoveWebhook{Webhook: "whk_1"}))
	lost.ok(lost.command(command.Type_ROTATE_KEYS, "", &command.RotateKeys{}))

	w := rolledBack(t, lost, snapshot)
	add(w, "cli_since")
	w.reapplyFrom(lost)
	assert.Zero(t, w.reapplyFrom(lost), "changes of a second run")
	assert.EqualValues(t, state.NoClient, w.do(w.command(command.Type_ENROL_TOKEN_CLIENT, "ten_a", token)).Refusal, "the revoked token client")
	w.view(func(v *state.View) {
		for name, works := range map[string]bool{"cli_kept": true, "cli_revoked": false, "cli_rotated": false, "next": true, "cli_since": false} {
			_, err := v.ClientByKey([32]byte(hash("key of ten_a" + name)))
			assert.Equal(t, works, err == nil, "the key %s works", name)
		}
		changed, err1 := v.User("ten_a", "usr_1")
		disabled, err2 := v.User("ten_a", "usr_2")
		logins, err3 := v.Logins("ten_a", "usr_1")
		hooks, err4 := v.Webhooks("ten_a")
		row, err5 := v.Tenant("ten_a")
		require.NoError(t, errors.Join(err1, err2, err3, err4, err5))
		assert.Equal(t, []string{"reviewer"}, changed.Roles, "roles")
		assert.Equal(t, "new", string(changed.Secrets), "password")
		assert.NotZero(t, disabled.DisabledNs, "the disabled user")
		assert.Empty(t, logins, "logins")
		assert.Empty(t, hooks, "webhooks")
		assert.Nil(t, row.TokenIssuer, "token issuer")
		assert.NotZero(t, v.RotationCutoff(), "requested key rotation")
	})
}

func TestRollbackKeepsErasuresAndHolds(t *testing.T) {
	lost := foundedAt(t, command.Version)
	lost.ok(lost.create("ses_1", "sub_1", ""))
	lost.ok(lost.create("ses_2", "sub_2", ""))
	lost.ok(lost.hold("sub_1", lost.now+day))
	snapshot := len(lost.log)
	lost.ok(lost.lift("sub_1"))
	lost.ok(lost.erase("sub_1"))
	lost.ok(lost.hold("ses_2", lost.now+day))

	w := rolledBack(t, lost, snapshot)
	assert.Equal(t, 2, w.reapplyFrom(lost), "changes")
	assert.EqualValues(t, state.Erased, w.session("ses_1").State, "the erased person's session")
	assert.EqualValues(t, state.OnHold, w.do(w.erase("sub_2")).Refusal, "erasure of the held person")
}

func TestRollbackEndsOnlyByChoice(t *testing.T) {
	w := foundedAt(t, command.Version)
	assert.EqualValues(t, state.Malformed, w.do(w.command(command.Type_REAPPLY, "", &command.Reapply{RotateKeys: true})).Refusal, "without a rollback")
	w.ok(w.command(command.Type_NOTE_ROLLBACK, "", &command.Rollback{Epoch: 1}))
	w.ok(w.startEpoch(2))
	assert.NotNil(t, w.rollback(), "the stop after a quorum recovery")
	w.ok(w.command(command.Type_END_ROLLBACK, "", &command.StartEpoch{Epoch: 4}))
	w.ok(w.command(command.Type_NOTE_ROLLBACK, "", &command.Rollback{Epoch: 1}))
	assert.Nil(t, w.rollback(), "the stop after continuing, and a late proof")
	restored, err := w.s.LastRestoredEpoch()
	require.NoError(t, err)
	assert.EqualValues(t, 1, restored, "the epoch that a fence must exceed")
}

// A refused change would keep a cluster stopped for good.
func TestRollbackOfRandomHistories(t *testing.T) {
	testtier.Full(t)
	testtier.Sequential(t)
	for seed := range uint64(testtier.Sweep(4, 12)) {
		g := newGenerator(t, seed)
		g.noRestore, g.budget = true, 0
		g.s = replayed(t, nil) // with the usual budget, as the rolled-back state has
		g.adopt(g.s)
		g.found(command.Version)
		g.moves(movesPerRun / 2)
		snapshot := len(g.log)
		g.moves(movesPerRun / 2)
		heldThen, erasedThen, livingThen := g.protected()
		lost := g.world

		g.world = rolledBack(t, lost, snapshot)
		g.reapplyFrom(lost)
		assert.Zero(t, g.reapplyFrom(lost), "seed %d: changes of a second run", seed)
		held, erased, _ := g.protected()
		for id := range held {
			assert.False(t, heldThen[id] && !held[id], "seed %d: %s has lost its hold", seed, id)
			assert.False(t, erasedThen[id] && !erased[id], "seed %d: %s is back", seed, id)
			assert.False(t, livingThen[id] && erased[id], "seed %d: %s was erased without a request", seed, id)
		}

		back := g.world
		g.world = lost
		g.deleteTenant()
		back.reapplyFrom(lost)
	}
}

func TestRollbackKeepsCorrections(t *testing.T) {
	lost := foundedAt(t, command.Version)
	for _, id := range []string{"ses_kept", "ses_detached", "ses_revoked"} {
		lost.decidedAs(id, state.Approved)
	}
	snapshot := len(lost.log)
	lost.ok(by("cli_1", lost.command(command.Type_DETACH_SESSION, "ten_a", &command.DetachSession{Session: "ses_detached", Step: state.StepPropose})))
	lost.ok(by("cli_2", lost.command(command.Type_DETACH_SESSION, "ten_a", &command.DetachSession{Session: "ses_detached", Step: state.StepApprove})))
	lost.ok(lost.reopenCase("ses_revoked", "cli_1"))

	w := rolledBack(t, lost, snapshot)
	w.reapplyFrom(lost)
	assert.Zero(t, w.reapplyFrom(lost), "changes of a second run")
	for id, want := range map[string]string{"ses_kept": state.Approved, "ses_detached": state.Erased, "ses_revoked": state.InReview} {
		assert.Equal(t, want, w.session(id).State, "state of %s", id)
	}
	assert.True(t, w.caseOf("ses_revoked").Triage.Second, "whether the case needs two people")
}
