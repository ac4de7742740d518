package state_test

import (
	"fmt"
	"testing"

	"gatehouse/store/command"
	"gatehouse/store/state"
)

// challenge returns the command that gives a session this challenge, with a frame in each of the slots.
func (w *world) challenge(s *command.Session, next *command.Challenge, specimen string, slots ...string) *command.Command {
	p := &command.AdvanceChallenge{Session: s.Id, Challenge: next}
	for _, slot := range slots {
		name := fmt.Sprintf("%s_%s_r%d", s.Id, slot, next.Revision)
		p.Frames = append(p.Frames, &command.Evidence{Id: "evd_" + name, Slot: slot, Class: "image/jpeg", Blob: fmt.Sprintf("%x", hash(name)),
			Stored: 500, Size: 400, AddedNs: w.now, Specimen: specimen})
	}
	return w.with(w.command(command.Type_ADVANCE_CHALLENGE, "ten_a", nil), p, s.Id, s.Subject)
}

func (w *world) attend(s *command.Session) *command.Command {
	return w.with(w.command(command.Type_ATTEND, "ten_a", nil), &command.Attend{Session: s.Id}, s.Id, s.Subject)
}

func (g *generator) presenceMove() {
	s := g.pick(state.Created, state.Collecting)
	if g.oneIn(4) {
		g.stepAbout(s, g.attend(s))
		return
	}
	old, specimen := s.GetChallenge(), ""
	next := &command.Challenge{Revision: old.GetRevision() + oneOf[uint32](g, 1, 1, 1, 0), Draws: old.GetDraws() + oneOf[uint32](g, 0, 1),
		Failures: old.GetFailures() + oneOf[uint32](g, 0, 0, 1), Passed: g.oneIn(4), Tries: []byte("sealed"), Running: oneOf(g, nil, []byte("sealed"))}
	if g.kind == state.SpecimenTenant {
		specimen = "approved"
	}
	g.stepAbout(s, g.challenge(s, next, specimen, oneOf(g, nil, []string{"liveness_frame_1", "liveness_frame_2"}, []string{"liveness_frame_3"})...))
}

func TestOnlyTheChallengeWritesItsFrames(t *testing.T) {
	w := retaking(t, 5)
	upload := w.evidence("ses_1", "liveness_frame_1", 1)
	forged := decoded[command.AddEvidence](t, upload)
	forged.Evidence.Challenged = true
	w.ok(w.with(upload, forged, "ses_1", "sub_ses_1"))
	s := w.session("ses_1")
	if state.EvidenceIn(s, state.SlotChallengeFace).Challenged {
		t.Error("an upload passes for a frame of the challenge")
	}
	running := &command.Challenge{Revision: 1, Draws: 1, Running: []byte("sealed")}
	if a := w.ok(w.challenge(s, running, "", state.SlotChallengeFace)); len(a.Blobs) != 1 {
		t.Errorf("released %v", a.Blobs)
	}
	w.refusedWith(w.challenge(s, running, ""), state.StaleAttempt)
	w.refusedWith(w.challenge(s, &command.Challenge{Revision: 2}, ""), state.Malformed)
	w.refusedWith(w.challenge(s, &command.Challenge{Revision: 2, Draws: state.MaxChallengeDraws + 1}, ""), state.TriesUsedUp)
	w.refusedWith(w.challenge(s, &command.Challenge{Revision: 2, Draws: 1}, "", state.SlotSelfie), state.Malformed)
	w.refusedWith(w.evidence("ses_1", "liveness_frame_1", 2), state.TriesUsedUp)
	w.ok(w.submit("ses_1"))
	if c := w.session("ses_1").Challenge; c.Running != nil {
		t.Errorf("the observations outlive the submission: %v", c)
	}
	w.refusedWith(w.challenge(s, &command.Challenge{Revision: 3, Draws: 1, Passed: true}, ""), state.SessionClosed)
	w.refusedWith(w.attend(s), state.SessionClosed)
}

func TestTryThatWasAnAttackKeepsAFrame(t *testing.T) {
	w := retaking(t, 8)
	s := w.session("ses_1")
	failed := w.challenge(s, &command.Challenge{Revision: 1, Draws: 1, Failures: 1}, "", state.SlotChallengeFace, "liveness_frame_2")
	p := decoded[command.AdvanceChallenge](t, failed)
	p.IsAttack = true
	w.ok(w.with(failed, p, s.Id, s.Subject))

	if a := w.ok(w.challenge(s, &command.Challenge{Revision: 2, Draws: 2, Failures: 1}, "", state.SlotChallengeFace)); len(a.Blobs) != 1 {
		t.Errorf("the next try released %v, want one of the two frames", a.Blobs)
	}
	if !state.MayHoldFinding(w.session("ses_1")) {
		t.Error("the session may end unexamined, want it to wait for its examination")
	}
}
