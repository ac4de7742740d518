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
	"gatehouse/store/disk"
	"gatehouse/store/state"
)

// raftStore holds Raft's log, term and vote.
type raftStore interface {
	raft.MonotonicLogStore
	raft.LogStore
	raft.StableStore
	io.Closer
}

// logVersion is the first active version that uses package raftlog. Until then, an earlier release must still
// be able to read the log.
const logVersion = 2

// File names in the Raft directory.
const (
	logDir   = "log"     // raftlog
	voteFile = "vote.db" // term and vote: a bbolt file
	oldLog   = "log.db"  // version 1: log, term and vote in one bbolt file

	promisesFile = "promises.json"
)

// HasLog reports whether dir contains a Raft log.
func HasLog(dir string) bool {
	return exists(filepath.Join(dir, logDir)) || exists(filepath.Join(dir, oldLog))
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

// legacyStore keeps everything in one bbolt file, as version 1 did.
type legacyStore struct{ *raftboltdb.BoltStore }

func (legacyStore) IsMonotonic() bool { return false }

// openFiles opens Raft's files, or creates them for a new node. Version 1 files are migrated once the cluster
// has finalised a later version.
func openFiles(c Config, start StartMode) (raftStore, error) {
	if err := removePartialSnapshots(c.Dir); err != nil {
		return nil, err
	}
	old, log, vote := filepath.Join(c.Dir, oldLog), filepath.Join(c.Dir, logDir), filepath.Join(c.Dir, voteFile)
	if exists(old) && !exists(log) {
		version, err := state.Read(c.State, func(v *state.View) (uint64, error) { return v.Version(), nil })
		if err != nil {
			return nil, err
		}
		if version < logVersion {
			b, err := openBolt(old)
			if err != nil {
				return nil, err
			}
			return legacyStore{b}, nil
		}
		if err := migrateLog(c, old, log, vote); err != nil {
			return nil, fmt.Errorf("migrating the log %s: %w", old, err)
		}
	}
	switch {
	case exists(old): // a crash interrupted the end of the migration
		if err := errors.Join(os.Remove(old), disk.SyncDir(c.Dir)); err != nil {
			return nil, err
		}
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

// migrateBatch is the number of entries copied at a time.
const migrateBatch = 512

// migrateLog converts a version 1 log to raftlog. After a crash it starts over; the old log is deleted last.
func migrateLog(c Config, old, log, vote string) error {
	from, err := openBolt(old)
	if err != nil {
		return err
	}
	defer from.Close()
	temp := log + ".new"
	if err := os.RemoveAll(temp); err != nil {
		return err
	}
	to, err := raftlog.Open(raftlog.Config{Dir: temp, Cluster: c.Cluster, Create: true})
	if err != nil {
		return err
	}
	err = copyLog(from, to)
	if err = errors.Join(err, to.Close()); err != nil {
		return err
	}
	if err := createVoteFile(vote, from); err != nil {
		return err
	}
	return errors.Join(os.Rename(temp, log), disk.SyncDir(c.Dir))
}

func copyLog(from raft.LogStore, to *raftlog.Log) error {
	first, err := from.FirstIndex()
	if err != nil {
		return err
	}
	last, err := from.LastIndex()
	if err != nil || last == 0 {
		return err
	}
	for i := first; i <= last; {
		var batch []*raft.Log
		for ; i <= last && len(batch) < migrateBatch; i++ {
			e := new(raft.Log)
			if err := from.GetLog(i, e); err != nil {
				return err
			}
			batch = append(batch, e)
		}
		if err := to.StoreLogs(batch); err != nil {
			return err
		}
	}
	return nil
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
