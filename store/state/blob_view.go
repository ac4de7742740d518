package state

import (
	"slices"

	"gatehouse/store/command"
	"gatehouse/store/state/internal/db"
	"gatehouse/store/state/internal/rule"
	"gatehouse/store/state/table"
)

// BlobNames returns up to limit names of referenced blobs that sort after after, in order, as of the last
// commit. It reads without holding the lock, because scanning a large state waits for the disk often and must
// not delay commits. Errors: ErrDamaged, which fails the state, or the error of a state that has already
// failed.
func (s *State) BlobNames(after string, limit int) (names []string, err error) {
	err = s.ViewCommitted(func(v *View) error { names = v.keysAfter(table.Blobs, after, limit); return nil })
	return names, err
}

// keysAfter returns up to limit keys of a table that sort after after.
func (v *View) keysAfter(t table.Table, after string, limit int) (keys []string) {
	v.Scan(t, nil, table.Key(after, ""), func(k, _ []byte) bool {
		keys = append(keys, string(k))
		return len(keys) < limit
	})
	return keys
}

// BlobOwner returns the session that has the blob as evidence. Error: ErrNotFound.
func (v *View) BlobOwner(blob string) (*command.Session, error) {
	of := v.Get(table.Blobs, table.Key(blob))
	if of == nil || rule.IsImporting(v, table.FirstPart(of)) {
		return nil, ErrNotFound
	}
	return db.Load[command.Session](v, table.Sessions, of)
}

// PictureAdded returns the time at which a session got the picture, and 0 for any other blob.
func (v *View) PictureAdded(name string) (ns int64, _ error) {
	owner := v.Get(table.Blobs, table.Key(name))
	if owner == nil {
		return 0, nil
	}
	s, err := db.LoadOptional[command.Session](v, table.Sessions, owner)
	if err != nil {
		return 0, err
	}
	c, err := db.LoadOptional[command.Case](v, table.Cases, owner)
	for _, e := range slices.Concat(s.GetEvidence(), c.GetEarlier()) {
		if e.Blob == name {
			return e.AddedNs, nil
		}
	}
	return 0, err
}
