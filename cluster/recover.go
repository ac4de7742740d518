package cluster

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/hashicorp/raft"
	raftboltdb "github.com/hashicorp/raft-boltdb/v2"

	"gatehouse/cluster/raftlog"
	"gatehouse/store/command"
	"gatehouse/store/disk"
	"gatehouse/store/state"
)

// History describes how far a stopped node's files go. Of two nodes, the one with the newer last entry has
// every committed entry that either has.
type History struct {
	Term, Index uint64   // term and index of the last entry, committed or not
	Applied     uint64   // last entry applied to the state, and so committed
	Voters      []string // voter IDs in the latest configuration
}

// IsNewerThan reports whether h has entries that o lacks.
func (h History) IsNewerThan(o History) bool {
	return h.Term > o.Term || h.Term == o.Term && h.Index > o.Index
}

// Recovery describes how to recover a cluster that has lost its majority.
type Recovery struct {
	Voters []string // IDs of the surviving nodes
	Lost   []string // IDs of the lost nodes; see ReadLostNodes
	// Commands is set on the node with the newest log. That node applies all its entries, even those not
	// known to be committed, then calls Commands and applies the result before anything else. On other nodes
	// it is nil: they keep only committed entries and receive the rest.
	Commands func(*state.State) ([]*command.Command, error)
	Keep     string // directory on the same file system that receives the old files
}

// offlineNode is a node whose files are open but whose Raft is not running.
type offlineNode struct {
	*Node
	term uint64 // the latest term it has seen
	History
}

// openOffline reads the files of a stopped node. Errors: ErrHistory, ErrRecovered.
func openOffline(c Config) (*offlineNode, error) {
	if IsHalfRecovered(c.Dir) {
		if err := os.Remove(c.Dir); err != nil && !errors.Is(err, os.ErrNotExist) {
			return nil, err
		}
		return nil, cmp.Or(os.Rename(recoveredDir(c.Dir), c.Dir), disk.SyncDir(filepath.Dir(c.Dir)), ErrRecovered)
	}
	log, err := openFiles(c, Restart)
	if err != nil {
		return nil, err
	}
	s := &offlineNode{Node: newNode(c, log)}
	if err := s.readHistory(); err != nil {
		return nil, errors.Join(err, log.Close())
	}
	return s, nil
}

// IsHalfRecovered reports whether a crash interrupted the last step of a recovery: the old log is gone and
// the new log is not yet renamed. The next Recover completes the step.
func IsHalfRecovered(dir string) bool { return !HasLog(dir) && exists(recoveredDir(dir)) }

// lostFile is written with the new files, so that a completed recovery always has it.
const lostFile = "lost"

// ReadLostNodes returns the nodes that the last recovery excluded. A survivor's state may record the
// exclusion only later.
func ReadLostNodes(dir string) ([]string, error) {
	b, err := os.ReadFile(filepath.Join(dir, lostFile))
	if errors.Is(err, os.ErrNotExist) {
		return nil, nil
	}
	return strings.Fields(string(b)), err
}

// stagingDir is where the new files are built. They move to recoveredDir once complete.
func stagingDir(dir string) string   { return dir + ".new" }
func recoveredDir(dir string) string { return dir + ".recovered" }

func (n *offlineNode) readHistory() error {
	snapshots, err := openSnapshots(n.config.Dir, n.config.State, n.fsm, n.store, &logger{n.config.Log})
	if err != nil {
		return err
	}
	if err := n.checkHistory(n.store, snapshots); err != nil {
		return err
	}
	if n.term, err = n.store.GetUint64([]byte(termKey)); err != nil && !errors.Is(err, raftboltdb.ErrKeyNotFound) {
		return err
	}
	all, err := snapshots.List()
	if err != nil {
		return err
	}
	if len(all) > 0 {
		n.Term, n.Index = all[0].Term, all[0].Index
		n.setVoters(all[0].Configuration)
	}
	first, err := n.store.FirstIndex()
	if err != nil {
		return err
	}
	last, err := n.store.LastIndex()
	if err != nil {
		return err
	}
	for i := max(first, n.Index+1); i <= last; i++ {
		var e raft.Log
		if err := n.store.GetLog(i, &e); err != nil {
			return err
		}
		if n.Term, n.Index = e.Term, e.Index; e.Type == raft.LogConfiguration {
			n.setVoters(raft.DecodeConfiguration(e.Data))
		}
	}
	if n.Index == 0 {
		return fmt.Errorf("%w: the log is empty", ErrHistory)
	}
	n.Applied, _ = n.config.State.Applied()
	return nil
}

