package measurement

import (
	"context"
	"errors"
	"slices"

	"gatehouse/appliance/kyc/ruleset"
	"gatehouse/engine"
	"gatehouse/engine/face"
	"gatehouse/engine/specimen"
	"gatehouse/store/state"
)

// Scope says what a verification checks. Its zero value is an identity verification.
type Scope struct {
	Kind string // of the session
	// OnFile holds the face that a re-authentication is compared with, by each model that has a template of it.
	OnFile []face.Template
	// Ambiguous means that two people on file have the bank's reference.
	Ambiguous bool
}

func (s Scope) hasDocument() bool { return state.NeedsDocument(s.Kind) }
func (s Scope) hasSelfie() bool   { return state.NeedsSelfie(s.Kind) }

// ErrNoFaceOnFile means that no model in use has a template of the face that a re-authentication needs.
var ErrNoFaceOnFile = errors.New("the face on file cannot be compared")

// samePicture is the similarity from which two templates are taken to come from one picture. Two photographs of a
// person stay well below it.
const samePicture = 0.99

// WithScope returns a copy of v for another kind of session.
func (v *Verifier) WithScope(s Scope) *Verifier {
	own := *v
	own.scope = s
	return &own
}

// parts returns the measurements that the kind of session has evidence for.
func (v *verification) parts() (all []func(context.Context, Evidence) error) {
	if v.v.scope.hasDocument() {
		all = append(all, v.measureDocument)
	}
	if v.v.scope.hasSelfie() {
		all = append(all, v.measureSelfie)
	}
	return all
}

// compareWithFile compares the selfie with the face on file. If the deciding model has no template of that, the remaining
// pack of a migration compares.
func (v *verification) compareWithFile() error {
	if v.selfie == nil {
		return nil
	}
	v.second.running.Wait()
	for _, by := range []struct {
		engine *engine.Engine
		selfie face.Template
	}{{v.v.engine, v.selfie.template}, {v.v.second, v.second.template}} {
		i := slices.IndexFunc(v.v.scope.OnFile, func(t face.Template) bool { return t.Model == by.selfie.Model })
		if i < 0 {
			continue
		}
		c, err := by.engine.Faces.Compare(v.v.scope.OnFile[i], by.selfie)
		v.comparison, v.copied, v.matcher = &c, &copyCheck{isCopy: c.Similarity >= samePicture}, by.engine
		return err
	}
	return ErrNoFaceOnFile
}

// limit removes from an assurance the part that the kind of session has not checked.
func (s Scope) limit(a *Assurance) {
	if !s.hasDocument() {
		a.Document = NotChecked
	}
	if !s.hasSelfie() {
		a.Presence = NotChecked
	}
}

// addGallerySignals adds the signals of the face search that the kind of session has.
func (s Scope) addGallerySignals(l *signalList, found *SearchResult, took float64) {
	if s.hasSelfie() {
		l.addSearch(found, took)
	}
	if !s.hasDocument() {
		l.signals = slices.DeleteFunc(l.signals, func(s engine.Signal) bool { return s.Name == ruleset.Unique || s.Name == ruleset.Attempts })
	}
	if !s.hasSelfie() {
		found = &SearchResult{Ambiguous: s.Ambiguous}
	}
	l.addReference(found)
}

// specimensInScope replaces the specimens whose outcome comes from the face match, if there is no selfie to match.
func (s Scope) specimensInScope(all []Specimen) []Specimen {
	if s.hasSelfie() {
		return all
	}
	all = slices.Clone(all)
	for i := range all {
		switch all[i].Name {
		case specimen.Rejected:
			all[i].Name = "document.expired"
		case specimen.Review, state.ReviewApproved, state.ReviewRejected:
			all[i].Name = "document.unconfirmed"
		}
	}
	return all
}

// dropPartOutOfScope removes the invented part that the kind of session lacks. The portrait stays, to stand in for the
// face on file.
func (r *simulation) dropPartOutOfScope() {
	if !r.v.scope.hasDocument() {
		r.document, r.overrides = nil, nil
	}
	if !r.v.scope.hasSelfie() {
		r.selfie, r.faces, r.liveness = nil, 0, nil
	}
}
