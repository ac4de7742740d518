package state

import (
	"slices"

	"gatehouse/store/command"
)

// BlobNames returns up to limit names of referenced blobs that sort after after, in order, as of the last
// commit. It reads without holding the lock, because scanning a large state waits for the disk often and must
// not delay commits. Errors: ErrDamaged, which fails the state, or the error of a state that has already
// failed.
func (s *State) BlobNames(after string, limit int) (names []string, err error) {
	err = s.ViewCommitted(func(v *View) error { names = v.keysAfter(blobs, after, limit); return nil })
	return names, err
}

// keysAfter returns up to limit keys of a table that sort after after.
func (v *View) keysAfter(t table, after string, limit int) (keys []string) {
	v.scan(t, nil, key(after, ""), func(k, _ []byte) bool {
		keys = append(keys, string(k))
		return len(keys) < limit
	})
	return keys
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
