package db

import (
	bolt "go.etcd.io/bbolt"

	"gatehouse/store/state/table"
)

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
func (f *File) Commit() error {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.freelistUnwritten && f.pending == 0 {
		if f.idleCommits++; f.idleCommits >= idleCommitsBeforeFreelist {
			return f.writeFreelist()
		}
	}
	return f.commit()
}

// DisableSync makes commits skip fsync until Sync is called. It is for a file that is rebuilt after a crash.
func (f *File) DisableSync() {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.db.NoSync = true
}

// Sync commits, flushes the whole file to disk, and makes later commits sync again.
func (f *File) Sync() error {
	f.mu.Lock()
	defer f.mu.Unlock()
	if err := f.commit(); err != nil {
		return err
	}
	f.db.NoSync = false
	if err := f.db.Sync(); err != nil {
		return f.fail(err)
	}
	return nil
}

func (f *File) commit() (err error) {
	defer f.recoverBoltPanic(&err)()
	if f.failed != nil {
		return f.failed
	}
	if f.open == nil || f.pending == 0 {
		return nil
	}
	if err := f.rows.tables[table.Meta].write(table.MetaApplied, f.encodeApplied()); err != nil {
		return f.fail(err)
	}
	if err := f.checkChangedPages(); err != nil {
		return f.fail(wrapDamaged(f.path, err))
	}
	tx := f.open
	f.open = nil
	f.rows = nil
	f.pending = 0
	st := f.db.Stats()
	f.db.NoFreelistSync = st.FreePageN+st.PendingPageN > f.freelistLimit || (f.snapshots.Load() > 0 && st.PendingPageN > maxPinnedPages)
	f.freelistUnwritten, f.idleCommits = f.db.NoFreelistSync, 0
	return f.commitTx(tx)
}

func (f *File) commitTx(tx *bolt.Tx) error {
	defer func() { _ = tx.Rollback() }() // after a panic, the file could not be closed otherwise
	f.lastTx = tx.ID()
	if err := tx.Commit(); err != nil {
		return f.fail(err)
	}
	return nil
}

// writeFreelist writes the freelist regardless of its length.
func (f *File) writeFreelist() (err error) {
	defer f.recoverBoltPanic(&err)()
	if f.failed != nil {
		return f.failed
	}
	if f.open != nil { // the transaction has no writes
		tx := f.open
		f.open, f.rows = nil, nil
		if err := tx.Rollback(); err != nil {
			return f.fail(err)
		}
	}
	tx, err := f.beginTx(true)
	if err != nil {
		return f.fail(err)
	}
	f.db.NoFreelistSync, f.freelistUnwritten = false, false
	return f.commitTx(tx)
}
