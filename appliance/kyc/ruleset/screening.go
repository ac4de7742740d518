package ruleset

import (
	"slices"

	"gatehouse/engine"
)

// These are the reason codes of screening alerts. HitReason also covers a bank's own entries and alerts of an
// unknown category, as it did before there were categories.
const (
	HitReason          = "screening.hit"
	AdverseMediaReason = "screening.adverse_media"
	PEPReason          = "screening.pep"
)

// These end the text of an alert's reason.
const (
	adverseMediaWords = " (adverse media)"
	pepWords          = " (a politically exposed person)"
)

// IsCategorySignal reports whether a signal tells the category of an alert.
func IsCategorySignal(name string) bool { return slices.Contains(categorySignals(), name) }

// categorySignals returns the signals that fail if an alert has a category.
func categorySignals() []string { return []string{Sanctions, PEP, AdverseMedia, OwnList} }

// hitReason returns the reason code of the most serious alert, and the words that describe it if it is a mild one.
func (f signalSet) hitReason() (code, words string) {
	switch {
	case f[Sanctions].Status == engine.Failed, f[OwnList].Status == engine.Failed:
	case f[AdverseMedia].Status == engine.Failed:
		return AdverseMediaReason, adverseMediaWords
	case f[PEP].Status == engine.Failed:
		return PEPReason, pepWords
	}
	return HitReason, ""
}

// specifyHitReasons replaces HitReason by the code of the alerts' category. That is done here and not by rules of
// the default set, so that it also applies to the sets that tenants wrote before there were categories.
func (f signalSet) specifyHitReasons(reasons []Reason) {
	code, words := f.hitReason()
	for i := range reasons {
		if r := &reasons[i]; r.Code == HitReason && r.Signal == NoHit {
			r.Code, r.Text = code, r.Text+words
		}
	}
}

// hasAlert reports whether an example fails a category signal, which implies that NoHit fails.
func (e *Example) hasAlert() bool {
	return slices.ContainsFunc(categorySignals(), func(name string) bool { return e.Signals[name] == string(engine.Failed) })
}
