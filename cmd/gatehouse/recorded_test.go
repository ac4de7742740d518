package main_test

import (
	"encoding/json"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/api"
	"gatehouse/cmd/internal/process"
	commands "gatehouse/store/command"
	"gatehouse/store/earlier"
	"gatehouse/store/testport"
	"gatehouse/store/testtier"
	"gatehouse/store/testwait"
)

// servedVersion is the oldest command version under which a node serves, and the one to which older data is finalised.
const servedVersion = 8

// exitUnavailable is the exit code of a command that a node has answered with 503.
const exitUnavailable = 5

// finishUpgrade takes a running node with data of 0.2.0 to 0.6.0 through the maintenance window: it refuses the tenant of the
// profile, is finalised, and serves that tenant once it is migrated.
func (s *testNode) finishUpgrade(t *testing.T, profile string) {
	t.Helper()
	s.assertWaitsForFinalising(t, profile)

	testwait.For(t, "the upgrade can be finalised", func() bool { return s.runAs(t, "admin", "cluster", "finalise").code == 0 })
	s.waitForTenant(t, profile)
	assert.EqualValues(t, servedVersion, s.activeVersion(t), "active version after finalising once")
}

func (s *testNode) assertWaitsForFinalising(t *testing.T, profile string) {
	t.Helper()
	refused := s.runAs(t, profile, "session", "list")
	assert.Equal(t, exitUnavailable, refused.code, "exit code before finalising: %+v", refused)
	assert.Contains(t, refused.stderr, "cluster finalise", "the next step")
}

// waitForTenant waits until the node serves the tenant of a profile.
func (s *testNode) waitForTenant(t *testing.T, profile string) {
	t.Helper()
	testwait.For(t, "the tenant is migrated", func() bool { return s.runAs(t, profile, "session", "list").code == 0 })
}

func (s *testNode) activeVersion(t *testing.T) int64 {
	t.Helper()
	return decodeOne[api.Cluster](t, s.runAs(t, "admin", "cluster", "status", "--json").stdout).ActiveVersion
}

// finaliseNewest activates this release's own command version. Some recordings have further administrators but not their
// keys, so two new ones then finalise.
func (s *testNode) finaliseNewest(t *testing.T) {
	t.Helper()
	var o commandResult
	takesTwo := func() bool { return strings.Contains(o.stderr, "a second administrator must") }
	testwait.Until(t, func() bool {
		o = s.runAs(t, "admin", "cluster", "finalise")
		return o.code == 0 || takesTwo()
	}, func() string { return o.stderr })

	if takesTwo() {
		for _, name := range []string{"proposer", "approver"} {
			s.runAs(t, "admin", "client", "create", "--name", name, "--role", "platform_admin", "--out", s.profile(name)).requireSuccess(t)
		}
		s.runAs(t, "proposer", "cluster", "finalise").requireFailure(t, 3, "a second administrator must")
		s.runAs(t, "approver", "cluster", "finalise").requireSuccess(t)
	}
	assert.EqualValues(t, commands.Version, s.activeVersion(t), "active version")
}

// adoptKey writes a profile for this node that has the key of a recorded one.
func (s *testNode) adoptKey(t *testing.T, name, recorded string) {
	t.Helper()
	profile, err := json.Marshal(map[string]string{
		"server": s.Address,
		"ca":     string(readFile(t, s.CA)),
		"key":    decodeOne[struct{ Key string }](t, string(readFile(t, recorded))).Key,
	})
	require.NoError(t, err, "encoding the profile")
	writeFile(t, s.profile(name), profile)
}

// recording is the folder into which a release's backup and export are unpacked. testdata/README.md lists its files.
type recording string

func unpackRecording(t *testing.T, release string) recording {
	t.Helper()
	dir := t.TempDir()
	out, err := exec.Command("tar", "-xzf", "testdata/backup."+release+".tar.gz", "--no-same-owner", "-C", dir).CombinedOutput()
	require.NoError(t, err, "unpacking: %s", out)
	return recording(dir)
}

