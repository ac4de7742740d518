package main_test

import (
	"bytes"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/cmd/internal/process"
	"gatehouse/store/testtier"
	"gatehouse/store/testwait"
)

// testNode is a node of the real binary, with profiles of its callers.
type testNode struct {
	*process.Node
	process.Program
	dir string
	log lockedBuffer
}

// lockedBuffer is a buffer shared by several processes and a test.
type lockedBuffer struct {
	mu sync.Mutex
	b  bytes.Buffer
}

func (l *lockedBuffer) Write(b []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.b.Write(b)
}

func (l *lockedBuffer) String() string {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.b.String()
}

// startNode starts and sets up a new node, with the profile admin.
func startNode(t *testing.T, flags ...string) *testNode {
	t.Helper()
	s := &testNode{dir: t.TempDir()}
	s.Program = process.Program{Binary: binary, Data: filepath.Join(s.dir, "data"), Log: &s.log, Flags: flags}
	s.killOnCleanup(t)
	s.start(t)
	require.NotEmpty(t, s.SetupCode, "a new node: SetupCode")
	require.False(t, s.Sealed, "a new node: Sealed")
	mustRun(t, "setup", "--server", s.Address, "--ca", s.CA, "--code", s.SetupCode, "--organisation", "Bank", "--profile", s.profile("admin"))
	return s
}

// killOnCleanup stops the node when the test ends, and prints its log on failure.
func (s *testNode) killOnCleanup(t *testing.T) {
	t.Cleanup(func() {
		if s.Node != nil {
			s.Kill()
		}
		if t.Failed() {
			t.Logf("the node said:\n%s", s.log.String())
		}
	})
}

func (s *testNode) start(t *testing.T) {
	t.Helper()
	n, err := s.Program.Start(t.Context())
	require.NoError(t, err)
	s.Node = n
}

// stop shuts the node down and checks its directory.
func (s *testNode) stop(t *testing.T) {
	t.Helper()
	n := s.Node
	s.Node = nil
	require.NoError(t, n.Stop())
	r, err := s.Check(t.Context())
	require.NoError(t, err, "data check")
	require.Empty(t, r.Findings, "data check: Findings")
	for _, note := range r.Notes {
		require.Contains(t, note, "rows get checksums after", "data check: only an earlier release's directory has a note")
	}
}

func (s *testNode) profile(name string) string { return filepath.Join(s.dir, name+".json") }

// createClient creates a client with roles, and its profile.
func (s *testNode) createClient(t *testing.T, name string, roles ...string) {
	t.Helper()
	args := []string{"client", "create", "--name", name, "--out", s.profile(name)}
	for _, r := range roles {
		args = append(args, "--role", r)
	}
	if slices.Contains(roles, "operator") {
		o := s.runAs(t, "admin", append(args, "--may-vouch")...)
		if isTooOld := strings.Contains(o.stderr, "command version 9") || strings.Contains(o.stderr, "unknown member"); !isTooOld {
			require.Zero(t, o.code, "creating a client that may vouch: %+v", o)
			return
		}
	}
	if o := s.runAs(t, "admin", args...); o.code != 0 {
		t.Fatalf("client create: %+v", o)
	}
}

// runAs runs a command with a profile: after a restart the node has another port.
func (s *testNode) runAs(t *testing.T, profile string, args ...string) commandResult {
	t.Helper()
	return gatehouse(t, append(args, "--profile", s.profile(profile), "--server", s.Address)...)
}

// runJSON runs a command that must succeed, and reads its JSON.
func runJSON[T any](t *testing.T, s *testNode, profile string, args ...string) T {
	t.Helper()
	o := s.runAs(t, profile, append(args, "--json")...)
	require.Zero(t, o.code, "gatehouse %q: exit code: %q", args, o.stderr)
	require.Empty(t, o.stderr, "gatehouse %q: stderr", args)
	return decodeOne[T](t, o.stdout)
}

type sessionJSON struct {
	ID, Subject, State string
	Decision           *struct{ Outcome string }
	Evidence           []struct{ Slot, ID string }
}

var consentFlags = []string{"--consent-text", "1", "--consent-channel", "branch"}

func (s *testNode) verify(t *testing.T, profile string, more ...string) sessionJSON {
	t.Helper()
	return s.waitForDecision(t, profile, runJSON[sessionJSON](t, s, profile,
		slices.Concat([]string{"session", "verify", "--document", passport, "--selfie", obama2, "--wait", "30s"}, consentFlags, more)...))
}

// waitForDecision keeps waiting for a session, since a busy machine can exceed the longest single wait.
func (s *testNode) waitForDecision(t *testing.T, profile string, of sessionJSON) sessionJSON {
	t.Helper()
	for of.State == "submitted" || of.State == "processing" {
		of = runJSON[sessionJSON](t, s, profile, "session", "get", of.ID, "--wait", "30s")
	}
	return of
}

