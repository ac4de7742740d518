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
	{"rule 2", "appliance/kyc/standing/assess.go", "s.checkContacts,", ""},
	{"rule 3", "appliance/kyc/person/table.go", "case NameOrBirth, ", "case NameOrBirth, WholeIdentity, "},
	{"rule 4", "store/state/case_customer.go", "row.isUndecided() && ApprovalStands(row.session)", "row.isUndecided()"},
	{"rule 5", "appliance/kyc/standing/finding.go", "p.MinRisk = ruleset.HighRisk", "p.MinRisk = ruleset.LowRisk"},
	{"rule 6", "appliance/kyc/standing/followup.go", "callsForCase := f.Confirmed && f.Source != x.Id", "callsForCase := false"},
	{"rule 7", "store/state/apply.go", "err := a.settleCases();", "err := error(nil);"},
	{"rule 8", "store/state/person_face.go", "err := requireClear(r, tenant, subject);", "err := error(nil);"},
	{"rule 10", "store/state/person_revoke.go", "return a.Question(resting)", "return a.Question(resting[:0])"},
	{"rule 11", "appliance/kyc/review/steps.go", "p.EarlierHolder = d.EarlierHolder", `p.EarlierHolder = ""`},
	{"rule 12", "appliance/kyc/standing/impostor.go", "tenant, subject string) error {", "tenant, subject string) error { return nil"},
	{"service", "appliance/kyc/standing/change.go", "c.Kind.Approvers() != person.Rules", "true"}, // the rules approve nobody
	{"service", "appliance/kyc/standing/contact.go", "r.isWeighed(key) || ", ""},                  // every visit is reviewed again
	{"ending", "appliance/kyc/standing/verdict.go", "case v.isSwapped:", "case true:"},            // staff approve nobody
	{"screening", "appliance/kyc/screening/coverage.go", "j *command.Judgement) (bool, error) {", "j *command.Judgement) (bool, error) { return false, nil"},
	{"screening", "appliance/kyc/screening/rescreen_customer.go", "f.through == nil {", "f.through == nil || s.State == state.Rejected {"},
	{"secrecy", "appliance/kyc/customers/attachments.go", "!file.info.Internal && !file.info.Disclose", "false"},
	{"erasure", "store/state/subject_erase.go", "a.unmark(s)", ""},
	{"imports", "appliance/kyc/customers/imported.go", "slices.MinFunc(dates", "slices.MaxFunc(dates"},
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
			test := exec.CommandContext(t.Context(), "go", "test", "-vet=off", "-overlay", overlay, "-failfast", "-run", "^(TestStories|TestRandomHistories)$")
			test.Env = append(os.Environ(), "INVARIANT="+g.invariant, "SEED=1", "HISTORIES=2000")
			out, err := test.CombinedOutput()
			require.Error(t, err, "the histories must fail")
			story := regexp.MustCompile(`.* breaks "` + g.invariant + `:.*\n.*\n(.* # .*\n)+`).Find(out)
			require.NotNil(t, story, "a story that breaks the invariant, in:\n%s", out)
			t.Logf("%s", story)
		})
	}
}
