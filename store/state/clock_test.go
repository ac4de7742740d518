package state_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/store/command"
	"gatehouse/store/state"
	"gatehouse/store/state/restore"
)

func (w *world) resetTime(who string, to int64) *command.Command {
	return by(who, w.command(command.Type_RESET_TIME, "", &command.ResetTime{ToNs: to, Home: "ten_a"}))
}

func (w *world) unconfirmedTick() *command.Command {
	return w.command(command.Type_TICK, "", &command.Tick{Unconfirmed: &command.UnconfirmedTime{SkewNs: day}})
}

func (w *world) time() (ns int64) {
	w.view(func(v *state.View) { ns = v.Time() })
	return ns
}

// resetMove works for a while at a time that is ahead, and brings the time back.
func (g *generator) resetMove() {
	right := g.now
	g.now += oneOf(g, int64(time.Hour), 365*day)
	for range g.r.IntN(6) {
		oneOf(g, g.verification, g.caseMove, g.erasure, g.userMove, g.ticketMove, g.retentionMove, g.webhookMove, g.listMove, g.keyMove, g.policyMove)()
	}
	g.step(g.unconfirmedTick())
	g.step(g.asStaff(g.resetTime("", right)))
	if g.step(g.asStaff(g.resetTime("", right))).Id == state.TimeResetID {
		g.now = right
		g.advance(int64(2 * time.Minute)) // or a later command could pass for one that was on its way
	}
}

func TestUnconfirmedTimeDeletesNothing(t *testing.T) {
	w := foundedAt(t, command.Version)
	w.decidedAs("ses_1", state.Rejected)
	w.decidedAs("ses_2", state.Approved)
	w.kept(&command.Periods{Pictures: 1, Templates: 1, Results: 60})
	w.ok(w.hold("sub_ses_2", w.now+10*day))
	before := w.size("ten_a")
	for range 100 {
		w.now += day / 2
		w.ok(w.unconfirmedTick())
	}
	assert.Equal(t, before, w.size("ten_a"), "size of the audit log after 50 days without a majority of clocks")
	w.days(4)
	assert.Empty(t, w.session("ses_1").Evidence, "pictures after the clocks agree again")
	assert.Len(t, w.after(before, "retention.hold.clear"), 1, "holds that have ended by then")
}

func TestResetOfTheTime(t *testing.T) {
	w := foundedAt(t, command.Version)
	w.issue("cli_admin", "cli_1")
	w.issue("cli_admin", "cli_2")
	w.days(2)
	w.decidedAs("ses_held", state.Approved)
	w.ok(w.hold("sub_ses_held", w.now+100*day))
	w.ok(w.rotateKey("cli_1", "cli_1", "old", 0))
	w.ok(w.rotateKey("cli_1", "cli_1", "new", day))
	w.ok(w.create("ses_before", "sub_before", ""))
	right := w.now + int64(time.Minute)

	w.issue("cli_1", "cli_recent")

	w.now += 365 * day
	w.ok(w.tick(w.now))
	w.ok(w.create("ses_ahead", "sub_ahead", ""))
	w.inReview("ses_case", &command.Triage{WithinNs: day})
	w.ok(w.claim("ses_case", "cli_1"))
	w.issue("cli_1", "cli_puppet")
	short := &command.Periods{Pictures: 1, Templates: 1, Results: 60}
	w.ok(w.keep("cli_1", &command.SetRetention{Periods: short}))
	w.ok(w.keep("cli_2", &command.SetRetention{Periods: short, Approve: true}))
	straggler := w.command(command.Type_RECORD, "ten_a", nil)

	w.now = right
	w.ok(w.tick(w.now))
	w.ok(w.hold("sub_ses_case", w.now+150*day))
	w.ok(w.resetTime("cli_1", w.now))
	w.ok(w.resetTime("cli_1", w.now))
	for _, related := range []string{"cli_puppet", "cli_1", "cli_recent", "cli_1"} {
		require.Empty(t, w.ok(w.resetTime(related, w.now)).Id, "answer to %s, who can only propose anew", related)
	}
	require.Greater(t, w.time(), right+364*day, "the time after one person's requests")
	right = w.now
	require.Equal(t, state.TimeResetID, w.ok(w.resetTime("cli_2", right)).Id, "answer to the second person")
	w.ok(straggler)
	assert.Equal(t, right, w.time(), "the time after a command that was on its way")
	w.clean()

	wantKeys(t, w.s, w.now, map[string]bool{"old": false, "new": true})
	assert.Equal(t, right+day, w.retention().FromNs, "start of the shorter periods")
	assert.InDelta(t, right+day, w.caseOf("ses_case").DueNs, 1e9, "deadline of the case")
	w.ok(w.claim("ses_case", "cli_2"))
	w.ok(w.tick(w.now))
	assert.Equal(t, state.Expired, w.session("ses_before").State, "session that had expired")
	assert.InDelta(t, right+int64(ttl), w.session("ses_ahead").ExpiresNs, 1e9, "deadline of a session that had not")

	w.ok(w.write(state.Settings, "four eyes", true))
	w.ok(by("cli_1", w.write(state.Rules, "rules", false)))
	w.days(1)
	w.wantRefusal(by("cli_puppet", w.settlePolicy(state.Rules, true)), state.ApproverRelated)
	w.days(1)
	w.ok(by("cli_puppet", w.settlePolicy(state.Rules, true)))
	w.days(90)
	w.wantRefusal(w.erase("sub_ses_held"), state.OnHold)
	w.clean()
}

