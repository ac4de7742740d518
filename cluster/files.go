package cluster

import (
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"syscall"
	"time"

	"github.com/hashicorp/raft"
	raftboltdb "github.com/hashicorp/raft-boltdb/v2"
	bolt "go.etcd.io/bbolt"

	"gatehouse/cluster/raftlog"
	"gatehouse/store/state"
)

// raftStore holds Raft's log, term and vote.
type raftStore interface {
	raft.MonotonicLogStore
	raft.LogStore
	raft.StableStore
	io.Closer
	Cut(index uint64) (to uint64, waits bool)
}

// File names in the Raft directory.
const (
	logDir   = "log"     // raftlog
	voteFile = "vote.db" // term and vote: a bbolt file

	promisesFile = "promises.json"
)

// HasLog reports whether dir contains a Raft log.
func HasLog(dir string) bool {
	return exists(filepath.Join(dir, logDir))
}

func exists(path string) bool {
	_, err := os.Lstat(path)
	return err == nil
}

// splitStore keeps the log in raftlog, and term and vote in a separate file.
type splitStore struct {
	*raftlog.Log
	raft.StableStore
	vote io.Closer
}

func (s *splitStore) Close() error { return errors.Join(s.Log.Close(), s.vote.Close()) }

// openFiles opens Raft's files, or creates them for a new node.
func openFiles(c Config, start StartMode) (raftStore, error) {
	if err := removePartialSnapshots(c.Dir); err != nil {
		return nil, err
	}

	log, vote := filepath.Join(c.Dir, logDir), filepath.Join(c.Dir, voteFile)
	switch {
	case exists(log) && !exists(vote):
		return nil, fmt.Errorf("%w: %s is missing: this node may have voted in a term that it no longer knows", ErrHistory, vote)
	case exists(log):
	case start == Restart:
		return nil, fmt.Errorf("%w: the log %s is missing", ErrHistory, log)
	case !exists(vote):
		if err := createVoteFile(vote, nil); err != nil {
			return nil, err
		}
	}
	return openSplitStore(c, log, vote, !exists(log))
}

// removePartialSnapshots removes incomplete snapshots left by a crash. Raft would keep them and warn about
// them for ever.
func removePartialSnapshots(dir string) error {
	names, err := filepath.Glob(filepath.Join(dir, "snapshots", "*.tmp")) // written by raft.FileSnapshotStore
	for _, name := range names {
		err = errors.Join(err, os.RemoveAll(name))
	}
	return err
}

func openSplitStore(c Config, log, vote string, create bool) (raftStore, error) {
	b, err := openBolt(vote)
	if err != nil {
		return nil, err
	}
	l, err := raftlog.Open(raftlog.Config{Dir: log, Cluster: c.Cluster, Create: create})
	if err != nil {
		return nil, errors.Join(fmt.Errorf("%w: %w", ErrHistory, err), b.Close())
	}
	return &splitStore{l, b, b}, nil
}

// createVoteFile creates the file for term and vote, copying them if from is not nil. It writes a temporary
// file first, so a crash leaves either no file or a complete one.
func createVoteFile(path string, from raft.StableStore) error {
	temp := path + ".new"
	if err := os.Remove(temp); err != nil && !errors.Is(err, os.ErrNotExist) {
		return err
	}
	b, err := newBolt(temp)
	if err != nil {
		return err
	}
	if from != nil {
		err = copyVote(from, b)
	}
	if err = errors.Join(err, b.Close()); err != nil {
		return err
	}
	return os.Rename(temp, path)
}

// copyVote copies what hashicorp/raft keeps in a stable store.
func copyVote(from, to raft.StableStore) error {
	for _, k := range []string{termKey, "LastVoteTerm"} {
		v, err := from.GetUint64([]byte(k))
		if errors.Is(err, raftboltdb.ErrKeyNotFound) {
			continue
		}
		if err == nil {
			err = to.SetUint64([]byte(k), v)
		}
		if err != nil {
			return err
		}
	}
	v, err := from.Get([]byte("LastVoteCand"))
	if errors.Is(err, raftboltdb.ErrKeyNotFound) {
		return nil
	}
	if err != nil {
		return err
	}
	return to.Set([]byte("LastVoteCand"), v)
}

// openBolt opens an existing bbolt file after checking every page, because a damaged page would crash the
// process.
func openBolt(path string) (*raftboltdb.BoltStore, error) {
	if err := state.Inspect(path); err != nil {
		return nil, fmt.Errorf("%w: %s is damaged: %v", ErrHistory, path, err)
	}
	return newBolt(path)
}

func newBolt(path string) (*raftboltdb.BoltStore, error) {
	b, err := raftboltdb.New(raftboltdb.Options{Path: path, BoltOptions: &bolt.Options{
		NoFreelistSync: true, FreelistType: bolt.FreelistMapType, Timeout: time.Second, InitialMmapSize: 1 << 30}})
	if errors.Is(err, syscall.ENOMEM) { // says nothing about the file
		return nil, fmt.Errorf("%s does not fit into the address space: %w; raise its limit (LimitAS in the unit, or ulimit -v)", path, err)
	}
	if err != nil {
		return nil, fmt.Errorf("%w: %s cannot be opened: %v", ErrHistory, path, err)
	}
	return b, nil
}