// setVoters sets Voters from a configuration.
func (n *offlineNode) setVoters(c raft.Configuration) {
	n.Voters = nil
	for _, v := range c.Servers {
		if v.Suffrage == raft.Voter {
			n.Voters = append(n.Voters, string(v.ID))
		}
	}
}

// ReadHistory returns the history of a stopped node. Errors: ErrHistory, ErrRecovered.
func ReadHistory(c Config) (History, error) {
	s, err := openOffline(c)
	if err != nil {
		return History{}, err
	}
	return s.History, s.store.Close()
}

// Recover resets a stopped node as one of Recovery.Voters. An operator runs it on each survivor after the
// majority was lost. Entries that only the lost nodes had are gone, and this node's uncommitted entries may
// become committed.
//
// The new files and state are built beside the old ones. Then the old Raft files move to Keep and the new
// files take their place. A crash before the first rename leaves the node unchanged; for a crash between the
// two, see IsHalfRecovered. The new state is installed at the next Open, like a received snapshot.
func Recover(c Config, r Recovery) error {
	s, err := openOffline(c)
	if err != nil {
		return err
	}
	err = s.buildRecoveredFiles(r)
	if err = errors.Join(err, s.store.Close()); err != nil {
		return errors.Join(err, os.RemoveAll(stagingDir(s.config.Dir)), os.RemoveAll(recoveredDir(c.Dir)), os.RemoveAll(stagedStatePath(c.State)))
	}
	if err := os.Rename(c.Dir, filepath.Join(r.Keep, filepath.Base(c.Dir))); err != nil {
		return err
	}
	if err := os.Rename(recoveredDir(c.Dir), c.Dir); err != nil {
		return err
	}
	return errors.Join(disk.SyncDir(r.Keep), disk.SyncDir(filepath.Dir(c.Dir)))
}

// buildRecoveredFiles builds the new Raft files and state.
func (n *offlineNode) buildRecoveredFiles(r Recovery) error {
	if err := errors.Join(os.RemoveAll(stagingDir(n.config.Dir)), os.RemoveAll(recoveredDir(n.config.Dir)),
		os.RemoveAll(stagedStatePath(n.config.State))); err != nil {
		return err
	}
	if err := disk.MkdirAll(stagingDir(n.config.Dir)); err != nil {
		return err
	}
	if err := disk.WriteFile(filepath.Join(stagingDir(n.config.Dir), lostFile), []byte(strings.Join(r.Lost, "\n")+"\n"), 0o600); err != nil {
		return err
	}
	if err := n.config.State.Commit(); err != nil {
		return err
	}
	var err error
	if r.Commands == nil {
		kept := filepath.Join(r.Keep, filepath.Base(n.config.State.Path()))
		if err := disk.CopyFile(n.config.State.Path(), kept, 0o600); err != nil { // this node keeps using the original
			return err
		}
		index, term := n.config.State.AppliedAt()
		err = n.createRaftFiles(n.config.State, index, term, n.term, r.Voters)
	} else {
		err = n.recoverNewest(r)
	}
	if err != nil {
		return err
	}
	return errors.Join(os.Rename(stagingDir(n.config.Dir), recoveredDir(n.config.Dir)), disk.SyncDir(filepath.Dir(n.config.Dir)))
}

