package state_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/store/command"
	"gatehouse/store/state"
)

// repeated returns the command that records rescreening progress for the list un.
func (w *world) repeated(p *command.RepeatScreening) *command.Command {
	p.List, p.Reason, p.Triage = "un", "screening.hit", &command.Triage{Priority: 1, WithinNs: int64(time.Hour), Desk: state.QueueCompliance}
	return w.command(command.Type_REPEAT_SCREENING, "ten_a", p)
}

func (w *world) repeat() *command.Repeat { return w.list("un").Repeat }

func raised(session, sum string) []*command.Raised {
	return []*command.Raised{{Session: session, Entry: "7", Sum: hash(sum), Sealed: []byte("hit")}}
}

// A customer whom a new version matches waits for compliance, until the entry is removed.
func TestScreenedAgain(t *testing.T) {
	w := foundedAt(t, 4)
	w.collected("ses_1")
	w.ok(w.submit("ses_1"))
	done := w.complete("ses_1", w.session("ses_1").Attempt, state.Approved)
	p := decoded[command.Complete](t, done)
	p.Identity = []byte("sealed")
	w.ok(w.with(done, p, p.Session, "sub_ses_1"))
	w.ok(w.imported("un", "lst_1", "", 100, "monday"))
	w.ok(w.activated("un", "lst_1"))
	r := w.repeat()
	require.Equal(t, "lst_1", r.Version, "Version")
	require.Empty(t, r.Against, "Against")
	require.Zero(t, r.FinishedNs, "FinishedNs")
	w.refusedWith(w.repeated(&command.RepeatScreening{Version: "lst_0", After: "ses_1"}), state.ListChanged)
	w.ok(w.repeated(&command.RepeatScreening{Version: "lst_1", After: "ses_1", Compared: 1, Raised: raised("ses_1", "a")}))
	w.refusedWith(w.repeated(&command.RepeatScreening{Version: "lst_1", After: "ses_0"}), state.ListChanged) // another node was faster
	s, c := w.session("ses_1"), w.caseOf("ses_1")
	assert.Equal(t, state.InReview, s.State, "State")
	assert.Equal(t, state.QueueCompliance, c.Desk, "Desk")
	assert.Contains(t, c.Reasons, "screening.hit")
	w.ok(w.repeated(&command.RepeatScreening{Version: "lst_1", After: "ses_1", Finished: true, Raised: raised("ses_1", "a")})) // known
	r = w.repeat()
	assert.EqualValues(t, 1, r.Raised, "Raised")
	assert.EqualValues(t, 1, r.Compared, "Compared")
	assert.NotZero(t, r.FinishedNs, "FinishedNs")
	w.sound()

	w.ok(w.imported("un", "lst_2", "lst_1", 99, "tuesday"))
	w.ok(w.activated("un", "lst_2"))
	assert.Equal(t, "lst_1", w.repeat().Against, "Against")
	w.ok(w.repeated(&command.RepeatScreening{Version: "lst_2", Withdrawn: raised("ses_1", "a")}))
	s, r = w.session("ses_1"), w.repeat()
	assert.Equal(t, state.Approved, s.State, "State")
	assert.EqualValues(t, 1, r.Withdrawn, "Withdrawn")
	assert.Empty(t, w.queue(state.QueueCompliance), "queue")
	w.sound()

	// An erased subject leaves nothing behind.
	w.ok(w.repeated(&command.RepeatScreening{Version: "lst_2", After: "ses_1", Raised: raised("ses_1", "b")}))
	w.ok(w.erase("sub_ses_1"))
	w.sound()
	w.view(func(v *state.View) {
		all, err := v.AllRaisedHits("ten_a", nil, 10)
		require.NoError(t, err)
		assert.Empty(t, all, "AllRaisedHits")
	})
	w.ok(w.repeated(&command.RepeatScreening{Version: "lst_2", After: "ses_1", Finished: true, Raised: raised("ses_1", "b")}))
	assert.EqualValues(t, 1, w.repeat().Raised, "Raised")
	w.sound()
}

// A hit on a session that is already in review adds a reason.
func TestScreenedAgainInReview(t *testing.T) {
	w := foundedAt(t, 4)
	w.inReview("ses_1", nil)
	w.ok(w.imported("un", "lst_1", "", 100, "monday"))
	w.ok(w.activated("un", "lst_1"))
	w.ok(w.repeated(&command.RepeatScreening{Version: "lst_1", After: "ses_1", Raised: raised("ses_1", "a")}))
	c := w.caseOf("ses_1")
	assert.Equal(t, state.QueueCompliance, c.Desk, "Desk")
	assert.Contains(t, c.Reasons, "screening.hit")
	assert.GreaterOrEqual(t, len(c.Reasons), 2, "length of Reasons")
	w.ok(w.repeated(&command.RepeatScreening{Version: "lst_1", After: "ses_1", Withdrawn: raised("ses_1", "a")}))
	assert.Equal(t, state.InReview, w.session("ses_1").State, "State")
	w.sound()
}

