package state_test

import (
	"fmt"
	"testing"

	"gatehouse/store/command"
	"gatehouse/store/state"
)

func (w *world) createKind(kind, session, reference string) *command.Command {
	c := w.create(session, "sub_"+session, reference)
	p := decoded[command.CreateSession](w.t, c)
	p.Session.Kind = kind
	return w.with(c, p, session, p.Subject.Id)
}

func (w *world) cancel(session string) *command.Command {
	return w.with(w.command(command.Type_CANCEL_SESSION, "ten_a", nil), &command.CancelSession{Session: session}, session, "sub_"+session)
}

func (w *world) unlock(subject string) *command.Command {
	return w.command(command.Type_UNLOCK_SUBJECT, "ten_a", &command.UnlockSubject{Subject: subject})
}

// filled creates a session of a kind with the pictures that it needs.
func (w *world) filled(kind, session, reference string) {
	w.t.Helper()
	w.ok(w.createKind(kind, session, reference))
	for _, slot := range state.RequiredSlots(kind) {
		w.ok(w.evidence(session, slot, 1))
	}
}

// completeWithoutFace completes a session that enrols nothing.
func (w *world) completeWithoutFace(session, outcome string) *command.Command {
	c := w.complete(session, 1, outcome)
	p := decoded[command.Complete](w.t, c)
	p.Template = nil
	return w.with(c, p, session, "sub_"+session)
}

func (w *world) wantRefusal(c *command.Command, want state.Refusal) {
	w.t.Helper()
	if got := w.do(c).Refusal; got != string(want) {
		w.t.Fatalf("%v: got refusal %q, want %q", c.Type, got, want)
	}
}

func (g *generator) kindMove() {
	switch g.r.IntN(5) {
	case 0:
		s := g.pick(state.Created, state.Collecting)
		g.stepAbout(s, g.cancel(s.Id))
	case 1:
		g.step(g.unlock(g.pick(state.Approved).Subject))
	default:
		id := g.name("ses")
		c := g.createKind(oneOf(g, state.KindReauthentication, state.KindReauthentication, state.KindDocument), id, oneOf(g, "regular 1", "regular 2"))
		p := decoded[command.CreateSession](g.t, c)
		p.Subject.Key = wrapped(g.shardEpoch(p.Subject.Id))
		if !g.supportsKinds() || !g.done(g.with(c, p, id, p.Subject.Id)) {
			return
		}
		g.sessions = append(g.sessions, id)
		for range 3 {
			if s := g.find(id); s != nil {
				g.proceed(s)
			}
		}
	}
}

func (w *world) supportsKinds() (does bool) {
	w.view(func(v *state.View) { does = v.Version() >= uint64(command.MinVersion(command.Type_CANCEL_SESSION)) })
	return does
}

// withCustomer returns a world in which the reference "anna" has the approved verification ses_1.
func withCustomer(t *testing.T) *world { return withCustomerAt(t, command.Version) }

func withCustomerAt(t *testing.T, version uint32) *world {
	w := foundedAt(t, version)
	w.filled(state.KindIdentity, "ses_1", "anna")
	w.ok(w.submit("ses_1"))
	w.ok(w.complete("ses_1", 1, state.Approved))
	return w
}

func TestReauthenticationNeedsAnApprovedIdentity(t *testing.T) {
	w := withCustomer(t)
	w.wantRefusal(w.createKind(state.KindReauthentication, "ses_2", "nobody"), state.NoFaceOnFile)
	for i, outcome := range []string{state.Rejected, state.InReview} {
		for _, who := range []string{"anna", "ben"} {
			id := fmt.Sprintf("ses_3_%s_%d", who, i)
			w.filled(state.KindIdentity, id, who)
			w.ok(w.submit(id))
			w.ok(w.complete(id, 1, outcome))
		}
	}
	w.filled(state.KindDocument, "ses_4", "ben")
	w.wantRefusal(w.evidence("ses_4", state.SlotSelfie, 1), state.Malformed)
	w.ok(w.submit("ses_4"))
	w.wantRefusal(w.complete("ses_4", 1, state.Approved), state.Malformed) // it would enrol a face
	w.ok(w.completeWithoutFace("ses_4", state.Approved))
	w.wantRefusal(w.createKind(state.KindReauthentication, "ses_5", "ben"), state.NoFaceOnFile)

	for _, id := range []string{"ses_6", "ses_7"} {
		w.filled(state.KindReauthentication, id, "anna")
		w.wantRefusal(w.evidence(id, state.SlotFront, 1), state.Malformed)
		w.ok(w.submit(id))
		w.wantRefusal(w.complete(id, 1, state.Approved), state.Malformed)
		w.ok(w.completeWithoutFace(id, state.Approved))
		if got := w.session(id).FaceSession; got != "ses_1" {
			t.Errorf("%s was compared with %s", id, got)
		}
	}
}

