package customers

import (
	"slices"
	"testing"
	"time"

	"gatehouse/store/audit"
	"gatehouse/store/backup"
	"gatehouse/store/command"
	"gatehouse/store/state"
)

const hour = int64(time.Hour)

// The person was created at hour 10 and erased at 20, and the keys were destroyed at 30.
func TestCertificateNamesFormerDisks(t *testing.T) {
	for _, tc := range []struct {
		name                       string
		since, until, ended, wiped int64
		want                       bool
	}{
		{"replaced before the person came", 0, 5, 30, 0, false},
		{"replaced before the erasure", 0, 15, 30, 35, true},
		{"replaced before the keys were destroyed", 0, 25, 0, 0, true},
		{"used between the erasure and the pending destruction", 22, 25, 0, 0, true},
		{"only its successor has wiped", 0, 32, 30, 35, true},
		{"wiped before it was replaced", 0, 40, 30, 35, false},
		{"first used after the keys were destroyed", 32, 34, 30, 35, false},
	} {
		c := &Certificate{Certificate: &audit.Certificate{}}
		r := &command.Renewal{EndedNs: tc.ended * hour}
		if tc.wiped != 0 {
			r.Wiped = []*command.Wiped{{Node: "nod_a", AtNs: tc.wiped * hour}}
		}
		former := state.DataDirRecord{Node: "nod_a", SinceNs: tc.since * hour, UntilNs: tc.until * hour, Replaced: true}
		c.addDisks([]state.DataDirRecord{former, {Node: "nod_a", SinceNs: former.UntilNs}}, &command.Subject{CreatedNs: 10 * hour, ErasedNs: 20 * hour}, r)
		if got := slices.Equal(c.FormerDisks, []state.DataDirRecord{former}); got != tc.want || len(c.Removed) != len(c.FormerDisks) || len(c.Nodes) != 1 {
			t.Errorf("%s: former disks %v, nodes %v", tc.name, c.Removed, c.Nodes)
		}
	}
}

func TestCertificateNamesFormerBackups(t *testing.T) {
	u, r := &command.Subject{CreatedNs: 10 * hour}, &command.Renewal{EndedNs: 30 * hour}
	retired := []*command.RetiredBackup{
		{Keys: "/before-the-person", RetiredNs: 5 * hour},
		{Keys: "/moved", RetiredNs: 15 * hour},
		{Keys: "/disabled", RetiredNs: 40 * hour},
		{Keys: "/expired-in-use", RetiredNs: 31*hour + int64(backup.KeyRetention)},
	}
	for _, tc := range []struct {
		name    string
		backups state.Backups
		dated   bool
		want    []string
	}{
		{"disabled", state.Backups{{Keys: "/disabled"}}, false, []string{"/moved", "/disabled"}},
		{"only the second is on", state.Backups{{Keys: "/disabled"}, {Keys: "/second", EnabledNs: 1}}, true, []string{"/moved", "/disabled"}},
		{"disabled by a restore under version 4", state.Backups{{Keys: "/source"}}, false, []string{"/moved", "/disabled", "/source"}},
	} {
		c := &Certificate{Certificate: &audit.Certificate{Issued: truncateToSecond(50 * hour), Keys: truncateToSecond(r.EndedNs)}}
		c.addBackups(tc.backups, retired, u, r)
		if c.Backup.IsZero() == tc.dated || !slices.Equal(c.KeyTargets, tc.want) || len(c.FormerBackups) != len(tc.want) {
			t.Errorf("%s: clear by %v, former backups %q at %v", tc.name, c.Backup, c.KeyTargets, c.FormerBackups)
		}
	}
}