// A case that could wait a day comes first once a list names its customer.
func TestLaterHitIsUrgent(t *testing.T) {
	w := foundedAt(t, 4)
	w.inReview("ses_1", &command.Triage{Priority: 2, Desk: state.QueueCompliance})
	w.inReview("ses_2", nil)
	due := w.caseOf("ses_2").DueNs
	w.ok(w.imported("un", "lst_1", "", 100, "monday"))
	w.ok(w.activated("un", "lst_1"))
	w.ok(w.repeated(&command.RepeatScreening{Version: "lst_1", Raised: raised("ses_2", "a")}))
	if order, sooner := w.queue(state.QueueCompliance), time.Duration(due-w.caseOf("ses_2").DueNs); order != "ses_2 ses_1" || sooner < 22*time.Hour {
		t.Errorf("the queue is %s, and the case due %v sooner", order, sooner)
	}
	w.sound()
}

// A reviewer who approved a customer earlier may decide on a hit. A manually reopened case is not approved
// when an entry is removed.
func TestScreenedAgainAfterPeopleDecided(t *testing.T) {
	w := foundedAt(t, 4)
	w.inReview("ses_1", nil)
	decide := func(outcome string) {
		t.Helper()
		w.ok(w.claim("ses_1", "cli_anna"))
		w.ok(w.vote("ses_1", "cli_anna", outcome))
	}
	is := func(want string) {
		t.Helper()
		if s := w.session("ses_1"); s.State != want {
			t.Fatalf("%v, want %s", s, want)
		}
		w.sound()
	}
	decide(state.Approved)
	w.ok(w.imported("un", "lst_1", "", 100, "monday"))
	w.ok(w.activated("un", "lst_1"))
	raise := func() { w.ok(w.repeated(&command.RepeatScreening{Version: "lst_1", Raised: raised("ses_1", "a")})) }
	withdraw := func() { w.ok(w.repeated(&command.RepeatScreening{Version: "lst_1", Withdrawn: raised("ses_1", "a")})) }
	raise()
	withdraw()
	is(state.Approved)

	raise()
	decide(state.Rejected)
	is(state.Rejected)
	w.ok(w.reopenCase("ses_1", "cli_anna"))
	withdraw()
	is(state.InReview)
}

// Rescreening and a verification can find the same entry for one session, in either order. Removing the entry withdraws
// only the alert of the rescreening, so the customer cannot escape the other one by coming back.
func TestWithdrawalKeepsTheVerificationsAlert(t *testing.T) {
	for _, version := range []uint32{5, 6} {
		for _, verifiedFirst := range []bool{true, false} {
			w := tenantAt(t, version, "")
			var entries []string
			if verifiedFirst {
				entries = []string{"7"}
			}
			w.ok(w.verified("ses_1", "sub_1", state.InReview, entries...))
			w.ok(w.imported("un", "lst_1", "", 100, "monday"))
			w.ok(w.activated("un", "lst_1"))
			w.ok(w.repeated(&command.RepeatScreening{Version: "lst_1", Raised: raised("ses_1", "a")}))
			w.ok(w.claim("ses_1", "anna"))
			if !verifiedFirst {
				w.ok(w.with(w.about(command.Type_ENTER_IDENTITY, "ses_1", "anna"), &command.EnterIdentity{Session: "ses_1",
					Typed: []byte("typed"), Identity: []byte("sealed"), Alerts: hitsOf("", "7"),
					Screened: &command.Screened{Versions: []string{"lst_1"}}}, "ses_1", ""))
			}
			w.ok(w.repeated(&command.RepeatScreening{Version: "lst_1", Withdrawn: raised("ses_1", "a")}))
			again := w.verified("ses_2", "sub_1", state.Approved)
			if version == 5 { // released behaviour, which a replayed log must keep
				w.ok(again)
				continue
			}
			w.refusedWith(again, state.ScreenAgain)
			w.ok(w.judgement("ses_1", "anna", false, "sanctions", "7"))
			w.ok(w.verified("ses_3", "sub_1", state.Approved))
			w.sound()
		}
	}
}
