package main

import (
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
)

// runFullTier replaces this process with a test binary, for go test -exec. The binary runs the tests of its package that
// skip or do less under -short, and does not repeat the others.
func runFullTier(binary []string) error {
	tests, err := fullTierTests(".")
	if err != nil {
		return err
	}
	return syscall.Exec(binary[0], append(binary, "-test.run=^("+strings.Join(tests, "|")+")$"), os.Environ())
}

// fullTierTests returns the tests in dir that use testtier.Full or testing.Short, themselves or through other
// declarations of their test files. Declarations are matched by name alone, so it may return a test too many.
func fullTierTests(dir string) (tests []string, err error) {
	users, err := usersByName(dir)
	if err != nil {
		return nil, err
	}
	reached := []string{"testtier.Full", "testing.Short"}
	for i := 0; i < len(reached); i++ {
		for _, user := range users[reached[i]] {
			if !slices.Contains(reached, user) {
				reached = append(reached, user)
			}
		}
	}
	if slices.Contains(reached, "TestMain") {
		return nil, fmt.Errorf("%s: TestMain depends on -short; mark the tests themselves", dir)
	}
	return slices.DeleteFunc(reached, func(name string) bool { return !strings.HasPrefix(name, "Test") && !strings.HasPrefix(name, "Fuzz") }), nil
}

// usersByName maps each name in the test files of dir to the functions and variables that mention it.
func usersByName(dir string) (map[string][]string, error) {
	files, err := filepath.Glob(filepath.Join(dir, "*_test.go"))
	if err != nil {
		return nil, err
	}
	users := map[string][]string{}
	record := func(user *ast.Ident, declaration ast.Node) {
		for n := range ast.Preorder(declaration) {
			switch n := n.(type) {
			case *ast.Ident:
				users[n.Name] = append(users[n.Name], user.Name)
			case *ast.SelectorExpr:
				name := fmt.Sprint(n.X, ".", n.Sel)
				users[name] = append(users[name], user.Name)
			}
		}
	}
	for _, name := range files {
		file, err := parser.ParseFile(token.NewFileSet(), name, nil, parser.SkipObjectResolution)
		if err != nil {
			return nil, err
		}
		ast.Inspect(file, func(n ast.Node) bool {
			switch n := n.(type) {
			case *ast.FuncDecl:
				record(n.Name, n)
				return false
			case *ast.ValueSpec:
				for _, variable := range n.Names {
					record(variable, n)
				}
			}
			return true
		})
	}
	return users, nil
}
