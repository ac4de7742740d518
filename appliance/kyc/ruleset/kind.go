package ruleset

import (
	"context"
	"slices"
	"strings"

	"github.com/google/cel-go/common/types"

	"gatehouse/engine"
	"gatehouse/store/state"
)

// ForKind returns a copy of r for a kind of session. Rule sets are written for a document and a selfie, so the part that
// a kind lacks is no reason by itself, and no excuse for a failure of the other part.
func (r *Rules) ForKind(kind string) *Rules {
	if state.NeedsDocument(kind) && state.NeedsSelfie(kind) {
		return r
	}
	own := *r
	own.kind = kind
	return own.withoutAbsent()
}

// withoutAbsent notes the signals that a copy of a set lacks, and drops the rules that have no others.
func (r *Rules) withoutAbsent() *Rules {
	r.absent = slices.DeleteFunc(signalNames(), func(name string) bool { return !r.lacks(name) })
	r.absent = append(r.absent, r.absentConnectors()...)
	r.rules = slices.DeleteFunc(slices.Clone(r.rules), func(c compiledRule) bool {
		return len(c.signals) > 0 && !slices.ContainsFunc(c.signals, func(name string) bool { return !r.lacks(name) })
	})
	return r
}

// lacks reports whether r's kind of session never measures a signal.
func (r *Rules) lacks(signal string) bool {
	family, _, _ := strings.Cut(signal, ".")
	ofDocument := slices.Contains([]string{"document", "subject", "screening", "proof"}, family)
	switch {
	case signal == Reference:
		return false
	case ConnectorOf(signal) != "":
		return !r.scopes[ConnectorOf(signal)].Covers(r.kind)
	case r.ofWallet != nil && r.lacksInWallet(signal):
		return true
	case !state.NeedsSelfie(r.kind):
		return !ofDocument
	case !state.NeedsDocument(r.kind): // duplicates were settled when the face was enrolled
		return ofDocument || signal == Unique || signal == Attempts
	}
	return false
}

func (r *Rules) absentConnectors() (all []string) {
	for _, name := range r.Connectors() {
		if r.lacks(ConnectorPrefix + name) {
			all = append(all, ConnectorPrefix+name)
		}
	}
	return all
}

// readsAbsent reports whether a condition has no result because it reads a value of the part that the kind lacks.
func (r *Rules) readsAbsent(c compiledRule, err error) bool {
	if signal, missing := strings.CutPrefix(err.Error(), missingKey); missing {
		return r.lacks(signal)
	}
	return c.attribute != "" && !state.NeedsDocument(r.kind)
}

// addUnexcused adds the reasons that the absent signals have suppressed by counting as passed. The default set, for
// example, accepts a blurred document if the faces match. Such a rule matches while the absent signals are unavailable,
// and stops matching if the failed signals pass.
func (r *Rules) addUnexcused(ctx context.Context, held []Reason, signals []engine.Signal) []Reason {
	if len(r.absent) == 0 {
		return held
	}
	plain, flawless := *r, slices.Clone(signals)
	plain.absent = nil
	for i := range flawless {
		if flawless[i].Status == engine.Failed {
			flawless[i].Status = engine.Passed
		}
	}
	asMeasured, asFlawless := plain.variables(signals), plain.variables(flawless)
	for _, c := range r.rules {
		matches := func(variables map[string]any) bool {
			result, _, err := c.program.ContextEval(ctx, variables)
			return err == nil && result == types.True
		}
		if !slices.ContainsFunc(held, func(h Reason) bool { return h.Rule == c.ID }) && matches(asMeasured) && !matches(asFlawless) {
			held = append(held, r.newReason(c.explanation, c.ID, c.signal, c.Outcome))
		}
	}
	return held
}

const replayText = "the selfie is the very picture that is on file"

// CustomerCode returns the code that selects the customer's text for a reason with a code and a text for staff. A replay
// gets the text of its class, because that of its code speaks of a document.
func CustomerCode(code, text string) string {
	if text == replayText {
		return ""
	}
	return code
}

// rewordForKind replaces the texts for staff that speak of a document which a re-authentication does not have. A replay of
// the picture on file is no mistake that a retake would correct, so it goes to a reviewer.
func (r *Rules) rewordForKind(held []Reason) {
	if state.NeedsDocument(r.kind) {
		return
	}
	for i := range held {
		switch held[i].Code {
		case "match.other_person", "duty.identity":
			held[i].Text = "the selfie shows somebody other than the customer on file"
		case "match.doubtful":
			held[i].Text = "the selfie is not similar enough to the face on file"
		case "match.not_compared":
			held[i].Text = "the selfie could not be compared with the face on file"
		case "selfie.document":
			held[i].Text = replayText
		}
		if h := &held[i]; h.Class == Retake && (h.Code == "selfie.document" || h.Signal == NotDocument) {
			h.Class, h.Customer = NeedsReview, r.english.Text("", string(NeedsReview))
		}
	}
}
