package cluster

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"github.com/hashicorp/raft"

	"gatehouse/store/command"
	"gatehouse/store/disk"
	"gatehouse/store/state"
)

// ErrCompacted reports that the entries were removed by log compaction.
var ErrCompacted = errors.New("the entries were removed by log compaction")

// ForEachEntry calls do for each command in the inclusive range from..to. The state must have applied them,
// so they are committed. Error: ErrCompacted.
func (n *Node) ForEachEntry(from, to uint64, do func(state.Entry) error) error {
	for i := from; i <= to; i++ {
		var e raft.Log
		if err := n.store.GetLog(i, &e); errors.Is(err, raft.ErrLogNotFound) {
			return fmt.Errorf("%w: entry %d", ErrCompacted, i)
		} else if err != nil {
			return err
		}
		if e.Type != raft.LogCommand {
			continue
		}
		if err := do(state.Entry{Index: e.Index, Term: e.Term, Data: e.Data}); err != nil {
			return err
		}
	}
	return nil
}

// ForEachUnapplied calls do for each command that a stopped node has in its log, but not in its state. They may
// not have been committed. Errors: ErrHistory, ErrRecovered.
func ForEachUnapplied(c Config, do func(state.Entry) error) error {
	s, err := openOffline(c)
	if err != nil {
		return err
	}
	return errors.Join(s.ForEachEntry(s.History.Applied+1, s.History.Index, do), s.store.Close())
}

// Restore creates a new Raft log for a state restored from a backup, after applying the given commands. This
// node becomes the only voter. No Raft files may exist yet.
func Restore(c Config, commands func(*state.State) ([]*command.Command, error)) error {
	s := &offlineNode{Node: &Node{config: c}}
	if err := errors.Join(os.RemoveAll(stagingDir(c.Dir)), disk.MkdirAll(stagingDir(c.Dir))); err != nil {
		return err
	}
	index, term := c.State.AppliedAt()
	term++ // a term that no member of the old cluster has seen
	index, err := applyCommands(c.State, index, term, commands)
	if err != nil {
		return err
	}
	if err := c.State.Commit(); err != nil {
		return err
	}
	if err := s.createRaftFiles(c.State, index, term, term, []string{c.ID}); err != nil {
		return err
	}
	return errors.Join(os.Rename(stagingDir(c.Dir), c.Dir), disk.SyncDir(filepath.Dir(c.Dir)))
}
