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

const (
	// sinceTier is the version that has a storage tier.
	sinceTier = 5
	// sinceTierForAll is the version from which the pictures of monitoring records, expired sessions and the blocklist move too.
	sinceTierForAll = 8
	// MaxTierTargets limits the current and the former targets. A former one is dropped as soon as it is empty.
	MaxTierTargets = 8
	// MaxTierProblem limits the text of a report, in bytes.
	MaxTierProblem = 2048
	// TierID is the id in the response to SET_TIER.
	TierID = "tier"
	// CopyReason is the reason with which the audit logs of a trial restore start their epoch.
	CopyReason = "copied"
	// actorOperator is the actor of the commands that a restore or a promotion applies offline.
	actorOperator = "operator"
)

// TierTarget returns the target with a number, or nil.
func TierTarget(t *command.Tier, number uint32) *command.TierTarget {
	for _, one := range t.GetTargets() {
		if one.Number == number {
			return one
		}
	}
	return nil
}

// loadTier returns the tier's configuration, which is empty if the tier was never enabled.
func loadTier(r db.Reader) (*command.Tier, error) {
	t, err := db.LoadOptional[command.Tier](r, table.Meta, table.MetaTier)
	return cmp.Or(t, &command.Tier{}), err
}

// setTier changes where pictures belong. It moves none: the leader then empties each target that is not the current one.
func (a *applier) setTier(p *command.SetTier) error {
	t, err := loadTier(a)
	if err != nil {
		return err
	}
	switch {
	case p.Target != nil && !p.Disable && p.Forget == 0:
		if err := a.selectTierTarget(t, p.Target, p.AfterNs); err != nil {
			return err
		}
		a.Del(table.Meta, table.MetaTierReport) // so that any leader starts a scrub
	case p.Target == nil && p.Disable && p.Forget == 0 && t.Current != 0:
		t.Current = 0
	case p.Target == nil && !p.Disable && p.Forget != t.Current && TierTarget(t, p.Forget) != nil:
		if err := a.abandonTierTarget(t, TierTarget(t, p.Forget)); err != nil {
			return err
		}
	default:
		return rule.Refuse(Malformed)
	}
	t.Revision, a.Answer.Id = a.Index, TierID
	return a.saveTier(t)
}

// selectTierTarget makes a target the current one. Its id identifies it, so that a folder that is reached under
// another address is not emptied into itself.
func (a *applier) selectTierTarget(t *command.Tier, to *command.TierTarget, after int64) error {
	if !rule.IsValidName(to.Id) || to.Address == "" || len(to.Address) > rule.MaxFolder || len(to.Access) > rule.MaxAccess || after < 0 {
		return rule.Refuse(Malformed)
	}
	i := slices.IndexFunc(t.Targets, func(one *command.TierTarget) bool { return one.Id == to.Id })
	if i < 0 {
		if len(t.Targets) == MaxTierTargets {
			return rule.Refuse(Malformed)
		}
		t.Last++
		i, t.Targets = len(t.Targets), append(t.Targets, &command.TierTarget{Number: t.Last, Id: to.Id})
	}
	for _, one := range t.Targets {
		if one.Address == to.Address && one.Id != to.Id { // what was there before is out of reach
			if err := a.abandonTierTarget(t, one); err != nil {
				return err
			}
		}
	}
	now := t.Targets[i]
	now.Address, now.Access, now.Detached = to.Address, to.Access, false
	t.Current, t.AfterNs = now.Number, after
	return nil
}

// saveTier stores the configuration without the former targets that are empty.
func (a *applier) saveTier(t *command.Tier) error {
	t.Targets = slices.DeleteFunc(t.Targets, func(one *command.TierTarget) bool {
		return one.Number != t.Current && a.Get(table.Meta, tierUsageKey(one.Number)) == nil
	})
	if len(t.Targets) == 0 {
		a.Del(table.Meta, table.MetaTierReport)
	}
	return a.Store(table.Meta, table.MetaTier, t)
}

// detachTier keeps a trial copy from ever changing the targets of the cluster that it was copied from.
func (a *applier) detachTier(reason string) error {
	t, err := loadTier(a)
	if err != nil || reason != CopyReason || len(t.Targets) == 0 {
		return err
	}
	for _, one := range t.Targets {
		one.Detached = true
	}
	a.Del(table.Meta, table.MetaTierReport)
	return a.Store(table.Meta, table.MetaTier, t)
}

// checkTierNeedsNoBackup refuses to disable the last backup while pictures are in the tier. The proposer's own check can
// be overtaken by a move. A restore is exempt, because it must succeed with whichever backup is left.
func (a *applier) checkTierNeedsNoBackup() error {
	n, err := countTieredPictures(a)
	if n > 0 && a.Actor.GetType() != actorOperator {
		return rule.Refuse(BackupNeeded)
	}
	return err
}

// reportTier stores the leader's findings, so that every node shows the same status and alarm.
func (a *applier) reportTier(p *command.TierReport) error {
	t, err := loadTier(a)
	if err != nil {
		return err
	}
	if len(p.Problem) > MaxTierProblem || p.Repaired < 0 || p.Lost < 0 || len(p.ScrubAfter) > rule.MaxName {
		return rule.Refuse(Malformed)
	}
	if len(t.Targets) == 0 { // the last target was dropped meanwhile
		return nil
	}
	return a.Store(table.Meta, table.MetaTierReport, p)
}

// mergeTier takes the newest marks and deletions, because they describe what the targets hold now. Pictures
// that the restored state does not have are queued for deletion.
func (m *restoreMerger) mergeTier() error {
	if err := errors.Join(m.replaceTable(table.Tiered), m.replaceTable(table.TierDeletions)); err != nil {
		return err
	}
	return m.eachRestoredRow(table.Tiered, func(k, _ []byte) error {
		if m.rows.Get(table.Blobs, k) != nil {
			return nil
		}
		a := m.newApplier("")
		return errors.Join(a.unmarkTiered(string(k)), m.flushWrites(&a.Tx))
	})
}
