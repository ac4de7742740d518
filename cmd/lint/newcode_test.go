package lint

import (
	"math"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// exemptCommit is the release whose lines the lints for new code leave alone, until somebody changes them.
const exemptCommit = "6a46424" // 0.6.0

// lineRange includes both of its ends.
type lineRange struct{ first, last int }

// newCode holds the added and changed lines of each file.
type newCode map[string][]lineRange

func (c newCode) contains(path string, line int) bool {
	return slices.ContainsFunc(c[path], func(r lineRange) bool { return r.first <= line && line <= r.last })
}

// findNewCode returns what the Go files in the working directory have gained since a commit, whether committed or not.
func findNewCode(t *testing.T, since string) newCode {
	t.Helper()
	if err := exec.Command("git", "cat-file", "-e", since).Run(); err != nil {
		t.Skipf("needs a clone whose history has commit %s", since)
	}

	code := newCode{}
	hunk := regexp.MustCompile(`^@@ \S+ \+(\d+)`)
	var path string
	var line int
	diff := git(t, "diff", "--no-color", "--no-ext-diff", "--no-prefix", "--find-renames", "-l0", "--unified=0", "--inter-hunk-context=0", since, "--", "*.go")
	for text := range strings.Lines(diff) {
		if name, isHeader := strings.CutPrefix(text, "+++ "); isHeader {
			path = strings.TrimSpace(name)
		} else if match := hunk.FindStringSubmatch(text); match != nil {
			line = number(t, match[1])
		} else if strings.HasPrefix(text, "+") {
			code[path] = append(code[path], lineRange{line, line})
			line++
		}
	}

	for untracked := range strings.FieldsSeq(git(t, "ls-files", "--others", "--exclude-standard", "*.go")) {
		code[untracked] = []lineRange{{1, math.MaxInt}}
	}
	return code
}

func number(t *testing.T, digits string) int {
	t.Helper()
	n, err := strconv.Atoi(digits)
	require.NoError(t, err)
	return n
}

func git(t *testing.T, args ...string) string {
	t.Helper()
	command := exec.Command("git", args...)
	command.Stderr = t.Output()
	out, err := command.Output()
	require.NoError(t, err, "git %s", args[0])
	return string(out)
}

func TestOnlyAddedAndChangedLinesAreNew(t *testing.T) {
	t.Chdir(t.TempDir())
	write := func(name, text string) { require.NoError(t, os.WriteFile(name, []byte(text), 0o644)) }
	write("changed.go", "one\ntwo\nthree\nfour\n")
	write("moved.go", "five\nsix\n")
	git(t, "init", "--quiet")
	git(t, "add", ".")
	before := strings.TrimSpace(git(t, "write-tree"))

	write("changed.go", "two\nTHREE\nfour\n")
	write("untracked.go", "seven\n")
	git(t, "mv", "moved.go", "renamed.go")

	want := newCode{"changed.go": {{2, 2}}, "untracked.go": {{1, math.MaxInt}}}
	assert.Equal(t, want, findNewCode(t, before), "the new lines")
}
