package ruleset

import (
	"context"
	"slices"

	"github.com/google/cel-go/common/ast"
	"github.com/google/cel-go/common/operators"
	"github.com/google/cel-go/common/types"

	"gatehouse/engine"
)

// dropFollowingRetakes removes the retakes for checks that did not run because the selfie shows no usable face. They would
// give the wrong advice, or ask for the document again. A supplied rule gives the right one, with every set.
func dropFollowingRetakes(held []Reason, f signalSet) []Reason {
	if !slices.ContainsFunc(VisibilitySignals(), func(name string) bool { return f[name].Status == engine.Failed }) {
		return held
	}
	return slices.DeleteFunc(held, func(r Reason) bool {
		_, ran := f[r.Signal]
		return r.Class == Retake && !ran && (isPassive(r.Signal) || r.Signal == PossibleFace || r.Signal == Match)
	})
}

func minorsPortraitReason() explanation {
	return explanation{Reason: "match.minor", Text: "the faces differ, but the portrait may have been taken before the holder was 18; compare them"}
}

// downgradeMinor turns into a review each rejection that matching faces would have prevented, if the portrait is a minor's.
// Growing up changes a face so much that 4 % of such holders fall below the threshold.
func (r *Rules) downgradeMinor(ctx context.Context, held []Reason, signals []engine.Signal) []Reason {
	if findSignal(signals, AdultPortrait).Status != engine.Failed {
		return held
	}
	matching, same := slices.Clone(signals), 1.0
	for i, s := range matching {
		if s.Name == PossibleFace || s.Name == Match {
			matching[i].Status, matching[i].Value = engine.Passed, &same
		}
	}
	return r.downgrade(ctx, held, matching, func(Reason) explanation { return minorsPortraitReason() })
}

// downgradeLookAlike turns into a review each rejection that rests on a search for the face, which also finds look-alikes.
func (r *Rules) downgradeLookAlike(ctx context.Context, held []Reason, signals []engine.Signal) []Reason {
	alone, none, found := slices.Clone(signals), 0.0, false
	for i, s := range alone {
		if s.Status == engine.Failed && (s.Name == Unique || s.Name == NotListed || s.Name == Attempts) {
			alone[i].Status, alone[i].Value, found = engine.Passed, &none, true
		}
	}
	if !found {
		return held
	}
	return r.downgrade(ctx, held, alone, func(was Reason) explanation { return explanation{Reason: was.Code, Text: was.Text} })
}

// downgrade turns into a review each rejection whose rule does not hold for the better signals.
func (r *Rules) downgrade(ctx context.Context, held []Reason, better []engine.Signal, explain func(Reason) explanation) []Reason {
	for i, reason := range held {
		at := slices.IndexFunc(r.rules, func(c compiledRule) bool { return c.ID == reason.Rule })
		if reason.Outcome != Rejected || at < 0 {
			continue
		}
		stillHolds := func(by *Rules) bool {
			result, _, err := r.rules[at].program.ContextEval(ctx, by.variables(better))
			return err == nil && result == types.True
		}
		plain := *r // as addUnexcused evaluates it
		plain.absent = nil
		if !stillHolds(r) && !stillHolds(&plain) {
			e := explain(reason)
			e.Escalate = reason.Escalate
			held[i] = r.newReason(e, reason.Rule, reason.Signal, Review)
		}
	}
	return held
}

// SimilarityRules returns the ids of the rules that use the value of a face similarity. Each recogniser has its
// own scale, so their constants mean something else after a change of the model pack.
func (r *Rules) SimilarityRules() (ids []string) {
	for _, c := range r.rules {
		if c.similarity {
			ids = append(ids, c.ID)
		}
	}
	return ids
}

// usesSimilarity reports whether a condition reads the value of a similarity, or of a signal whose name it computes.
func usesSimilarity(a *ast.AST) (uses bool) {
	ast.PreOrderVisit(a.Expr(), ast.NewExprVisitor(func(e ast.Expr) {
		if e.Kind() != ast.CallKind || e.AsCall().FunctionName() != operators.Index {
			return
		}
		if of, name := e.AsCall().Args()[0], e.AsCall().Args()[1]; of.AsIdent() == varValues {
			uses = uses || name.Kind() != ast.LiteralKind || slices.Contains([]any{Match, PossibleFace, Ghost}, name.AsLiteral().Value())
		}
	}))
	return uses
}
