package lint

import (
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"regexp"
	"slices"
	"strings"
	"testing"

	"gatehouse/store/testtier"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

var (
	verbOrEscape = regexp.MustCompile(`%[-+# \d.\[\]]*[A-Za-z]|\\[nt]`)
	twoLetters   = regexp.MustCompile(`[A-Za-z]{2}`)
	testVariable = regexp.MustCompile(`(^|\.)(t|b|f|tb|T)$`)
)

// hasWord reports whether an expression holds a string with a word besides its formatting verbs.
func hasWord(e ast.Expr) bool {
	for n := range ast.Preorder(e) {
		if s, ok := n.(*ast.BasicLit); ok && s.Kind == token.STRING && twoLetters.MatchString(verbOrEscape.ReplaceAllString(s.Value, "")) {
			return true
		}
	}
	return false
}

// isWordless reports whether a call would fail a test without saying what failed. An error has its own words, and so
// has every check of testify that compares values.
func isWordless(call *ast.CallExpr) bool {
	method, ok := call.Fun.(*ast.SelectorExpr)
	if !ok || len(call.Args) == 0 {
		return false
	}
	receiver := types.ExprString(method.X)
	switch method.Sel.Name {
	case "Errorf", "Fatalf":
		_, isLiteral := call.Args[0].(*ast.BasicLit)
		return receiver != "fmt" && isLiteral && !hasWord(call.Args[0])
	case "Error", "Fatal":
		isError := len(call.Args) == 1 && strings.Contains(strings.ToLower(types.ExprString(call.Args[0])), "err")
		return testVariable.MatchString(receiver) && !isError && !slices.ContainsFunc(call.Args, hasWord)
	case "True", "False":
		return (receiver == "assert" || receiver == "require") && !slices.ContainsFunc(call.Args[2:], hasWord)
	}
	return false
}

func TestFailuresSayWhatFailed(t *testing.T) {
	testtier.Full(t)
	t.Chdir(root)
	for path, text := range handWritten(t, ".go") {
		if !strings.HasSuffix(path, "_test.go") && !strings.Contains(text, `"testing"`) {
			continue
		}
		positions := token.NewFileSet()
		file, err := parser.ParseFile(positions, path, text, parser.SkipObjectResolution)
		require.NoError(t, err)
		for n := range ast.Preorder(file) {
			if call, ok := n.(*ast.CallExpr); ok && isWordless(call) {
				t.Errorf("%s: the failure has no word; say what was wanted, or compare with assert.Equal", positions.Position(call.Pos()))
			}
		}
	}
}

func TestWordlessFailuresAreRecognised(t *testing.T) {
	for _, c := range []struct {
		function, arguments string
		wordless            bool
	}{
		{"t.Errorf", `"%s: %+v\n", name, got`, true},
		{"w.t.Fatal", `got, err`, true},
		{"assert.True", `t, ok, "%v", got`, true},
		{"t.Errorf", `"state %s, want approved", got`, false},
		{"t.Fatal", `err`, false},
		{"fmt.Errorf", `"%s: %w", name, err`, false},
		{"assert.True", `t, ok, "the case is open"`, false},
	} {
		source := fmt.Sprintf("%s(%s)", c.function, c.arguments)
		call, err := parser.ParseExpr(source)
		require.NoError(t, err)
		assert.Equal(t, c.wordless, isWordless(call.(*ast.CallExpr)), "whether %s is wordless", source)
	}
}
