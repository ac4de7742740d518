package main_test

import (
	"encoding/hex"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"testing"

	"github.com/hashicorp/raft"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/cluster/raftlog"
	"gatehouse/cmd/internal/process"
	"gatehouse/store/audit"
	commands "gatehouse/store/command"
	"gatehouse/store/earlier"
	"gatehouse/store/testport"
	"gatehouse/store/testtier"
)

// Three nodes are upgraded from the previous release and rolled back under traffic, with either release
// leading. No acknowledged write is lost.
func TestMixedReleases(t *testing.T) {
	testtier.Chaos(t)
	t.Parallel()
	old := earlier.Program(t)
	c := startCluster(t, old)
	first, second, third := c.nodes[0], c.nodes[1], c.nodes[2]
	c.assertServing("all old", third)
	policy := filepath.Join(first.dir, "policy")
	require.NoError(t, os.WriteFile(policy, []byte(first.runAs(t, "branch", "audit", "trust").stdout), 0o600))
	quiet := c.startTraffic()

	c.replaceBinary(first, binary)
	for _, leader := range []*testNode{first, second} {
		c.transferLeadership(leader)
		c.assertServing("one of three is new, "+filepath.Base(leader.Data)+" leads", first, third)
	}
	c.assertFinaliseBlocked(first, second)
	c.assertCanJoin(first, old)
	c.assertCanJoin(second, binary)

	// The second node was down for long: an old leader sends a snapshot to a new node.
	second.stop(t)
	c.waitForWrites(5)
	third.stop(t)
	compactLog(t, third.Program)
	third.start(t)
	c.transferLeadership(third)
	second.Binary = binary
	second.start(t)
	c.requireSnapshot(second)
	for _, leader := range []*testNode{third, second} {
		c.transferLeadership(leader)
		c.assertServing("two of three are new, "+filepath.Base(leader.Data)+" leads", leader)
	}
	c.assertFinaliseBlocked(first, third)

	// It is rolled back and was down for long: a new leader sends a snapshot to an old node.
	second.stop(t)
	c.waitForWrites(5)
	first.stop(t)
	compactLog(t, first.Program)
	first.start(t)
	c.transferLeadership(first)
	second.Binary = old
	second.start(t)
	c.requireSnapshot(second)
	c.assertServing("one has gone back", second)

	c.replaceBinary(third, binary)
	second.stop(t)     // a node that is down may return with the old release
	c.waitForWrites(3) // another one leads, if it did
	third.runAs(t, "admin", "cluster", "finalise", "--json").assertProblem(t, 3, "", "server-2", fmt.Sprint("version, ", earlier.PreviousCommands))
	knowing := fmt.Sprintf("all members support version %d", commands.Version)
	assert.NotContains(t, third.runAs(t, "admin", "cluster", "status").stdout, knowing)
	second.Binary = binary
	second.start(t)
	c.transferLeadership(third)
	c.assertActiveVersion(earlier.PreviousCommands)
	third.runAs(t, "admin", "cluster", "status").assertAdvice(t, knowing)
	third.runAs(t, "admin", "cluster", "finalise").requireSuccess(t)
	c.assertActiveVersion(commands.Version)
	o := third.runAs(t, "admin", "cluster", "rotate-authority")
	assert.Zero(t, o.code, "exit code: %+v", o)
	c.assertServing("finalised")

	// A rollback now fails, without affecting the other nodes.
	second.stop(t)
	o = run(t, exec.Command(old, append([]string{"run", "--data", second.Data, "--json"}, second.Flags...)...))
	assert.Equal(t, 13, o.code, "the release before, after the end: exit code: %+v", o)
	assert.Regexp(t, fmt.Sprintf("version %d (of the commands|is not supported)|a newer release of gatehouse wrote", commands.Version), o.stderr,
		"the release before, after the end")
	c.waitForWrites(5)
	c.assertServing("one is away")
	second.start(t)
	c.assertServing("all new", second)
	quiet()
	c.waitForEqualStates()
	c.assertNoLostWrites()
	c.assertAuditLogComplete(policy)
	for _, s := range c.nodes {
		s.stop(t)
	}
}

// replaceBinary replaces a node's binary while the others serve requests.
func (c *testCluster) replaceBinary(s *testNode, program string) {
	c.Helper()
	s.stop(c.T) // also checks the directory with the node's own binary
	c.waitForWrites(3)
	s.Binary = program
	s.start(c.T)
	c.waitForWrites(3)
}

// assertActiveVersion checks the active command version on every node.
func (c *testCluster) assertActiveVersion(version uint32) {
	c.Helper()
	c.waitForEqualStates()
	for _, s := range c.running() {
		of, err := c.admin[s].Cluster(c.Context())
		require.NoError(c, err)
		assert.Equal(c, int64(version), of.ActiveVersion, "ActiveVersion")
	}
}

