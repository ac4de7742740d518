package lint

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// A verifier with scenes believes whatever a file says, so no program may create one.
func TestOnlyBanktestSimulatesScenes(t *testing.T) {
	want := []string{"appliance/kyc/kyctest/banktest/bank.go", "appliance/kyc/measurement/simulate_scene.go"}
	assert.ElementsMatch(t, want, filesThatName(t, "WithScenes("), "files that declare or call WithScenes")
}

// A live session that chose its day could pass with an expired document. No part of a node may import the pilot.
func TestOnlyThePilotJudgesAsOfAPastDay(t *testing.T) {
	want := []string{"appliance/workstation/pilot/judge.go", "appliance/kyc/measurement/past.go"}
	assert.ElementsMatch(t, want, filesThatName(t, "WithPastDay"), "files that declare or call WithPastDay")
}

func filesThatName(t *testing.T, text string) (users []string) {
	t.Chdir(root)
	for _, p := range packages(t) {
		dir, _ := local(p.ImportPath)
		files, err := filepath.Glob(filepath.Join(dir, "*.go"))
		require.NoError(t, err)
		for _, file := range files {
			source, err := os.ReadFile(file)
			require.NoError(t, err)
			if !strings.HasSuffix(file, "_test.go") && strings.Contains(string(source), text) {
				users = append(users, file)
			}
		}
	}
	return users
}
