package ruleset_test

import (
	"fmt"
	"strings"
	"testing"

	"gatehouse/appliance/kyc/ruleset"
	"gatehouse/engine"
)

// alike returns signals with face similarity v: below 0.4 is a mismatch, and 0.5 or more is a match.
func alike(v float64, change map[string]engine.Status) []engine.Signal {
	s := signals(change)
	for i := range s {
		if s[i].Name == ruleset.PossibleFace || s[i].Name == ruleset.Match {
			s[i] = valued(s[i].Name, *s[i].Threshold, v)
		}
	}
	return s
}

// A decision's counterfactual names what would have to change, and by how much.
func TestTurn(t *testing.T) {
	rules, failed := standard(t), engine.Failed
	for name, c := range map[string]struct {
		signals []engine.Signal
		want    string
	}{
		"nearly a match":         {alike(0.46, nil), "accepted face.match 0.50"},
		"another person":         {alike(0.3, nil), "review face.match 0.40"},
		"just a match":           {alike(0.52, nil), "review face.match 0.50"},
		"an expired document":    {signals(map[string]engine.Status{ruleset.Unexpired: failed}), "accepted document.unexpired"},
		"two faults":             {alike(0.46, map[string]engine.Status{ruleset.Unique: failed}), "accepted face.match 0.50 face.unique"},
		"of two, one rejects":    {signals(map[string]engine.Status{ruleset.Unexpired: failed, ruleset.Unique: failed}), "review document.unexpired"},
		"nothing could be read":  {nil, ""},
		"a clear case of a copy": {alike(0.7, map[string]engine.Status{ruleset.NotDocument: failed}), "accepted selfie.not_document"},
	} {
		turn, err := rules.Counterfactual(t.Context(), c.signals, decided(t, rules, c.signals).Outcome)
		if err != nil {
			t.Fatal(err)
		}
		var got string
		if turn != nil {
			got = string(turn.Outcome)
			for _, change := range turn.Changes {
				got += " " + change.Signal
				if change.Value != nil {
					got += fmt.Sprintf(" %.2f", *change.Value)
				}
			}
		}
		if got != c.want {
			t.Errorf("%s: %q, want %q", name, got, c.want)
		}
	}
}

// Applying a counterfactual yields the outcome that it names.
func TestTurnIsTrue(t *testing.T) {
	rules := standard(t)
	for _, a := range needed {
		for _, b := range []string{ruleset.Unique} {
			s := signals(map[string]engine.Status{a: engine.Failed, b: engine.Unavailable})
			before := decided(t, rules, s).Outcome
			turn, err := rules.Counterfactual(t.Context(), s, before)
			if err != nil {
				t.Fatal(err)
			}
			if turn == nil {
				continue
			}
			for _, c := range turn.Changes {
				for i := range s {
					if s[i].Name != c.Signal &&
						!(c.Value != nil && s[i].Threshold != nil && strings.Split(s[i].Name, ".")[0] == strings.Split(c.Signal, ".")[0]) {
						continue
					}
					if c.Value == nil {
						s[i].Status = engine.Passed
					} else {
						s[i] = valued(s[i].Name, *s[i].Threshold, *c.Value)
					}
				}
			}
			if got := decided(t, rules, s).Outcome; got != turn.Outcome || got == before {
				t.Errorf("%s failed and %s missing: %+v leads to %s", a, b, turn, got)
			}
		}
	}
}

func BenchmarkTurn(b *testing.B) {
	rules, s := standard(b), alike(0.46, nil)
	for b.Loop() {
		if _, err := rules.Counterfactual(b.Context(), s, ruleset.Review); err != nil {
			b.Fatal(err)
		}
	}
}
