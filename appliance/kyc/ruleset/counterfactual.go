package ruleset

import (
	"context"
	"slices"
	"strings"

	"gatehouse/engine"
)

// Counterfactual is the smallest change of the measurements that would have led to another outcome.
type Counterfactual struct {
	Outcome Outcome  `json:"outcome"`
	Changes []Change `json:"changes"`
}

// Change is a change of one signal.
type Change struct {
	Signal string `json:"signal"`
	// Value is the score at which the outcome changes, or nil if the signal only had to pass.
	Value *float64 `json:"value,omitempty"`
}

const (
	// maxChanges limits the changes in a counterfactual. More would not be a near miss.
	maxChanges = 4
	// bisections is the number of steps that finds a value in 0..1 to a thousandth.
	bisections = 10
)

// Counterfactual returns the smallest change that would alter a decision, or nil if none is close. Errors: as
// Decide.
func (r *Rules) Counterfactual(ctx context.Context, signals []engine.Signal, from Outcome) (*Counterfactual, error) {
	t := &counterfactualSearch{Rules: r, ctx: ctx, signals: signals, from: from}
	var turn *Counterfactual
	if from == Accepted {
		turn = t.findWorse()
	} else {
		turn = t.findBetter()
	}
	return turn, t.err
}

// counterfactualSearch is the state of the search. It stops at the first error.
type counterfactualSearch struct {
	*Rules
	ctx     context.Context
	signals []engine.Signal
	from    Outcome
	err     error
}

// outcomeWith returns the outcome after applying changes.
func (t *counterfactualSearch) outcomeWith(changes ...Change) Outcome {
	if t.err != nil {
		return t.from
	}
	changed := slices.Clone(t.signals)
	for _, c := range changes {
		for _, pair := range signalPairs() {
			if c.Value == nil || !slices.Contains(pair[:], c.Signal) {
				continue
			}
			for _, name := range pair {
				if s := findSignal(changed, name); s.Threshold != nil {
					setScore(s, *c.Value, *s.Threshold)
				}
			}
		}
		if s := findSignal(changed, c.Signal); c.Value == nil {
			s.Status = engine.Passed
		}
	}
	var d Decision
	d, t.err = t.Decide(t.ctx, changed)
	return d.Outcome
}

// findBetter returns a minimal set of changes that improves the outcome.
func (t *counterfactualSearch) findBetter() *Counterfactual {
	all := t.passingChanges()
	if t.outcomeWith(all...) == t.from {
		return nil
	}
	for _, one := range all {
		if t.outcomeWith(one) != t.from {
			all = []Change{one}
			break
		}
	}
	for i := 0; i < len(all); {
		if rest := slices.Delete(slices.Clone(all), i, i+1); t.outcomeWith(rest...) != t.from {
			all = rest
		} else {
			i++
		}
	}
	if t.err != nil || len(all) == 0 || len(all) > maxChanges {
		return nil
	}
	for i := range all { // find the lowest sufficient value
		if all[i].Value == nil {
			continue
		}
		low, high := max(0, *t.value(all[i].Signal)), *all[i].Value
		for range bisections {
			middle := (low + high) / 2
			all[i].Value = &middle
			if t.outcomeWith(all...) != t.from {
				high = middle
			} else {
				low = middle
			}
		}
		all[i].Value = &high
	}
	return &Counterfactual{t.outcomeWith(all...), all}
}

// value returns a signal's measured value.
func (t *counterfactualSearch) value(name string) *float64 { return findSignal(t.signals, name).Value }

// passingChanges returns the changes that make every signal pass. It skips quality measures, which decide
// nothing.
func (t *counterfactualSearch) passingChanges() (all []Change) {
	for _, s := range t.signals {
		if s.Status == engine.Passed || strings.Contains(s.Name, ".quality.") || !isKnown(s.Name) {
			continue
		}
		change := Change{Signal: s.Name}
		if isScored(s.Name) && s.Value != nil && s.Threshold != nil {
			best := 1.0
			change.Value = &best
		}
		twin := slices.IndexFunc(all, func(c Change) bool {
			return c.Value != nil && slices.ContainsFunc(signalPairs(), func(pair [2]string) bool {
				return slices.Contains(pair[:], c.Signal) && slices.Contains(pair[:], s.Name)
			})
		})
		if twin >= 0 { // both share one value; keep the signal with the higher threshold
			all[twin] = change
		} else {
			all = append(all, change)
		}
	}
	return all
}

// findWorse returns the smallest drop of one score that worsens the outcome.
func (t *counterfactualSearch) findWorse() (nearest *Counterfactual) {
	least := 1.0
	for _, pair := range signalPairs() {
		is := t.value(pair[1])
		if is == nil {
			continue
		}
		low, high := 0.0, *is
		if high <= 0 || t.outcomeWith(Change{pair[1], &low}) == t.from {
			continue
		}
		for range bisections {
			if middle := (low + high) / 2; t.outcomeWith(Change{pair[1], &middle}) == t.from {
				high = middle
			} else {
				low = middle
			}
		}
		if *is-low < least {
			change := Change{pair[1], &low}
			least, nearest = *is-low, &Counterfactual{t.outcomeWith(change), []Change{change}}
		}
	}
	if t.err != nil {
		return nil
	}
	return nearest
}
