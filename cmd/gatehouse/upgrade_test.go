package main_test

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	bolt "go.etcd.io/bbolt"
	"google.golang.org/protobuf/proto"

	"gatehouse/cmd/internal/process"
	commands "gatehouse/store/command"
	"gatehouse/store/earlier"
	"gatehouse/store/testport"
	"gatehouse/store/testtier"
)

// buildEarlierRelease builds an earlier release from the repository's history.
func buildEarlierRelease(t *testing.T, commit string) string {
	t.Helper()
	dir := tempDirOnDisk(t)
	earlier.ExtractSource(t, commit, dir)
	program, err := earlier.Build(t.Context(), dir, assets)
	if err != nil {
		t.Fatal(err)
	}
	return program
}

// raftFiles lists a node's Raft files, without its snapshots.
func raftFiles(t *testing.T, data string) (names []string) {
	t.Helper()
	files, err := os.ReadDir(filepath.Join(data, "raft"))
	if err != nil {
		t.Fatal(err)
	}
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
	old := buildEarlierRelease(t, earlier.Version1)
	s := &testNode{dir: t.TempDir()}
	s.Program = process.Program{Binary: old, Data: filepath.Join(s.dir, "data"), Log: &s.log}
	s.killOnCleanup(t)
	s.start(t)
	mustRun(t, "setup", "--server", s.Address, "--ca", s.CA, "--code", s.SetupCode, "--organisation", "Bank", "--profile", s.profile("admin"))
	s.createClient(t, "branch", "operator", "auditor")
	made := []sessionJSON{s.verify(t, "branch")}
	head := filepath.Join(s.dir, "checkpoint")
	if o := s.runAs(t, "branch", "audit", "checkpoint", "--out", head); o.code != 0 {
		t.Fatalf("%+v", o)
	}
	holds := func() {
		t.Helper()
		for _, m := range made {
			if now := runJSON[sessionJSON](t, s, "branch", "session", "get", m.ID); now.State != m.State || !slices.Equal(now.Evidence, m.Evidence) {
				t.Errorf("%+v, it was %+v", now, m)
			}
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
		if s.Sealed || s.SetupCode != "" {
			t.Errorf("%+v", s.Node)
		}
		if got := raftFiles(t, s.Data); !slices.Equal(got, files) {
			t.Errorf("raft has %q, want %q", got, files)
		}
		if program == binary {
			var c struct {
				Active int `json:"active_version"`
				Newest int `json:"newest_version"`
			}
			if err := json.Unmarshal([]byte(s.runAs(t, "admin", "cluster", "status", "--json").stdout), &c); err != nil ||
				c.Active != active || c.Newest != commands.Version {
				t.Errorf("%+v, %v", c, err)
			}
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
	if o := s.runAs(t, "admin", "cluster", "status"); o.code != 0 {
		t.Errorf("%+v", o)
	}
	made = append(made, s.verify(t, "branch"))
	start(binary, commands.Version, "log", "vote.db")
	s.stop(t)
	// Rollback now fails, because the previous release does not find the log.
	o := run(t, exec.Command(old, "run", "--data", s.Data, "--listen", "127.0.0.1:0", "--json"))
	if o.code != 12 {
		t.Errorf("the release before: %+v", o)
	}
}

// assertAdvice checks that a status includes the given advice.
func (o commandResult) assertAdvice(t *testing.T, words string) {
	t.Helper()
	if o.code != 1 || !strings.Contains(o.stdout, words) {
		t.Errorf("%+v lacks %q", o, words)
	}
}

// A node whose state was finalised by a newer release says which one to install.
func TestStateOfANewerRelease(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	s := startNode(t, "--peer", testport.Reserve(t))
	s.stop(t)
	const newer = commands.Version + 1
	db, err := bolt.Open(filepath.Join(s.Data, "state.db"), 0o600, nil)
	if err != nil {
		t.Fatal(err)
	}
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
	if err = errors.Join(err, db.Close()); err != nil {
		t.Fatal(err)
	}
	gatehouse(t, "run", "--data", s.Data, "--listen", "127.0.0.1:0", "--log-level", "error", "--json").assertProblem(t, 13,
		"", fmt.Sprintf("version %d", newer), "install release 7.8.9")
}
