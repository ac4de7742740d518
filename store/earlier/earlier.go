// Package earlier provides the sources and binaries of earlier releases, for compatibility tests.
package earlier

import (
	"bytes"
	"context"
	"fmt"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"
)

// The last commit of each command version.
const (
	Version1 = "4de6c69" // this version kept the Raft log in one file
	Version2 = "5451689"
	Version3 = "5f62412" // the first release, 0.2.0
	Version4 = "c3a82fd" // 0.3.0
	Version5 = "a92ac2e" // 0.4.0
	Version6 = "88991ed" // 0.5.0
)

// Previous is the commit of the release before this one, from which upgrades are tried.
const Previous = Version6

// ExtractSource extracts a commit, or the given paths of it, into dir. The calling test must be in a package
// two folders below the repository root.
func ExtractSource(t testing.TB, commit, dir string, paths ...string) {
	t.Helper()
	archive := exec.Command("git", append([]string{"archive", commit, "--"}, paths...)...)
	archive.Dir = "../.."
	source, err := archive.Output()
	if err != nil {
		t.Skipf("SKIPPED: commit %s is not in the repository's history (a shallow copy, or no git): %v", commit, err)
	}
	untar := exec.Command("tar", "-x", "-C", dir)
	untar.Stdin = bytes.NewReader(source)
	out, err := untar.CombinedOutput()
	require.NoError(t, err, "%s", out)
}

// Build compiles the sources in dir with their own models. The other assets are the current ones from the
// folder assets, because the inference library pinned by the old release sends telemetry to its vendor.
func Build(ctx context.Context, dir, assets string) (program string, err error) {
	if assets, err = filepath.Abs(assets); err != nil {
		return "", err
	}
	const script = `go run ./cmd/assets --out build/own && cp -al "$1" build/assets && mv build/own/default.pack build/assets/ &&
		go build -trimpath -ldflags="-s -w" -o gatehouse ./cmd/gatehouse`
	build := exec.CommandContext(ctx, "sh", "-c", script, "sh", assets)
	build.Dir = dir
	if out, err := build.CombinedOutput(); err != nil {
		return "", fmt.Errorf("building an earlier release: %w: %s", err, out)
	}
	return filepath.Join(dir, "gatehouse"), nil
}
