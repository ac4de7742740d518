package tiered

import (
	"cmp"
	"slices"

	"gatehouse/store/command"
	"gatehouse/store/state/internal/db"
	"gatehouse/store/state/internal/rule"
	"gatehouse/store/state/table"
)

// BackupNeeded refuses a command because the storage tier would hold the only copies of pictures.
const BackupNeeded rule.Refusal = "backup_needed"

const (
	// MaxTierTargets limits the current and the former targets. A former one is dropped as soon as it is empty.
	MaxTierTargets = 8
	// MaxTierProblem limits the text of a report, in bytes.
	MaxTierProblem = 2048
	// TierID is the id in the response to SET_TIER.
	TierID = "tier"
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

// SetTier changes where pictures belong. It moves none: the leader then empties each target that is not the current one.
func SetTier(a *rule.Context, p *command.SetTier) error {
	t, err := loadTier(a)
	if err != nil {
		return err
	}
	switch {
	case p.Target != nil && !p.Disable && p.Forget == 0:
		if err := selectTierTarget(a, t, p.Target, p.AfterNs); err != nil {
			return err
		}
		a.Del(table.Meta, table.MetaTierReport) // so that any leader starts a scrub
	case p.Target == nil && p.Disable && p.Forget == 0 && t.Current != 0:
		t.Current = 0
	case p.Target == nil && !p.Disable && p.Forget != t.Current && TierTarget(t, p.Forget) != nil:
		if err := abandonTierTarget(a, t, TierTarget(t, p.Forget)); err != nil {
			return err
		}
	default:
		return rule.Refuse(rule.Malformed)
	}
	t.Revision, a.Answer.Id = a.Index, TierID
	return saveTier(a, t)
}

// selectTierTarget makes a target the current one. Its id identifies it, so that a folder that is reached under
// another address is not emptied into itself.
func selectTierTarget(a *rule.Context, t *command.Tier, to *command.TierTarget, after int64) error {
	if !rule.IsValidName(to.Id) || to.Address == "" || len(to.Address) > rule.MaxFolder || len(to.Access) > rule.MaxAccess || after < 0 {
		return rule.Refuse(rule.Malformed)
	}
	i := slices.IndexFunc(t.Targets, func(one *command.TierTarget) bool { return one.Id == to.Id })
	if i < 0 {
		if len(t.Targets) == MaxTierTargets {
			return rule.Refuse(rule.Malformed)
		}
		t.Last++
		i, t.Targets = len(t.Targets), append(t.Targets, &command.TierTarget{Number: t.Last, Id: to.Id})
	}
	for _, one := range t.Targets {
		if one.Address == to.Address && one.Id != to.Id { // what was there before is out of reach
			if err := abandonTierTarget(a, t, one); err != nil {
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
func saveTier(a *rule.Context, t *command.Tier) error {
	t.Targets = slices.DeleteFunc(t.Targets, func(one *command.TierTarget) bool {
		return one.Number != t.Current && a.Get(table.Meta, tierUsageKey(one.Number)) == nil
	})
	if len(t.Targets) == 0 {
		a.Del(table.Meta, table.MetaTierReport)
	}
	return a.Store(table.Meta, table.MetaTier, t)
}

// Detach keeps a trial copy from ever changing the targets of the cluster that it was copied from.
func Detach(a *rule.Context) error {
	t, err := loadTier(a)
	if err != nil || len(t.Targets) == 0 {
		return err
	}
	for _, one := range t.Targets {
		one.Detached = true
	}
	a.Del(table.Meta, table.MetaTierReport)
	return a.Store(table.Meta, table.MetaTier, t)
}

// CheckNeedsNoBackup refuses to disable the last backup while pictures are in the tier. The proposer's own check can
// be overtaken by a move. A restore is exempt, because it must succeed with whichever backup is left.
func CheckNeedsNoBackup(a *rule.Context) error {
	n, err := countTieredPictures(a)
	if n > 0 && a.Actor.GetType() != actorOperator {
		return rule.Refuse(BackupNeeded)
	}
	return err
}

// ReportTier stores the leader's findings, so that every node shows the same status and alarm.
func ReportTier(a *rule.Context, p *command.TierReport) error {
	t, err := loadTier(a)
	if err != nil {
		return err
	}
	if len(p.Problem) > MaxTierProblem || p.Repaired < 0 || p.Lost < 0 || len(p.ScrubAfter) > rule.MaxName {
		return rule.Refuse(rule.Malformed)
	}
	if len(t.Targets) == 0 { // the last target was dropped meanwhile
		return nil
	}
	return a.Store(table.Meta, table.MetaTierReport, p)
}
