package state_test

import (
	"slices"
	"testing"
	"time"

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
	if r := w.repeat(); r.Version != "lst_1" || r.Against != "" || r.FinishedNs != 0 {
		t.Fatalf("%v", r)
	}
	w.refusedWith(w.repeated(&command.RepeatScreening{Version: "lst_0", After: "ses_1"}), state.ListChanged)
	w.ok(w.repeated(&command.RepeatScreening{Version: "lst_1", After: "ses_1", Compared: 1, Raised: raised("ses_1", "a")}))
	w.refusedWith(w.repeated(&command.RepeatScreening{Version: "lst_1", After: "ses_0"}), state.ListChanged) // another node was faster
	if s, c := w.session("ses_1"), w.caseOf("ses_1"); s.State != state.InReview || c.Desk != state.QueueCompliance ||
		!slices.Contains(c.Reasons, "screening.hit") {
		t.Errorf("%v, %v", s, c)
	}
	w.ok(w.repeated(&command.RepeatScreening{Version: "lst_1", After: "ses_1", Finished: true, Raised: raised("ses_1", "a")})) // known
	if r := w.repeat(); r.Raised != 1 || r.Compared != 1 || r.FinishedNs == 0 {
		t.Errorf("%v", r)
	}
	w.sound()

	w.ok(w.imported("un", "lst_2", "lst_1", 99, "tuesday"))
	w.ok(w.activated("un", "lst_2"))
	if r := w.repeat(); r.Against != "lst_1" {
		t.Errorf("%v", r)
	}
	w.ok(w.repeated(&command.RepeatScreening{Version: "lst_2", Withdrawn: raised("ses_1", "a")}))
	if s, r := w.session("ses_1"), w.repeat(); s.State != state.Approved || r.Withdrawn != 1 || w.queue(state.QueueCompliance) != "" {
		t.Errorf("%v, %v", s, r)
	}
	w.sound()

	// An erased subject leaves nothing behind.
	w.ok(w.repeated(&command.RepeatScreening{Version: "lst_2", After: "ses_1", Raised: raised("ses_1", "b")}))
	w.ok(w.erase("sub_ses_1"))
	w.sound()
	w.view(func(v *state.View) {
		if all, err := v.AllRaisedHits("ten_a", nil, 10); err != nil || len(all) > 0 {
			t.Errorf("%v, %v", all, err)
		}
	})
	w.ok(w.repeated(&command.RepeatScreening{Version: "lst_2", After: "ses_1", Finished: true, Raised: raised("ses_1", "b")}))
	if r := w.repeat(); r.Raised != 1 {
		t.Errorf("%v", r)
	}
	w.sound()
}

// A hit on a session that is already in review adds a reason.
func TestScreenedAgainInReview(t *testing.T) {
	w := foundedAt(t, 4)
	w.inReview("ses_1", nil)
	w.ok(w.imported("un", "lst_1", "", 100, "monday"))
	w.ok(w.activated("un", "lst_1"))
	w.ok(w.repeated(&command.RepeatScreening{Version: "lst_1", After: "ses_1", Raised: raised("ses_1", "a")}))
	if c := w.caseOf("ses_1"); c.Desk != state.QueueCompliance || !slices.Contains(c.Reasons, "screening.hit") || len(c.Reasons) < 2 {
		t.Errorf("%v", c)
	}
	w.ok(w.repeated(&command.RepeatScreening{Version: "lst_1", After: "ses_1", Withdrawn: raised("ses_1", "a")}))
	if s := w.session("ses_1"); s.State != state.InReview {
		t.Errorf("%v", s)
	}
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
