package installer_test

import (
	"crypto/sha256"
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/installer"
)

const trustFile = "/etc/fapolicyd/trust.d/gatehouse"

// fakeFapolicyd gives an image a running fapolicyd, and returns a function that reads its database.
func fakeFapolicyd(t *testing.T, root string) (database func() string) {
	save(t, root, "etc/fapolicyd/fapolicyd.conf", "")
	save(t, root, "run/fapolicyd.pid", "7\n")
	save(t, root, "proc/7/comm", "fapolicyd\n")
	save(t, root, "sbin/fapolicyd-cli", `#!/bin/sh
cd "$(dirname "$0")/.."
case $1 in
--update) cat .`+trustFile+` >database || true ;;
--dump-db) sed 's/^/filedb /' database ;;
esac`)
	require.NoError(t, os.Chmod(root+"/sbin/fapolicyd-cli", 0o755))
	t.Setenv("PATH", root+"/sbin:"+os.Getenv("PATH"))
	return func() string {
		b, err := os.ReadFile(root + "/database")
		require.NoError(t, err, "reading the database")
		return string(b)
	}
}

func TestFapolicydTrustsExactlyTheReleases(t *testing.T) {
	entry := func(path, text string) string {
		return fmt.Sprintf("%s %d %x\n", path, len(text), sha256.Sum256([]byte(text)))
	}
	first := entry("/opt/gatehouse/releases/1.0.0/bin/gatehouse", "release 1")
	second := entry("/opt/gatehouse/releases/2.0.0/bin/gatehouse", "release 2")
	i := image(t)
	database := fakeFapolicyd(t, i.Root)
	addGPU(t, i)
	assert.Equal(t, first+entry(gpuLibrary, "library"), database(), "with a GPU")
	assert.Empty(t, runSteps(t, i), "steps of a repeated installation")

	i.GPU = installer.GPUSetup{RemovePacks: true}
	runSteps(t, i)
	assert.Equal(t, first, database(), "without a GPU")

	require.NoError(t, i.InstallRelease("2.0.0", strings.NewReader("release 2")))
	require.NoError(t, i.AllowReleases(t.Context(), i.Run))
	assert.Equal(t, first+second, database(), "with a staged release")

	all, err := i.RemovalSteps()
	steps(t, all, err)
	assert.Empty(t, database(), "after uninstalling")
	assert.NoFileExists(t, i.Root+trustFile)
}

func TestCheckOfFapolicyd(t *testing.T) {
	i := image(t)
	runSteps(t, i)
	assert.NoDirExists(t, i.Root+"/etc/fapolicyd", "on a server without fapolicyd")
	check := func(gpus ...int) installer.Check {
		return installer.CheckFapolicyd(installer.Server{Layout: i.Layout, GPUs: gpus}, t.Context())
	}
	fakeFapolicyd(t, i.Root)
	assert.Equal(t, installer.Fail, check().Verdict, "fapolicyd was installed later")
	all, err := i.ReleaseSteps()
	steps(t, all, err)
	assert.Equal(t, installer.Pass, check().Verdict, "after the remedy")
	assert.Contains(t, check(0).Found, "CUDA libraries", "a GPU's libraries are in the data directory")
	save(t, i.Root, "database", "")
	assert.Contains(t, check().Found, "has not loaded", "the daemon ignores the file")
	require.NoError(t, i.InstallRelease("2.0.0", strings.NewReader("release 2")))
	assert.Contains(t, check().Found, "does not match", "an earlier program has staged a release")
}
