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

// racedVariable lists the folders whose tests the race detector runs afterwards, one on each line.
const racedVariable = "GATEHOUSE_TEST_RACED"

// runSelected replaces this process with a test binary, for go test -exec. The binary runs only the tests that choose finds in its folder.
func runSelected(binary []string, choose func(dir string) ([]string, error)) error {
	dir, err := os.Getwd()
	if err != nil {
		return err
	}
	tests, err := choose(dir)
	if err != nil {
		return err
	}
	return syscall.Exec(binary[0], append(binary, "-test.run=^("+strings.Join(tests, "|")+")$"), os.Environ())
}

// fullTierTests returns the tests in dir that skip or do less under -short, except those that the race detector will run whole.
func fullTierTests(dir string) ([]string, error) {
	tests, err := testsUsing(dir, "testtier.Full", "testing.Short")
	if slices.Contains(tests, "TestMain") {
		return nil, fmt.Errorf("%s: TestMain depends on -short; mark the tests themselves", dir)
	}
	if err != nil || !slices.Contains(strings.Split(os.Getenv(racedVariable), "\n"), dir) {
		return tests, err
	}
	reduced, err := testsUsing(dir, "testing.Short", "testtier.Sequential", "testtier.RaceDetector", "enginetest.Stops", "enginetest.Measure")
	return slices.DeleteFunc(tests, func(name string) bool { return !slices.Contains(reduced, name) }), err
}

// sweepTests returns the tests in dir of which CI runs only a sample.
func sweepTests(dir string) ([]string, error) { return testsUsing(dir, "testtier.Sweep") }

// testsUsing returns the tests in dir that use one of the marks, themselves or through other declarations of their test files.
// Declarations are matched by name alone, so it may return a test too many.
func testsUsing(dir string, marks ...string) ([]string, error) {
	users, err := usersByName(dir)
	if err != nil {
		return nil, err
	}
	reached := slices.Clone(marks)
	for i := 0; i < len(reached); i++ {
		for _, user := range users[reached[i]] {
			if !slices.Contains(reached, user) {
				reached = append(reached, user)
			}
		}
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
