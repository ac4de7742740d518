package state

import (
	"cmp"
	"slices"
	"time"

	"gatehouse/store/command"
	"gatehouse/store/id"
	"gatehouse/store/state/internal/db"
	"gatehouse/store/state/table"
)

// SupportsTier reports whether the active version allows a storage tier.
func (v *View) SupportsTier() bool { return v.Version() >= sinceTier }

// KeepsScrubPlace reports whether the active version stores how far the tier's scrub has come.
func (v *View) KeepsScrubPlace() bool { return v.Version() >= sinceTierForAll }

// Tier returns the configuration of the storage tier, which is empty if it was never enabled.
func (v *View) Tier() (*command.Tier, error) { return loadTier(v) }

// TierUsage returns what a target holds.
func (v *View) TierUsage(target uint32) (*command.TierUsage, error) { return loadTierUsage(v, target) }

// TieredPictures returns the number of pictures in all targets.
func (v *View) TieredPictures() (int64, error) { return countTieredPictures(v) }

func countTieredPictures(r db.Reader) (n int64, _ error) {
	t, err := loadTier(r)
	if err != nil {
		return 0, err
	}
	for _, one := range t.Targets {
		u, err := loadTierUsage(r, one.Number)
		if err != nil {
			return 0, err
		}
		n += u.Pictures
	}
	return n, nil
}

// TierReport returns the leader's last report on the tier, which is empty if there is none.
func (v *View) TierReport() (*command.TierReport, error) {
	r, err := db.LoadOptional[command.TierReport](v, table.Meta, table.MetaTierReport)
	return cmp.Or(r, &command.TierReport{}), err
}

// TieredBlob returns the mark of a picture that has left the nodes, and nil for any other blob.
func (v *View) TieredBlob(name string) (*command.TieredBlob, error) {
	return db.LoadOptional[command.TieredBlob](v, table.Tiered, table.Key(name))
}

// IsLocalBlob reports whether the nodes must keep a blob: it is referenced, and not in the storage tier.
func (v *View) IsLocalBlob(name string) bool {
	return v.HasBlob(name) && v.Get(table.Tiered, table.Key(name)) == nil
}

// ColdEvidence returns the evidence that a blob holds if it has been at rest since the given time and has no open
// case, and otherwise nil.
func (v *View) ColdEvidence(name string, endedBy time.Time) (*command.Evidence, error) {
	return coldEvidence(v, name, endedBy.UnixNano())
}

// TierDeletions returns up to limit pictures that wait to be deleted from a target, after the given name.
func (v *View) TierDeletions(target uint32, after string, limit int) (names []string) {
	prefix := tierDeletionKey(target, "")
	v.Scan(table.TierDeletions, prefix, append(tierDeletionKey(target, after), 0), func(k, _ []byte) bool {
		names = append(names, string(k[len(prefix):]))
		return len(names) < limit
	})
	return names
}

// TieredBlobNames is like BlobNames, for the pictures in the storage tier.
func (s *State) TieredBlobNames(after string, limit int) (names []string, err error) {
	err = s.ViewCommitted(func(v *View) error { names = v.keysAfter(table.Tiered, after, limit); return nil })
	return names, err
}

// LocalBlobNames is like BlobNames, for the blobs that the nodes must keep. It may return fewer than limit names
// before the end, but never none.
func (s *State) LocalBlobNames(after string, limit int) (names []string, err error) {
	for more := true; more && len(names) == 0 && err == nil; {
		names, after, err = s.localBlobs(after, limit, func([]byte) bool { return true })
		more = after != ""
	}
	return names, err
}

// OldLocalBlobs looks at up to limit blobs after after, and returns those on the nodes whose session was created by the
// given time. It reads no session, and no lock is held. next continues the scan, and is empty at its end.
func (s *State) OldLocalBlobs(after string, limit int, createdBy time.Time) (names []string, next string, err error) {
	newest := map[string]time.Time{}
	err = s.ViewCommitted(func(v *View) error {
		all, err := v.Tenants()
		for _, t := range all {
			newest[t.Id] = SessionIDTime(t, createdBy)
		}
		return err
	})
	if err != nil {
		return nil, "", err
	}
	return s.localBlobs(after, limit, func(owner []byte) bool {
		parts := table.SplitKey(owner, 2)
		at, err := id.Time(parts[1])
		return err != nil || !at.After(cmp.Or(newest[parts[0]], createdBy))
	})
}

func (s *State) localBlobs(after string, limit int, wanted func(owner []byte) bool) (names []string, next string, err error) {
	err = s.ViewCommitted(func(v *View) error {
		if names = v.keysAfter(table.Blobs, after, limit); len(names) == limit {
			next = names[limit-1]
		}
		names = slices.DeleteFunc(names, func(name string) bool {
			return v.Get(table.Tiered, table.Key(name)) != nil || !wanted(v.Get(table.Blobs, table.Key(name)))
		})
		return nil
	})
	return names, next, err
}
