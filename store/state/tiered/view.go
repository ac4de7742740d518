package tiered

import (
	"cmp"

	"gatehouse/store/command"
	"gatehouse/store/state/internal/db"
	"gatehouse/store/state/table"
)

// TierView is the part of state.View that reads the storage tier.
type TierView struct{ *db.Tables }

// Tier returns the configuration of the storage tier, which is empty if it was never enabled.
func (v TierView) Tier() (*command.Tier, error) { return loadTier(v) }

// TierUsage returns what a target holds.
func (v TierView) TierUsage(target uint32) (*command.TierUsage, error) {
	return loadTierUsage(v, target)
}

// TieredPictures returns the number of pictures in all targets.
func (v TierView) TieredPictures() (int64, error) { return countTieredPictures(v) }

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
func (v TierView) TierReport() (*command.TierReport, error) {
	r, err := db.LoadOptional[command.TierReport](v, table.Meta, table.MetaTierReport)
	return cmp.Or(r, &command.TierReport{}), err
}

// TieredBlob returns the mark of a picture that has left the nodes, and nil for any other blob.
func (v TierView) TieredBlob(name string) (*command.TieredBlob, error) {
	return db.LoadOptional[command.TieredBlob](v, table.Tiered, table.Key(name))
}

// TierDeletions returns up to limit pictures that wait to be deleted from a target, after the given name.
func (v TierView) TierDeletions(target uint32, after string, limit int) (names []string) {
	prefix := tierDeletionKey(target, "")
	v.Scan(table.TierDeletions, prefix, append(tierDeletionKey(target, after), 0), func(k, _ []byte) bool {
		names = append(names, string(k[len(prefix):]))
		return len(names) < limit
	})
	return names
}
