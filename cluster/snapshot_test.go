package cluster

import (
	"errors"
	"io"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"github.com/hashicorp/raft"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/store/state"
)

// cut forces compaction of all but a few entries.
func (n *inside) cut(t *testing.T) {
	t.Helper()
	c := n.raft.ReloadableConfig()
	c.TrailingLogs = 5
	ok(t, n.raft.ReloadConfig(c))
	ok(t, n.raft.Snapshot().Error())
	if first, err := n.store.FirstIndex(); err != nil || first < 50 {
		t.Fatalf("the log begins at %d, %v", first, err)
	}
}

func TestSnapshots(t *testing.T) {
	t.Parallel()
	n, err := enter(t, t.TempDir(), true)
	ok(t, err)
	n.found(t)
	early := n.reopen(t)
	for range 100 {
		n.propose(t, event("node.start"))
	}
	n.cut(t)
	end, snapshotHash := n.state.Applied()
	if got := n.Status().SnapshotIndex; got < end || got > n.Status().Index {
		t.Errorf("the snapshot ends at %d, the state at %d", got, end)
	}
	atSnapshot := copyOf(t, n.dir) // the state is committed, its file as it is on the disk
	for range 20 {
		n.propose(t, event("node.start"))
	}
	index, hash := n.state.Applied()
	// A crash: the state on disk is the snapshot's, the log has the rest.
	crashed := copyOf(t, n.dir)
	ok(t, n.Close())
	ok(t, n.state.Close())

	for name, dir := range map[string]string{"after a crash": crashed, "after closing": copyOf(t, n.dir)} {
		again, err := enter(t, dir, false)
		if err != nil {
			t.Errorf("%s failed: %v", name, err)
			continue
		}
		if i, h := again.state.Applied(); i != index || h != hash {
			t.Errorf("%s: at %d, want %d", name, i, index)
		}
		again.propose(t, event("node.start"))
		found, err := again.state.Check(t.Context(), nil, nil)
		require.NoError(t, err, name)
		assert.Empty(t, found, "%s: found", name)
		ok(t, again.Close())
	}

	// Mismatched files.
	stateFile := func(from string) func(string) {
		return func(dir string) {
			b, err := os.ReadFile(filepath.Join(from, "state.db"))
			ok(t, err)
			ok(t, os.WriteFile(filepath.Join(dir, "state.db"), b, 0o600))
		}
	}
	for _, c := range []struct {
		name   string
		base   string
		damage func(dir string)
		found  bool
		says   string
	}{
		{"state older than the snapshot", n.dir, stateFile(early), false, "the log begins after"},
		{"state lost", n.dir, func(dir string) {
			ok(t, os.Remove(filepath.Join(dir, "state.db")))
			s, err := state.Open(filepath.Join(dir, "state.db"), true)
			ok(t, err)
			ok(t, s.Close())
		}, false, "the log begins after"},
		{"log lost", atSnapshot, func(dir string) { ok(t, os.RemoveAll(filepath.Join(dir, "raft", "log"))) }, true, "the log ends at entry 0"},
		{"snapshot damaged", n.dir, func(dir string) {
			names, err := filepath.Glob(filepath.Join(dir, "raft", "snapshots", "*", "state.bin"))
			ok(t, err)
			for _, name := range names {
				ok(t, os.WriteFile(name, []byte("short"), 0o600))
			}
		}, false, ""},
		{"a state of another history", atSnapshot, stateFile(another(t, end)), false, "differs from the snapshot's"},
	} {
		dir := copyOf(t, c.base)
		c.damage(dir)
		if again, err := enter(t, dir, c.found); !errors.Is(err, ErrHistory) && !(c.says == "" && err != nil) || !strings.Contains(err.Error(), c.says) {
			t.Errorf("%s: %v; want ErrHistory with %q", c.name, err, c.says)
			if err == nil {
				ok(t, again.Close())
			}
		}
	}
	if snapshotHash == hash {
		t.Error("the state did not change")
	}
}

// reopen closes and reopens the node, and returns a copy of its files while closed.
func (n *inside) reopen(t *testing.T) string {
	t.Helper()
	ok(t, n.Close())
	ok(t, n.state.Close())
	copied := copyOf(t, n.dir)
	again, err := enter(t, n.dir, false)
	ok(t, err)
	*n = *again
	return copied
}

