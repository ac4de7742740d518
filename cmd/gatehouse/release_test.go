package main_test

import (
	"bytes"
	"encoding/json"
	"errors"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"golang.org/x/mod/sumdb/note"

	"gatehouse/installer"
	"gatehouse/installer/bundle"
	"gatehouse/store/disk/killpoint"
	"gatehouse/store/earlier"
	"gatehouse/store/testport"
	"gatehouse/store/testtier"
)

// signingKey is a release signing key.
type signingKey struct {
	note.Signer
	public string
}

// releaseKey is the one that the programs of these tests trust.
func releaseKey() signingKey { return newSigningKey("release.test") }

func newSigningKey(name string) signingKey {
	secret, public, err := note.GenerateKey(strings.NewReader(strings.Repeat(name, 32)), name)
	if err != nil {
		panic(err)
	}
	s, err := note.NewSigner(secret)
	if err != nil {
		panic(err)
	}
	return signingKey{s, public}
}

// writeBundle makes the bundle of a program, with these signatures.
func writeBundle(t *testing.T, program, release string, signers ...signingKey) string {
	t.Helper()
	f, err := os.Open(program)
	require.NoError(t, err)
	defer f.Close()
	st, err := f.Stat()
	require.NoError(t, err)
	var b bytes.Buffer
	err = bundle.Write(&b, release, []bundle.Source{{Name: bundle.Program, Bytes: st.Size(), From: f}})
	for _, s := range signers {
		var next bytes.Buffer
		if err == nil {
			_, err = bundle.Sign(&next, bytes.NewReader(b.Bytes()), int64(b.Len()), s)
		}
		b = next
	}
	name := filepath.Join(tempDirOnDisk(t), "gatehouse-"+release+".bundle")
	if err == nil {
		err = os.WriteFile(name, b.Bytes(), 0o644)
	}
	require.NoError(t, err)
	return name
}

// install moves a node to the installed server layout for its next start, with its current release.
func (s *testNode) install(t *testing.T, release string) installer.Layout {
	t.Helper()
	l := installer.Layout{Root: s.Data + ".root"}
	f, err := os.Open(s.Binary)
	require.NoError(t, err)
	defer f.Close()
	require.NoError(t, errors.Join(l.InstallRelease(release, f), l.SwitchRelease(release)))
	s.Binary = filepath.Join(l.Home(), "current", "bin", "gatehouse")
	return l
}

// upgrade runs a command for the node and acts as its service manager. The command is killed when it prints
// kill. The other nodes are queried while the node is down.
func (s *testNode) upgrade(t *testing.T, command, kill string, others ...*testNode) commandResult {
	t.Helper()
	servers := s.Address
	for _, o := range others {
		servers += "," + o.Address
	}
	wanted := filepath.Join(s.Data+".root", "restart")
	c := exec.Command(binary, "upgrade", command, "--profile", s.profile("admin"), "--server", servers, "--data", s.Data, "--root", s.Data+".root",
		"--restart", "touch "+wanted+" && while [ -e "+wanted+" ]; do sleep 0.1; done")
	var out, said lockedBuffer
	c.Stdout, c.Stderr = &out, &said
	require.NoError(t, c.Start())
	ended := make(chan error, 1)
	go func() { ended <- c.Wait() }()
	for {
		select {
		case err := <-ended:
			if exit := (*exec.ExitError)(nil); err != nil && !errors.As(err, &exit) {
				t.Fatal(err)
			}
			t.Logf("%s: upgrade %s: %d\n%s%s", filepath.Base(s.Data), command, c.ProcessState.ExitCode(), said.String(), out.String())
			return commandResult{c.ProcessState.ExitCode(), out.String(), said.String()}
		case <-time.After(20 * time.Millisecond):
		}
		if kill != "" && strings.Contains(out.String(), kill) {
			_ = c.Process.Kill() // it may already have exited
		}
		if _, err := os.Stat(wanted); errors.Is(err, fs.ErrNotExist) {
			continue
		}
		if s.Node != nil {
			assert.NoError(t, s.Node.Stop())
			s.Node = nil
		}
		n, err := s.Program.Start(t.Context())
		if err != nil {
			t.Logf("%s does not start: %v", filepath.Base(s.Data), err)
		} else {
			s.Node = n
		}
		require.NoError(t, os.Remove(wanted))
	}
}

// requireFailure checks the exit code, and that the reason is one line with all the words.
func (o commandResult) requireFailure(t *testing.T, code int, words ...string) {
	t.Helper()
	if o.code != code {
		t.Errorf("exit code %d, want %d", o.code, code)
	}
	o.assertErrorLine(t, words...)
}

