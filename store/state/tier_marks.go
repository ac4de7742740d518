package state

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

// releaseBlob drops the reference to a blob, wherever it is stored.
func (a *applier) releaseBlob(name string) error {
	a.Del(table.Blobs, table.Key(name))
	a.Answer.Blobs = append(a.Answer.Blobs, name)
	return a.unmarkTiered(name)
}

func (a *applier) applyTierBatch(p *command.TierBatch) error {
	if len(p.Blobs) == 0 || len(p.Blobs) > MaxTierBatch || slices.ContainsFunc(p.Blobs, func(name string) bool { return !rule.IsValidName(name) }) {
		return rule.Refuse(Malformed)
	}
	t, err := loadTier(a)
	if err != nil {
		return err
	}
	if p.Target != 0 && TierTarget(t, p.Target) == nil {
		return rule.Refuse(Malformed)
	}
	for _, name := range p.Blobs {
		switch {
		case a.Type == command.Type_SETTLE_TIER:
			err = a.settleTierDeletion(p.Target, name)
		case p.Target != 0:
			err = a.markTiered(t, p.Target, name)
		case t.Current == 0 && a.Get(table.Tiered, table.Key(name)) != nil:
			a.Answer.Named = append(a.Answer.Named, name)
			err = a.unmarkTiered(name)
		}
		if err != nil {
			return err
		}
	}
	if a.Type == command.Type_SETTLE_TIER {
		return a.saveTier(t)
	}
	return nil
}

// markTiered records that a target holds a picture. If the picture may no longer move there, because it was
// erased or its case reopened while it was being copied, the copy is queued for deletion instead.
func (a *applier) markTiered(t *command.Tier, target uint32, name string) error {
	mark, err := db.LoadOptional[command.TieredBlob](a, table.Tiered, table.Key(name))
	if err != nil || mark.GetTarget() == target || a.Get(table.TierDeletions, tierDeletionKey(target, name)) != nil {
		return err
	}
	both, err := loadBackups(a)
	if err != nil {
		return err
	}
	stored, due := mark.GetStored(), mark != nil
	if mark == nil {
		e, err := coldEvidence(a, name, a.ProposedAtNs-t.AfterNs)
		if err != nil {
			return err
		}
		stored, due = e.GetStored(), e != nil
	}
	if !due || !both.Enabled() || target != t.Current || TierTarget(t, target).Detached {
		return a.queueTierDeletion(target, name)
	}
	a.Answer.Blobs = append(a.Answer.Blobs, name)
	return errors.Join(a.unmarkTiered(name), a.Store(table.Tiered, table.Key(name), &command.TieredBlob{Target: target, Stored: stored}),
		a.countTierUsage(target, 1, stored, 0))
}

// coldEvidence returns the evidence that a blob holds if it has been at rest since the given time, and otherwise nil.
func coldEvidence(r db.Reader, name string, endedBy int64) (*command.Evidence, error) {
	owner := r.Get(table.Blobs, table.Key(name))
	if owner == nil {
		return nil, nil
	}
	movesAll := db.MetaUint64(r, table.MetaVersion) >= sinceTierForAll
	s, err := db.LoadOptional[command.Session](r, table.Sessions, owner)
	if err == nil && s == nil && movesAll {
		return coldBlockedPicture(r, owner, endedBy)
	}

	atRest := []string{Approved, Rejected, Failed}
	if movesAll {
		atRest = append(atRest, Expired, Monitored, Unmonitored)
	}
	if err != nil || !slices.Contains(atRest, s.GetState()) {
		return nil, err
	}
	c, err := db.LoadOptional[command.Case](r, table.Cases, owner)
	if err != nil || c != nil && c.State != CaseDecided {
		return nil, err
	}

	for _, e := range slices.Concat(s.Evidence, c.GetEarlier()) {
		since := s.FinishedNs
		if movesAll && IsMonitoring(s) { // such a record never ends, and each update of it renews FinishedNs
			since = max(s.CreatedNs, e.AddedNs)
		}
		if e.Blob == name && since <= endedBy {
			return e, nil
		}
	}
	return nil, nil
}

// coldBlockedPicture returns the picture of the blocklist entry with a key if the entry existed at the given time, and otherwise nil.
func coldBlockedPicture(r db.Reader, k []byte, createdBy int64) (*command.Evidence, error) {
	b, err := db.LoadOptional[command.Blocked](r, table.Blocked, k)
	if b == nil || b.CreatedNs > createdBy {
		return nil, err
	}
	return b.Picture, nil
}

// unmarkTiered removes a picture's mark, if it has one.
func (a *applier) unmarkTiered(name string) error {
	mark, err := db.LoadOptional[command.TieredBlob](a, table.Tiered, table.Key(name))
	if mark == nil {
		return err
	}
	a.Del(table.Tiered, table.Key(name))
	return errors.Join(a.countTierUsage(mark.Target, -1, -mark.Stored, 0), a.queueTierDeletion(mark.Target, name))
}

// queueTierDeletion queues a picture that is neither marked nor queued for that target.
func (a *applier) queueTierDeletion(target uint32, name string) error {
	a.Put(table.TierDeletions, tierDeletionKey(target, name), nil)
	return a.countTierUsage(target, 0, 0, 1)
}

func (a *applier) settleTierDeletion(target uint32, name string) error {
	if a.Get(table.TierDeletions, tierDeletionKey(target, name)) == nil {
		return nil
	}
	a.Del(table.TierDeletions, tierDeletionKey(target, name))
	return a.countTierUsage(target, 0, 0, -1)
}

func loadTierUsage(r db.Reader, target uint32) (*command.TierUsage, error) {
	u, err := db.LoadOptional[command.TierUsage](r, table.Meta, tierUsageKey(target))
	return cmp.Or(u, &command.TierUsage{}), err
}

func (a *applier) countTierUsage(target uint32, pictures, bytes, deletions int64) error {
	u, err := loadTierUsage(a, target)
	if err != nil {
		return err
	}
	if u.Deletions == 0 && deletions > 0 {
		u.DeletionsFrom = a.Index
	} else if u.Deletions+deletions == 0 {
		u.DeletionsFrom = 0
	}
	u.Pictures, u.Bytes, u.Deletions = u.Pictures+pictures, u.Bytes+bytes, u.Deletions+deletions
	if u.Pictures == 0 && u.Deletions == 0 {
		a.Del(table.Meta, tierUsageKey(target))
		return nil
	}
	return a.Store(table.Meta, tierUsageKey(target), u)
}
