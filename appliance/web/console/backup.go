package console

import (
	"cmp"
	"crypto/rand"
	"strings"
	"time"

	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/ops/archiver"
	"gatehouse/store/backup"
	"gatehouse/ui"
)

const (
	backupsPath      = "/console/backups"
	backupsTitle     = "Backups"
	backupSetupTitle = "Set up a backup"
)

// backupsPage describes the backups as this node sees them. As in the API, a tenant that does not run the cluster
// learns only whether there is one.
func (v *requestContext) backupsPage() (*ui.Backups, error) {
	platform, err := v.isPlatformTenant()
	if err != nil {
		return nil, err
	}
	both := v.Backup.Status()
	p := &ui.Backups{Enabled: both.Worst().Target != "", Platform: platform, MayChange: v.mayOpen("enableBackup")}
	p.TakesTwo = v.takesTwo()
	if !platform {
		return p, nil
	}
	p.Copy = v.State.IsCopy()
	for i, s := range both {
		if s.Target != "" {
			p.Backups = append(p.Backups, backupView(s, i == 1, v.Now()))
		}
	}
	for _, s := range v.Backup.Standbys() {
		p.Standbys = append(p.Standbys, standbyView(s))
	}
	return p, nil
}

func standbyView(s archiver.Standby) ui.Standby {
	out := ui.Standby{ID: s.ID, Name: s.Name, Status: ui.Status{Text: "Following", Tone: "good", Icon: "check"}}
	if s.Report != nil {
		out.Lag, out.Missing = s.Lag.Round(time.Second).String(), s.Report.PicturesMissing
	}
	if s.Problem != "" {
		out.Status, out.Problem = ui.Status{Text: "Needs attention", Tone: "warn", Icon: "warning"}, "The standby has a problem: "+s.Problem
	}
	return out
}

func backupView(s archiver.Status, second bool, now time.Time) ui.Backup {
	b := ui.Backup{Second: second, Target: s.Target, Keys: s.Keys, Enabled: s.Enabled, Copied: s.Copied, Drilled: s.Drilled,
		Lag: s.Lag.Round(time.Second).String(), Compared: s.Compared, Missing: s.Missing}
	add := func(what, next string) { b.Problems = append(b.Problems, ui.BackupProblem{What: what, Next: next}) }
	alone := archiver.Statuses{s}
	switch {
	case s.Problem != "":
		add(s.Problem, backupAdvice(s.Problem))
	case alone.LagProblem() != "":
		add(alone.LagProblem(), "Check that the destination is reachable from every node, and not overloaded. The backup catches up by itself.")
	}
	if s.Missing > 0 {
		add("A restore would lack pictures.", "Choose “Back up now”. If they stay missing, see “Pictures are missing” in the runbook.")
	}
	if s.KeysProblem != "" {
		add(s.KeysProblem, "Erased people could be restored from old key copies. Let the nodes delete in the key folder, or run gatehouse backup prune.")
	}
	if alone.DrillOverdue(now) {
		add("The weekly restore drill is overdue.", "Check that a node has room to restore the state, and look for backup.drill in the system’s audit log.")
	}
	switch {
	case s.Problem != "":
		b.Status = ui.Status{Text: "Failing", Tone: "bad", Icon: "warning"}
	case len(b.Problems) > 0:
		b.Status = ui.Status{Text: "Needs attention", Tone: "warn", Icon: "warning"}
	case s.Running || !s.Compared || s.Copied.IsZero():
		b.Status = ui.Status{Text: "In progress", Tone: "info", Icon: "clock"}
	default:
		b.Status = ui.Status{Text: "Up to date", Tone: "good", Icon: "check"}
	}
	return b
}

// backupAdvice says what to do about the error of a failing backup, as docs/operations/backup.md does. The status has only the
// error's text.
func backupAdvice(failure string) string {
	for _, known := range [][2]string{
		{"a drill has failed", "The node repeats it with a new copy. Run gatehouse backup verify, delete the files that it names, and back up now."},
		{"there is no backup archive", "Mount the folder on every node. The backup then continues by itself."},
		{"holds changes that this cluster does not have", "The nodes were rolled back. Restore to get the changes back, or run gatehouse backup continue."},
		{"has taken it over", "A restored cluster writes to this backup. Stop the cluster that clients do not use, or move this backup to new folders."},
	} {
		if strings.Contains(failure, known[0]) {
			return known[1]
		}
	}
	return "Check that every node can write to both destinations, and that they have free space. The backup then continues by itself."
}

