package console

import (
	"cmp"
	"fmt"

	"gatehouse/appliance/kyc/policy/ruleset"
	"gatehouse/appliance/kyc/verification/records"
	"gatehouse/appliance/kyc/verification/session"
	"gatehouse/store/state"
	"gatehouse/ui"
)

// facesOf is a session whose face crops are shown beside others.
type facesOf struct {
	*session.Session
	who                 records.Identity
	purpose, role, link string
}

// face returns one of the session's two crops, and whether it exists.
func (f *facesOf) face(view string) (ui.Face, bool) {
	slot, what := state.SlotSelfie, "Selfie"
	if view == portraitView {
		slot, what = state.SlotFront, "Document portrait"
	}
	out := ui.Face{Path: picturePath(f.Id, view, f.purpose), Alt: what + ": " + f.role, Role: f.role, Name: cmp.Or(f.who.Name, "Name not read"), Link: f.link}
	if f.who.Birth != "" {
		out.Lines = append(out.Lines, "Born "+f.who.Birth+" · "+cmp.Or(f.who.Number, "no number"))
	}
	out.Lines = append(out.Lines, what+" of "+timeFromNs(f.SubmittedNs).UTC().Format("2 Jan 2006"))
	return out, hasEvidence(f.Session.Session, slot) && f.Outcome != ""
}

// ownPair returns the document's portrait beside the selfie, or nil if one is missing.
func (f *facesOf) ownPair() *ui.FacePair {
	portrait, hasPortrait := f.face(portraitView)
	selfie, hasSelfie := f.face(faceView)
	if !hasPortrait || !hasSelfie {
		return nil
	}
	portrait.Role, selfie.Role, selfie.Name = "Document", "Selfie", "Applicant"
	selfie.Lines, portrait.Lines = selfie.Lines[len(selfie.Lines)-1:], portrait.Lines[:len(portrait.Lines)-1]
	return &ui.FacePair{Name: "Applicant", Faces: []ui.Face{portrait, selfie}, Scale: f.matchScale()}
}

// matchScale returns the result of the session's face match, or nil if there is none.
func (f *facesOf) matchScale() *ui.Scale { return f.scaleOf(ruleset.Match) }

// scaleOf returns the result of a comparison that should match, or nil if the session has none.
func (f *facesOf) scaleOf(signal string) (scale *ui.Scale) {
	if f.Decision == nil {
		return nil
	}
	for _, s := range f.Decision.Signals {
		if s.Name == signal && s.Value != nil && s.Threshold != nil {
			verdict := ui.Badge{Text: "Match", Tone: "good"}
			if *s.Value < *s.Threshold {
				verdict = ui.Badge{Text: "Too low", Tone: "warn"}
			}
			scale = similarityScale(*s.Value, *s.Threshold, verdict)
			scale.Passes = true
		}
	}
	return scale
}

// pairsWith returns the two persons' selfies, which the search has compared, and their portraits.
func (f *facesOf) pairsWith(other *facesOf, selfies *ui.Scale) (all []ui.FacePair) {
	add := func(name, view string, scale *ui.Scale) {
		a, hasA := f.face(view)
		if b, hasB := other.face(view); hasA && hasB {
			all = append(all, ui.FacePair{Name: name, Faces: []ui.Face{a, b}, Scale: scale})
		}
	}
	add("Selfies", faceView, selfies)
	add("Portraits", portraitView, nil)
	return all
}

func similarityScale(value, threshold float64, verdict ui.Badge) *ui.Scale {
	return &ui.Scale{Value: fmt.Sprintf("%.2f", value), Threshold: fmt.Sprintf("%.2f", threshold), At: toPercent(value),
		From: toPercent(threshold), Verdict: verdict}
}
