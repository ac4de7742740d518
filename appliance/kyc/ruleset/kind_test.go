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
	if got := reasons(d); got != "review document.blurred" {
		t.Errorf("got %q", got)
	}
}

func TestOwnRulesAboutTheAbsentPart(t *testing.T) {
	for _, c := range []struct {
		kind, when string
		want       ruleset.Outcome
	}{
		{state.KindReauthentication, `age < 21 || nationality == "AUT"`, ruleset.Accepted},
		{state.KindReauthentication, `!passed("document.chip") || !passed("selfie.face")`, ruleset.Accepted},
		{state.KindReauthentication, `!passed("connector.credit") || !passed("selfie.face")`, ruleset.Accepted},
		{state.KindReauthentication, `age < 21 || value("face.match") > 0.0`, ruleset.Review},
		{state.KindDocument, `value("face.match") < 0.6 || failed("document.print")`, ruleset.Accepted},
		{state.KindDocument, `age < 21`, ruleset.Review}, // the age was not read
	} {
		if d := decided(t, compiled(t, document(c.when)).ForKind(c.kind), ofKind(c.kind)); d.Outcome != c.want {
			t.Errorf("%s, %s: %s for %s", c.kind, c.when, d.Outcome, reasons(d))
		}
	}
}
