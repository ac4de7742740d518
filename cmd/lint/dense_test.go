package lint

import (
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/store/testtier"
)

// The advice for each construct that packs too much into a line.
const (
	mixedCondition   = "&& inside ||: name each idea, return early, or add brackets"
	manyAssignments  = "three assignments in one: write one on each line"
	hiddenAssignment = "the condition does not use this assignment: move it before the if"
	packedLiteral    = "a literal of several lines has one field on each"
)

// denseLines returns advice by line number.
func denseLines(t *testing.T, path, source string) map[int]string {
	t.Helper()
	positions := token.NewFileSet()
	file, err := parser.ParseFile(positions, path, source, parser.SkipObjectResolution)
	require.NoError(t, err)
	lineOf := positions.File(file.Pos()).Line

	advice := map[int]string{}
	for node := range ast.Preorder(file) {
		switch node := node.(type) {
		case *ast.BinaryExpr:
			for _, operand := range []ast.Expr{node.X, node.Y} {
				inner, isBinary := operand.(*ast.BinaryExpr)
				if isBinary && node.Op == token.LOR && inner.Op == token.LAND {
					advice[lineOf(inner.OpPos)] = mixedCondition
				}
			}
		case *ast.AssignStmt:
			if len(node.Rhs) > 2 {
				advice[lineOf(node.Pos())] = manyAssignments
			}
		case *ast.IfStmt:
			if hidesAssignment(node) {
				advice[lineOf(node.Pos())] = hiddenAssignment
			}
		case *ast.CompositeLit:
			for _, line := range sharedLines(node, lineOf) {
				advice[line] = packedLiteral
			}
		}
	}
	return advice
}

// hidesAssignment reports whether an if begins with an assignment that its condition has nothing to do with.
func hidesAssignment(statement *ast.IfStmt) bool {
	assignment, ok := statement.Init.(*ast.AssignStmt)
	if !ok || assignment.Tok == token.DEFINE {
		return false
	}

	used := map[string]bool{}
	for node := range ast.Preorder(statement.Cond) {
		if expression, ok := node.(ast.Expr); ok {
			used[types.ExprString(expression)] = true
		}
	}
	return !slices.ContainsFunc(assignment.Lhs, func(target ast.Expr) bool { return used[types.ExprString(target)] })
}

// sharedLines returns the lines on which several of a literal's fields begin, unless all begin on the same one.
func sharedLines(literal *ast.CompositeLit, lineOf func(token.Pos) int) []int {
	fields := map[int]int{}
	for _, element := range literal.Elts {
		if _, isKeyed := element.(*ast.KeyValueExpr); isKeyed {
			fields[lineOf(element.Pos())]++
		}
	}

	var shared []int
	for line, count := range fields {
		if count > 1 && len(fields) > 1 {
			shared = append(shared, line)
		}
	}
	return shared
}

func TestNewCodeIsNotDense(t *testing.T) {
	testtier.Full(t)
	t.Chdir(root)
	code := findNewCode(t, exemptCommit)
	for path, source := range handWritten(t, ".go") {
		if code[path] == nil {
			continue
		}
		for line, advice := range denseLines(t, path, source) {
			if code.contains(path, line) {
				t.Errorf("%s:%d is dense: %s", path, line, advice)
			}
		}
	}
}

func TestDenseLinesAreRecognised(t *testing.T) {
	for statement, want := range map[string]string{
		"_ = a && b || c":             mixedCondition,
		"_ = a || b && c":             mixedCondition,
		"_ = (a && b) || c":           "",
		"a, b, c = 1, 2, 3":           manyAssignments,
		"a, b, c := f()":              "",
		"if v.a = 1; v.b == 0 {}":     hiddenAssignment,
		"if err = f(); err != nil {}": "",
		"_ = T{a: 1, b: 2,\nc: 3}":    packedLiteral,
		"_ = T{a: 1, b: 2}":           "",
		"_ = []int{1, 2,\n3}":         "",
	} {
		advice := denseLines(t, "a.go", "package a; func _() { "+statement+" }")
		assert.Equal(t, want, advice[1], "the advice for %s", statement)
	}
}
