package console

import (
	"slices"

	"gatehouse/appliance/kyc/policy/ruleset"
	"gatehouse/appliance/kyc/verification/session"
	"gatehouse/store/state"
	"gatehouse/ui"
)

// rectifiedSuffix turns the name of a slot into that of its rectified view.
const rectifiedSuffix = "-rectified"

// withRectified puts the rectified document in the place of each picture that has an outline, and the original at the
// end, so that the other pictures keep their keys. If the pictures may show several documents, the original keeps its
// place, because the reason lies outside the outline.
func (d *resultDetail) withRectified(all []ui.Picture, s *session.Session, purpose string) []ui.Picture {
	for _, slot := range []string{state.SlotFront, state.SlotBack} {
		i := slices.IndexFunc(all, func(p ui.Picture) bool { return p.Path == picturePath(s.Id, slot, purpose) })
		if i < 0 || d.Outlines[state.EvidenceIn(s.Session, slot).GetId()] == nil {
			continue
		}
		first, second := all[i], all[i]
		first.Note, first.Path, second.Note = "rectified", picturePath(s.Id, slot+rectifiedSuffix, purpose), "original"
		if hasFailed(s.Decision, ruleset.Single) {
			first, second = second, first
		}
		all[i], second.Number = first, len(all)+1
		all = append(all, second)
	}
	return all
}
