package state_test

import (
	"slices"
	"testing"

	"google.golang.org/protobuf/proto"

	"gatehouse/store/command"
	"gatehouse/store/state"
)

// discarding returns a COMPLETE that asks to discard the frames, the selfie, or both.
func (w *world) discarding(c *command.Command, frames, selfie bool) *command.Command {
	w.t.Helper()
	p := &command.Complete{}
	must(w.t, proto.Unmarshal(c.Payload, p))
	p.DiscardFrames, p.DiscardSelfie = frames, selfie
	return w.with(c, p, p.Session, "sub_"+p.Session)
}

func TestPicturesAreDiscardedAfterTheDecision(t *testing.T) {
	w := foundedAt(t, 5)
	all := []string{"document_front", "selfie", "liveness_frame_1"}
	complete := func(id, outcome string, frames, selfie bool) {
		w.collected(id)
		w.ok(w.evidence(id, "liveness_frame_1", 1))
		w.ok(w.submit(id))
		w.ok(w.discarding(w.complete(id, 1, outcome), frames, selfie))
	}
	keeps := func(id string, want []string) {
		t.Helper()
		var got []string
		for _, e := range w.session(id).Evidence {
			got = append(got, e.Slot)
		}
		if !slices.Equal(got, want) {
			t.Errorf("%s keeps %q, want %q", id, got, want)
		}
	}
	complete("ses_kept", state.Approved, false, false)
	complete("ses_frames", state.Rejected, true, false)
	complete("ses_selfie", state.Approved, false, true)
	complete("ses_review", state.InReview, true, true)
	complete("ses_held", state.Approved, true, true)
	w.ok(w.hold("sub_ses_held", 0))

	if blobs := w.days(1); len(blobs) != 3 {
		t.Errorf("%d blobs were released, want 3", len(blobs))
	}
	keeps("ses_kept", all)
	keeps("ses_frames", all[:2])
	keeps("ses_selfie", all[:1])
	keeps("ses_review", all)
	keeps("ses_held", all)

	w.ok(w.lift("sub_ses_held"))
	w.ok(w.settle("ses_review", state.Rejected))
	w.days(1)
	keeps("ses_review", all[:1])
	keeps("ses_held", all[:1])
}
