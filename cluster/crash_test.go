package cluster_test

import (
	"os"
	"path/filepath"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"

	"gatehouse/cluster"
	"gatehouse/cluster/peer"
	"gatehouse/store/testtier"
	"gatehouse/store/testwait"
)

// kill closes a node's port at once, and continues from a copy of its disk at that moment. Nothing is closed
// cleanly, so uncommitted state is lost.
func (c *threeNodes) kill(t testing.TB, s *seat) {
	t.Helper()
	must(t, s.port.Close())
	s.stop()
	must(t, <-s.ran)
	left := s.member
	t.Cleanup(func() { left.node.Close(); left.state.Close() })
	s.member = &member{dir: copied(t, left.dir)}
}

func TestKilledInAnyPlace(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	c, said := assemble(t, &threeNodes{hurried: hurried{patience: patience}}), &told{}
	leader := c.leader(t)
	places := [][]*seat{{leader}, {c.others(leader)[0]}, {c.others(leader)[1]}, c.nodes[:]} // the last is a power failure
	var loads []*load
	for _, killed := range places {
		l := &load{told: said}
		loads = append(loads, l)
		l.from(t, c.nodes[:]...)
		before := l.answered()
		testwait.For(t, "the load", func() bool { return l.answered() > before+50 })
		for _, s := range killed {
			must(t, s.port.Close()) // no more responses from here on
		}
		for _, s := range killed {
			c.kill(t, s)
		}
		l.stop.Store(true)
		if len(killed) == 1 {
			said.insist(t, c.others(killed[0])[0])
		}
		for _, s := range killed {
			c.open(t, s, cluster.Restart)
		}
		for _, s := range c.nodes {
			must(t, s.node.WaitReady(t.Context()))
			said.insist(t, s)
		}
	}
	for _, l := range loads {
		l.all.Wait()
	}
	said.check(t, c)
	t.Logf("%d answered, %d unknown", len(said.acked), len(said.unknown))
}

// lag returns the leader and a closed node that lacks entries which the leader has compacted.
func (c *threeNodes) lag(t testing.TB, said *told) (leader, behind *seat) {
	t.Helper()
	leader = c.leader(t)
	behind = c.others(leader)[0]
	behind.crash(t)
	behind.port = nil
	for range 30 {
		said.insist(t, leader)
	}
	must(t, leader.node.Forget(5))
	for range 5 {
		said.insist(t, leader)
	}
	return leader, behind
}

// After a crash at any step of installing a snapshot, the node has the new state, or has the old one and
// receives the snapshot again.
func TestACrashWhileAStateIsSent(t *testing.T) {
	t.Parallel()
	c, said := three(t), &told{}
	leader, behind := c.lag(t, said)
	before := copied(t, behind.dir)
	var inPlace string
	var once sync.Once
	behind.replaced = func() { once.Do(func() { inPlace = copied(t, behind.dir) }) } // the log is not yet emptied
	c.open(t, behind, cluster.Restart)
	must(t, behind.node.WaitReady(t.Context()))
	said.insist(t, behind)
	said.check(t, c)
	sent := behind.node.Status().SnapshotIndex
	behind.crash(t)
	behind.port, behind.replaced = nil, nil
	after := copied(t, behind.dir)

	file, err := os.ReadFile(filepath.Join(inPlace, "state.db"))
	must(t, err)
	snapshots, err := filepath.Glob(filepath.Join(inPlace, "raft", "snapshots", "*-*"))
	require.NoError(t, err)
	require.Len(t, snapshots, 1, "snapshots")
	put := func(dir, name string, b []byte) { must(t, os.WriteFile(filepath.Join(dir, name), b, 0o600)) }
	snapshot := func(dir, name string) {
		must(t, os.CopyFS(filepath.Join(dir, "raft", "snapshots", name), os.DirFS(snapshots[0])))
	}
	id := filepath.Base(snapshots[0])
	for _, step := range []struct {
		name string
		from string
		left func(dir string)
		new  bool
	}{
		{"nothing came", before, func(string) {}, false},
		{"a part came", before, func(dir string) { put(dir, "state.db.coming", file[:len(file)/2]); snapshot(dir, id+".tmp") }, false},
		{"all came", before, func(dir string) { put(dir, "state.db.coming", file); snapshot(dir, id+".tmp") }, false},
		{"it was examined and named", before, func(dir string) { put(dir, "state.db.next", file) }, false},
		{"the snapshot was begun", before, func(dir string) { put(dir, "state.db.next", file); snapshot(dir, id+".tmp") }, false},
		{"the snapshot is durable", before, func(dir string) { put(dir, "state.db.next", file); snapshot(dir, id) }, true},
		{"it is in place", inPlace, func(string) {}, true},
		{"it is in place, with a later one begun", inPlace, func(dir string) { put(dir, "state.db.coming", file[:4096]) }, true},
		{"the log is emptied", inPlace, func(dir string) { emptied(t, dir, after) }, true},
		{"entries came after it", after, func(string) {}, true},
	} {
		behind.member = &member{dir: copied(t, step.from)}
		step.left(behind.dir)
		c.open(t, behind, cluster.Restart)
		if i, _ := behind.state.Applied(); step.new && i < sent {
			t.Errorf("%s: opened at entry %d, the snapshot is of %d", step.name, i, sent)
		}
		for _, name := range []string{"state.db.coming", "state.db.next"} {
			if _, err := os.Stat(filepath.Join(behind.dir, name)); step.new && err == nil {
				t.Errorf("%s: %s is left", step.name, name)
			}
		}
		must(t, behind.node.WaitReady(t.Context()))
		said.insist(t, behind)
		c.same(t)
		if t.Failed() {
			t.Fatalf("after %q", step.name)
		}
		behind.crash(t)
		behind.port = nil
	}
	said.insist(t, leader)
	said.check(t, c)
}

// emptied replaces the log with one that begins after the snapshot.
func emptied(t testing.TB, dir, after string) {
	t.Helper()
	must(t, os.RemoveAll(filepath.Join(dir, "raft", "log")))
	must(t, os.CopyFS(filepath.Join(dir, "raft", "log"), os.DirFS(filepath.Join(after, "raft", "log"))))
}

// A stalled snapshot transfer is abandoned after the timeout, and succeeds when it is retried.
func TestAStateThatStopsComing(t *testing.T) {
	t.Parallel()
	c, said := networked(t), &told{}
	leader, behind := c.lag(t, said)
	way := c.network.link(leader.id, behind.id).gate(peer.Raft, false)
	way.shut(40 << 10) // the handshakes and part of the snapshot
	c.open(t, behind, cluster.Restart)
	coming := filepath.Join(behind.dir, "state.db.coming")
	exists := func() bool { _, err := os.Stat(coming); return err == nil }
	testwait.For(t, "a part of the state to arrive", exists) // a node that was down for long is retried after ten seconds
	testwait.For(t, "the partial state to be removed", func() bool { return !exists() })
	said.insist(t, leader) // the others go on
	c.heal()
	must(t, behind.node.WaitReady(t.Context()))
	said.insist(t, behind)
	said.check(t, c)
}
