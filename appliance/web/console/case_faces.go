package console

import (
	"cmp"
	"fmt"

	"gatehouse/appliance/kyc/records"
	"gatehouse/appliance/kyc/review/wording"
	"gatehouse/appliance/kyc/ruleset"
	"gatehouse/appliance/kyc/verification/session"
	"gatehouse/store/command"
	"gatehouse/store/state"
	"gatehouse/ui"
)

// facesOf is a session whose face crops are shown beside others.
type facesOf struct {
	*session.Session
	who                 records.Identity
	purpose, role, link string
	dayText             func(ns int64) string
}

// hasCrop reports whether a face can be cut from a session's pictures. view is faceView or portraitView.
func hasCrop(s *command.Session, view string) bool {
	switch {
	case s.Outcome == "" && !state.IsMonitoring(s):
		return false
	case view == faceView:
		return hasEvidence(s, state.SlotSelfie)
	}
	return hasEvidence(s, state.SlotFront) || state.IsMonitoring(s) && hasEvidence(s, state.SlotBack)
}

// bestCrop returns the view that shows a session's person best.
func bestCrop(s *command.Session) string {
	if hasCrop(s, faceView) {
		return faceView
	}
	return portraitView
}

// hasFaceToBlock reports whether a decided session or a monitoring record may have a face for the blocklist.
func hasFaceToBlock(s *command.Session) bool {
	if state.IsMonitoring(s) {
		return state.HasImportedFace(s) || (state.IsApplication(s) && state.ShowsPresenter(s, nil))
	}
	return hasEvidence(s, state.SlotSelfie) || s.DiscardSelfie
}

// face returns one of the session's two crops, and whether it exists.
func (f *facesOf) face(view string) (ui.Face, bool) {
	what := wording.SlotIn(f.Kind, state.SlotSelfie)
	if view == portraitView {
		what = "Document portrait"
	}
	out := ui.Face{Path: picturePath(f.Id, view, f.purpose), Alt: what + ": " + f.role, Role: f.role, Name: cmp.Or(f.who.Name, "Name not read"), Link: f.link}
	if f.who.Birth != "" {
		out.Lines = append(out.Lines, "Born "+ui.Day(f.who.Birth)+" · "+cmp.Or(f.who.Number, "no number"))
	}
	switch {
	case state.HasImportedPictures(f.Session.Session):
		what += ", imported on " + f.dayText(f.Imported.FaceNs)
	case state.IsMonitoring(f.Session.Session):
		what += " from an import that was undone or corrected"
	default:
		what += " of " + f.dayText(f.SubmittedNs)
	}
	out.Lines = append(out.Lines, what)
	return out, hasCrop(f.Session.Session, view)
}

// ownPair returns the document's portrait beside the selfie, or nil if one is missing.
func (f *facesOf) ownPair() *ui.FacePair {
	portrait, hasPortrait := f.face(portraitView)
	selfie, hasSelfie := f.face(faceView)
	if !hasPortrait || !hasSelfie {
		return nil
	}
	portrait.Role, selfie.Role, selfie.Name = "Document", wording.SlotIn(f.Kind, state.SlotSelfie), f.role
	selfie.Lines, portrait.Lines = selfie.Lines[len(selfie.Lines)-1:], portrait.Lines[:len(portrait.Lines)-1]
	return &ui.FacePair{Name: f.role, Faces: []ui.Face{portrait, selfie}, Scale: f.matchScale()}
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

// pairsWith returns the two persons' selfies, which the search has compared, and their portraits. An imported face is a
// photograph or a portrait.
func (f *facesOf) pairsWith(other *facesOf, selfies *ui.Scale) (all []ui.FacePair) {
	add := func(name, own, theirs string, scale *ui.Scale) {
		a, hasA := f.face(own)
		if b, hasB := other.face(theirs); hasA && hasB {
			all = append(all, ui.FacePair{Name: name, Faces: []ui.Face{a, b}, Scale: scale})
		}
	}
	name, own, theirs := "Selfies", faceView, faceView
	if state.IsMonitoring(f.Session.Session) || state.IsMonitoring(other.Session.Session) {
		name, own, theirs = "Faces", bestCrop(f.Session.Session), bestCrop(other.Session.Session)
	}
	add(name, own, theirs, selfies)
	if own == faceView || theirs == faceView {
		add("Portraits", portraitView, portraitView, nil)
	}
	return all
}

func similarityScale(value, threshold float64, verdict ui.Badge) *ui.Scale {
	return &ui.Scale{Value: fmt.Sprintf("%.2f", value), Threshold: fmt.Sprintf("%.2f", threshold), At: toPercent(value),
		From: toPercent(threshold), Verdict: verdict}
}
