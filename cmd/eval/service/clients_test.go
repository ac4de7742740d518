package service

import (
	"context"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/base/access"
)

func TestMissingToolFailsTheRun(t *testing.T) {
	t.Setenv("PATH", t.TempDir())
	m := &clientsRun{dir: t.TempDir()}
	require.NoError(t, os.WriteFile(filepath.Join(m.dir, "branch.yaml"), nil, 0o600))
	assert.ErrorContains(t, m.verify(t.Context(), language{"java", 3, javaClient}), `"mvn": executable file not found`)
}

func TestInstallEndsWithItsChildren(t *testing.T) {
	soon, cancel := context.WithTimeout(t.Context(), 50*time.Millisecond)
	defer cancel()
	assert.ErrorIs(t, install(soon, t.TempDir(), "sh", "-c", "sleep 600 & wait"), context.DeadlineExceeded)
}

// Each role tries every operation, once, but those that would end the run.
func TestEachRoleTriesAll(t *testing.T) {
	var all []string
	for _, r := range access.Routes() {
		if r.Operation != "sealNode" && r.Operation != "setup" {
			all = append(all, r.Operation)
		}
	}
	slices.Sort(all)
	for _, role := range access.Roles() {
		var tried []string
		for _, one := range trials(role, usualCases) {
			tried = append(tried, one.operations...)
		}
		if slices.Sort(tried); !slices.Equal(tried, all) {
			t.Errorf("%s tries %q, and there are %q", role, tried, all)
		}
	}
}