func (r recording) path(name string) string { return filepath.Join(string(r), name) }

func (r recording) session(t *testing.T, name string) sessionJSON {
	t.Helper()
	return decodeOne[sessionJSON](t, string(readFile(t, r.path(name+".json"))))
}

// assertKept checks that a node has everything that the release stored, for the profile staff.
func (r recording) assertKept(t *testing.T, s *testNode) {
	t.Helper()
	selfie := filepath.Join(t.TempDir(), "selfie.jpg")
	for _, name := range []string{"approved", "rejected", "review"} {
		was := r.session(t, name)
		now := runJSON[sessionJSON](t, s, "staff", "session", "get", was.ID)
		assert.Equal(t, was.State, now.State, "state of the session %s", name)
		assert.Equal(t, was.Evidence, now.Evidence, "evidence of the session %s", name)

		s.runAs(t, "staff", "session", "evidence", was.ID, "selfie", "--purpose", "audit", "--out", selfie, "--force").requireSuccess(t)
		assert.Equal(t, readFile(t, r.path("selfie.jpg")), readFile(t, selfie), "selfie of the session %s", name)
	}
	assertResultKept(t, s, r.session(t, "approved").ID, r.path("result.json"))

	erased := s.runAs(t, "staff", "session", "result", r.session(t, "erased").ID, "--purpose", "audit")
	assert.NotZero(t, erased.code, "exit code for the erased person's result")
	assert.Contains(t, erased.stderr, "erased", "refusal of the erased person's result")

	holds := runJSON[api.Holds](t, s, "staff", "hold", "list").Holds
	require.Len(t, holds, 1, "holds")
	assert.Equal(t, r.session(t, "rejected").Subject, holds[0].Subject, "the person on hold")

	review := runJSON[api.Case](t, s, "staff", "case", "show", "cas_"+strings.TrimPrefix(r.session(t, "review").ID, "ses_"), "--purpose", "review")
	assert.EqualValues(t, "open", review.State, "state of the case")
}

// assertCustomerReturns checks that a new session under the approved customer's reference belongs to that customer.
func (r recording) assertCustomerReturns(t *testing.T, s *testNode) {
	t.Helper()
	line := append(words("session verify --wait 30s"), consentFlags...)
	line = append(line, "--document", r.path("selfie.jpg"), "--selfie", r.path("selfie.jpg"), "--subject-ref-file", s.secretFile(t, "reference", "approved\n"))
	again := s.waitForDecision(t, "staff", runJSON[sessionJSON](t, s, "staff", line...))
	assert.Equal(t, r.session(t, "approved").Subject, again.Subject, "subject of the returning customer")
	assert.Equal(t, "approved", again.State, "state of the returning customer's session")
}

// A restore replays the release's log and compares its hashes. The restored node then takes the same way as an upgraded one.
func TestBackupsOfTheReleasesRestore(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	for _, release := range []string{"0.3.0", "0.4.0", "0.5.0", "0.6.0", "0.7.0"} {
		t.Run(release, func(t *testing.T) {
			t.Parallel()
			r := unpackRecording(t, release)
			s := &testNode{dir: t.TempDir()}
			s.Program = process.Program{Binary: binary, Data: filepath.Join(s.dir, "data"), Log: &s.log}
			s.killOnCleanup(t)

			restored := gatehouse(t, "restore", "--from", r.path("data"), "--keys-from", r.path("keys"), "--secret-file", r.path("secret"),
				"--data", s.Data, "--cluster-is-gone")
			require.Zero(t, restored.code, "exit code of the restore: %+v", restored)
			s.start(t)
			s.adoptKey(t, "admin", r.path("admin.json"))
			s.adoptKey(t, "staff", r.path("staff.json"))

			if release != "0.7.0" {
				s.finishUpgrade(t, "staff")
			}
			r.assertKept(t, s)
			s.finaliseNewest(t)
			r.assertCustomerReturns(t, s)
			s.stop(t)
		})
	}
}