// another returns a different history that ends at the same index.
func another(t *testing.T, end uint64) string {
	t.Helper()
	n, err := enter(t, t.TempDir(), true)
	ok(t, err)
	n.found(t)
	// An election takes an entry of the log, too.
	for index := uint64(0); index < end; {
		index = n.propose(t, event("node.stop")).Index
	}
	if index, _ := n.state.Applied(); index != end {
		t.Fatalf("at %d, want %d", index, end)
	}
	ok(t, n.Close())
	ok(t, n.state.Close())
	return n.dir
}

// A node that has just started and applied nothing sends the members as of the state's last entry, not the
// snapshot's.
func TestASnapshotHasTheMembersOfItsState(t *testing.T) {
	t.Parallel()
	n, err := enter(t, t.TempDir(), true)
	ok(t, err)
	n.found(t)
	ok(t, n.raft.Snapshot().Error())
	ok(t, n.AddNonvoter(t.Context(), "nod_later"))
	n.propose(t, event("node.start"))
	ok(t, n.Close())

	log, err := openFiles(n.config, Restart)
	ok(t, err)
	defer log.Close()
	started := newNode(n.config, log)
	s, err := openSnapshots(n.config.Dir, n.state, started.fsm, log, &logger{n.config.Log})
	ok(t, err)
	all, err := s.List()
	ok(t, err)
	if of := all[0].Configuration.Servers; len(of) != 1 {
		t.Fatalf("the snapshot has %v", of)
	}
	meta, r, err := s.Open(all[0].ID)
	ok(t, err)
	ok(t, r.Close())
	if of := meta.Configuration.Servers; len(of) != 2 || of[1].ID != "nod_later" || meta.ConfigurationIndex > meta.Index {
		t.Errorf("%v is sent, of entry %d, with the state of entry %d", of, meta.ConfigurationIndex, meta.Index)
	}
	ok(t, n.state.Close())
}

// Raft silently skips a damaged snapshot, so the node must detect it.
func TestADamagedSnapshotIsSeen(t *testing.T) {
	t.Parallel()
	n, err := enter(t, t.TempDir(), true)
	ok(t, err)
	n.found(t)
	for range 3 {
		n.propose(t, event("node.start"))
		ok(t, n.raft.Snapshot().Error())
		ok(t, n.CheckSnapshots())
	}
	all, err := n.snapshots.List()
	ok(t, err)
	for _, name := range []string{"meta.json", "state.bin"} {
		path := filepath.Join(n.dir, "raft", "snapshots", all[0].ID, name)
		was, err := os.ReadFile(path)
		ok(t, err)
		ok(t, os.WriteFile(path, was[:len(was)/2], 0o600))
		if err := n.CheckSnapshots(); err == nil || !strings.Contains(err.Error(), all[0].ID) {
			t.Errorf("half of %s: %v", name, err)
		}
		ok(t, os.WriteFile(path, was, 0o600))
	}
	ok(t, n.CheckSnapshots())
	ok(t, n.Close())
	ok(t, n.state.Close())
}

// replaced takes another snapshot before it opens the first, so that Raft removes one.
type replaced struct {
	raft.SnapshotStore
	once sync.Once
	take func()
}

func (r *replaced) Open(id string) (*raft.SnapshotMeta, io.ReadCloser, error) {
	r.once.Do(r.take)
	return r.SnapshotStore.Open(id)
}

// A snapshot that Raft removes during a check is not treated as damaged, which would make a leader step down.
func TestASnapshotThatIsRemovedIsNotDamaged(t *testing.T) {
	t.Parallel()
	n, err := enter(t, t.TempDir(), true)
	ok(t, err)
	n.found(t)
	another := func() {
		n.propose(t, event("node.start"))
		ok(t, n.raft.Snapshot().Error())
	}
	another()
	another()
	s := &snapshotStore{SnapshotStore: &replaced{SnapshotStore: n.snapshots.SnapshotStore, take: another}, dir: n.snapshots.dir}
	ok(t, s.check())
	ok(t, n.Close())
	ok(t, n.state.Close())
}
