package lint

import (
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"unicode/utf8"

	"gatehouse/store/testtier"
)

// maxColumns is the longest line in hand-written Go, with a tab as four columns. An example's output
// cannot be wrapped.
const maxColumns = 160

// handWritten returns the repository's files with these extensions, without generated ones and test data.
func handWritten(t *testing.T, extensions ...string) map[string]string {
	t.Helper()
	generated := regexp.MustCompile(`\.(gen|pb)\.go$|(^|/)api\.html$`)
	files := map[string]string{}
	err := filepath.WalkDir(".", func(path string, d fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case d.IsDir() && (path == "build" || path == ".git" || d.Name() == "testdata"):
			return fs.SkipDir
		case d.IsDir() || !slices.Contains(extensions, filepath.Ext(path)) || generated.MatchString(path):
			return nil
		}
		b, err := os.ReadFile(path)
		files[path] = string(b)
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return files
}

func TestLineLength(t *testing.T) {
	t.Chdir(root)
	testtier.Full(t)
	for path, text := range handWritten(t, ".go") {
		for i, line := range strings.Split(text, "\n") {
			if n := utf8.RuneCountInString(line) + 3*strings.Count(line, "\t"); n > maxColumns && !strings.Contains(line, "// Output: ") {
				t.Errorf("%s:%d: the line has %d columns", path, i+1, n)
			}
		}
	}
}

// wordRule is a line of cmd/lint/testdata/retired-words.txt.
type wordRule struct {
	paths, words *regexp.Regexp
	note         string
}

func readWordRules(t *testing.T) (retired, allowed []wordRule) {
	t.Helper()
	b, err := os.ReadFile("cmd/lint/testdata/retired-words.txt")
	if err != nil {
		t.Fatal(err)
	}
	for line := range strings.Lines(string(b)) {
		if line = strings.TrimSpace(line); line == "" || line[0] == '#' {
			continue
		}
		f := strings.Split(line, " : ")
		if len(f) != 4 || f[0] != "retire" && f[0] != "allow" {
			t.Fatalf("malformed rule %q", line)
		}
		r := wordRule{regexp.MustCompile(f[1]), regexp.MustCompile(`\b(?:` + f[2] + `)\b`), f[3]}
		if f[0] == "retire" {
			retired = append(retired, r)
		} else {
			allowed = append(allowed, r)
		}
	}
	return retired, allowed
}

// goProse calls do with the comments of a Go file, its strings of several words, and the names that it
// declares. A field whose JSON name is the same is left out, because that is on the wire.
func goProse(t *testing.T, path, source string, do func(line int, text string)) {
	t.Helper()
	fset := token.NewFileSet()
	f, err := parser.ParseFile(fset, path, source, parser.ParseComments|parser.SkipObjectResolution)
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range f.Comments {
		do(fset.Position(c.Pos()).Line, c.Text())
	}
	hump := regexp.MustCompile(`([a-z0-9])([A-Z])|([A-Z])([A-Z][a-z])`)
	declare := func(names ...*ast.Ident) {
		for _, id := range names {
			do(fset.Position(id.Pos()).Line, hump.ReplaceAllString(id.Name, "$1$3 $2$4"))
		}
	}
	ast.Inspect(f, func(n ast.Node) bool {
		switch n := n.(type) {
		case *ast.BasicLit:
			if strings.Contains(n.Value, " ") {
				do(fset.Position(n.Pos()).Line, strings.ReplaceAll(n.Value[1:len(n.Value)-1], `\n`, " "))
			}
		case *ast.FuncDecl:
			declare(n.Name)
		case *ast.TypeSpec:
			declare(n.Name)
		case *ast.ValueSpec:
			declare(n.Names...)
		case *ast.Field:
			if n.Tag == nil || len(n.Names) == 0 || !strings.Contains(strings.ReplaceAll(n.Tag.Value, "_", ""), `"`+strings.ToLower(n.Names[0].Name)) {
				declare(n.Names...)
			}
		case *ast.AssignStmt:
			for _, left := range n.Lhs {
				if id, ok := left.(*ast.Ident); ok && n.Tok == token.DEFINE {
					declare(id)
				}
			}
		}
		return true
	})
}

// The words that docs/glossary.md replaces stay out of Go, templates and Markdown. Quoted code, flags,
// paths and dotted names are exempt, because released names keep their spelling.
func TestRetiredWords(t *testing.T) {
	t.Chdir(root)
	testtier.Full(t)
	retired, allowed := readWordRules(t)
	code := regexp.MustCompile("`[^`]*`|\\{\\{.*?\\}\\}|\\]\\([^)]*\\)|--[a-z-]+|\\\\?\"[\\w-]+\\\\?\"|\\w*(?:[._/=#]\\w[\\w-]*)+")
	for path, source := range handWritten(t, ".go", ".html", ".md") {
		check := func(line int, text string) {
			text = strings.ToLower(strings.Join(strings.Fields(text), " "))
			for _, r := range retired {
				if !r.words.MatchString(text) || !r.paths.MatchString(path) {
					continue
				}
				rest := code.ReplaceAllString(text, " ")
				for _, a := range allowed {
					if a.paths.MatchString(path) {
						rest = a.words.ReplaceAllString(rest, " ")
					}
				}
				if word := r.words.FindString(rest); word != "" {
					t.Errorf("%s:%d: %q is retired; write %s", path, line, word, r.note)
				}
			}
		}
		if filepath.Ext(path) == ".go" {
			goProse(t, path, source, check)
			continue
		}
		for i, line := range strings.Split(source, "\n") {
			check(i+1, line)
		}
	}
}
