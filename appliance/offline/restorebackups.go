package offline

import (
	"path/filepath"
	"strings"

	"gatehouse/store/audit"
	"gatehouse/store/backup"
	"gatehouse/store/command"
	"gatehouse/store/state"
)

// configureBackups makes the source the cluster's first backup. The backup is enabled if it is taken over;
// otherwise it is only used to fetch pictures. A second backup is disabled, because it was not watched and
// may belong to production. configureBackups returns the address of the enabled backup that was not the
// source, if any.
func (o *openedBackup) configureBackups(s *rebuiltState, acts *offlineCommands, enable bool) (other string, err error) {
	var both state.Backups
	var recordsRetired bool
	err = s.View(func(v *state.View) (err error) {
		recordsRetired = v.SupportsSecondBackup()
		both, err = v.Backups()
		return err
	})
	if err != nil {
		return "", err
	}
	to := o.targets()
	for _, l := range []*backup.Location{&to.Data, &to.Keys} {
		if !l.IsRemote() {
			if l.Address, err = filepath.Abs(l.Address); err != nil {
				return "", err
			}
		}
	}
	row, err := to.Row(s.keys, o.archive.Key(), o.secret)
	if err != nil {
		return "", err
	}
	if enable {
		row.EnabledNs = acts.now.UnixNano()
	}
	if o.secretChanged {
		row.SecretChangedNs = acts.now.UnixNano()
	}
	source, set := findSourceSlot(both, row), &command.SetBackup{Backup: row}
	if recordsRetired && enable {
		set.SameAs = both[source].GetKeys()
	}
	if both[1].GetEnabledNs() != 0 {
		if b := both[1-source]; b.EnabledNs != 0 {
			other = b.Target
		}
		acts.add(command.Type_SET_BACKUP, &command.SetBackup{Second: true, Disable: true}, offlineEvent(audit.BackupDisable, "backup", "", acts.now))
	}
	acts.add(command.Type_SET_BACKUP, set, offlineEvent(audit.BackupCreate, "backup", "", acts.now))
	return other, nil
}

// findSourceSlot returns which of the former cluster's backups the source is. Another site may mount it under
// other paths, so of two enabled backups it is the one whose paths end most like the source's, or else the first.
func findSourceSlot(both state.Backups, source *command.Backup) int {
	similarity := func(b *command.Backup) int {
		if b.GetEnabledNs() == 0 {
			return -1
		}
		return countCommonTail(b.Target, source.Target) + countCommonTail(b.Keys, source.Keys)
	}
	if similarity(both[1]) > similarity(both[0]) {
		return 1
	}
	return 0
}

// countCommonTail returns the number of elements with which both paths end.
func countCommonTail(a, b string) (n int) {
	x, y := strings.Split(a, "/"), strings.Split(b, "/")
	for n < min(len(x), len(y)) && x[len(x)-1-n] == y[len(y)-1-n] {
		n++
	}
	return n
}
