package main_test

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	bolt "go.etcd.io/bbolt"
	"google.golang.org/protobuf/proto"

	"gatehouse/cmd/internal/process"
	commands "gatehouse/store/command"
	"gatehouse/store/earlier"
	"gatehouse/store/state/statetest"
	"gatehouse/store/testport"
	"gatehouse/store/testtier"
)

// raftFiles lists a node's Raft files, without its snapshots.
func raftFiles(t *testing.T, data string) (names []string) {
	t.Helper()
	files, err := os.ReadDir(filepath.Join(data, "raft"))
	require.NoError(t, err)
	for _, f := range files {
		if f.Name() != "snapshots" {
			names = append(names, f.Name())
		}
	}
	return names
}

// A version 1 directory opens unchanged and can be rolled back until the version is raised. Its log is
// migrated at the next start after that.
func TestUpgradeFromVersion1(t *testing.T) {
	testtier.Chaos(t)
	t.Parallel()
	old := earlier.Program(t, earlier.Version1)
	s := &testNode{dir: t.TempDir()}
	s.Program = process.Program{Binary: old, Data: filepath.Join(s.dir, "data"), Log: &s.log}
	s.killOnCleanup(t)
	s.start(t)
	mustRun(t, "setup", "--server", s.Address, "--ca", s.CA, "--code", s.SetupCode, "--organisation", "Bank", "--profile", s.profile("admin"))
	s.createClient(t, "branch", "operator", "auditor")
	made := []sessionJSON{s.verify(t, "branch")}
	head := filepath.Join(s.dir, "checkpoint")
	o := s.runAs(t, "branch", "audit", "checkpoint", "--out", head)
	require.Zero(t, o.code, "exit code: %+v", o)
	holds := func() {
		t.Helper()
		for _, m := range made {
			now := runJSON[sessionJSON](t, s, "branch", "session", "get", m.ID)
			assert.Equal(t, m.State, now.State, "now.State")
			assert.Equal(t, m.Evidence, now.Evidence, "now.Evidence")
		}
		if !runJSON[struct{ Consistent bool }](t, s, "branch", "audit", "consistency", head).Consistent {
			t.Error("the log does not extend that of the release before")
		}
	}
	start := func(program string, active int, files ...string) {
		t.Helper()
		s.stop(t)
		s.Program.Binary = program
		s.start(t)
		assert.False(t, s.Sealed, "Sealed")
		assert.Empty(t, s.SetupCode, "SetupCode")
		got := raftFiles(t, s.Data)
		assert.Equal(t, files, got, "raft has %q, want %q", got, files)
		if program == binary {
			var c struct {
				Active int `json:"active_version"`
				Newest int `json:"newest_version"`
			}
			require.NoError(t, json.Unmarshal([]byte(s.runAs(t, "admin", "cluster", "status", "--json").stdout), &c))
			assert.Equal(t, active, c.Active, "Active")
			assert.Equal(t, commands.Version, c.Newest, "Newest")
		}
		holds()
		made = append(made, runJSON[sessionJSON](t, s, "branch", append([]string{"session", "create"}, consentFlags...)...))
	}
	start(binary, 1, "log.db")
	made = append(made, s.verify(t, "branch"))
	s.runAs(t, "admin", "cluster", "status").assertAdvice(t, "cluster finalise")
	start(old, 1, "log.db") // rollback still works
	start(binary, 1, "log.db")
	s.runAs(t, "admin", "cluster", "finalise").requireSuccess(t)
	start(binary, commands.Version, "log", "vote.db")
	o = s.runAs(t, "admin", "cluster", "status")
	assert.Zero(t, o.code, "exit code: %+v", o)
	made = append(made, s.verify(t, "branch"))
	start(binary, commands.Version, "log", "vote.db")
	s.stop(t)
	// Rollback now fails, because the previous release does not find the log.
	o = run(t, exec.Command(old, "run", "--data", s.Data, "--listen", "127.0.0.1:0", "--json"))
	if o.code != 12 {
		t.Errorf("the release before: %+v", o)
	}
}

// assertAdvice checks that a status includes the given advice.
func (o commandResult) assertAdvice(t *testing.T, words string) {
	t.Helper()
	assert.Equal(t, 1, o.code, "exit code: %+v", o)
	assert.Contains(t, o.stdout, words)
}

// A node whose state was finalised by a newer release says which one to install.
func TestStateOfANewerRelease(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	s := startNode(t, "--peer", testport.Reserve(t))
	s.stop(t)
	const newer = commands.Version + 1
	db, err := bolt.Open(filepath.Join(s.Data, "state.db"), 0o600, nil)
	require.NoError(t, err)
	require.NoError(t, db.Update(statetest.RemoveChecksums))
	err = db.Update(func(tx *bolt.Tx) error {
		rows := tx.Bucket([]byte("members"))
		id, row := rows.Cursor().First() // its own
		m := &commands.Member{}
		if err := proto.Unmarshal(row, m); err != nil {
			return err
		}
		m.Release, m.Commands = "7.8.9", newer
		if row, err = proto.Marshal(m); err != nil {
			return err
		}
		return errors.Join(rows.Put(id, row), tx.Bucket([]byte("meta")).Put([]byte("active_version"), []byte{7: newer}))
	})
	err = errors.Join(err, db.Close())
	require.NoError(t, err)
	gatehouse(t, "run", "--data", s.Data, "--listen", "127.0.0.1:0", "--log-level", "error", "--json").assertProblem(t, 13,
		"", fmt.Sprintf("version %d", newer), "install release 7.8.9")
}
