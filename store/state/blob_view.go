package state

import (
	"errors"
	"fmt"
	"slices"

	bolt "go.etcd.io/bbolt"

	"gatehouse/store/command"
)

// BlobNames returns up to limit names of referenced blobs that sort after after, in order, as of the last
// commit. It reads without holding the lock, because scanning a large state waits for the disk often and must
// not delay commits. Errors: ErrDamaged, which fails the state, or the error of a state that has already
// failed.
func (s *State) BlobNames(after string, limit int) (names []string, err error) {
	err = s.readCommitted(func(tx *bolt.Tx) { names = keysAfter(tx, blobs, after, limit) })
	return names, err
}

// keysAfter returns up to limit keys of a table that sort after after.
func keysAfter(tx *bolt.Tx, t table, after string, limit int) (keys []string) {
	c := tx.Bucket([]byte(t.name())).Cursor()
	for k, _ := c.Seek(key(after)); k != nil && len(keys) < limit; k, _ = c.Next() {
		if string(k) != after {
			keys = append(keys, string(k))
		}
	}
	return keys
}

// readCommitted calls read with a read transaction, without holding the lock. Its errors are those of BlobNames.
func (s *State) readCommitted(read func(*bolt.Tx)) (err error) {
	s.mu.Lock()
	var tx *bolt.Tx
	db := s.db
	if err = s.failed; err == nil {
		tx, err = db.Begin(false)
	}
	s.mu.Unlock()
	if err != nil {
		return err
	}
	err = func() (err error) {
		defer recoverAsDamage(&err)()
		read(tx)
		return nil
	}()
	if closed := tx.Rollback(); err == nil {
		return closed
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if errors.Is(err, ErrDamaged) && s.db == db { // unless the file was replaced meanwhile
		err = s.fail(fmt.Errorf("%w: %w: %s", ErrUnusable, err, s.path))
	}
	return err
}

// BlobOwner returns the session that has the blob as evidence. Error: ErrNotFound.
func (v *View) BlobOwner(blob string) (*command.Session, error) {
	of := v.get(blobs, key(blob))
	if of == nil || isImporting(v, firstPart(of)) {
		return nil, ErrNotFound
	}
	return load[command.Session](v, sessions, of)
}

// PictureAdded returns the time at which a session got the picture, and 0 for any other blob.
func (v *View) PictureAdded(name string) (ns int64, _ error) {
	owner := v.get(blobs, key(name))
	if owner == nil {
		return 0, nil
	}
	s, err := loadOptional[command.Session](v, sessions, owner)
	if err != nil {
		return 0, err
	}
	c, err := loadOptional[command.Case](v, cases, owner)
	for _, e := range slices.Concat(s.GetEvidence(), c.GetEarlier()) {
		if e.Blob == name {
			return e.AddedNs, nil
		}
	}
	return 0, err
}
