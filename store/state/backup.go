package state

import (
	"errors"
	"slices"

	"gatehouse/store/command"
	"gatehouse/store/state/internal/db"
	"gatehouse/store/state/internal/rule"
	"gatehouse/store/state/table"
	"gatehouse/store/state/tiered"
)

const (
	// maxBackupKey is large enough for a sealed key or a receiver's key of 1,216 bytes (see store/keys).
	maxBackupKey = 2 << 10
	// maxRetired limits the retired backups that are recorded. A bank that moves its backup every year
	// reaches it in 32 years.
	maxRetired = 32
	// sinceSecondBackup is the version that can write two backups, and disable them.
	sinceSecondBackup = 5
)

// BackupID is the id in the response to a change of the backup configuration.
const BackupID = "backup"

// Backups holds the first and the second backup of a cluster. A backup that was never enabled is nil, and a
// disabled one has no EnabledNs.
type Backups [2]*command.Backup

// Enabled reports whether the cluster writes any backup.
func (b Backups) Enabled() bool { return len(b.keyTargets()) > 0 }

// Overlap reports whether two enabled backups would write to the same place.
func (b Backups) Overlap() bool {
	return len(b.keyTargets()) == 2 && (b[0].Target == b[1].Target || b[0].Target == b[1].Keys || b[0].Keys == b[1].Target || b[0].Keys == b[1].Keys)
}

// keyTargets returns where the enabled backups keep their key copies.
func (b Backups) keyTargets() (all []string) {
	for _, one := range b {
		if one.GetEnabledNs() != 0 {
			all = append(all, one.Keys)
		}
	}
	return all
}

// setBackup replaces or disables the first or the second backup. Version 4 has one backup,
// which it can only replace.
func (a *applier) setBackup(p *command.SetBackup) error {
	if rule.IsLegacy(a, sinceSecondBackup) {
		if !isValidBackup(p.Backup) {
			return rule.Refuse(Malformed)
		}
		a.Answer.Id = BackupID
		return a.Store(table.Meta, table.MetaBackup, p.Backup)
	}
	both, err := loadBackups(a)
	if err != nil {
		return err
	}
	before := both.keyTargets()
	slot, row := 0, table.MetaBackup
	if p.Second {
		slot, row = 1, table.MetaSecondBackup
	}
	switch {
	case p.Disable && p.Backup == nil && both[slot] != nil:
		wasEnabled := both.Enabled()
		if both[slot].EnabledNs, both[slot].SecretNs = 0, 0; wasEnabled && !both.Enabled() {
			if err := tiered.CheckNeedsNoBackup(&a.Context); err != nil {
				return err
			}
		}
	case !p.Disable && isValidBackup(p.Backup):
		old := both[slot]
		a.dateRecoverySecret(p.Backup, both)
		both[slot] = p.Backup
		if err := a.useBackupApproval(old, p.Backup, both); err != nil {
			return err
		}
	default:
		return rule.Refuse(Malformed)
	}
	if both[0] == nil || both.Overlap() {
		return rule.Refuse(Malformed)
	}
	a.Answer.Id = BackupID
	after := both.keyTargets()
	if p.SameAs != "" {
		after = append(after, p.SameAs)
		if !p.Second && both[1].GetKeys() == p.SameAs && both[1].EnabledNs == 0 { // the second backup has become the first
			a.Del(table.Meta, table.MetaSecondBackup)
		}
	}
	return errors.Join(a.Store(table.Meta, row, both[slot]), a.retireBackups(before, after))
}

// retireBackups adds the key targets that are no longer written to the retired list, and removes those that
// are written again.
func (a *applier) retireBackups(before, after []string) error {
	all, err := loadRetiredBackups(a)
	if err != nil {
		return err
	}
	for _, target := range before {
		all = append(all, &command.RetiredBackup{Keys: target, RetiredNs: a.ProposedAtNs})
	}
	all = slices.DeleteFunc(all, func(r *command.RetiredBackup) bool { return slices.Contains(after, r.Keys) })
	if len(all) == 0 {
		a.Del(table.Meta, table.MetaRetiredBackups)
		return nil
	}
	return a.Store(table.Meta, table.MetaRetiredBackups, &command.RetiredBackups{All: all[max(0, len(all)-maxRetired):]})
}

func isValidBackup(b *command.Backup) bool {
	named := func(folder string) bool { return folder != "" && len(folder) <= rule.MaxFolder }
	sized := func(key []byte) bool { return len(key) > 0 && len(key) <= maxBackupKey }
	return named(b.GetTarget()) && named(b.GetKeys()) && b.Target != b.Keys && sized(b.Key) && sized(b.Receiver) && len(b.Access) <= rule.MaxAccess
}

func loadBackups(r db.Reader) (both Backups, err error) {
	for i, row := range [][]byte{table.MetaBackup, table.MetaSecondBackup} {
		if both[i], err = db.Load[command.Backup](r, table.Meta, row); err != nil && !errors.Is(err, ErrNotFound) {
			return Backups{}, err
		}
	}
	return both, nil
}

func loadRetiredBackups(r db.Reader) ([]*command.RetiredBackup, error) {
	row, err := db.Load[command.RetiredBackups](r, table.Meta, table.MetaRetiredBackups)
	if errors.Is(err, ErrNotFound) {
		return nil, nil
	}
	return row.GetAll(), err
}

// Backups returns the cluster's backups.
func (v *View) Backups() (Backups, error) { return loadBackups(v) }

// RetiredBackups returns the key targets of backups that were moved or disabled, oldest first.
func (v *View) RetiredBackups() ([]*command.RetiredBackup, error) { return loadRetiredBackups(v) }

// SupportsSecondBackup reports whether the active version allows a second backup, disabling a backup and
// changing its secret.
func (v *View) SupportsSecondBackup() bool { return v.Version() >= sinceSecondBackup }

func (c *checker) checkBackups() error {
	for _, k := range [][]byte{table.MetaBackup, table.MetaSecondBackup} {
		b, err := db.Load[command.Backup](c, table.Meta, k)
		if err := c.ExpectComplete(k, err, isValidBackup(b)); err != nil {
			return err
		}
	}
	return nil
}
