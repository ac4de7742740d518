package ruleset

import (
	"slices"

	"github.com/google/cel-go/common/ast"
	"github.com/google/cel-go/common/operators"
)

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
