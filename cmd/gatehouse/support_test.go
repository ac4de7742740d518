package main_test

import (
	"archive/zip"
	"fmt"
	"io"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/store/testtier"
	"gatehouse/store/testwait"
)

// supportBundle creates a support bundle, and returns its contents with the file names.
func (s *testNode) supportBundle(t *testing.T, args ...string) string {
	t.Helper()
	file := filepath.Join(t.TempDir(), "bundle.zip")
	o := gatehouse(t, append([]string{"support-bundle", "--out", file, "--profile", s.profile("admin")}, args...)...) // also without a node
	if o.code != 0 {
		t.Fatalf("support-bundle %q: %+v", args, o)
	}
	z, err := zip.OpenReader(file)
	require.NoError(t, err)
	defer z.Close()
	var all strings.Builder
	for _, f := range z.File {
		r, err := f.Open()
		require.NoError(t, err)
		b, err := io.ReadAll(r)
		require.NoError(t, err)
		fmt.Fprintf(&all, "\n== %s\n%s", f.Name, b)
		if f.Name != "contents.txt" && !strings.Contains(o.stdout, f.Name) {
			t.Errorf("%s is in the bundle and was not listed: %s", f.Name, o.stdout)
		}
	}
	return all.String()
}

// A support bundle has useful contents in every node state.
func TestSupportBundle(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	s := startNode(t)
	has := func(bundle string, parts ...string) {
		t.Helper()
		for _, p := range parts {
			if !strings.Contains(bundle, p) {
				t.Errorf("the bundle lacks %q: %.3000s", p, bundle)
			}
		}
	}
	testwait.For(t, "the log to name the leader", func() bool { return strings.Contains(s.log.String(), "is the leader") })
	has(s.supportBundle(t), "/metrics.txt", "gatehouse_raft_applied_index", "/goroutines.txt", "main.main", "/log.txt", "is the leader",
		`"listen"`, "/status.json", "/cluster.json", "host.txt")
	runJSON[sealJSON](t, s, "admin", "seal")
	has(s.supportBundle(t), "/log.txt", "/goroutines.txt", `"sealed": true`, "missing:")
	s.stop(t)
	has(s.supportBundle(t, "--data", s.Data, "--log", s.secretFile(t, "log", "panic: the last words\n")),
		"raft.json", "applied_index", "state.db", "the last words", "missing:")

	listed := filepath.Join(t.TempDir(), "none.zip")
	o := gatehouse(t, "support-bundle", "--list", "--out", listed, "--profile", s.profile("admin"))
	assert.Zero(t, o.code, "exit code: %+v", o)
	assert.Contains(t, o.stdout, "host.txt")
	assert.Contains(t, o.stdout, "--data DIR")
	if all, _ := filepath.Glob(filepath.Dir(listed) + "/*"); len(all) > 0 {
		t.Errorf("--list has written %q", all)
	}
	taken := s.secretFile(t, "taken.zip", "x")
	o = gatehouse(t, "support-bundle", "--out", taken, "--profile", s.profile("admin"))
	assert.Equal(t, 3, o.code, "a file that is there: exit code: %+v", o)
	assert.Equal(t, "x\n", string(readFile(t, taken)), "a file that is there: readFile")
}
