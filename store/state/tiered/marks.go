// Package tiered records the targets of the storage tier, the pictures in them, and the deletions that they still owe.
// Only it writes those rows, and its callers decide which pictures may move. It must never drop a mark without queueing a deletion.
package tiered

import (
	"cmp"
	"errors"
	"slices"

	"gatehouse/store/command"
	"gatehouse/store/state/internal/db"
	"gatehouse/store/state/internal/rule"
	"gatehouse/store/state/table"
)

// A picture in the storage tier keeps its row in blobs, so backups treat it like any other. Its row in tiered, the
// mark, tells the nodes not to keep it. Removing a mark always queues the deletion of the copy that it stood for.

// MaxTierBatch limits the pictures of one entry. Each costs one or two rows to read and three to write.
const MaxTierBatch = 256

func tierUsageKey(target uint32) []byte {
	return table.Key(table.TierUsageRow, table.Uint64Key(uint64(target)))
}

func tierDeletionKey(target uint32, blob string) []byte {
	return table.Key(table.Uint64Key(uint64(target)) + blob)
}

// A ColdFunc returns the evidence that a blob holds if it has been at rest since the given time, and otherwise nil.
type ColdFunc func(r db.Reader, name string, endedBy int64) (*command.Evidence, error)

// ApplyBatch records that pictures have moved to a target or back to the nodes, or were deleted from a target. Only cold
// pictures move to a target, and only while the cluster has a backup.
func ApplyBatch(a *rule.Context, p *command.TierBatch, hasBackup bool, cold ColdFunc) error {
	if len(p.Blobs) == 0 || len(p.Blobs) > MaxTierBatch || slices.ContainsFunc(p.Blobs, func(name string) bool { return !rule.IsValidName(name) }) {
		return rule.Refuse(rule.Malformed)
	}
	t, err := loadTier(a)
	if err != nil {
		return err
	}
	if p.Target != 0 && TierTarget(t, p.Target) == nil {
		return rule.Refuse(rule.Malformed)
	}
	for _, name := range p.Blobs {
		switch {
		case a.Type == command.Type_SETTLE_TIER:
			err = settleTierDeletion(a, p.Target, name)
		case p.Target != 0:
			err = markTiered(a, t, p.Target, name, hasBackup, cold)
		case t.Current == 0 && a.Get(table.Tiered, table.Key(name)) != nil:
			a.Answer.Named = append(a.Answer.Named, name)
			err = Unmark(a, name)
		}
		if err != nil {
			return err
		}
	}
	if a.Type == command.Type_SETTLE_TIER {
		return saveTier(a, t)
	}
	return nil
}

// markTiered records that a target holds a picture. If the picture may no longer move there, because it was
// erased or its case reopened while it was being copied, the copy is queued for deletion instead.
func markTiered(a *rule.Context, t *command.Tier, target uint32, name string, hasBackup bool, cold ColdFunc) error {
	mark, err := db.LoadOptional[command.TieredBlob](a, table.Tiered, table.Key(name))
	if err != nil || mark.GetTarget() == target || a.Get(table.TierDeletions, tierDeletionKey(target, name)) != nil {
		return err
	}
	stored, due := mark.GetStored(), mark != nil
	if mark == nil {
		e, err := cold(a, name, a.ProposedAtNs-t.AfterNs)
		if err != nil {
			return err
		}
		stored, due = e.GetStored(), e != nil
	}
	if !due || !hasBackup || target != t.Current || TierTarget(t, target).Detached {
		return queueTierDeletion(a, target, name)
	}
	a.Answer.Blobs = append(a.Answer.Blobs, name)
	return errors.Join(Unmark(a, name), a.Store(table.Tiered, table.Key(name), &command.TieredBlob{Target: target, Stored: stored}),
		countTierUsage(a, target, 1, stored, 0))
}

// Unmark removes a picture's mark, if it has one.
func Unmark(a *rule.Context, name string) error {
	mark, err := db.LoadOptional[command.TieredBlob](a, table.Tiered, table.Key(name))
	if mark == nil {
		return err
	}
	a.Del(table.Tiered, table.Key(name))
	return errors.Join(countTierUsage(a, mark.Target, -1, -mark.Stored, 0), queueTierDeletion(a, mark.Target, name))
}

// queueTierDeletion queues a picture that is neither marked nor queued for that target.
func queueTierDeletion(a *rule.Context, target uint32, name string) error {
	a.Put(table.TierDeletions, tierDeletionKey(target, name), nil)
	return countTierUsage(a, target, 0, 0, 1)
}

func settleTierDeletion(a *rule.Context, target uint32, name string) error {
	if a.Get(table.TierDeletions, tierDeletionKey(target, name)) == nil {
		return nil
	}
	a.Del(table.TierDeletions, tierDeletionKey(target, name))
	return countTierUsage(a, target, 0, 0, -1)
}

func loadTierUsage(r db.Reader, target uint32) (*command.TierUsage, error) {
	u, err := db.LoadOptional[command.TierUsage](r, table.Meta, tierUsageKey(target))
	return cmp.Or(u, &command.TierUsage{}), err
}

func countTierUsage(a *rule.Context, target uint32, pictures, bytes, deletions int64) error {
	u, err := loadTierUsage(a, target)
	if err != nil {
		return err
	}
	if u.Deletions == 0 && deletions > 0 {
		u.DeletionsFrom = a.Index
	} else if u.Deletions+deletions == 0 {
		u.DeletionsFrom = 0
	}
	u.Pictures = u.Pictures + pictures
	u.Bytes = u.Bytes + bytes
	u.Deletions = u.Deletions + deletions
	if u.Pictures == 0 && u.Deletions == 0 {
		a.Del(table.Meta, tierUsageKey(target))
		return nil
	}
	return a.Store(table.Meta, tierUsageKey(target), u)
}
