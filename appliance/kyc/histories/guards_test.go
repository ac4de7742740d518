package histories

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"gatehouse/store/testtier"
)

// guard is a piece of the product that an invariant depends on.
type guard struct{ invariant, file, with, without string }

var guards = []guard{
	{"A", "appliance/kyc/standing/assess.go", "s.checkFindings, ", ""},
	{"B", "appliance/kyc/person/compare.go", "case difference == ChangedIdentity:", "case false:"},
	{"C", "appliance/kyc/screening/coverage.go", "j *command.Judgement) (bool, error) {", "j *command.Judgement) (bool, error) { return false, nil"},
	{"D", "appliance/kyc/screening/rescreen_customer.go", "f.through == nil {", "f.through == nil || s.State == state.Rejected {"},
	{"E", "appliance/kyc/customers/attachments.go", "!file.info.Internal && !file.info.Disclose", "false"},
	{"F", "appliance/kyc/standing/assess.go", "isSpared || o.Victim", "false"},
	{"G", "store/state/subject_erase.go", "a.unmark(s)", ""},
	{"H", "appliance/kyc/customers/imported.go", "slices.MinFunc(dates", "slices.MaxFunc(dates"},
	{"I", "appliance/kyc/person/table.go", "case NameOrBirth, ", "case NameOrBirth, WholeIdentity, "},
	{"J", "appliance/kyc/standing/change.go", "c.Kind.Approvers() != person.Rules", "true"}, // the rules approve nobody
	{"K", "appliance/kyc/standing/verdict.go", "case v.isSwapped:", "case true:"},           // staff approve nobody
}

// overlay returns a file for go's flag -overlay that removes the guard.
func (g guard) overlay(t *testing.T) string {
	path, err := filepath.Abs(filepath.Join("../../..", g.file))
	require.NoError(t, err, "finding the source")
	source, err := os.ReadFile(path)
	require.NoError(t, err, "reading the source")
	require.Equal(t, 1, strings.Count(string(source), g.with), "occurrences of %q in %s", g.with, g.file)
	changed, overlay := filepath.Join(t.TempDir(), "changed.go"), filepath.Join(t.TempDir(), "overlay.json")
	require.NoError(t, os.WriteFile(changed, []byte(strings.Replace(string(source), g.with, g.without, 1)), 0o600), "writing the source")
	require.NoError(t, os.WriteFile(overlay, fmt.Appendf(nil, `{"Replace": {%q: %q}}`, path, changed), 0o600), "writing the overlay")
	return overlay
}

func TestEachInvariantFailsWithoutItsGuard(t *testing.T) {
	for _, g := range guards {
		t.Run(g.invariant, func(t *testing.T) {
			overlay := g.overlay(t) // in every tier, so that whoever moves a guard notices
			testtier.Chaos(t)
			test := exec.CommandContext(t.Context(), "go", "test", "-vet=off", "-overlay", overlay, "-failfast", "-run", "^TestRandomHistories$")
			test.Env = append(os.Environ(), "INVARIANT="+g.invariant, "SEED=1", "HISTORIES=2000")
			out, err := test.CombinedOutput()
			require.Error(t, err, "the histories must fail")
			story := regexp.MustCompile(`SEED=\d+ breaks "` + g.invariant + `:.*\n.*\n(.* # .*\n)+`).Find(out)
			require.NotNil(t, story, "a story that breaks the invariant, in:\n%s", out)
			t.Logf("%s", story)
		})
	}
}
