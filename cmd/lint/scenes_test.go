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
	t.Chdir(root)
	var users []string
	for _, p := range packages(t) {
		dir, _ := local(p.ImportPath)
		files, err := filepath.Glob(filepath.Join(dir, "*.go"))
		require.NoError(t, err)
		for _, file := range files {
			source, err := os.ReadFile(file)
			require.NoError(t, err)
			if !strings.HasSuffix(file, "_test.go") && strings.Contains(string(source), "WithScenes(") {
				users = append(users, file)
			}
		}
	}
	want := []string{"appliance/kyc/kyctest/banktest/bank.go", "appliance/kyc/verification/measurement/simulate_scene.go"}
	assert.ElementsMatch(t, want, users, "files that declare or call WithScenes")
}
