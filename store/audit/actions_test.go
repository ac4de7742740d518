package audit_test

import (
	"go/ast"
	"go/parser"
	"go/token"
	"regexp"
	"slices"
	"strconv"
	"testing"

	"github.com/stretchr/testify/assert"

	"gatehouse/store/audit"
)

// declared returns the Action constants in the source. A constant that is missing from the list would be
// refused in a leaf.
func declared(t *testing.T) []audit.Action {
	t.Helper()
	f, err := parser.ParseFile(token.NewFileSet(), "actions.go", nil, 0)
	if err != nil {
		t.Fatal(err)
	}
	var all []audit.Action
	ast.Inspect(f, func(n ast.Node) bool {
		v, ok := n.(*ast.ValueSpec)
		if !ok || len(v.Values) != 1 {
			return true
		}
		if typ, ok := v.Type.(*ast.Ident); ok && typ.Name == "Action" {
			s, err := strconv.Unquote(v.Values[0].(*ast.BasicLit).Value)
			if err != nil {
				t.Fatal(err)
			}
			all = append(all, audit.Action(s))
		}
		return true
	})
	return all
}

func TestActions(t *testing.T) {
	all := audit.Actions()
	if !slices.IsSorted(all) || len(slices.Compact(slices.Clone(all))) != len(all) {
		t.Error("not sorted, or one is there twice")
	}
	constants := declared(t)
	slices.Sort(constants)
	if !slices.Equal(all, constants) {
		t.Errorf("listed %v\ndeclared %v", all, constants)
	}
	form := regexp.MustCompile(`^[a-z]+(\.[a-z]+){1,2}$`)
	for _, a := range all {
		assert.True(t, a.Valid(), "%q: Valid", a)
		assert.NotEmpty(t, a.Description(), "%q: Description", a)
		assert.Regexp(t, form, string(a), "%q", a)
	}
	for _, a := range []audit.Action{"", "session", "session.Create", "session.create ", "zzz"} {
		if a.Valid() || a.Description() != "" {
			t.Errorf("%q is valid", a)
		}
	}
	all[0] = "changed"
	if audit.Actions()[0] == "changed" {
		t.Error("the list can be changed from outside")
	}
}
