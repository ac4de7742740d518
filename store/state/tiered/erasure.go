package tiered

import (
	"cmp"

	"gatehouse/store/command"
	"gatehouse/store/state/internal/rule"
)

// maxAbandonedTiers limits the abandoned targets that are recorded one by one.
const maxAbandonedTiers = 32

// abandonTierTarget stops the deletions from a target. Its record outlives the target's, because erasure
// certificates name what may be left there.
func abandonTierTarget(a *rule.Context, t *command.Tier, target *command.TierTarget) error {
	u, err := loadTierUsage(a, target.Number)
	if err != nil || target.Detached {
		return err
	}
	target.Detached = true
	if u.Pictures == 0 && u.Deletions == 0 {
		return nil
	}
	t.Abandoned = append(t.Abandoned, &command.AbandonedTier{AtNs: a.MonotonicTime(), UndeletedFrom: cmp.Or(u.DeletionsFrom, a.Index)})
	if all := t.Abandoned; len(all) > maxAbandonedTiers { // the second record stands for the first too
		all[1].UndeletedFrom, t.Abandoned = min(all[0].UndeletedFrom, all[1].UndeletedFrom), all[1:]
	}
	return nil
}

// TierRemains reports where the storage tier may still have pictures of an erased subject: pending is set until the
// deletions that were queued by then are done, and abandoned holds the times at which targets were given up. The
// state no longer knows which pictures were the subject's, so both err on the side of caution.
func (v TierView) TierRemains(u *command.Subject) (pending bool, abandoned []int64, _ error) {
	t, err := loadTier(v)
	if err != nil {
		return false, nil, err
	}
	covers := func(from uint64) bool { return u.ErasedIndex == 0 || from <= u.ErasedIndex }
	for _, one := range t.Targets {
		usage, err := loadTierUsage(v, one.Number)
		if err != nil {
			return false, nil, err
		}
		pending = pending || !one.Detached && usage.Deletions > 0 && covers(usage.DeletionsFrom)
	}
	for _, one := range t.Abandoned {
		if one.AtNs >= u.CreatedNs && covers(one.UndeletedFrom) {
			abandoned = append(abandoned, one.AtNs)
		}
	}
	return pending, abandoned, nil
}
