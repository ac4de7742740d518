// Package cluster implements consensus between nodes. When Propose returns an answer, the command is on the
// disks of a quorum and applied to this node's state. A single node is a cluster of one and uses the same
// code path.
//
// The package connects Raft to the state and must never interpret a command. No package above it depends on
// Raft.
package cluster

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"
	raftboltdb "github.com/hashicorp/raft-boltdb/v2"

	"gatehouse/cluster/peer"
	"gatehouse/store/command"
	"gatehouse/store/disk"
	"gatehouse/store/disk/killpoint"
	"gatehouse/store/state"
)

const (
	// The heartbeat and election timeouts are close together, because a failed election costs another round
	// (measured). See tuneElectionTimeouts for how they are used.
	heartbeat = 500 * time.Millisecond
	election  = 750 * time.Millisecond
	// announceCommit is how long a leader without new entries waits before it tells the followers what is
	// committed; Raft adds up to as much again. A write through a follower of a quiet cluster waits for this,
	// so Raft's default of 50 ms would be most of its time. Less costs an idle cluster more CPU.
	announceCommit = 10 * time.Millisecond
	// maxBatch is the number of entries sent and applied together (Vault, Nomad: 64).
	maxBatch = 64
	// commitEvery is how often the state's open transaction is committed. A commit waits for the disk, and
	// whatever a crash loses is still in the log.
	commitEvery = 100 * time.Millisecond
	// A snapshot holds no data; it only lets the log drop entries that the state has. The trailing entries
	// are kept for lagging followers.
	snapshotAfter   = 16384
	snapshotEvery   = 30 * time.Second
	trailing        = 65536 // twenty minutes at four verifications a second
	snapshotsKept   = 2
	enqueueTimeout  = 5 * time.Second
	shutdownTimeout = 10 * time.Second
)

// Config configures a Node.
type Config struct {
	Dir     string // directory of Raft's files
	Cluster string
	ID      string
	State   *state.State
	Log     *slog.Logger
	// Port connects to the other members. If it is nil, the node is unreachable.
	Port *peer.Port
	// Address is advertised to the other members.
	Address string
	// OnAddress, if not nil, is called with the address that another member advertises.
	OnAddress func(node, address string) error
	// Committed, if not nil, is called with the duration of each synced commit of the state.
	Committed func(time.Duration)
	// Applied, if not nil, is called with the answers to applied commands, whichever node proposed them. It
	// must not block.
	Applied func([]*command.Answer)
	// Replaced, if not nil, is called after the state was replaced by another node's snapshot, which includes
	// changes not passed to Applied.
	Replaced func()
	// Admit, if not nil, can refuse a command before it enters the log: on its proposer, and again on the leader.
	Admit func(*command.Command) error
	// AppliedBy, if not nil, returns the last entry that a member is known to have applied. It is called only
	// for members whose release cannot answer a fault query.
	AppliedBy func(node string) uint64
	// Slack multiplies the heartbeat and election timeouts, for shared machines. Zero means 1.
	Slack int

	// Overrides for tests; zero means the default.
	heartbeat, election, stall, leaderTimeout, rpc time.Duration
}

// StartMode says what to do if the node has no log.
type StartMode int

const (
	Restart   StartMode = iota // fail: a log must exist
	Bootstrap                  // create a new cluster
	Join                       // join a cluster; the leader sends the data
)

