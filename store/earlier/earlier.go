// Package earlier has the sources and programs of earlier releases, for tests that run them.
package earlier

import (
	"bytes"
	"context"
	"fmt"
	"os/exec"
	"path/filepath"
	"testing"
)

// The last commits that knew a version of the commands and no newer one.
const (
	Version1 = "4de6c69" // it kept Raft's log in one file
	Version2 = "5451689"
	Version3 = "5f62412" // the first that was released, as 0.2.0
	Version4 = "c3a82fd" // 0.3.0
)

// Source of a commit, or some paths of it, is written to a directory. The test is one
// of a package two folders below the repository's root.
func Source(t testing.TB, commit, dir string, paths ...string) {
	t.Helper()
	archive := exec.Command("git", append([]string{"archive", commit, "--"}, paths...)...)
	archive.Dir = "../.."
	source, err := archive.Output()
	if err != nil {
		t.Skipf("SKIPPED: commit %s is not in the repository's history (a shallow copy, or no git): %v", commit, err)
	}
	untar := exec.Command("tar", "-x", "-C", dir)
	untar.Stdin = bytes.NewReader(source)
	if out, err := untar.CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
}

// Build the program of the sources in dir, with its own models. Its other assets are today's,
// in the folder assets: the inference library that it pinned reports to its maker.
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
