package ruleset_test

import (
	"slices"
	"strings"
	"testing"

	"gatehouse/appliance/kyc/ruleset"
	"gatehouse/engine"
	"gatehouse/store/state"
)

// ofKind returns the signals that a kind of session measures, which pass except for the given ones.
func ofKind(kind string, failed ...string) []engine.Signal {
	return slices.DeleteFunc(failing(failed...), func(s engine.Signal) bool {
		ofDocument := !strings.HasPrefix(s.Name, "selfie.") && !strings.HasPrefix(s.Name, "face.")
		return ofDocument != (kind == state.KindDocument) || s.Name == ruleset.Unique || s.Name == ruleset.Attempts
	})
}

// A failed check that stops an identity verification stops every kind that has this check.
func TestKindsApproveNothingDoubtful(t *testing.T) {
	for name, rules := range map[string]*ruleset.Rules{"default": standard(t), "copied": copiedSet(t), "without any rule": compiled(t, bands)} {
		for _, kind := range []string{state.KindReauthentication, state.KindDocument} {
			own := rules.ForKind(kind)
			if d := decided(t, own, ofKind(kind)); d.Outcome != ruleset.Accepted {
				t.Errorf("%s, flawless %s: %s", name, kind, reasons(d))
			}
			for _, s := range ofKind(kind) {
				full, part := decided(t, rules, failing(s.Name)), decided(t, own, ofKind(kind, s.Name))
				if full.Outcome != ruleset.Accepted && part.Outcome != full.Outcome {
					t.Errorf("%s, %s with failed %s: %s, but %s in full", name, kind, s.Name, part.Outcome, full.Outcome)
				}
			}
			if d := decided(t, own, nil); d.Outcome == ruleset.Accepted {
				t.Errorf("%s, %s: accepted without any measurement", name, kind)
			}
		}
	}
}

func TestAbsentFaceExcusesNoBlur(t *testing.T) {
	d := decided(t, standard(t).ForKind(state.KindDocument), ofKind(state.KindDocument, ruleset.DocumentSharp))
	if got := reasons(d); got != "retake document.blurred" {
		t.Errorf("got %q", got)
	}
}

func TestReplayOfThePictureOnFileIsNoRetake(t *testing.T) {
	d := decided(t, standard(t).ForKind(state.KindReauthentication), ofKind(state.KindReauthentication, ruleset.NotDocument))
	if got := reasons(d); got != "review selfie.document" || strings.Contains(d.Reasons[0].Customer, "document") ||
		ruleset.CustomerCode(d.Reasons[0].Code, d.Reasons[0].Text) != "" {
		t.Errorf("got %q: %+v", got, d.Reasons)
	}
	if got := reasons(decided(t, standard(t), failing(ruleset.NotDocument))); got != "retake selfie.document" {
		t.Errorf("an identity session gets %q", got)
	}
}

func TestOwnRulesAboutTheAbsentPart(t *testing.T) {
	for _, c := range []struct {
		kind, when string
		matches    bool
	}{
		{state.KindReauthentication, `age < 21 || nationality == "AUT"`, false},
		{state.KindReauthentication, `!passed("document.chip") || !passed("selfie.face")`, false},
		{state.KindReauthentication, `!passed("connector.credit") || !passed("selfie.face")`, false},
		{state.KindReauthentication, `age < 21 || value("face.match") > 0.0`, true},
		{state.KindDocument, `value("face.match") < 0.6 || failed("document.print")`, false},
		{state.KindDocument, `age < 21`, true}, // the age was not read
	} {
		d := decided(t, compiled(t, document(c.when)).ForKind(c.kind), ofKind(c.kind))
		if slices.ContainsFunc(d.Reasons, func(r ruleset.Reason) bool { return r.Rule == "r1" }) != c.matches {
			t.Errorf("%s, %s: %s for %s", c.kind, c.when, d.Outcome, reasons(d))
		}
	}
}
