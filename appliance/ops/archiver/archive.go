// Package archiver writes the cluster's backups (store/backup): new log entries, the pictures that they
// reference, and a copy of the state every few hours.
//
// One node writes, a follower if there is one. There is no election: each piece has the same name and content
// on every node, so two writers only waste time, and the next node starts as soon as the backup falls behind.
//
// The package must never block the node, even if a target hangs.
package archiver

import (
	"cmp"
	"context"
	"log/slog"
	"slices"
	"sync"
	"time"

	"gatehouse/appliance/base/proposal"
	"gatehouse/appliance/base/task"
	"gatehouse/cluster"
	"gatehouse/cluster/peer"
	"gatehouse/store/backup"
	"gatehouse/store/blob"
	"gatehouse/store/keys"
	"gatehouse/store/state"
)

const (
	// pieceEvery is how often new log entries are written. A restore may lose at most a minute of data.
	pieceEvery = 10 * time.Second
	// stateEvery is how often the state is copied, which bounds the log that a restore replays.
	stateEvery = 6 * time.Hour
	// stopTimeout is how long a stopping node waits for a piece that is being written.
	stopTimeout = 2 * time.Second
)

// Raft is the part of the consensus log that the archiver uses.
type Raft interface {
	ForEachEntry(from, to uint64, do func(state.Entry) error) error
	Status() cluster.Status
}

// Config holds the archiver's dependencies.
type Config struct {
	*proposal.Proposer
	Cluster string
	State   *state.State
	Keys    *keys.Store
	Blobs   *blob.Store
	Raft    Raft
	Peers   peer.Members
	Voters  func() []string
	Name    func(node string) string // returns a node's display name, for messages
	// Tier has the pictures that have left the nodes. It may be nil, and can be set until Run is called.
	Tier Tier
	// Checkpoint signs the current head of an audit log.
	Checkpoint func(ctx context.Context, log string) ([]byte, error)
	// Drill restores an archive into a folder, and returns facts for the audit log.
	Drill    func(ctx context.Context, a *backup.Archive, k *backup.KeyArchive, branch uint64, dir string) (map[string]string, error)
	Dir      string            // holds scratch files and each backup's progress file
	HasSpace func(uint64) bool // reports whether Dir has that many bytes free
	Every    time.Duration     // how often the log is written; 0: ten seconds
	Log      *slog.Logger

	proof *rollbackProof // set by New
}

// slowInterval returns the interval of tasks that need not keep up with the log: a minute by default.
func (c *Config) slowInterval() time.Duration { return 6 * c.Every }

// writerRank returns this node's position in the order of writers. The leader is the last voter, and nodes
// without a vote follow it.
func (c *Config) writerRank() int {
	leader := c.Raft.Status().Leader
	all := c.Voters()
	slices.SortFunc(all, func(p, q string) int {
		switch leader {
		case p:
			return 1
		case q:
			return -1
		}
		return cmp.Compare(p, q)
	})
	return slices.Index(append(all, c.Node), c.Node)
}

func (c *Config) backups() (state.Backups, error) {
	return state.Read(c.State, (*state.View).Backups)
}

// Archiver runs a writer for each enabled backup. It is safe for concurrent use.
type Archiver struct {
	Config

	refreshing sync.Mutex // keeps an older view of the state from replacing a newer one
	continuing sync.Mutex // held by Continue

	started     chan struct{} // closed by Run, which a node calls after it has begun to answer requests
	markStarted func()

	mu      sync.Mutex
	start   func(*writer) // nil unless Run is running
	writers [2]*writer    // nil: that backup is not enabled, or the node is sealed
	sources [2]cachedArchive
}

// New returns an archiver, which writes nothing until Run is called.
func New(c Config) *Archiver {
	c.Every = cmp.Or(c.Every, pieceEvery)
	c.proof = &rollbackProof{}
	started := make(chan struct{})
	return &Archiver{Config: c, started: started, markStarted: sync.OnceFunc(func() { close(started) })}
}

// Run writes the backups until ctx ends. It then abandons writers whose target hangs.
func (a *Archiver) Run(ctx context.Context) {
	if err := a.removeScratch(); err != nil {
		a.Log.Warn("the backup's scratch files cannot be removed", "error", err)
	}
	a.mu.Lock()
	a.start = func(w *writer) { w.start(ctx) }
	a.mu.Unlock()
	a.markStarted()
	for range task.Every(ctx, min(time.Second, a.Every), nil) {
		a.syncWriters()
		for _, w := range a.activeWriters() {
			w.sampleIndex()
		}
	}
	a.mu.Lock()
	a.start = nil
	a.mu.Unlock()
	a.syncWriters()
}

// syncWriters starts and stops writers to match the state. A backup that is moved or enabled again gets
// a new writer, so that nothing learned about one target is assumed of another.
func (a *Archiver) syncWriters() {
	a.refreshing.Lock()
	defer a.refreshing.Unlock()
	both, err := a.backups()
	sealed := a.Keys.Sealed()
	var stopped []*writer
	a.mu.Lock()
	for slot, row := range both {
		if err != nil && a.start != nil { // the node reports an unreadable state elsewhere
			break
		}
		old := a.writers[slot]
		wanted := a.start != nil && !sealed && row.GetEnabledNs() != 0
		if old != nil && wanted && old.identity == backupIDOf(row) {
			continue
		}
		if old != nil {
			old.cancel()
			stopped, a.writers[slot] = append(stopped, old), nil
		}
		if wanted {
			a.writers[slot] = newWriter(&a.Config, slot, row)
			a.start(a.writers[slot])
		}
	}
	a.mu.Unlock()
	for _, w := range stopped {
		select {
		case <-w.stopped:
		case <-time.After(stopTimeout):
			a.Log.Warn("the backup's target does not answer: abandoning the write in progress", "target", w.identity.Target)
		}
	}
}

// activeWriters returns the writers of the enabled backups.
func (a *Archiver) activeWriters() []*writer {
	a.mu.Lock()
	both := a.writers
	a.mu.Unlock()
	return slices.DeleteFunc(both[:], func(w *writer) bool { return w == nil })
}

// awaitWriters returns the writers of the backups that the state has. On a node that is starting, it waits for Run.
func (a *Archiver) awaitWriters(ctx context.Context) ([]*writer, error) {
	both, err := a.backups()
	if err != nil || !both.Enabled() {
		return nil, err
	}
	select {
	case <-a.started:
	case <-ctx.Done():
		return nil, ctx.Err()
	}
	a.syncWriters()
	return a.activeWriters(), nil
}

// writersToReport returns a writer for each enabled backup, without waiting. The writers follow the state a moment after
// a start, an unsealing or another node's change. Until then an idle one stands in, so that no backup passes for disabled.
func (a *Archiver) writersToReport() (all []*writer) {
	both, err := a.backups()
	if err != nil || a.Keys.Sealed() { // the node reports both elsewhere
		return a.activeWriters()
	}
	a.mu.Lock()
	active := a.writers
	a.mu.Unlock()
	for slot, row := range both {
		if row.GetEnabledNs() == 0 {
			continue
		}
		w := active[slot]
		if w == nil || w.identity != backupIDOf(row) {
			w = newWriter(&a.Config, slot, row)
			w.loadProgress()
		}
		all = append(all, w)
	}
	return all
}

// AddPictures queues pictures that the state has just started to reference.
func (a *Archiver) AddPictures(names ...string) {
	for _, w := range a.activeWriters() {
		w.addPictures(names)
	}
}