func (v *requestContext) runBackup() error {
	return v.back("backup-run", v.Backup.RunNow(v.ctx(), v.who))
}

func (v *requestContext) disableBackup() error {
	which := v.r.PostForm.Get("which")
	if which != "all" && which != "second" {
		return problem.New(problem.BadValue, "choose which backup is to be stopped").WithField("which")
	}
	return v.back("backup-disabled", v.Backup.Disable(v.ctx(), v.who, which == "second"))
}

func (v *requestContext) changeBackupSecret() error {
	return v.back("backup-secret", v.Backup.ChangeSecret(v.ctx(), v.who, v.r.PostForm.Get("secret")))
}

// makeBackupSecret shows a new recovery secret. Nothing is stored, or changed until somebody enters it.
func (v *requestContext) makeBackupSecret() error {
	secret, err := backup.NewSecret(rand.Reader)
	if err != nil {
		return err
	}
	return v.render("New recovery secret", &ui.BackupSecret{Secret: secret.Text(), Enabled: v.Backup.Status().Worst().Target != ""})
}

// showBackupSetup needs a confirmation, so that none is asked for after the secrets are typed.
func (v *requestContext) showBackupSetup() error {
	p := &ui.BackupSetup{Second: v.r.URL.Query().Has("second")}
	current := v.backupInSlot(p.Second)
	p.Replaces, p.Target, p.Keys = current.Target, current.Target, current.Keys
	return v.render(backupSetupTitle, p)
}

func (v *requestContext) backupInSlot(second bool) archiver.Status {
	if second {
		return v.Backup.Status()[1]
	}
	return v.Backup.Status()[0]
}

func (v *requestContext) enableBackup() error {
	location := func(name string) backup.Location {
		return backup.Location{
			Address:    v.typed(name),
			Access:     backup.Credentials{Key: v.typed(name + ".key"), Secret: v.typed(name + ".secret")},
			Authority:  v.typed("authority"),
			AllowTLS12: v.typed("tls12") != "",
		}
	}
	for _, field := range []string{"target", "keys"} {
		if v.typed(field) == "" {
			return problem.New(problem.BadValue, "enter a destination for the data, and one for the keys").WithField(field)
		}
	}
	targets := archiver.Targets{Data: location("target"), Keys: location("keys")}
	unasked, err := v.Backup.Enable(v.ctx(), v.who, targets, v.typed("secret"), v.typed("second") != "")
	if len(unasked) > 0 {
		return v.leadTo(backupsPath, "backup-unchecked", err)
	}
	return v.leadTo(backupsPath, "backup-enabled", err)
}

// showRestorePoints lists the archives. That can take minutes, so it is a page of its own.
func (v *requestContext) showRestorePoints() error {
	p := &ui.RestorePoints{}
	for _, a := range v.Backup.Describe(v.ctx()) {
		one := ui.BackupArchive{Target: a.Target, Error: *cmp.Or(a.Error, new(""))}
		for _, w := range a.Windows {
			one.Windows = append(one.Windows, ui.RestoreWindow{From: w.From, Until: w.Until})
		}
		part := func(name string, count, bytes int64) {
			one.Parts = append(one.Parts, ui.ArchivePart{Name: name, Files: count, Size: formatSize(uint64(bytes))})
		}
		part("Copies of the state", int64(a.StateCopies.Count), a.StateCopies.Bytes)
		part("Log", int64(a.LogParts.Count), a.LogParts.Bytes)
		part("Audit log segments", int64(a.AuditSegments.Count), a.AuditSegments.Bytes)
		part("Pictures", int64(a.Pictures.Count), a.Pictures.Bytes)
		part("Key copies", int64(a.KeyCopies.Count), a.KeyCopies.Bytes)
		p.Archives = append(p.Archives, one)
	}
	return v.render("Restore points", p)
}
