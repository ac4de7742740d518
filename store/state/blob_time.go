package state

import (
	"slices"

	"gatehouse/store/command"
)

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