// Node is a member of the cluster. It is safe for concurrent use.
type Node struct {
	config  Config
	raft    *raft.Raft
	fsm     *fsm
	store   raftStore
	runID   string        // random ID of this process
	started chan struct{} // closed once raft is set
	fatal   chan error
	once    sync.Once
	ended   chan struct{} // closed by stop and by Close; nothing is served afterwards
	end     sync.Once
	writes  *writeTracker

	closing   chan struct{} // closed by Close, before it waits for Raft
	close     sync.Once
	fault     atomic.Pointer[state.Fault] // this node's most recent fault
	undecided atomic.Uint64               // see UndecidedFault
	inspected time.Time                   // time of the last checkStateIntegrity

	transport         raft.Transport
	snapshots         *snapshotStore
	promises          *promiseStore
	outgoingGreetings peerLocks
	incomingGreetings peerLocks
	copied            atomic.Pointer[DuplicateNode]

	resigned    atomic.Uint64 // the last term in which this node resigned
	transferred atomic.Uint64 // the last term in which it began a transfer
	replicated  sync.Map      // each follower's latest replication, by ID

	reads        coalescer // batches local calls to Read
	confirms     coalescer // batches leadership checks on the leader, for all nodes' reads
	termRequests peerLocks
	settled      atomic.Uint64 // the term in which all entries of earlier terms are applied here

	probes coalescer // batches calls to probeLog
	probed time.Time // when probeLog last saw a commit; guarded by probes
}

// Open starts the node. If it is the only voter, Open waits until all committed entries are applied;
// otherwise use WaitReady. Errors: ErrHistory, or a disk error.
func Open(ctx context.Context, c Config, start StartMode) (*Node, error) {
	if err := disk.MkdirAll(c.Dir); err != nil {
		return nil, err
	}
	log, err := openFiles(c, start)
	if err != nil {
		return nil, err
	}
	if err := errors.Join(os.RemoveAll(recoveredDir(c.Dir)), os.RemoveAll(stagingDir(c.Dir))); err != nil { // leftovers of a recovery that a crash aborted
		return nil, errors.Join(err, log.Close())
	}
	return newNode(c, log).open(ctx, start)
}

func (n *Node) open(ctx context.Context, start StartMode) (*Node, error) {
	done := make(chan error, 1)
	go func() { done <- n.start(ctx, start) }()
	select {
	case err := <-n.fatal: // start may never return
		return nil, err
	case err := <-done:
		select {
		case err := <-n.fatal:
			return nil, err
		default:
		}
		if err != nil {
			return nil, errors.Join(err, n.Close())
		}
		return n, nil
	}
}

func newNode(c Config, log raftStore) *Node {
	slack := time.Duration(max(1, c.Slack))
	c.heartbeat, c.election = slack*heartbeat, slack*election
	if c.leaderTimeout == 0 {
		c.leaderTimeout = leaderTimeout
	}
	if c.stall == 0 {
		c.stall = stallTimeout
	}
	if c.rpc == 0 {
		c.rpc = rpcTimeout
	}
	n := &Node{config: c, store: log, fatal: make(chan error, 1), ended: make(chan struct{}), runID: rand.Text(),
		started: make(chan struct{}), writes: newWriteTracker(),
		closing: make(chan struct{})}
	n.fsm = newFSM(c, n.halt, n.confirmFault, n.writes)
	return n
}

func (n *Node) start(ctx context.Context, how StartMode) error {
	if err := disk.SyncDir(n.config.Dir); err != nil { // makes a new log's directory entry durable
		return err
	}
	log := &logger{n.config.Log}
	snapshots, err := openSnapshots(n.config.Dir, n.config.State, n.fsm, n.store, log)
	if err != nil {
		return err
	}
	n.snapshots = snapshots
	if n.promises, err = openPromiseStore(filepath.Join(n.config.Dir, promisesFile)); err != nil {
		return err
	}
	failStop := &failStopStore{LogStore: n.store, StableStore: n.store, stop: n.stop, writes: n.writes}
	if err := n.checkHistory(failStop, snapshots); err != nil {
		return err
	}
	c := raft.DefaultConfig()
	c.LocalID, c.Logger = raft.ServerID(n.config.ID), log
	c.HeartbeatTimeout, c.LeaderLeaseTimeout = n.config.heartbeat, n.config.heartbeat
	c.ElectionTimeout, c.CommitTimeout = n.config.election, announceCommit
	c.MaxAppendEntries, c.BatchApplyCh = maxBatch, true
	c.NoSnapshotRestoreOnStart, c.NoLegacyTelemetry = true, true
	c.SnapshotThreshold, c.SnapshotInterval, c.TrailingLogs = snapshotAfter, snapshotEvery, trailing
	if killpoint.On { // chaos tests write about 30 entries a second, so a node down for 15 s needs a snapshot
		c.SnapshotThreshold, c.SnapshotInterval, c.TrailingLogs = 32, 5*time.Second, 128
	}
	cache, err := raft.NewLogCache(512, failStop)
	if err != nil {
		return err
	}
	if how == Bootstrap {
		if err := undoPartialBootstrap(failStop); err != nil {
			return err
		}
	}
	has, err := raft.HasExistingState(failStop, failStop, snapshots)
	if err != nil {
		return err
	}
	if !has && how == Restart {
		return fmt.Errorf("%w: the log is empty", ErrHistory)
	}
	n.transport = n.newTransport(log)
	if n.raft, err = raft.NewRaft(c, n.fsm, cache, failStop, snapshots, n.transport); err != nil {
		return err
	}
	close(n.started)
	if !has && how == Bootstrap {
		err := n.raft.BootstrapCluster(raft.Configuration{Servers: []raft.Server{{ID: c.LocalID, Address: raft.ServerAddress(c.LocalID)}}}).Error()
		if err != nil {
			return err
		}
	}
	servers, err := n.Servers()
	if err != nil {
		return err
	}
	if len(servers) == 1 && servers[0] == (Server{n.config.ID, true}) {
		return n.awaitLeadership(ctx)
	}
	return nil
}