// A bad release is refused before anything changes.
func TestAReleaseIsRefused(t *testing.T) {
	t.Parallel()
	program := filepath.Join(t.TempDir(), "gatehouse")
	writeFile(t, program, []byte("#!/bin/sh\nexit 1\n"))
	root := t.TempDir()
	stage := func(file string) commandResult { return gatehouse(t, "upgrade", "stage", file, "--root", root) }
	good := writeBundle(t, program, "7.0.0", releaseKey())
	v := decodeOne[struct {
		Version string
		Signers []string
	}](t, mustRun(t, "bundle", "verify", good, "--json"))
	assert.Equal(t, "7.0.0", v.Version, "Version")
	require.Len(t, v.Signers, 1, "Signers")
	assert.Regexp(t, `^release\.test\+`, v.Signers[0])
	b := readFile(t, good)
	b[len(b)/2] ^= 1
	changed := filepath.Join(t.TempDir(), "changed")
	writeFile(t, changed, b)
	for file, says := range map[string]string{
		changed:                          "was changed or damaged",
		writeBundle(t, program, "7.0.0"): "too few release keys have signed it: 0 of 1",
		writeBundle(t, program, "7.0.0", newSigningKey("eve.test")): "a key that this program does not trust: eve.test+",
		writeBundle(t, program, "../../etc", releaseKey()):          "not a version",
		program:                          "not a release of Gatehouse",
		filepath.Join(root, "not-there"): "cannot be opened",
	} {
		stage(file).requireFailure(t, 3, says)
	}
	left, err := os.ReadDir(root)
	require.NoError(t, err, "left behind")
	assert.Empty(t, left, "left behind: left")
	for range 2 {
		o := stage(good)
		assert.Zero(t, o.code, "exit code: %+v", o)
	}
	require.NoError(t, (installer.Layout{Root: root}).SwitchRelease("7.0.0"))
	stage(writeBundle(t, program, "6.9.0", releaseKey())).requireFailure(t, 3, "6.9.0 is older than 7.0.0", "upgrade back")
	writeFile(t, program, []byte("#!/bin/sh\nexit 2\n"))
	stage(writeBundle(t, program, "7.0.0", releaseKey())).requireFailure(t, 1, "another build of release 7.0.0")
}

func TestUpgradeWrongUsage(t *testing.T) {
	t.Parallel()
	for line, says := range map[string]string{
		"upgrade xyz":     "upgrade stage, upgrade apply, upgrade status, upgrade back",
		"bundle verify":   "FILE",
		"upgrade stage":   "FILE",
		"upgrade apply x": "no arguments",
		"upgrade back x":  "no arguments",
	} {
		o := gatehouse(t, words(line)...)
		assert.Equal(t, 2, o.code, "%s: exit code: %+v", line, o)
		o.assertErrorLine(t, says)
	}
	// The profile names a node other than this server's.
	n := newFakeNode(t, map[string]reply{"GET /v1/status": {200, map[string]any{"node": "nod_2"}}})
	n.run(t, "upgrade", "apply", "--data", n.dir).requireFailure(t, 3, "node.json", "--data")
	n.save(t, "node.json", `{"node": "nod_1"}`)
	n.run(t, "upgrade", "apply", "--data", n.dir).requireFailure(t, 2, "no address of this server's node", "--server")
}

// One node goes to the next release and back, by the commands that an operator runs.
func TestUpgradeOfANode(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	next := nextRelease(t)
	s := startNode(t, "--listen", testport.Reserve(t))
	now := decodeOne[struct{ Version string }](t, mustRun(t, "version", "--json")).Version
	l := s.install(t, now)
	runs := func(want string) {
		t.Helper()
		if v := decodeOne[struct{ Version string }](t, s.runAs(t, "admin", "status", "--json").stdout); v.Version != want {
			t.Errorf("the node runs %s, and not %s", v.Version, want)
		}
	}
	s.upgrade(t, "back", "").requireFailure(t, 3, "to go back to")
	o := s.upgrade(t, "apply", "")
	assert.Zero(t, o.code, "nothing is to be done: exit code: %+v", o)
	assert.Contains(t, o.stdout, "runs release "+now, "nothing is to be done")
	mustRun(t, "upgrade", "stage", writeBundle(t, next, nextVersion, releaseKey()), "--root", l.Root)
	o = s.upgrade(t, "status", "")
	assert.Zero(t, o.code, "exit code: %+v", o)
	assert.Contains(t, o.stdout, "'gatehouse upgrade apply' for release "+nextVersion)
	s.upgrade(t, "apply", "").requireSuccess(t)
	runs(nextVersion)
	s.upgrade(t, "back", "").requireSuccess(t)
	runs(now)
}

