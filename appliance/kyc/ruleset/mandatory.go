package ruleset

import (
	"context"
	_ "embed"
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"github.com/google/cel-go/cel"
	"github.com/google/cel-go/common/types"

	"gatehouse/engine"
)

// mandatoryData holds the rules for a bank's legal obligations. Whatever a tenant's set says, nobody who fails
// one is accepted, and compliance decides those that escalate.
//
//go:embed mandatory.json
var mandatoryData []byte

// readMandatory compiles the mandatory rules. A set must enforce the required rules with rules of its own.
// The supplied rules are newer than many sets, so the program applies them on a set's behalf.
func readMandatory(env *cel.Env) (required, supplied []compiledRule, err error) {
	var mandatory struct{ Rules, Supplied []rule }
	if err := json.Unmarshal(mandatoryData, &mandatory); err != nil {
		return nil, nil, fmt.Errorf("mandatory rules: %w", err)
	}
	var all []compiledRule
	for _, r := range slices.Concat(mandatory.Rules, mandatory.Supplied) {
		c, _, err := compileRule(env, r)
		if err != nil {
			return nil, nil, fmt.Errorf("mandatory rules: rule %q: %w", r.ID, err)
		}
		all = append(all, c)
	}
	return all[:len(mandatory.Rules)], all[len(mandatory.Rules):], nil
}

// applySupplied adds the reasons of the supplied mandatory rules. It skips a rule whose signal already has a
// reason, and all but the selfie's if the document must be retaken, because a poor picture is no ground for suspicion.
// Either way there is a reason, so nobody is approved.
func (r *Rules) applySupplied(ctx context.Context, reasons []Reason, variables map[string]any) ([]Reason, error) {
	for _, d := range r.supplied {
		ofSelfie := Lookup(d.signal).Picture == Selfie
		if slices.ContainsFunc(reasons, func(r Reason) bool { return r.Signal == d.signal || retakesDocument(r) && !ofSelfie }) {
			continue
		}
		holds, _, err := d.program.ContextEval(ctx, variables)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", d.ID, err)
		}
		if holds == types.True {
			reasons = append(reasons, r.newReason(d.explanation, d.ID, d.signal, d.Outcome))
		}
	}
	return reasons, nil
}

func retakesDocument(r Reason) bool {
	return r.Class == Retake && strings.HasPrefix(r.Signal, "document.")
}

// applyMandatory adds the reasons of the mandatory rules that the set's own reasons do not cover.
func (r *Rules) applyMandatory(ctx context.Context, reasons []Reason, variables map[string]any) ([]Reason, error) {
	for _, d := range r.mandatory {
		if len(reasons) > 0 && (!d.Escalate || slices.ContainsFunc(reasons, func(r Reason) bool { return r.Escalate })) {
			continue
		}
		holds, _, err := d.program.ContextEval(ctx, variables)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", d.ID, err)
		}
		if holds == types.True {
			reasons = append(reasons, r.newReason(d.explanation, d.ID, d.signal, d.Outcome))
		}
	}
	return reasons, nil
}

// unmetMandatory describes the mandatory rules that a set fails to enforce by itself. It tests each of their
// signals alone, as failed and as unavailable.
func (r *Rules) unmetMandatory(ctx context.Context, thresholds Thresholds) (all []string, err error) {
	own := r.WithAttributes(Example{}.attributes())
	own.mandatory, own.supplied = nil, nil
	for _, d := range r.mandatory {
		var accepted, kept []string
		for _, signal := range d.signals {
			for _, status := range []engine.Status{engine.Failed, engine.Unavailable} {
				e := Example{Signals: map[string]any{signal: string(status)}}
				signals := append(e.buildSignals(thresholds), e.connectorSignals(r.Connectors())...)
				if holds, _, err := d.program.ContextEval(ctx, own.variables(signals)); err != nil {
					return nil, fmt.Errorf("%s: %w", d.ID, err)
				} else if holds != types.True {
					continue
				}
				came, err := own.Decide(ctx, signals)
				if err != nil {
					return nil, err
				}
				what := fmt.Sprintf("%s is %s", signal, status)
				if came.Outcome == Accepted {
					accepted = append(accepted, what)
				} else if d.Escalate && !slices.ContainsFunc(came.Reasons, func(r Reason) bool { return r.Escalate }) {
					kept = append(kept, what)
				}
			}
		}
		if len(accepted) > 0 {
			all = append(all, fmt.Sprintf("%s. This cannot be switched off, but the set accepts somebody where %s: it needs a rule for it",
				d.Text, strings.Join(accepted, ", or ")))
		}
		if len(kept) > 0 {
			all = append(all, fmt.Sprintf("%s. This cannot be switched off, but the set does not escalate where %s: it needs a rule for it",
				d.Text, strings.Join(kept, ", or ")))
		}
	}
	return all, nil
}
