package db

import (
	"fmt"
	"os"

	bolt "go.etcd.io/bbolt"

	"gatehouse/store/disk"
)

const (
	// One batch of a wipe examines wipeScanPages pages and reads wipeReadPages free ones while the state is
	// locked. Each takes two milliseconds.
	wipeScanPages = 16 << 10
	wipeReadPages = 512
)

// WipeFreePages overwrites deleted data with zeros, because bbolt leaves it in free pages until it reuses
// them. It works in small batches and releases the lock between them. It calls may before each, and stops if
// that fails. It makes no progress while a reader holds an older snapshot, whose pages are still in use.
// Errors: the error of may; ErrClosed if the file was replaced; disk.ErrSync, which fails the state.
func (f *File) WipeFreePages(may func() error) error {
	f.mu.Lock()
	db := f.db
	file, err := os.OpenFile(f.path, os.O_RDWR, 0)
	f.mu.Unlock()
	if err != nil {
		return err
	}
	defer file.Close()
	for next := 2; next > 0; { // skip the two meta pages
		if err := may(); err != nil {
			return err
		}
		if next, err = f.wipeBatch(db, file, next); err != nil {
			return err
		}
	}
	if err := file.Sync(); err != nil {
		f.mu.Lock()
		defer f.mu.Unlock()
		return f.fail(fmt.Errorf("%w: fsync of %s: %w", disk.ErrSync, f.path, err))
	}
	return nil
}

// wipeBatch wipes a batch of pages starting at next. It returns the page to continue at, or 0 at the end.
func (f *File) wipeBatch(db *bolt.DB, file *os.File, next int) (_ int, err error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	defer f.recoverBoltPanic(&err)()
	if err := f.commit(); err != nil {
		return 0, err
	}
	if f.db != db {
		return 0, ErrClosed
	}
	if f.open != nil { // the transaction has no writes, and may have begun before the last reader finished
		tx := f.open
		f.open, f.rows = nil, nil
		if err := tx.Rollback(); err != nil {
			return 0, f.fail(err)
		}
	}
	if db.Stats().OpenTxN > 0 {
		return next, nil
	}
	if err := f.begin(); err != nil { // from here on no reader can see a free page
		return 0, err
	}
	size := db.Info().PageSize
	zeros, page := make([]byte, size), make([]byte, size)
	for read, end := 0, next+wipeScanPages; next < end && read < wipeReadPages; next++ {
		p, err := f.open.Page(next)
		if err != nil {
			return 0, f.fail(err)
		}
		if p == nil { // end of the file
			return 0, nil
		}
		if p.Type != "free" {
			continue
		}
		read++
		at := int64(next) * int64(size)
		if _, err := file.ReadAt(page, at); err != nil {
			return 0, f.fail(err)
		}
		if string(page) == string(zeros) {
			continue
		}
		if _, err := file.WriteAt(zeros, at); err != nil {
			return 0, fmt.Errorf("cannot overwrite deleted data: %w", err) // not fatal: the page is unused
		}
	}
	return next, nil
}