// get requests a route directly, without the command line.
func (s *testNode) get(t *testing.T, path, key string) (int, string) {
	t.Helper()
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM(readFile(t, s.CA))
	h := http.Client{Transport: &http.Transport{TLSClientConfig: &tls.Config{RootCAs: roots}}, Timeout: testwait.Timeout}
	defer h.CloseIdleConnections()
	r, err := http.NewRequestWithContext(t.Context(), http.MethodGet, s.Address+path, nil)
	require.NoError(t, err)
	if key != "" {
		r.Header.Set("Authorization", "Bearer "+key)
		r.Header.Set("Gatehouse-Version", "3")
	}
	a, err := h.Do(r)
	require.NoError(t, err)
	defer a.Body.Close()
	var b bytes.Buffer
	_, err = b.ReadFrom(a.Body)
	require.NoError(t, err)
	return a.StatusCode, b.String()
}

// key returns a profile's API key.
func (s *testNode) key(t *testing.T, profile string) string {
	t.Helper()
	var p struct{ Key string }
	require.NoError(t, json.Unmarshal(readFile(t, s.profile(profile)), &p), "profile %s", profile)
	require.NotEmpty(t, p.Key, "profile %s: Key", profile)
	return p.Key
}

// A bank's first-day workflow works, and survives a restart.
func TestFirstDay(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	s := startNode(t)
	code := s.SetupCode
	s.createClient(t, "branch", "operator")
	s.createClient(t, "auditor", "auditor")
	made := s.verify(t, "branch")
	assert.Equal(t, "approved", made.State, "made.State")
	require.NotNil(t, made.Decision, "made.Decision")
	assert.Equal(t, "approved", made.Decision.Outcome, "made.Decision.Outcome")
	assert.Len(t, made.Evidence, 2, "made.Evidence")
	events := runJSON[struct {
		Events []struct {
			Action string
			Seq    int64
			Object struct{ ID string }
		}
	}](t, s, "auditor", "audit", "tail", "--from", "0").Events
	decided := slices.IndexFunc(events, func(e struct {
		Action string
		Seq    int64
		Object struct{ ID string }
	}) bool {
		return e.Action == "decision.make" && e.Object.ID == made.ID
	})
	if decided < 0 {
		t.Fatalf("the decision is not in the log: %+v", events)
	}
	head := filepath.Join(s.dir, "monday.checkpoint")
	if o := s.runAs(t, "auditor", "audit", "checkpoint", "--out", head); o.code != 0 {
		t.Errorf("audit checkpoint: %+v", o)
	}
	proved := runJSON[struct{ Proved bool }](t, s, "auditor", "audit", "prove", strconv.FormatInt(events[decided].Seq, 10))
	if !proved.Proved {
		t.Error("the decision is not proved")
	}
	s.stop(t)

	s.start(t)
	if s.SetupCode != "" {
		t.Error("a node that was set up prints a setup code")
	}
	if o := gatehouse(t, "setup", "--server", s.Address, "--ca", s.CA, "--code", code, "--profile", s.profile("thief"), "--json"); o.code == 0 {
		t.Error("the setup code works twice")
	}
	if _, err := os.Stat(s.profile("thief")); err == nil {
		t.Error("a setup that was refused left a profile")
	}
	again := runJSON[sessionJSON](t, s, "branch", "session", "get", made.ID)
	assert.Equal(t, made.State, again.State, "again.State")
	require.NotNil(t, again.Decision, "again.Decision")
	assert.Equal(t, *made.Decision, *again.Decision, "again.Decision")
	assert.Equal(t, made.Evidence, again.Evidence, "again.Evidence")
	extended := runJSON[struct{ Consistent bool }](t, s, "auditor", "audit", "consistency", head)
	if !extended.Consistent {
		t.Error("the log does not extend monday's")
	}
	s.stop(t)
}

// A node's memory holds keys and pictures, so it is excluded from core dumps and unreadable by the user's
// other processes.
func TestMemoryIsKeptToItself(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	dir, err := publicDir()
	require.NoError(t, err)
	t.Cleanup(func() { os.RemoveAll(dir) })
	var log lockedBuffer
	p := process.Program{Binary: binary, Data: filepath.Join(dir, "data"), Log: &log}
	const nobody = 65534
	if os.Getuid() == 0 { // what root runs is root's in any case
		p.User = &syscall.Credential{Uid: nobody, Gid: nobody}
		require.NoError(t, os.Chmod(dir, 0o777))
	}
	n, err := p.Start(t.Context())
	require.NoError(t, err)
	defer n.Kill()
	proc := "/proc/" + strconv.Itoa(n.PID())
	found := false
	for line := range strings.Lines(string(readFile(t, proc+"/limits"))) {
		if rest, ok := strings.CutPrefix(line, "Max core file size"); ok {
			found = true
			assert.Equal(t, []string{"0", "0"}, strings.Fields(rest)[:2], "core files are limited to %q", rest)
		}
	}
	if !found {
		t.Error("no limit of core files is told")
	}
	// The files of a process that is not dumpable belong to root (proc(5)).
	st, err := os.Stat(proc + "/mem")
	require.NoError(t, err)
	if owner := st.Sys().(*syscall.Stat_t).Uid; owner != 0 {
		t.Errorf("%s/mem belongs to user %d: the process can be looked into", proc, owner)
	}
}