// Three nodes are upgraded from the previous release and rolled back with the operator's commands, under
// traffic. The command is killed midway.
func TestUpgradeFromTheRelease(t *testing.T) {
	testtier.Chaos(t)
	t.Parallel()
	old := earlier.Program(t)
	c := startCluster(t, old)
	version := func(program string) string {
		var v struct{ Version string }
		require.NoError(t, json.Unmarshal([]byte(run(t, exec.Command(program, "version", "--json")).stdout), &v))
		return v.Version
	}
	before, now := version(old), nextVersion // until the release, this program has the version of the previous one
	file := writeBundle(t, nextRelease(t), now, releaseKey())
	for _, s := range c.nodes {
		mustRun(t, "upgrade", "stage", file, "--root", s.install(t, before).Root)
	}
	quiet := c.startTraffic()
	runs := func(release string, all ...*testNode) {
		t.Helper()
		for _, s := range all {
			if v := decodeOne[struct{ Version string }](t, s.runAs(t, "admin", "status", "--json").stdout); v.Version != release {
				t.Errorf("%s runs %s, and not %s", filepath.Base(s.Data), v.Version, release)
			}
		}
	}
	first, second, third := c.nodes[0], c.nodes[1], c.nodes[2]
	c.transferLeadership(first)
	first.upgrade(t, "apply", "", c.nodes...).requireFailure(t, 3, "this node leads, so it comes last: upgrade server-")
	if o := second.upgrade(t, "apply", "restarting the node", c.nodes...); o.code != -1 {
		t.Errorf("it was not killed: %+v", o)
	}
	third.upgrade(t, "apply", "", c.nodes...).requireFailure(t, 3, "server-2")
	second.upgrade(t, "apply", "", c.nodes...).requireSuccess(t)
	c.waitForWrites(3)
	third.upgrade(t, "apply", "", c.nodes...).requireSuccess(t)
	runs(now, second, third)
	runs(before, first)
	c.assertServing("two of three are new", first, third)
	first.upgrade(t, "apply", "", c.nodes...).requireSuccess(t)
	runs(now, c.nodes...)
	for _, s := range c.nodes {
		s.upgrade(t, "back", "", c.nodes...).requireSuccess(t)
	}
	runs(before, c.nodes...)
	c.assertServing("all have gone back", second)
	for left := slices.Clone(c.nodes); len(left) > 0; { // the current leader goes last
		s := left[0]
		if left = left[1:]; s.upgrade(t, "apply", "", c.nodes...).code == 3 {
			left = append(left, s)
		}
	}
	runs(now, c.nodes...)
	first.runAs(t, "admin", "cluster", "finalise").requireSuccess(t)
	second.upgrade(t, "back", "", c.nodes...).requireFailure(t, 3, "has finalised a later release than "+before)
	quiet()
	c.waitForEqualStates()
	c.assertNoLostWrites()
	for _, s := range c.nodes {
		s.stop(t)
	}
}

// The power fails at each step of staging a release. The running release is untouched, and repeating the
// command completes the staging.
func TestStagingIsCutOff(t *testing.T) {
	testtier.Chaos(t)
	t.Parallel()
	program := nextRelease(t)
	l := installer.Layout{Root: t.TempDir()}
	f := strings.NewReader("the release that runs")
	require.NoError(t, errors.Join(l.InstallRelease("6.0.0", f), l.SwitchRelease("6.0.0")))
	file, armed := writeBundle(t, program, nextVersion, releaseKey()), filepath.Join(t.TempDir(), "point")
	stage := func() commandResult {
		c := exec.Command(program, "upgrade", "stage", file, "--root", l.Root)
		c.Env = append(os.Environ(), killpoint.Variable+"="+armed)
		return run(t, c)
	}
	for _, at := range []killpoint.Point{killpoint.ReleaseWritten, killpoint.ReleasePlaced} {
		writeFile(t, armed, []byte(at))
		if o := stage(); o.code != -1 {
			t.Errorf("%s: it did not die: %+v", at, o)
		}
		all, err := l.Releases()
		now, _ := l.Current()
		require.NoError(t, err, "%s: %s", at, now)
		assert.Equal(t, "6.0.0", now, "%s: now", at)
		assert.Len(t, all, map[killpoint.Point]int{killpoint.ReleaseWritten: 1, killpoint.ReleasePlaced: 2}[at], "%s: Releases", at)
		if o := stage(); o.code != 0 {
			t.Errorf("%s: again: %+v", at, o)
		}
		if sum := readFile(t, l.Binary(nextVersion)); !bytes.Equal(sum, readFile(t, program)) {
			t.Errorf("%s: the program differs", at)
		}
		require.NoError(t, os.RemoveAll(l.Release(nextVersion)))
	}
}