func TestConsentCanBeWithdrawnAfterAReset(t *testing.T) {
	w := foundedAt(t, command.Version)
	right := w.now
	w.now += 365 * day
	w.decidedAs("ses_1", state.Approved)
	w.ok(w.resetTime("cli_1", right))
	w.ok(w.resetTime("cli_2", right))
	w.now = right
	w.ok(w.command(command.Type_NOTE_SUBJECT, "ten_a", &command.NoteSubject{Subject: "sub_ses_1", Note: []byte("sealed"), WithdrawsConsent: true}))
	s := w.session("ses_1")
	stands, err := state.Read(w.s, func(v *state.View) (bool, error) { return v.HasConsent(s) })
	require.NoError(t, err)
	assert.False(t, stands, "consent of a session that is dated ahead")

	w.ok(w.create("ses_2", "sub_ses_1", ""))
	s = w.session("ses_2")
	stands, err = state.Read(w.s, func(v *state.View) (bool, error) { return v.HasConsent(s) })
	require.NoError(t, err)
	assert.True(t, stands, "consent of a newer session with an earlier date")
}

func TestARestoreEndsNoHoldByATimeThatIsAhead(t *testing.T) {
	w := foundedAt(t, command.Version)
	w.decidedAs("ses_1", state.Approved)
	w.ok(w.hold("sub_ses_1", w.now+100*day))
	then := replayed(t, w.log)
	w.ok(w.lift("sub_ses_1"))
	w.ok(w.tick(w.now + 365*day))
	_, err := restore.MergeNewest(then, w.s)
	require.NoError(t, err)
	_, err = state.Read(then, func(v *state.View) (*command.Hold, error) { return v.Hold("ten_a", "sub_ses_1") })
	assert.NoError(t, err, "the hold after the restore")
}

// Release 0.5.0 let one command with a wrong time stop the cluster's time.
func TestResetAfterOneWrongCommand(t *testing.T) {
	w := foundedAt(t, command.Version)
	w.ok(w.rotateKey("cli_admin", "cli_admin", "old", 0))
	w.ok(w.rotateKey("cli_admin", "cli_admin", "new", day))
	var last time.Time
	do := func(c *command.Command) {
		w.ok(c)
		w.view(func(v *state.View) {
			_, inID, err := v.NewSessionTimes("ten_a", time.Unix(0, w.now))
			require.NoError(t, err)
			require.True(t, inID.After(last), "the time in a new id goes from %v to %v after %v", last, inID, c.Type)
			last = inID
		})
	}
	for _, ahead := range []int64{365 * day, 2 * day} {
		wrong := w.command(command.Type_RECORD, "ten_a", nil)
		wrong.ProposedAtNs += ahead
		do(wrong)
		do(w.tick(w.now))
		w.view(func(v *state.View) {
			assert.Equal(t, v.LastTick(), v.WrittenUntil(time.Unix(0, w.now)).UnixNano(), "the time by which a restore judges the state")
		})
		do(w.resetTime("cli_1", w.now))
		do(w.resetTime("cli_2", w.now))
		do(w.tick(w.now + int64(time.Hour)))
	}
	wantKeys(t, w.s, w.now, map[string]bool{"old": true, "new": true})
}

func TestRollbackKeepsAWithdrawalWithAnEarlierDate(t *testing.T) {
	lost := foundedAt(t, command.Version)
	withdrawal := &command.NoteSubject{Subject: "sub_ses_1", Note: []byte("sealed"), WithdrawsConsent: true}
	right := lost.now
	lost.now += 365 * day
	lost.decidedAs("ses_1", state.Approved)
	lost.ok(lost.command(command.Type_NOTE_SUBJECT, "ten_a", withdrawal))
	lost.ok(lost.resetTime("cli_1", right))
	lost.ok(lost.resetTime("cli_2", right))
	lost.now = right
	lost.ok(lost.create("ses_2", "sub_ses_1", ""))
	kept := len(lost.log)
	lost.ok(lost.create("ses_3", "sub_ses_1", ""))
	lost.ok(lost.command(command.Type_NOTE_SUBJECT, "ten_a", withdrawal))

	w := rolledBack(t, lost, kept)
	w.reapplyFrom(lost)
	s := w.session("ses_2")
	stands, err := state.Read(w.s, func(v *state.View) (bool, error) { return v.HasConsent(s) })
	require.NoError(t, err)
	assert.False(t, stands, "consent that was withdrawn in the lost time")
	assert.Zero(t, w.reapplyFrom(lost), "changes in a second pass")
}
