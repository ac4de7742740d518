package console

import (
	"slices"

	"gatehouse/appliance/kyc/policy/ruleset"
	"gatehouse/appliance/kyc/review/wording"
	"gatehouse/engine/chip"
	"gatehouse/store/command"
	"gatehouse/store/state"
	"gatehouse/ui"
)

// maxPairs is the number of face pairs that the style sheet can switch between.
const maxPairs = 3

func (d *resultDetail) chipFacts() (all []ui.ChipFact) {
	for _, f := range wording.Chip(d.Chip) {
		all = append(all, ui.ChipFact(f))
	}
	return all
}

// hasChipPortrait reports whether the session has a signed portrait. No other is shown, lest it pass as proven.
func (d *resultDetail) hasChipPortrait(s *command.Session) bool {
	return d.Chip != nil && d.Chip.Status == chip.Authentic && hasEvidence(s, state.SlotChip)
}

// withChipPortrait returns a session's pictures followed by the chip's portrait, if it has one.
func (d *resultDetail) withChipPortrait(all []ui.Picture, s *command.Session, purpose string) []ui.Picture {
	if !d.hasChipPortrait(s) {
		return all
	}
	return append(all, ui.Picture{Number: len(all) + 1, Name: "Chip portrait", Path: picturePath(s.Id, state.SlotChip, purpose)})
}

// withChip returns the applicant's own pair with the portrait that the match has used, and then the printed
// portrait beside the chip's. That pair comes first if the two differ, because a good match would distract from it.
func (f *facesOf) withChip(own ui.FacePair, seen *resultDetail) []ui.FacePair {
	if !seen.hasChipPortrait(f.Session.Session) {
		return []ui.FacePair{own}
	}
	printed := own.Faces[0]
	signed := ui.Face{Path: picturePath(f.Id, state.SlotChip, f.purpose), Alt: "Chip portrait: " + f.role, Role: "Chip", Name: "Signed by the issuer"}
	if seen.Chip.Matched {
		own.Faces = slices.Concat([]ui.Face{signed}, own.Faces[1:])
	}
	both := ui.FacePair{Name: "Chip and print", Faces: []ui.Face{signed, printed}}
	if hasFailed(f.Decision, ruleset.ChipPortrait) {
		return []ui.FacePair{both, own}
	}
	return []ui.FacePair{own, both}
}
