package main_test

import (
	"errors"
	"io/fs"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"golang.org/x/sys/unix"

	"gatehouse/cmd/internal/process"
	"gatehouse/store/testtier"
	"gatehouse/store/testwait"
)

// requireStartRefused checks that a node fails to start and leaves the directory unchanged.
func requireStartRefused(t *testing.T, code int, dir string, flags []string, words ...string) {
	t.Helper()
	before := listFiles(t, dir)
	o := gatehouse(t, append([]string{"run", "--data", dir, "--listen", "127.0.0.1:0", "--json"}, flags...)...)
	if o.code != code {
		t.Errorf("exit code %d, want %d", o.code, code)
	}
	// The program may print several lines, and the last is the reason.
	last := o.stderr[strings.LastIndex(strings.TrimSpace(o.stderr), "\n")+1:]
	commandResult{o.code, o.stdout, last}.assertProblem(t, code, "", words...)
	after := listFiles(t, dir)
	assert.Equal(t, before, after, "the directory was\n%q\nand is\n%q", before, after)
}

// listFiles lists the files below a directory with their sizes.
func listFiles(t *testing.T, dir string) []string {
	t.Helper()
	var all []string
	err := filepath.WalkDir(dir, func(path string, d fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		i, err := d.Info()
		if err != nil {
			return err
		}
		size := i.Size()
		if d.IsDir() {
			size = 0
		}
		all = append(all, strings.TrimPrefix(path, dir)+" "+strconv.FormatInt(size, 10))
		return nil
	})
	require.NoError(t, err)
	return all
}

// whileSuspended runs do while the node holds its locks but changes none of its files.
func (s *testNode) whileSuspended(t *testing.T, do func()) {
	t.Helper()
	require.NoError(t, s.Signal(syscall.SIGSTOP))
	testwait.For(t, "the node to be suspended", func() bool {
		return unix.Waitid(unix.P_PID, s.PID(), new(unix.Siginfo), unix.WSTOPPED, nil) == nil
	})
	do()
	require.NoError(t, s.Signal(syscall.SIGCONT))
}

func TestDirectoriesThatAreNotWhole(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	s := startNode(t)
	s.createClient(t, "branch", "operator", "auditor")
	runJSON[sessionJSON](t, s, "branch", append([]string{"session", "create"}, consentFlags...)...)
	o := s.runAs(t, "branch", "audit", "checkpoint")
	require.Zero(t, o.code, "exit code: %+v", o)
	s.whileSuspended(t, func() { requireStartRefused(t, 1, s.Data, nil, "is locked by another process") })
	other := filepath.Join(s.dir, "other")
	_, port, err := net.SplitHostPort(strings.TrimPrefix(s.Address, "https://"))
	require.NoError(t, err)
	taken := gatehouse(t, "run", "--data", other, "--listen", "127.0.0.1:"+port, "--json")
	taken.assertProblem(t, 1, "", "address already in use")
	s.stop(t)

	for _, c := range []struct {
		name  string
		spoil func(dir string) error
		words []string
	}{
		{"node.json is gone", remove("node.json"), []string{"node.json is missing", "restore"}},
		{"node.json is damaged", overwrite("node.json", "{"), []string{"node.json is damaged"}},
		{"node.json is of a later format", overwrite("node.json", `{"format": 9}`), []string{"has format 9"}},
		{"state.db is gone", remove("state.db"), []string{"state.db is missing", "restore"}},
		{"state.db is damaged", overwrite("state.db", "this is no database"), []string{"the state cannot be used"}},
		{"the log is gone", remove("raft/log"), []string{"raft/log is missing", "restore"}},
		{"state and log are gone", remove("state.db", "raft/log"), []string{"is missing", "restore"}},
		{"the first part of the log is gone", remove(firstSegment), []string{"the log ends at 0"}},
		{"the vote is gone", remove("raft/vote.db"), []string{"vote.db is missing"}},
		{"the vote is damaged", overwrite("raft/vote.db", "this is no database"), []string{"vote.db is damaged"}},
		{"seal.json is gone", remove("seal.json"), []string{"seal.json is missing", "restore"}},
		{"keyring is gone", remove("keyring"), []string{"keyring", "restore"}},
		{"another cluster's seal", func(dir string) error {
			return copyTo(filepath.Join(other, "seal.json"), filepath.Join(dir, "seal.json"))
		}, []string{"belongs to another cluster"}},
		{"another node's log", func(dir string) error {
			return errors.Join(remove("raft/log")(dir), os.CopyFS(filepath.Join(dir, "raft", "log"), os.DirFS(filepath.Join(other, "raft", "log"))))
		}, []string{"belongs to another cluster"}},
		{"the log is damaged", overwrite(firstSegment, "this is no log"), []string{"the log", "damaged"}},
	} {
		t.Run(c.name, func(t *testing.T) {
			if _, err := os.Stat(filepath.Join(other, "raft", "log")); err != nil {
				second := process.Program{Binary: binary, Data: other, Log: &s.log}
				n, err := second.Start(t.Context())
				require.NoError(t, err)
				require.NoError(t, n.Stop())
			}
			dir := filepath.Join(t.TempDir(), "data")
			out, err := exec.Command("cp", "-a", "--sparse=always", s.Data, dir).CombinedOutput()
			require.NoError(t, err, "%s", out)
			require.NoError(t, c.spoil(dir))
			requireStartRefused(t, 12, dir, nil, c.words...)
		})
	}
}

// firstSegment is the first segment of the Raft log.
const firstSegment = "raft/log/00000000000000000001.log"

func remove(names ...string) func(string) error {
	return func(dir string) error {
		for _, n := range names {
			path := filepath.Join(dir, n)
			if _, err := os.Lstat(path); err != nil { // otherwise the test would prove nothing
				return err
			}
			if err := os.RemoveAll(path); err != nil {
				return err
			}
		}
		return nil
	}
}

func overwrite(name, content string) func(string) error {
	return func(dir string) error { return os.WriteFile(filepath.Join(dir, name), []byte(content), 0o600) }
}

func copyTo(from, to string) error {
	b, err := os.ReadFile(from)
	if err != nil {
		return err
	}
	return os.WriteFile(to, b, 0o600)
}