// assertFinaliseBlocked checks that a new node reports what blocks finalise, and that neither node activates a version that
// the old one does not know.
func (c *testCluster) assertFinaliseBlocked(now, old *testNode) {
	c.Helper()
	name := filepath.Base(old.Data)
	now.runAs(c.T, "admin", "cluster", "status").assertAdvice(c.T, name)
	now.runAs(c.T, "admin", "cluster", "finalise", "--json").assertProblem(c.T, 3, "", name, fmt.Sprint("version, ", earlier.PreviousCommands))
	assert.Contains(c.T, old.runAs(c.T, "admin", "cluster", "finalise").stdout, "Nothing was finalised", "the earlier program's answer")
	c.assertActiveVersion(earlier.PreviousCommands)
}

// assertCanJoin checks that a server can be replaced mid-upgrade: a node of one release admits a binary of the other.
func (c *testCluster) assertCanJoin(by *testNode, program string) {
	c.Helper()
	name, data := "beside-"+filepath.Base(by.Data), filepath.Join(c.TempDir(), "data")
	if o := run(c.T, exec.Command(program, "cluster", "join", by.invite(c.T), "--data", data, "--peer", testport.Reserve(c.T), "--name", name)); o.code != 0 {
		c.Errorf("invited by %s: %+v", filepath.Base(by.Data), o)
		return
	}
	by.runAs(c.T, "admin", "cluster", "remove", name).requireSuccess(c.T)
}

// requireSnapshot checks that a node received its state as a snapshot.
func (c *testCluster) requireSnapshot(s *testNode) {
	c.Helper()
	c.waitForEqualStates()
	all, err := filepath.Glob(filepath.Join(s.Data, "raft", "snapshots", "*", "state.bin"))
	require.NoError(c, err)
	// A received snapshot has a marker after the 40 bytes of a local one.
	if !slices.ContainsFunc(all, func(file string) bool { return len(readFile(c.T, file)) == 41 }) {
		c.Errorf("%s was sent no state: %q", filepath.Base(s.Data), all)
	}
}

// assertAuditLogComplete checks that each node's bundle has every event, under the keys that were pinned before the upgrade.
func (c *testCluster) assertAuditLogComplete(policy string) {
	c.Helper()
	head, err := c.branch[c.nodes[0]].Checkpoint(c.Context(), "")
	require.NoError(c, err)
	has, err := audit.ParseCheckpoint(head)
	require.NoError(c, err)
	for _, s := range c.nodes {
		bundle := s.Data + ".ekab"
		s.runAs(c.T, "branch", "audit", "export", "--out", bundle).requireSuccess(c.T)
		v := decodeOne[verdict](c.T, mustRun(c.T, "audit", "verify", bundle, "--trust", policy, "--json"))
		assert.Zero(c, v.From, "From")
		assert.GreaterOrEqual(c, v.To, has.Size, "To")
		assert.Equal(c, v.To, v.Leaves, "Leaves")
	}
}

// compactLog compacts a stopped node's log up to its state, as a snapshot and 65,536 more entries would. A
// lagging peer then needs a snapshot.
func compactLog(t *testing.T, p process.Program) {
	t.Helper()
	must := func(err error) {
		t.Helper()
		require.NoError(t, err)
	}
	r, err := p.Check(t.Context())
	must(err)
	stored, err := hex.DecodeString(fmt.Sprintf("%016x%s", r.Index, r.Hash))
	must(err)
	dir := filepath.Join(p.Data, "raft", "log")
	log, err := raftlog.Open(raftlog.Config{Dir: dir, Cluster: r.Cluster})
	must(err)
	from, err := log.FirstIndex()
	must(err)
	to, err := log.LastIndex()
	must(err)
	var members raft.Configuration
	var since uint64
	var kept []*raft.Log
	for i := from; i <= to; i++ {
		e := new(raft.Log)
		must(log.GetLog(i, e))
		if e.Type == raft.LogConfiguration && i <= r.Index {
			members, since = raft.DecodeConfiguration(e.Data), i
		}
		if i >= r.Index {
			kept = append(kept, e)
		}
	}
	must(log.Close())
	must(os.RemoveAll(dir))
	log, err = raftlog.Open(raftlog.Config{Dir: dir, Cluster: r.Cluster, Create: true})
	must(err)
	must(log.StoreLogs(kept))
	must(log.Close())
	snapshots, err := raft.NewFileSnapshotStore(filepath.Dir(dir), 1, io.Discard)
	must(err)
	_, none := raft.NewInmemTransport("")
	sink, err := snapshots.Create(1, r.Index, kept[0].Term, members, since, none)
	must(err)
	_, err = sink.Write(stored)
	must(err)
	must(sink.Close())
}
