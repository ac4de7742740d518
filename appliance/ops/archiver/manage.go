package archiver

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"gatehouse/appliance/api"
	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/base/proposal"
	"gatehouse/store/audit"
	"gatehouse/store/backup"
	"gatehouse/store/command"
	"gatehouse/store/keys"
)

// requireWriters returns the active writers, or an API error if no backup is enabled.
func (a *Archiver) requireWriters(ctx context.Context) ([]*writer, error) {
	all, err := a.awaitWriters(ctx)
	switch {
	case err != nil || len(all) > 0:
		return all, err
	case a.Keys.Sealed():
		return nil, keys.ErrSealed
	}
	return nil, problem.New(problem.ClusterState, "no backup is enabled").WithAdvice("run 'gatehouse backup enable'")
}

// Disable stops writing both backups, or only the second. It leaves the archives as they are.
func (a *Archiver) Disable(ctx context.Context, c access.Caller, onlySecond bool) error {
	all, err := a.requireWriters(ctx)
	if err != nil {
		return err
	}
	if onlySecond {
		if all = all[len(all)-1:]; all[0].slot != 1 {
			return problem.New(problem.ClusterState, "no second backup is enabled").WithAdvice("see 'gatehouse backup status'")
		}
	}
	if err := a.checkTierKeepsBackup(onlySecond); err != nil {
		return err
	}
	var awaiting error
	for _, w := range all {
		// Try to write the latest entries first. Ignore errors: the backup may be being disabled because it
		// is unusable.
		_ = runWithTimeout(ctx, probeTimeout, func(ctx context.Context) error { return w.runTask(ctx, logTask, w.writeLog) })
		err = a.commitBackup(ctx, c, audit.BackupDisable, w.slot, &command.SetBackup{Disable: true})
		if err != nil && problem.AsAwaiting(err) == nil { // each backup gets its proposal
			return err
		}
		awaiting = cmp.Or(awaiting, err)
	}
	return awaiting
}

// RunNow writes the log, all missing pictures and a new copy of the state to each backup. If that takes more
// than some seconds, it continues in the background and Status.Running is set.
func (a *Archiver) RunNow(ctx context.Context, c access.Caller) error {
	if _, err := a.requireWriters(ctx); err != nil {
		return err
	}
	e := proposal.Event(c, audit.BackupCreate, "backup", "")
	e.Facts, c.Tenant = map[string]string{"requested": "true"}, ""
	if err := a.Record(ctx, c, e); err != nil {
		return err
	}
	a.requestAndWait(ctx, true)
	return nil
}

// HasCopy reports whether this node has seen a copy of the state in a backup.
func (a *Archiver) HasCopy() bool {
	both := a.Status()
	return !both[0].Copied.IsZero() || !both[1].Copied.IsZero()
}

// firstCopyTimeout is ample for the state of a cluster without customers, and shorter than the patience of 'gatehouse ready'.
const firstCopyTimeout = 3 * time.Second

// AwaitCopy waits some seconds for the first copy of a backup that was just enabled, perhaps through another node.
func (a *Archiver) AwaitCopy(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, firstCopyTimeout)
	defer cancel()
	if _, err := a.awaitWriters(ctx); err == nil && !a.HasCopy() && a.Status().Worst().Problem == "" {
		a.requestAndWait(ctx, false)
	}
}

// ChangeSecret gives each enabled backup a new recovery secret, and deletes the key copies that the old one
// opens. The old secret is not needed, and stays valid until the new one has been verified against all
// backups.
func (a *Archiver) ChangeSecret(ctx context.Context, c access.Caller, secretText string) error {
	secret, err := backup.ParseSecret(secretText)
	if err != nil {
		return problem.New(problem.BadValue, "%v", err).WithField("secret")
	}
	all, err := a.requireWriters(ctx)
	if err != nil {
		return err
	}
	receiver, err := secret.Receiver()
	if err != nil {
		return err
	}
	if err := a.requireApproval(ctx, c, &command.BackupProposal{Receiver: receiver.Public()}); err != nil {
		return err
	}
	rows := make([]*command.Backup, len(all))
	for i, w := range all {
		if rows[i], err = w.addSecret(ctx, secret); err != nil {
			return problem.New(problem.ClusterState, "the recovery secret was not changed: %v", err).WithCause(err).WithAdvice("see 'gatehouse backup status'")
		}
	}
	for i, w := range all {
		if err := a.commitBackup(ctx, c, audit.KeyRotate, w.slot, &command.SetBackup{Backup: rows[i]}); err != nil {
			return err
		}
		_ = w.runTask(ctx, upkeepTask, w.removeOldSecrets) // the status shows the error, and runMaintenance retries
	}
	return nil
}

