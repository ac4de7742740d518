package pilot

import (
	"context"
	"encoding/json"
	"slices"
	"strings"

	"gatehouse/appliance/kyc/policy/ruleset"
	"gatehouse/engine"
	"gatehouse/engine/pack"
)

// Rules is a rule set as far as old pictures can test it.
type Rules struct {
	policy  ruleset.Policy
	version string          // of the whole set
	omitted []string        // the ids of the rules that were left out
	answers []engine.Signal // of the connectors that the other rules mention; all pass
}

// ReadRules checks a rule set as a node does, or returns the default set for nil. It leaves out the set's own rules that
// are only about what a pilot lacks: one that demands the challenge would send everybody to review.
func ReadRules(ctx context.Context, text []byte, c *pack.Calibration) (*Rules, error) {
	if text == nil {
		rules, err := ruleset.Default()
		if err != nil {
			return nil, err
		}
		return &Rules{policy: ruleset.Policy{Rules: rules}, version: rules.Version()}, nil
	}
	whole, document, err := ruleset.Check(ctx, text, ruleset.Thresholds{
		ruleset.PossibleFace: c.Match.Review,
		ruleset.Match:        c.Match.Match,
		ruleset.NoAttack:     c.Liveness.Attack,
		ruleset.Liveness:     c.Liveness.Live,
	}, ruleset.Admission{})
	if err != nil {
		return nil, err
	}
	r := &Rules{version: whole.Version()}
	if text, err = r.omitUntestable(whole, document.JSON); err != nil {
		return nil, err
	}
	if r.policy.Rules, err = ruleset.Compile(text); err != nil {
		return nil, err
	}
	r.policy.Connectors = r.policy.Rules.Connectors()
	for _, name := range r.policy.Connectors {
		r.answers = append(r.answers, engine.Signal{Name: ruleset.ConnectorPrefix + name, Status: engine.Passed})
	}
	return r, nil
}

// omitUntestable returns the JSON source of a set without those rules, and without its cases, which may name them.
func (r *Rules) omitUntestable(whole *ruleset.Rules, source []byte) ([]byte, error) {
	var set map[string]any
	if err := json.Unmarshal(source, &set); err != nil {
		return nil, err
	}
	delete(set, "cases")
	for _, d := range whole.Describe() {
		own, _ := set["rules"].([]any)
		i := slices.IndexFunc(own, func(rule any) bool {
			members, _ := rule.(map[string]any)
			return members["id"] == d.Rule
		})
		if i >= 0 && len(d.Signals) > 0 && !slices.ContainsFunc(d.Signals, isTestable) {
			set["rules"] = slices.Delete(own, i, i+1)
			r.omitted = append(r.omitted, d.Rule)
		}
	}
	return json.Marshal(set)
}

func isTestable(signal string) bool {
	untestable := []string{ruleset.ConnectorPrefix, ruleset.Chip, "presence.", "screening.", "document.registry."}
	return !slices.ContainsFunc(untestable, func(prefix string) bool { return strings.HasPrefix(signal, prefix) })
}
