package ruleset

import (
	"context"
	"slices"

	"github.com/google/cel-go/common/types"

	"gatehouse/engine"
)

// These are the reasons of a selfie that has not passed liveness.
const (
	ReasonDoubtful = "liveness.doubtful"
	// ReasonBackground is no rule's reason. It replaces ReasonDoubtful in the request for a retake, if another place would help.
	ReasonBackground = "liveness.background"
)

// isPassive reports whether a signal carries the passive liveness score.
func isPassive(signal string) bool { return signal == NoAttack || signal == Liveness }

// downgradePassive turns each rejection that rests on the passive liveness score alone into a retake and a
// review, because honest customers with a poor camera score like attacks. It applies to every set: tenants
// have copied such a rule from the default set of earlier releases.
func (r *Rules) downgradePassive(ctx context.Context, held []Reason, signals []engine.Signal) []Reason {
	spared := -1
	for i, reason := range held {
		if reason.Outcome == Rejected && r.triggeredByPassiveScore(ctx, reason.Rule, signals) {
			e := explanation{Reason: reason.Code, Text: reason.Text, Escalate: reason.Escalate}
			held[i], spared = r.newReason(e, reason.Rule, reason.Signal, Review), i
		}
	}
	if spared < 0 || slices.ContainsFunc(held, func(r Reason) bool { return r.Class == Retake && isPassive(r.Signal) }) {
		return held
	}
	retake := explanation{Reason: ReasonDoubtful, Class: Retake, Text: "a passive liveness score does not reject by itself; take another picture"}
	return append(held, r.newReason(retake, held[spared].Rule, Liveness, Review))
}

// triggeredByPassiveScore reports whether a matching rule would not match with a perfect passive liveness score,
// but would still match if every other check had passed.
func (r *Rules) triggeredByPassiveScore(ctx context.Context, id string, signals []engine.Signal) bool {
	live, onlyPassive := slices.Clone(signals), slices.Clone(signals)
	perfect := 1.0
	for i, s := range signals {
		switch {
		case s.Status == engine.Unavailable:
		case isPassive(s.Name):
			live[i].Status, live[i].Value = engine.Passed, &perfect
		default:
			onlyPassive[i].Status = engine.Passed
		}
	}
	rule := r.rules[slices.IndexFunc(r.rules, func(c compiledRule) bool { return c.ID == id })]
	holds := func(signals []engine.Signal) bool {
		result, _, err := rule.program.ContextEval(ctx, r.variables(signals))
		return err == nil && result == types.True
	}
	return !holds(live) && holds(onlyPassive)
}

// AttackUnknown is the note of an unavailable NoAttack, if the selfie has failed the liveness check of the starter pack.
const AttackUnknown = "the model pack starter cannot tell an attack from an honest selfie that it doubts"

// reduceToDoubt replaces all that a set concludes from the starter pack's failed liveness check by one retake. A bank's rules
// may read the score itself, and were written for models whose low score means something.
func (r *Rules) reduceToDoubt(ctx context.Context, held []Reason, signals []engine.Signal) ([]Reason, error) {
	if findSignal(signals, NoAttack).Note != AttackUnknown {
		return held, nil
	}

	live := slices.Clone(signals)
	for i := range live {
		if isPassive(live[i].Name) {
			live[i].Status = engine.Passed
			live[i].Value = new(1.0)
			live[i].Threshold = findSignal(signals, Liveness).Threshold // without it, the score leaves liveness out
		}
	}
	regardless, err := r.evaluate(ctx, r.variables(live))
	if err != nil {
		return nil, err
	}
	regardless = r.addUnexcused(ctx, regardless, live)

	doubt := explanation{
		Reason: ReasonDoubtful,
		Class:  Retake,
		Text:   "the selfie is not clearly of a live person; take another picture",
	}
	isDoubt := func(reason Reason) bool {
		return reason.Code == doubt.Reason && reason.Class == Retake && reason.Signal == Liveness && !reason.Escalate
	}
	held = slices.DeleteFunc(held, func(reason Reason) bool {
		holdsRegardless := slices.ContainsFunc(regardless, func(other Reason) bool { return other.Rule == reason.Rule })
		return !holdsRegardless && !isDoubt(reason)
	})
	if slices.ContainsFunc(held, isDoubt) {
		return held, nil
	}
	return append(held, r.newReason(doubt, "duty.liveness", Liveness, Review)), nil
}