// An imported tenant is migrated like an upgraded one, while the cluster serves the others.
func TestExportsOfTheReleasesImport(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	for _, release := range []string{"0.4.0", "0.5.0", "0.6.0", "0.7.0"} {
		t.Run(release, func(t *testing.T) {
			t.Parallel()
			r := unpackRecording(t, release)
			s := startNode(t)

			imported := s.runAs(t, "admin", "tenant", "import", r.path("export.tar.age"), "--identity", r.path("receiver.key"))
			require.Zero(t, imported.code, "exit code of the import: %+v", imported)
			s.runAs(t, "admin", "tenant", "resume", strings.TrimSpace(string(readFile(t, r.path("tenant"))))).requireSuccess(t)
			s.adoptKey(t, "staff", r.path("staff.json"))

			s.waitForTenant(t, "staff")
			r.assertKept(t, s)
			r.assertCustomerReturns(t, s)
			s.stop(t)
		})
	}
}

// Three nodes with data of 0.5.0 go through the maintenance window, and one of them is late. The previous release forms that
// cluster from the recorded directory, because it still admits members under the old command version.
func TestOldDataOnThreeNodes(t *testing.T) {
	testtier.Chaos(t)
	t.Parallel()
	old := earlier.Program(t)
	first, in := unpackRelease(t, "testdata/directory.0.5.0.tar.gz")
	first.Binary = old
	first.Flags = append(first.Flags, "--listen", testport.Reserve(t), "--peer", testport.Reserve(t), "--node-name", "server-1")
	first.start(t)

	nodes := []*testNode{first}
	for _, name := range []string{"server-2", "server-3"} {
		s := &testNode{dir: t.TempDir()}
		s.Program = process.Program{Binary: old, Data: filepath.Join(s.dir, name), Log: &s.log, Listen: testport.Reserve(t)}
		s.killOnCleanup(t)
		joined := run(t, exec.Command(old, "cluster", "join", first.invite(t), "--data", s.Data, "--peer", testport.Reserve(t), "--name", name))
		require.Zero(t, joined.code, "exit code of the join: %+v", joined)
		s.start(t)
		s.adoptKey(t, "admin", in("admin.json"))
		s.adoptKey(t, "staff", in("staff.json"))
		nodes = append(nodes, s)
	}
	for _, name := range []string{"server-2", "server-3"} {
		first.waitForMember(t, name, "a voter", func(m *memberJSON) bool { return m != nil && m.Up && m.Role != "joining" })
	}
	require.EqualValues(t, 6, first.activeVersion(t), "active version of the old cluster")

	for _, s := range nodes {
		s.stop(t)
		s.Binary = binary
	}
	startTogether(t, nodes[0], nodes[1])
	first.assertWaitsForFinalising(t, "staff")
	nodes[1].finishUpgrade(t, "staff") // the third member has announced version 8, so it does not block that

	blocked := first.runAs(t, "admin", "cluster", "finalise")
	assert.NotZero(t, blocked.code, "exit code of finalising again without the third member")
	assert.Contains(t, blocked.stderr, "server-3", "the member that blocks finalising")

	nodes[2].start(t)
	for _, s := range nodes {
		s.waitForTenant(t, "staff")
		session := runJSON[api.Sessions](t, s, "staff", "session", "list").Sessions[0]
		assertResultKept(t, s, session.Id, in("result.json"))
	}
	first.finaliseNewest(t)
	for _, s := range nodes {
		s.stop(t)
	}
}

// startTogether starts members of which none has a majority alone.
func startTogether(t *testing.T, nodes ...*testNode) {
	t.Helper()
	for _, s := range nodes {
		n, err := s.Begin()
		require.NoError(t, err, "starting %s", s.Data)
		s.Node = n
	}
	for _, s := range nodes {
		require.NoError(t, s.Serves(t.Context()), "waiting for %s", s.Data)
	}
}
