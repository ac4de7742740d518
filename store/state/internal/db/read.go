package db

import (
	"encoding/binary"
	"errors"
	"fmt"
	"runtime/debug"

	bolt "go.etcd.io/bbolt"

	"gatehouse/store/state/table"
)

// A ReadFunc reads the tables as of the entry with the given index. It must not retain them or their memory.
type ReadFunc func(r *Tables, index uint64) error

// ReadTables calls read with the tables as of the last applied entry. It holds the lock, so read must be quick.
func (f *File) ReadTables(read ReadFunc) (err error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	defer f.recoverBoltPanic(&err)()
	if err := f.begin(); err != nil {
		return err
	}
	return read(f.rows, f.index)
}

// ReadCommitted is like ReadTables, but takes no lock, so that several cores can read many rows. It does not see the entries
// since the last commit.
func (f *File) ReadCommitted(read ReadFunc) error {
	f.mu.Lock()
	db := f.db
	tx, err := f.beginTx(false)
	f.mu.Unlock()
	if err != nil {
		return err
	}
	err = f.readTx(tx, read)
	return f.failIfDamaged(db, errors.Join(err, tx.Rollback()))
}

// readTx calls read with the tables of a read transaction.
func (f *File) readTx(tx *bolt.Tx, read ReadFunc) (err error) {
	defer debug.SetPanicOnFault(debug.SetPanicOnFault(true))
	defer func() {
		switch p := recover(); {
		case p == nil:
		case IsDamagePanic(p):
			err = wrapDamaged(f.path, p)
		default:
			err = fmt.Errorf("panic: %v\n%s", p, debug.Stack())
		}
	}()
	r, err := newTables(tx)
	if err != nil {
		return err
	}
	return read(r, binary.BigEndian.Uint64(r.Get(table.Meta, table.MetaApplied)))
}

// ReadChecked commits, passes each fault that bbolt finds in the file's structure to found, and then calls read unless found
// has failed. It holds the lock throughout.
func (f *File) ReadChecked(found func(error) error, read func(*Tables) error) (err error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	defer f.recoverBoltPanic(&err)()
	if err := f.commit(); err != nil {
		return err
	}
	if f.open != nil { // the transaction has no writes
		tx := f.open
		f.open, f.rows = nil, nil
		if err := tx.Rollback(); err != nil {
			return f.fail(err)
		}
	}

	return f.db.View(func(tx *bolt.Tx) (err error) {
		for fault := range tx.Check() { // bbolt requires the channel to be drained
			if err == nil {
				err = found(fault)
			}
		}
		if err != nil {
			return err
		}

		r, err := newTables(tx)
		if err != nil {
			return err
		}
		return read(r)
	})
}
