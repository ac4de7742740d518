package state_test

import (
	"cmp"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"gatehouse/store/command"
	"gatehouse/store/state"
)

func (w *world) expire(s *command.Session) *command.Command {
	return w.command(command.Type_EXPIRE_SESSION, "ten_a", &command.ExpireSession{Session: s.Id, Examined: s.Revision})
}

func byNode(c *command.Command) *command.Command {
	c.Actor = &command.Actor{Type: "node", Id: "nod_a", Authn: "none"}
	return c
}

// examinationMove ends a session as the leader does when its time is up.
func (g *generator) examinationMove() {
	s := g.pick(state.Created, state.Collecting)
	if !g.oneIn(4) {
		g.upload(s, state.SlotFront)
		s = cmp.Or(g.find(s.Id), s)
		g.advance(max(0, min(s.ExpiresNs-g.now, day)))
	}

	if g.oneIn(3) {
		g.stepAbout(s, byNode(g.with(g.submit(s.Id), &command.Submit{Session: s.Id, Node: "nod_a"}, s.Id, s.Subject)))
	} else {
		g.step(g.expire(s))
	}
}

func TestExpiryWaitsForTheExamination(t *testing.T) {
	for version, want := range map[uint32]string{7: state.Expired, 8: state.Collecting} {
		w := retaking(t, version)
		w.ok(w.tick(w.session("ses_1").ExpiresNs))
		assert.Equal(t, want, w.session("ses_1").State, "state at version %d", version)
	}
}

func TestOnlyANodeSubmitsAnOverdueSession(t *testing.T) {
	w := retaking(t, command.Version)
	w.ok(w.tick(w.session("ses_1").ExpiresNs))
	w.refusedWith(w.evidence("ses_1", state.SlotFront, 2), state.SessionExpired)
	w.refusedWith(w.submit("ses_1"), state.SessionExpired)
	w.ok(byNode(w.submit("ses_1")))
	w.refusedWith(w.expire(w.session("ses_1")), state.SessionClosed)
}

func TestSessionEndsOnlyAsItWasExamined(t *testing.T) {
	w := retaking(t, command.Version)
	examined := w.session("ses_1")
	w.refusedWith(w.expire(examined), state.SearchAgain)

	w.ok(w.evidence("ses_1", state.SlotFront, 2))
	w.ok(w.tick(examined.ExpiresNs))
	w.refusedWith(w.expire(examined), state.SearchAgain)
	w.refusedWith(w.with(w.cancel("ses_1"), &command.CancelSession{Session: "ses_1", Examined: examined.Revision}, "ses_1", "sub_ses_1"), state.SearchAgain)

	w.ok(w.expire(w.session("ses_1")))
	assert.Equal(t, state.Expired, state.ShownState(w.session("ses_1")), "state")
}

func TestUnexaminedSessionExpiresInTheEnd(t *testing.T) {
	w := retaking(t, command.Version)
	limit := w.session("ses_1").ExpiresNs + int64(state.MaxExaminationDelay)
	for w.now < limit-1 {
		w.ok(w.tick(min(w.now+int64(23*time.Hour), limit-1)))
	}
	assert.Equal(t, state.Collecting, w.session("ses_1").State, "state before the limit")

	w.ok(w.tick(limit))
	assert.Equal(t, state.Expired, w.session("ses_1").State, "state at the limit")
}
