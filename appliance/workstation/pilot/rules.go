package pilot

import (
	"context"
	"encoding/json"
	"slices"
	"strings"

	"gatehouse/appliance/kyc/policy"
	"gatehouse/appliance/kyc/ruleset"
	"gatehouse/engine"
	"gatehouse/engine/document"
	"gatehouse/engine/pack"
)

// Rules is a rule set under a tenant's settings, as far as old pictures can test it.
type Rules struct {
	settings *Settings
	policy   *policy.Policy
	version  string          // of the whole set
	omitted  []string        // the ids of the rules that were left out
	answers  []engine.Signal // of the registries, and the connectors that the other rules mention; all pass
}

// ReadRules checks a rule set as a node with the settings does, or takes the default set for nil. It leaves out the set's own
// rules that are only about what a pilot lacks: one that demands the challenge would send everybody to review.
func ReadRules(ctx context.Context, text []byte, s *Settings, c *pack.Calibration) (*Rules, error) {
	r := &Rules{settings: s}
	rules, err := r.compile(ctx, text, c)
	if err != nil {
		return nil, err
	}
	r.policy = s.testable().Policy(rules, c)
	r.policy.Connectors = slices.Clone(rules.Connectors())
	for _, registry := range s.registries() {
		if !slices.Contains(r.policy.Connectors, registry.Name) {
			r.policy.Connectors = append(r.policy.Connectors, registry.Name)
		}
	}
	for _, name := range r.policy.Connectors {
		r.answers = append(r.answers, engine.Signal{Name: ruleset.ConnectorPrefix + name, Status: engine.Passed})
	}
	return r, nil
}

// answersFor returns what the connectors are taken to say about a document, which is nil if none was read.
func (r *Rules) answersFor(d *document.Document, hasSelfie bool) []engine.Signal {
	all := slices.Clone(r.answers)
	if d == nil {
		return all
	}
	for _, registry := range r.settings.registries() {
		all = append(all, registry.AssumeConfirmed(d, hasSelfie)...)
	}
	return all
}

func (r *Rules) compile(ctx context.Context, text []byte, c *pack.Calibration) (*ruleset.Rules, error) {
	if text == nil {
		rules, err := ruleset.Default()
		if err == nil {
			r.version = rules.Version()
		}
		return rules, err
	}
	whole, source, err := r.settings.whole.CheckRules(ctx, text, c)
	if err != nil {
		return nil, err
	}
	r.version = whole.Version()
	if text, err = r.omitUntestable(whole, source.JSON); err != nil {
		return nil, err
	}
	return ruleset.Compile(text)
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
