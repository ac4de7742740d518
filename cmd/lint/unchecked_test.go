package lint

import (
	"flag"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

var errcheck = flag.String("errcheck", "", "the `program` that finds unchecked errors")

// An error that does not matter is assigned to _. As in the standard library, a deferred clean-up needs not even that.
func TestNewCodeChecksErrors(t *testing.T) {
	if *errcheck == "" {
		t.Skip("left to make lint")
	}
	t.Chdir(root)
	code := findNewCode(t, exemptCommit)
	changed := map[string]bool{}
	for path := range code {
		changed[filepath.Dir(path)] = true
	}

	args := []string{"-ignoregenerated", "-exclude", "cmd/lint/testdata/unchecked.txt"}
	for _, p := range packages(t) {
		if dir, _ := local(p.ImportPath); changed[dir] {
			args = append(args, p.ImportPath)
		}
	}
	command := exec.CommandContext(t.Context(), *errcheck, args...)
	command.Stderr = t.Output()
	out, err := command.Output()
	const foundSome = 1
	if command.ProcessState.ExitCode() != foundSome {
		require.NoError(t, err, "errcheck")
	}

	finding := regexp.MustCompile(`^(.+?):(\d+):\d+:\s+(.*)`)
	cleanUp := regexp.MustCompile(`^defer \S+\.(Close|Remove|RemoveAll|Rollback)\(`)
	for line := range strings.Lines(string(out)) {
		match := finding.FindStringSubmatch(line)
		require.NotNil(t, match, "errcheck's line %q names a place", line)
		path, statement := match[1], match[3]
		if code.contains(path, number(t, match[2])) && !cleanUp.MatchString(statement) {
			t.Errorf("%s:%s: handle the error, or assign it to _ and say why: %s", path, match[2], statement)
		}
	}
}
