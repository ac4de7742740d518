package state

import bolt "go.etcd.io/bbolt"

const (
	// maxFreelistPages is the longest freelist (512 KiB) that every commit writes, so that a start need not
	// scan the file for free pages. A longer one, as after a mass deletion, would cost more than the commit.
	// It is written on close, or after idleCommitsBeforeFreelist empty commits, which is one second on an
	// idle node. A kill before that slows the next start.
	maxFreelistPages          = 64 << 10
	idleCommitsBeforeFreelist = 10
	// maxPinnedPages replaces maxFreelistPages for the pages that an open Snapshot keeps from being reused.
	// Every commit adds to them, including the previous freelist, so writing them would slow each commit more
	// than the last.
	maxPinnedPages = 4 << 10
)

// Commit writes the entries applied since the last commit to disk and syncs it. An error is fatal.
func (s *State) Commit() error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.freelistUnwritten && s.pending == 0 {
		if s.idleCommits++; s.idleCommits >= idleCommitsBeforeFreelist {
			return s.writeFreelist()
		}
	}
	return s.commit()
}

// DisableSync makes commits skip fsync until Sync is called. It is for a file that is rebuilt after a crash.
func (s *State) DisableSync() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.db.NoSync = true
}

// Sync commits, flushes the whole file to disk, and makes later commits sync again.
func (s *State) Sync() error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if err := s.commit(); err != nil {
		return err
	}
	s.db.NoSync = false
	if err := s.db.Sync(); err != nil {
		return s.fail(err)
	}
	return nil
}

func (s *State) commit() (err error) {
	defer s.recoverBoltPanic(&err)()
	if s.failed != nil {
		return s.failed
	}
	if s.open == nil || s.pending == 0 {
		return nil
	}
	if err := s.rows.tables[meta].write(metaApplied, s.encodeApplied()); err != nil {
		return s.fail(err)
	}
	if err := s.checkChangedPages(); err != nil {
		return s.fail(wrapDamaged(s.path, err))
	}
	tx := s.open
	s.open, s.rows, s.pending = nil, nil, 0
	st := s.db.Stats()
	s.db.NoFreelistSync = st.FreePageN+st.PendingPageN > s.freelistLimit || s.snapshots.Load() > 0 && st.PendingPageN > maxPinnedPages
	s.freelistUnwritten, s.idleCommits = s.db.NoFreelistSync, 0
	return s.commitTx(tx)
}

func (s *State) commitTx(tx *bolt.Tx) error {
	defer func() { _ = tx.Rollback() }() // after a panic, the file could not be closed otherwise
	s.lastTx = tx.ID()
	if err := tx.Commit(); err != nil {
		return s.fail(err)
	}
	return nil
}

// writeFreelist writes the freelist regardless of its length.
func (s *State) writeFreelist() (err error) {
	defer s.recoverBoltPanic(&err)()
	if s.failed != nil {
		return s.failed
	}
	if s.open != nil { // the transaction has no writes
		tx := s.open
		s.open, s.rows = nil, nil
		if err := tx.Rollback(); err != nil {
			return s.fail(err)
		}
	}
	tx, err := s.beginTx(true)
	if err != nil {
		return s.fail(err)
	}
	s.db.NoFreelistSync, s.freelistUnwritten = false, false
	return s.commitTx(tx)
}
