package state_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"google.golang.org/protobuf/proto"

	"gatehouse/store/command"
	"gatehouse/store/state"
)

// retaking returns a world in which ses_1 has two pictures and allows retakes.
func retaking(t *testing.T, version uint32) *world {
	w := foundedAt(t, version)
	c := w.create("ses_1", "sub_ses_1", "")
	p := &command.CreateSession{}
	must(t, proto.Unmarshal(c.Payload, p))
	p.Session.Retakes = true
	w.ok(w.with(c, p, "ses_1", "sub_ses_1"))
	w.ok(w.evidence("ses_1", "document_front", 1))
	w.ok(w.evidence("ses_1", "selfie", 1))
	return w
}

// refused returns the command for evidence that was refused on upload.
func (w *world) refused(slot string, n int, why string) *command.Command {
	c := w.evidence("ses_1", slot, n)
	p := &command.AddEvidence{}
	must(w.t, proto.Unmarshal(c.Payload, p))
	p.Evidence.Refused = why
	return w.with(c, p, "ses_1", "sub_ses_1")
}

func (w *world) again(attempt uint32, slots map[string]string) *command.Command {
	return w.with(w.command(command.Type_RETURN, "ten_a", nil),
		&command.Return{Session: "ses_1", Attempt: attempt, Slot: "selfie", Reason: "first", Retakes: slots}, "ses_1", "sub_ses_1")
}

func (w *world) refusedWith(c *command.Command, why state.Refusal) {
	w.t.Helper()
	if a := w.do(c); a.Refusal != string(why) {
		w.t.Errorf("%s: answer %v, want %s", c.Type, a, why)
	}
}

// Several pictures are asked for at once, and the good ones are kept.
func TestRetakes(t *testing.T) {
	w := retaking(t, 4)
	w.ok(w.evidence("ses_1", "document_back", 1))
	w.ok(w.submit("ses_1"))
	w.now += int64(time.Hour)
	w.refusedWith(w.again(1, map[string]string{"selfie": "a", "liveness_frame_1": "b"}), state.EvidenceMissing)
	w.ok(w.again(1, map[string]string{"selfie": "selfie.no_face", "document_front": "document.blurred"}))
	s := w.session("ses_1")
	require.Equal(t, state.Collecting, s.State, "State")
	require.Equal(t, "first", s.Failure, "Failure")
	require.Equal(t, w.now+int64(ttl), s.ExpiresNs, "ExpiresNs")
	require.Equal(t, "document.blurred", s.Evidence[0].Refused, "Evidence[0].Refused")
	require.Equal(t, "selfie.no_face", s.Evidence[1].Refused, "Evidence[1].Refused")
	require.Empty(t, s.Evidence[2].Refused, "Evidence[2].Refused")
	w.refusedWith(w.submit("ses_1"), state.EvidenceMissing)
	w.ok(w.evidence("ses_1", "selfie", 2))
	w.refusedWith(w.submit("ses_1"), state.EvidenceMissing) // one of two
	w.ok(w.evidence("ses_1", "document_front", 2))
	s = w.session("ses_1")
	assert.Empty(t, s.Failure, "Failure")
	assert.EqualValues(t, 1, s.Evidence[2].Tries, "Evidence[2].Tries")
	w.ok(w.submit("ses_1"))
	w.refusedWith(w.again(1, map[string]string{"selfie": "late"}), state.StaleAttempt)
	w.ok(w.complete("ses_1", 2, state.Approved))
	w.refusedWith(w.evidence("ses_1", "selfie", 3), state.SessionClosed)
	w.clean()
}

// Repeating a refused upload gets the same result, and the last refused picture is kept for review.
func TestRefusedOnArrival(t *testing.T) {
	w := retaking(t, 4)
	first := w.ok(w.refused("selfie", 2, "selfie.no_face"))
	if a := w.ok(w.refused("selfie", 2, "selfie.no_face")); a.Id != first.Id {
		t.Errorf("answer %v, want %s", a, first.Id)
	}
	e := w.session("ses_1").Evidence[1]
	assert.Equal(t, "selfie.no_face", e.Refused, "Refused")
	assert.EqualValues(t, 2, e.Tries, "Tries")
	w.refusedWith(w.submit("ses_1"), state.EvidenceMissing)
	w.ok(w.refused("selfie", 3, "selfie.no_face"))
	if e := w.session("ses_1").Evidence[1]; e.Refused != "" || e.Tries != 3 {
		t.Errorf("the last one: %v", e)
	}
	w.ok(w.submit("ses_1"))
	w.ok(w.complete("ses_1", 1, state.InReview))
	w.clean()
}

// A session created without retakes, or before they existed, has none.
func TestWithoutRetakes(t *testing.T) {
	old := founded(t)
	old.collected("ses_1")
	for name, w := range map[string]*world{"of an earlier client": old, "of an earlier version": retaking(t, 3)} {
		w.ok(w.refused("selfie", 2, "selfie.no_face"))
		e := w.session("ses_1").Evidence[1]
		assert.Empty(t, e.Refused, "%s: Refused", name)
		assert.False(t, e.OnArrival, "%s: OnArrival", name)
		w.ok(w.submit("ses_1"))
	}
}