// recoverNewest applies all entries, and then the recovery commands, to a copy of the state. The commands use
// a term that no node has seen, so a node with other entries at those indexes is detected as diverged, and no
// other node can win an election.
func (n *offlineNode) recoverNewest(r Recovery) error {
	if err := os.Link(n.config.State.Path(), filepath.Join(r.Keep, filepath.Base(n.config.State.Path()))); err != nil {
		return err
	}
	if err := disk.CopyFile(n.config.State.Path(), stagedStatePath(n.config.State), 0o600); err != nil {
		return err
	}
	st, err := state.Open(stagedStatePath(n.config.State), false)
	if err != nil {
		return err
	}
	index, term := n.Index, max(n.term, n.Term)+1
	err = n.replay(st)
	if err == nil {
		index, err = applyCommands(st, index, term, r.Commands)
	}
	if err == nil {
		err = st.Commit()
	}
	if err == nil {
		err = n.createRaftFiles(st, index, term, term, r.Voters)
	}
	return errors.Join(err, st.Close())
}

// replay applies the entries that the state lacks.
func (n *offlineNode) replay(st *state.State) error {
	first, err := n.store.FirstIndex()
	if err != nil {
		return err
	}
	for i := max(first, n.Applied+1); i <= n.Index; {
		var batch []state.Entry
		for ; i <= n.Index && len(batch) < maxBatch; i++ {
			var e raft.Log
			if err := n.store.GetLog(i, &e); err != nil {
				return err
			}
			if e.Type == raft.LogCommand {
				batch = append(batch, state.Entry{Index: e.Index, Term: e.Term, Data: e.Data})
			}
		}
		if err := st.Replay(batch); err != nil {
			return err
		}
	}
	return nil
}

// applyCommands applies commands as the entries after index. It fails if any is refused.
func applyCommands(st *state.State, index, term uint64, commands func(*state.State) ([]*command.Command, error)) (uint64, error) {
	all, err := commands(st)
	if err != nil {
		return 0, err
	}
	for _, c := range all {
		b, err := command.Encode(c)
		if err != nil {
			return 0, err
		}
		index++
		answers, err := st.Apply([]state.Entry{{Index: index, Term: term, Data: b}})
		if err != nil {
			return 0, err
		}
		if a := answers[0]; a.Refusal != "" {
			return 0, fmt.Errorf("%w: %v is refused: %s", ErrHistory, c.Type, a.Refusal)
		}
	}
	return index, nil
}

// createRaftFiles creates an empty log and a snapshot of the state that names the voters. The snapshot is
// marked as received, so no log has to lead up to it.
func (n *offlineNode) createRaftFiles(st *state.State, index, term, seen uint64, voters []string) error {
	dir := stagingDir(n.config.Dir)
	store, err := raft.NewFileSnapshotStoreWithLogger(dir, snapshotsKept, &logger{n.config.Log})
	if err != nil {
		return err
	}
	var who raft.Configuration
	for _, id := range voters {
		who.Servers = append(who.Servers, raft.Server{ID: raft.ServerID(id), Address: raft.ServerAddress(id)})
	}
	_, addresses := raft.NewInmemTransport("") // encodes addresses verbatim
	sink, err := store.Create(raft.SnapshotVersionMax, index, term, who, index, addresses)
	if err != nil {
		return err
	}
	applied, hash := st.Applied()
	if err := snapshot(append(encodeSnapshot(applied, hash), sentMark)).Persist(sink); err != nil {
		return err
	}
	log, err := raftlog.Open(raftlog.Config{Dir: filepath.Join(dir, logDir), Cluster: n.config.Cluster, Create: true})
	if err != nil {
		return err
	}
	if err := log.Close(); err != nil {
		return err
	}
	vote := filepath.Join(dir, voteFile)
	if err := createVoteFile(vote, n.store); err != nil {
		return err
	}
	b, err := openBolt(vote)
	if err != nil {
		return err
	}
	return errors.Join(b.SetUint64([]byte(termKey), seen), b.Close(), disk.SyncDir(dir))
}
