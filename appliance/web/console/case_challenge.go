package console

import (
	"fmt"
	"slices"

	"gatehouse/appliance/kyc/measurement"
	"gatehouse/appliance/kyc/review/wording"
	"gatehouse/store/command"
	"gatehouse/store/state"
	"gatehouse/ui"
)

// challengeView returns the tries at the challenge, or nil if there was none.
func (d *resultDetail) challengeView() *ui.Challenge {
	if len(d.Challenge) == 0 {
		return nil
	}
	var c ui.Challenge
	var all []ui.ChallengeTry
	for i, t := range slices.Backward(d.Challenge) {
		one := ui.ChallengeTry{Number: i + 1, Started: t.StartedAt, Findings: wording.ChallengeFindings(t), Steps: wording.ChallengeSteps(t),
			NoFlash: t.NoFlash}
		switch t.Result {
		case measurement.TryPassed:
			one.Result = ui.Badge{Text: "Passed", Tone: "good", Icon: "pass"}
		case measurement.TryFailed:
			one.Result = ui.Badge{Text: "Failed", Tone: "warn", Icon: "warning"}
		default:
			one.Result = ui.Badge{Text: "Interrupted, not judged", Icon: "clock"}
			c.Interrupted++
		}
		all = append(all, one)
	}
	c.Last, c.Earlier, c.Judged = all[0], all[1:], len(all)-c.Interrupted
	return &c
}

// missingPresence says why a session's capture link has not led to a passed challenge, or returns "" if there is nothing to explain.
func missingPresence(s *command.Session) string {
	c := s.Challenge
	switch {
	case s.Ticket == nil || !state.TakesSelfie(s) || c.GetPassed():
		return ""
	case c.GetFailures() > 0:
		return "The customer used a capture link, and did not pass the video challenge."
	case c.GetDraws() > 0:
		return "The customer used a capture link. The video challenge was started, but no try counted."
	case s.Ticket.Holder == "":
		return "A capture link was issued but not used, so there was no video challenge."
	}
	return "The customer used a capture link, but the video challenge was skipped, as happens without a working camera or when staff take over."
}

// captionFrames names the frames that the server kept from the challenge, so that an uploaded frame cannot pass for one.
func (d *resultDetail) captionFrames(all []ui.Picture, s *command.Session, purpose string) {
	try := "Challenge"
	for i, t := range d.Challenge { // the frames are of the last try that got any
		if len(t.Steps) > 0 {
			try = fmt.Sprintf("Try %d", i+1)
		}
	}
	for n, slot := range state.SlotsOfKind(state.FrameSlot) {
		i := slices.IndexFunc(all, func(p ui.Picture) bool { return p.Path == picturePath(s.Id, slot, purpose) })
		if i < 0 || !state.EvidenceIn(s, slot).GetChallenged() {
			continue
		}
		all[i].Name, all[i].Note = fmt.Sprintf("%s, step %d", try, n), wording.ChallengeFrame(d.Challenge, n)
		if n == 0 {
			all[i].Name = try + ", start"
		}
	}
}