func TestReauthenticationAfterARevokedApproval(t *testing.T) {
	w := foundedAt(t, command.Version)
	w.filled(state.KindIdentity, "ses_1", "anna")
	w.ok(w.submit("ses_1"))
	w.ok(w.complete("ses_1", 1, state.InReview))
	w.ok(w.settle("ses_1", state.Approved))
	w.filled(state.KindReauthentication, "ses_2", "anna")
	w.filled(state.KindReauthentication, "ses_3", "anna")
	w.ok(w.submit("ses_2"))
	w.ok(w.reopenCase("ses_1", "cli_admin"))
	w.wantRefusal(w.submit("ses_3"), state.NoFaceOnFile)
	w.wantRefusal(w.completeWithoutFace("ses_2", state.Approved), state.NoFaceOnFile)
	w.ok(w.completeWithoutFace("ses_2", state.InReview))
	w.wantRefusal(w.settle("ses_2", state.Approved), state.NoFaceOnFile)
}

func TestReauthenticationAttempts(t *testing.T) {
	w, n := withCustomer(t), 0
	open := func() string {
		n++
		id := fmt.Sprintf("ses_r%02d", n)
		w.filled(state.KindReauthentication, id, "anna")
		return id
	}
	useUp := func() (last string) { // none is decided, as with parallel sessions
		t.Helper()
		for range state.DefaultMaxReauthentications {
			last = open()
			w.ok(w.submit(last))
		}
		w.wantRefusal(w.submit(open()), state.TooManyAttempts)
		return last
	}
	w.ok(w.fail(useUp(), 1))
	last := open()
	w.ok(w.submit(last)) // the failure has given its attempt back
	outage := w.completeWithoutFace(last, state.InReview)
	p := decoded[command.Complete](t, outage)
	p.Reasons = []string{state.ReasonNoConnector}
	w.ok(w.with(outage, p, last, "sub_"+last))
	last = open()
	w.ok(w.submit(last)) // and so has the connector's outage
	w.ok(w.completeWithoutFace(last, state.Rejected))
	w.filled(state.KindDocument, "ses_d", "anna")
	w.ok(w.submit("ses_d"))
	w.ok(w.completeWithoutFace("ses_d", state.Approved))
	w.wantRefusal(w.submit(open()), state.TooManyAttempts)

	w.ok(w.unlock("sub_ses_1"))
	w.ok(w.completeWithoutFace(useUp(), state.Approved))
	useUp()
	w.filled(state.KindIdentity, "ses_s", "anna")
	w.ok(w.submit("ses_s"))
	w.ok(w.complete("ses_s", 1, state.Approved))
	if got := w.session(useUp()).FaceSession; got != "ses_s" {
		t.Errorf("compared with %s, not with the newest verification", got)
	}
}

// Failed attempts neither move the start of the retention periods nor, by their number, hide the session that does.
func TestReauthenticationAndRetention(t *testing.T) {
	w := withCustomerAt(t, 8) // the last version in which a customer's periods run without a reported end
	w.now += day
	w.filled(state.KindReauthentication, "ses_2", "anna")
	w.ok(w.submit("ses_2"))
	w.ok(w.completeWithoutFace("ses_2", state.Approved))
	w.now += day
	for i := range 70 {
		id := fmt.Sprintf("ses_3_%02d", i)
		w.ok(w.createKind(state.KindReauthentication, id, "anna"))
		w.ok(w.cancel(id))
	}
	want := w.session("ses_2").FinishedNs
	w.view(func(v *state.View) {
		if got, err := v.RetentionStart("ten_a", "sub_ses_1"); err != nil || got != want {
			t.Errorf("the periods start at %d, want %d: %v", got, want, err)
		}
	})
}

func TestCancel(t *testing.T) {
	w := withCustomer(t)
	w.filled(state.KindIdentity, "ses_2", "")
	w.ok(w.cancel("ses_2"))
	logged := w.size("ten_a")
	w.ok(w.cancel("ses_2"))
	if s := w.session("ses_2"); s.State != state.Expired || state.ShownState(s) != state.Cancelled || w.size("ten_a") != logged {
		t.Errorf("got %v, and %d more events", s, w.size("ten_a")-logged)
	}
	w.wantRefusal(w.submit("ses_2"), state.SessionExpired)

	w.wantRefusal(w.cancel("ses_1"), state.SessionClosed)
	w.filled(state.KindIdentity, "ses_3", "")
	w.ok(w.submit("ses_3"))
	w.wantRefusal(w.cancel("ses_3"), state.SessionClosed)
	w.ok(w.complete("ses_3", 1, state.InReview))
	w.wantRefusal(w.cancel("ses_3"), state.SessionClosed)
	w.ok(w.claim("ses_3", "cli_admin"))
	w.ok(w.retakeCase("ses_3", "cli_admin", state.SlotSelfie))
	w.wantRefusal(w.cancel("ses_3"), state.SessionClosed) // it collects again, but its case is waiting

	w.ok(w.tick(w.now + 2*day))
	if s := w.session("ses_2"); len(s.Evidence) > 0 {
		t.Errorf("the pictures are kept: %v", s.Evidence)
	}
}