// undoPartialBootstrap resets the first term if its entry is missing. Raft writes the term and the entry
// separately; after a crash in between, it would neither bootstrap again nor know any voter. A node that was
// ever elected is in a later term.
func undoPartialBootstrap(l *failStopStore) error {
	last, err := l.LastIndex()
	if err != nil || last > 0 {
		return err
	}
	term, err := l.GetUint64([]byte(termKey))
	if errors.Is(err, raftboltdb.ErrKeyNotFound) {
		return nil
	}
	if err != nil || term != 1 {
		return err
	}
	return l.SetUint64([]byte(termKey), 0)
}

// termKey is where Raft keeps its term (hashicorp/raft, raft.go).
const termKey = "CurrentTerm"

// checkHistory rejects a log and a state that are inconsistent because one was lost or restored from another
// time. It also removes log entries that a crash left behind from before an installed snapshot.
func (n *Node) checkHistory(log raft.LogStore, snapshots *snapshotStore) error {
	last, err := log.LastIndex()
	if err != nil {
		return err
	}
	first, err := log.FirstIndex()
	if err != nil {
		return err
	}
	applied, hash := n.config.State.Applied()
	end, index, then, sent, err := snapshots.readNewest()
	if err != nil {
		return err
	}
	if sent && last > 0 && last < end && applied >= index {
		if err := log.DeleteRange(first, last); err != nil {
			return err
		}
		first, last = 0, 0
	}
	switch {
	case sent && last == 0 && applied == index && hash == then:
		return nil
	case last < end: // taking a snapshot keeps the newest entries in the log
		return fmt.Errorf("%w: the log ends at entry %d, the snapshot at %d", ErrHistory, last, end)
	case last > 0 && first > end+1:
		return fmt.Errorf("%w: the log begins at entry %d, the snapshot ends at %d", ErrHistory, first, end)
	case applied > max(last, end):
		return fmt.Errorf("%w: the state holds entry %d, the log ends at %d", ErrHistory, applied, max(last, end))
	case applied < index:
		return fmt.Errorf("%w: the state ends at entry %d, the log begins after %d", ErrHistory, applied, index)
	case applied == index && hash != then:
		return fmt.Errorf("%w: the state hash at entry %d differs from the snapshot's", ErrHistory, applied)
	}
	return nil
}

// awaitLeadership makes the only voter leader, and waits until it has applied all earlier entries.
func (n *Node) awaitLeadership(ctx context.Context) error {
	if err := n.campaignNow(n.raft.ReloadableConfig()); err != nil { // There is no other leader to wait for.
		return err
	}
	tick := time.NewTicker(5 * time.Millisecond)
	defer tick.Stop()
	for n.raft.State() != raft.Leader {
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-n.ended:
			return errStopped
		case <-tick.C:
		}
	}
	_, err := n.readIndex(ctx)
	return err
}

