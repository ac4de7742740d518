package main

import (
	"fmt"
	"slices"
	"strings"

	"gatehouse/appliance/kyc/ruleset"
)

func writeSignals(p *page) error {
	rules, err := ruleset.Default()
	if err != nil {
		return err
	}
	p.text(`# Signals

A signal is one result of a verification: ‹passed›, ‹failed› or ‹unavailable›, often with a value and a threshold.
[Rules](configuration.md#rule-set) turn signals into a decision with [reasons](reason-codes.md).

- **Value** is what ‹value("signal")› returns. A boolean is 1 if it passed, and 0 if it failed.
- **Default rules** names the rules that begin with the signal, and counts the others that use it.
- **Hidden** signals may suggest fraud. Branch staff (the role ‹operator›) do not see them, or the reasons that they cause, unless the
  session was approved without a review. The categories of alerts stay hidden even then.`)
	described, signals := rules.Describe(), ruleset.SignalTerms(nil)
	titles := map[string]string{
		"document":  "Document",
		"subject":   "Customer's identity",
		"selfie":    "Selfie",
		"face":      "Face comparison",
		"presence":  "Presence",
		"screening": "Screening",
		"proof":     "Proofs",
	}
	var families []string
	for _, s := range signals {
		if family, _, _ := strings.Cut(s.Name, "."); titles[family] == "" {
			return fmt.Errorf("the signal %s needs a section", s.Name)
		} else if !slices.Contains(families, family) {
			families = append(families, family)
		}
	}
	for _, family := range families {
		p.text("## " + titles[family])
		p.table("signal", "meaning, if it passes", "value", "default rules", "hidden")
		for _, s := range signals {
			if !strings.HasPrefix(s.Name, family+".") {
				continue
			}
			if ruleset.Lookup(s.Name).Unit == ruleset.Fact {
				s.Values = ruleset.Fact
			}
			p.row(code(s.Name), plain(s.Meaning), s.Values, rulesUsing(s.Name, described), tick(ruleset.RevealsSuspicion(s.Name)))
		}
	}
	p.text(`## Connectors

Each [connector](../integrate/webhooks.md#add-a-connector) adds the hidden signal ‹` + ruleset.ConnectorPrefix + `NAME›, with the service's answer.
It needs no rule: unless it passes, the session goes to review.`)
	return nil
}

func rulesUsing(signal string, rules []ruleset.Description) string {
	var own, others []string
	for _, r := range rules {
		if r.Signal == signal {
			own = append(own, r.Rule)
		} else if slices.Contains(r.Signals, signal) {
			others = append(others, r.Rule)
		}
	}
	if len(own) == 0 || len(others) == 0 {
		return code(append(own, others...)...)
	}
	return fmt.Sprintf("%s and %d more", code(own...), len(others))
}
