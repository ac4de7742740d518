// Package earlier provides the sources and the program of the previous release, for tests of mixed clusters. Releases
// before it are not built: their data is tested with recordings.
package earlier

import (
	"bytes"
	"cmp"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"
	"golang.org/x/sys/unix"
)

// Previous is the commit of the release before this one, from which upgrades are tried.
const Previous = "84d77c28" // 0.7.0

// PreviousCommands is the command version of that release.
const PreviousCommands = 8

// ExtractSource extracts a commit, or the given paths of it, into dir. The calling test must be in a package
// two folders below the repository root.
func ExtractSource(t testing.TB, commit, dir string, paths ...string) {
	t.Helper()
	archive := exec.Command("git", append([]string{"archive", commit, "--"}, paths...)...)
	archive.Dir = "../.."
	source, err := archive.Output()
	if err != nil {
		t.Skipf("needs a clone whose history has commit %s: git archive: %v", commit, err)
	}
	untar := exec.Command("tar", "-x", "-C", dir)
	untar.Stdin = bytes.NewReader(source)
	out, err := untar.CombinedOutput()
	require.NoError(t, err, "%s", out)
}

// Environment returns the variables for building an earlier release. The default folder of models is relative to the repository's
// root, so a build elsewhere would take other models than the release had. An earlier Makefile sorts the words of GOFLAGS, which would
// tear apart the quoted ones of this one.
func Environment(root string) ([]string, error) {
	models := cmp.Or(os.Getenv("MODELS"), "../shared/data/models")
	if !filepath.IsAbs(models) {
		models = filepath.Join(root, models)
	}
	models, err := filepath.Abs(models)
	return []string{"MODELS=" + models, "ORT_DISABLE_TELEMETRY=1", "GOFLAGS="}, err
}

// Program returns the previous release's program, which it builds once and keeps in build/earlier. It has its own models, and
// shares the other assets with this build.
func Program(t testing.TB) string {
	t.Helper()
	dir, err := filepath.Abs("../../build/earlier/" + Previous)
	require.NoError(t, err)
	require.NoError(t, os.MkdirAll(dir, 0o755))
	lock, err := os.Open(dir)
	require.NoError(t, err)
	defer lock.Close()
	require.NoError(t, unix.Flock(int(lock.Fd()), unix.LOCK_EX), "waiting for another test that builds it")
	program := filepath.Join(dir, "gatehouse")
	if _, err := os.Stat(program); err == nil {
		return program
	}
	sources, err := os.MkdirTemp(dir, "sources-")
	require.NoError(t, err)
	defer os.RemoveAll(sources)
	ExtractSource(t, Previous, sources)
	const script = `go run ./cmd/assets --out build/own && cp -al ../../../assets build/assets && mv build/own/default.pack build/assets/ &&
		mkdir -p cmd/internal/assets/built && cp -al build/assets/* assets.lock cmd/internal/assets/built &&
		go build -tags embed -trimpath -ldflags="-s -w" -o gatehouse ./cmd/gatehouse && mv gatehouse ..`
	build := exec.CommandContext(t.Context(), "sh", "-c", script)
	env, err := Environment("../..")
	require.NoError(t, err)
	build.Dir, build.Env = sources, append(os.Environ(), env...)
	out, err := build.CombinedOutput()
	require.NoError(t, err, "building %s: %s", Previous, out)
	return program
}