// stop reports a fatal error, after which the process must exit. It never returns, so its caller cannot act
// on the failure.
func (n *Node) stop(err error) {
	n.reportFatal(err)
	select {}
}

func (n *Node) reportFatal(err error) {
	n.once.Do(func() { n.fatal <- err })
	n.markEnded()
}

func (n *Node) markEnded() { n.end.Do(func() { close(n.ended) }) }

// Run periodically commits the state, greets the other members and tunes the election timeouts, until ctx is
// done or a fatal error occurs.
func (n *Node) Run(ctx context.Context) error {
	ctx, cancel := context.WithCancel(ctx)
	var parts sync.WaitGroup
	defer parts.Wait()
	defer cancel()
	parts.Go(func() { n.greetMembers(ctx) })
	parts.Go(func() {
		if err := n.tuneElectionTimeouts(ctx); err != nil {
			n.config.Log.Error("cannot tune election timeouts: it will take longer to detect the loss of a leader", "error", err)
		}
	})
	tick := time.NewTicker(commitEvery)
	defer tick.Stop()
	for {
		select {
		case <-ctx.Done():
			return nil
		case err := <-n.fatal:
			return err
		case <-tick.C:
			n.writes.begin(&n.writes.commit) // Pending also blocks on the state
			waits, start := n.config.State.PendingEntries(), time.Now()
			err := n.config.State.Commit()
			n.writes.end(&n.writes.commit)
			if err != nil {
				select { // if applying an entry failed, stop has the better error
				case err := <-n.fatal:
					return err
				case <-time.After(commitEvery):
					if errors.Is(err, state.ErrDamaged) {
						return err
					}
					return fmt.Errorf("%w: %w", ErrDisk, err)
				}
			}
			if waits > 0 && n.config.Committed != nil {
				n.config.Committed(time.Since(start))
			}
		}
	}
}

// Status describes the node's Raft state.
type Status struct {
	Role          string // leader, follower, candidate
	Leader        string // ID; empty if unknown
	Term          uint64
	Index         uint64 // the last entry of the log
	Applied       uint64
	SnapshotIndex uint64
	Waiting       uint64 // entries of the log that are not yet applied
}

func (n *Node) Status() Status {
	_, leader := n.raft.LeaderWithID()
	// Raft advances its index only after it has handed a batch to the state, whose answers may come first. The
	// state's index, in turn, omits the entries that are no commands.
	applied, _ := n.config.State.Applied()
	s := Status{Leader: string(leader), Role: map[raft.RaftState]string{raft.Leader: "leader", raft.Follower: "follower",
		raft.Candidate: "candidate"}[n.raft.State()],
		Term: n.raft.CurrentTerm(), Index: n.raft.LastIndex(), Applied: max(applied, n.raft.AppliedIndex())}
	if s.Leader == n.config.ID && n.hasResigned(s.Term) { // Raft does not notice while its main loop hangs
		s.Role, s.Leader = "follower", ""
	}
	s.Waiting = s.Index - min(s.Index, s.Applied)
	s.SnapshotIndex, _ = strconv.ParseUint(n.raft.Stats()["last_snapshot_index"], 10, 64) // Raft formats it as a decimal number
	return s
}

// Close stops the node and commits the state, but does not close the state. After a fatal error it cannot
// wait for Raft, whose files stay open until the process exits.
func (n *Node) Close() error {
	n.close.Do(func() { close(n.closing) })
	var stopped error
	if n.raft != nil {
		done := make(chan error, 1)
		go func() { done <- n.raft.Shutdown().Error() }()
		select {
		case stopped = <-done:
		case <-n.ended:
			return n.config.State.Commit()
		case <-time.After(shutdownTimeout):
			return fmt.Errorf("%w: raft shutdown timed out", ErrUnavailable)
		}
	}
	n.markEnded()
	var kept error
	if n.promises != nil {
		kept = n.promises.close()
	}
	return errors.Join(stopped, kept, n.config.State.Commit(), n.store.Close())
}
