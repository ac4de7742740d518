package console

import (
	"slices"

	"gatehouse/appliance/kyc/wording"
	"gatehouse/store/command"
	"gatehouse/store/state"
	"gatehouse/ui"
)

func (d *resultDetail) challengeFacts() (all []ui.ChipFact) {
	for _, f := range wording.Challenge(d.Challenge) {
		all = append(all, ui.ChipFact(f))
	}
	return all
}

// captionFrames names the frames that the server kept from the challenge, so that an uploaded frame cannot pass for one.
func (d *resultDetail) captionFrames(all []ui.Picture, s *command.Session, purpose string) {
	for n, slot := range state.SlotsOfKind(state.FrameSlot) {
		i := slices.IndexFunc(all, func(p ui.Picture) bool { return p.Path == picturePath(s.Id, slot, purpose) })
		if i >= 0 && state.EvidenceIn(s, slot).GetChallenged() {
			all[i].Name, all[i].Note = "Challenge", wording.ChallengeFrame(d.Challenge, n)
		}
	}
}