// addSecret lets a new secret open the archive and the current keys, and returns the row for it.
func (w *writer) addSecret(ctx context.Context, secret *backup.Secret) (*command.Backup, error) {
	o, err := w.open(ctx)
	if err != nil {
		return nil, err
	}
	if err := w.writeLog(ctx, o); err != nil { // older entries may need keys that only the old secret opens
		return nil, err
	}
	w.targetsMu.Lock()
	t := w.targets
	w.targetsMu.Unlock()
	row, err := t.Row(w.Keys, o.Key(), secret)
	if err != nil {
		return nil, err
	}
	row.EnabledNs, row.SecretChangedNs = w.identity.EnabledNs, w.Now().UnixNano()
	if err := errors.Join(o.AddSecret(ctx, secret), o.keys.Save(ctx, w.Keys, recipientOf(row), w.Now())); err != nil {
		return nil, err
	}
	return row, o.keys.CheckSecret(ctx, secret)
}

func (w *writer) removeOldSecrets(ctx context.Context, o *writableArchive) error {
	to, err := w.recipient()
	if err != nil {
		return err
	}
	if err := errors.Join(w.writeLog(ctx, o), o.RemoveSecrets(ctx, to.Public)); err != nil {
		return err
	}
	err = w.expireKeys(ctx, o)
	if errors.Is(err, backup.ErrExpiredKeyCopies) || errors.Is(err, backup.ErrOldSecret) {
		w.mu.Lock()
		defer w.mu.Unlock()
		w.keysProblem, err = fmt.Sprintf("%s: %v", w.identity.Keys, err), nil
	}
	return err
}

// describeTimeout is long enough to list several million pictures.
const describeTimeout = 10 * time.Minute

// Describe lists the enabled backups. One that cannot be read has an error instead of its figures.
func (a *Archiver) Describe(ctx context.Context) []api.BackupArchive {
	all := []api.BackupArchive{}
	for _, w := range a.writersToReport() {
		found := make(chan backup.Info, 1)
		err := runWithTimeout(ctx, describeTimeout, func(ctx context.Context) error {
			o, err := w.open(ctx)
			if err != nil {
				return err
			}
			info, err := backup.Describe(ctx, o.Archive, o.keys, a.Now())
			found <- info
			return err
		})
		if err != nil {
			all = append(all, api.BackupArchive{Target: w.identity.Target, KeysTarget: w.identity.Keys, Windows: []api.BackupWindow{}, Error: new(err.Error())})
			continue
		}
		all = append(all, ToAPI(w.identity.Target, w.identity.Keys, <-found))
	}
	return all
}

// ToAPI converts a backup's description to the form that both the API and the offline command show.
func ToAPI(target, keys string, info backup.Info) api.BackupArchive {
	usage := func(u backup.Usage) api.BackupUsage { return api.BackupUsage{Count: u.Count, Bytes: u.Bytes} }
	out := api.BackupArchive{Target: target, KeysTarget: keys, Windows: []api.BackupWindow{}, StateCopies: usage(info.Copies), LogParts: usage(info.Log),
		AuditSegments: usage(info.Segments), Pictures: usage(info.Pictures), KeyCopies: usage(info.Keys)}
	for _, w := range info.Windows {
		out.Windows = append(out.Windows, api.BackupWindow{Epoch: int64(w.Branch), From: w.From, Until: w.Until})
	}
	if !info.Drilled.IsZero() {
		out.DrilledAt = new(info.Drilled.UTC())
	}
	return out
}
