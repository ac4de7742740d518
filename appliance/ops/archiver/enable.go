package archiver

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/base/proposal"
	"gatehouse/cluster"
	"gatehouse/store/audit"
	"gatehouse/store/backup"
	"gatehouse/store/command"
	"gatehouse/store/state"
)

// Enable starts the first or the second backup at targets that every node can write to, and waits some
// seconds for it to complete. It runs all checks before it creates an archive or replaces the current backup.
// The recovery secret is not stored. Enable returns the nodes whose write access could not be checked.
func (a *Archiver) Enable(ctx context.Context, c access.Caller, t Targets, secretText string, second bool) (unasked []string, err error) {
	secret, err := backup.ParseSecret(secretText)
	if err != nil {
		return nil, problem.New(problem.BadValue, "%v", err).WithField("secret")
	}
	both, err := a.backups()
	if err != nil {
		return nil, err
	}
	slot := 0
	if second {
		slot = 1
		if both[0] == nil {
			return nil, problem.New(problem.ClusterState, "there is no first backup yet").WithAdvice("enable this backup without --second")
		}
	}
	tiers, err := a.tierAddresses()
	if err != nil {
		return nil, err
	}
	if err := checkDisjoint(t, both[1-slot], append(tiers, filepath.Dir(a.Dir))...); err != nil {
		return nil, err
	}
	if err := a.checkPicturesFetched(ctx, slot, both[slot], t); err != nil {
		return nil, err
	}
	if err := a.requireApprovalToEnable(ctx, c, both[slot], t, secret); err != nil {
		return nil, err
	}
	row, unasked, err := a.prepareArchive(ctx, t, secret, both[slot])
	if err != nil {
		return nil, problem.New(problem.BadValue, "cannot write the backup to these targets: %v",
			err).WithCause(err).WithAdvice("fix the error, or choose other folders")
	}
	if err := a.commitBackup(ctx, c, audit.BackupCreate, slot, &command.SetBackup{Backup: row}); err != nil {
		return nil, err
	}
	a.requestAndWait(ctx, false)
	return unasked, nil
}

// prepareArchive checks the targets, creates or opens the archive, and returns its row for the state.
func (a *Archiver) prepareArchive(ctx context.Context, t Targets, secret *backup.Secret, current *command.Backup) (row *command.Backup,
	unasked []string, err error) {
	data, ring, err := t.Open(a.adminWriterName())
	if err != nil {
		return nil, nil, err
	}
	empty, err := backup.CheckTargets(ctx, data, ring, a.Cluster)
	if err != nil {
		return nil, nil, WithWriteAccessHint(err)
	}
	key, err := secret.ArchiveKey()
	if err != nil {
		return nil, nil, err
	}
	changed := false
	if !empty {
		var existing *backup.Archive
		if existing, changed, err = backup.Unlock(ctx, data, secret); err == nil {
			key, err = existing.Key(), a.checkExistingArchive(ctx, existing)
		}
		if err != nil && !errors.Is(err, backup.ErrMissing) { // ErrMissing means that the archive's creation was interrupted
			return nil, nil, err
		}
	}
	if copies, err := backup.OpenKeys(ctx, ring); err == nil {
		if err := copies.CheckSecret(ctx, secret); err != nil && !errors.Is(err, backup.ErrEmpty) {
			return nil, nil, err
		}
	}
	if unasked, err = a.probeFromAllNodes(ctx, t, data, ring); err != nil {
		return nil, nil, err
	}
	// A key target that is already in use is accepted, with an alarm: rejecting new credentials would stop
	// the backup.
	if err := backup.CheckKeyTarget(ctx, ring, a.Now()); err != nil && !(errors.Is(err, backup.ErrUndeletableKeys) && current.GetKeys() == t.Keys.Address) {
		return nil, nil, err
	}
	if row, err = t.Row(a.Keys, key, secret); err != nil {
		return nil, nil, err
	}
	if row.EnabledNs = a.Now().UnixNano(); changed {
		row.SecretChangedNs = row.EnabledNs
	}
	if _, err := backup.Init(ctx, data, a.Cluster, key); err != nil {
		return nil, nil, err
	}
	copies, err := backup.InitKeys(ctx, ring, a.Cluster)
	if err != nil {
		return nil, nil, err
	}
	if err := copies.Save(ctx, a.Keys, recipientOf(row), a.Now()); err != nil {
		return nil, nil, err
	}
	return row, unasked, copies.CheckSecret(ctx, secret)
}

// checkExistingArchive returns an error if this cluster must not continue the existing archive.
func (a *Archiver) checkExistingArchive(ctx context.Context, existing *backup.Archive) (err error) {
	o := &writableArchive{Archive: existing}
	if o.branch, err = a.epoch(); err != nil {
		return err
	}
	newest, err := o.LatestBranch(ctx)
	switch {
	case err != nil || newest == 0:
		return err
	case newest < o.branch && a.State.IsCopy():
		return errors.New("this cluster is a copy, and must not take over the backup of the cluster that it was copied from")
	case newest < o.branch:
		if err := o.CheckNoOtherWriter(ctx, o.branch, a.Now()); !errors.Is(err, backup.ErrActiveWriter) {
			return err
		}
		return errors.New("another cluster has written to the backup within the last minute. If that cluster is gone, wait a minute and repeat the command")
	}
	if err := a.claimBranch(ctx, o); err != nil {
		return err
	}
	e, err := o.Extent(ctx, o.branch)
	if err == nil && e.End > 0 {
		err = a.compareTips(ctx, o, e, state.StateHash{})
	}
	if errors.Is(err, cluster.ErrCompacted) { // the writer will do the slow comparison later
		return nil
	}
	return ignoreTransient(err)
}

// checkPicturesFetched refuses to move a backup while it has pictures that this node lacks, as after a restore,
// because the cluster could then no longer fetch them.
func (a *Archiver) checkPicturesFetched(ctx context.Context, slot int, current *command.Backup, to Targets) error {
	if current == nil || current.Target == to.Data.Address {
		return nil
	}
	if err := a.checkTierReadable(ctx, slot, current); err != nil {
		return err
	}
	// An unreadable archive is a reason to move the backup, so other errors are ignored.
	if err := runWithTimeout(ctx, probeTimeout, func(ctx context.Context) error {
		return a.findUnfetchedPicture(ctx, slot, current)
	}); !errors.Is(err, errFound) {
		return nil
	}
	return problem.New(problem.ClusterState, "this node is still fetching pictures from the current backup, %s", current.Target).
		WithAdvice("wait until 'gatehouse cluster status' shows no missing pictures. Until then, the new folders can be the other backup (--second)")
}

// findUnfetchedPicture returns errFound if the archive has a picture that this node lacks. It samples each
// folder from the last one, because pictures are fetched in the order of their names.
func (a *Archiver) findUnfetchedPicture(ctx context.Context, slot int, row *command.Backup) error {
	for folder := backup.PictureFolders - 1; folder >= 0; folder-- {
		names, err := a.State.LocalBlobNames(fmt.Sprintf("%02x", folder), 256)
		if err != nil {
			return err
		}
		for _, name := range slices.Backward(names) {
			if _, here, err := a.Blobs.Exists(name); here || err != nil {
				continue
			}
			from, err := a.openSource(ctx, slot, row)
			if err != nil {
				return err
			}
			if from.CheckPicture(ctx, name) == nil {
				return errFound
			}
		}
	}
	return nil
}

// commitBackup commits a change to one backup, and starts or stops this node's writer.
func (a *Archiver) commitBackup(ctx context.Context, c access.Caller, action audit.Action, slot int, p *command.SetBackup) error {
	e := proposal.Event(c, action, "backup", "")
	e.Facts = map[string]string{"backup": slotName(slot)}
	c.Tenant, p.Second = "", slot == 1
	before, err := a.backups()
	if err != nil {
		return err
	}
	answer, err := a.Propose(ctx, c, command.Type_SET_BACKUP, p, nil, e)
	a.syncWriters()
	if old := before[slot]; err == nil && old.GetEnabledNs() != 0 && old.Target != p.Backup.GetTarget() {
		note := func(ctx context.Context) error { return a.noteDeparture(ctx, old, answer.Index) }
		if err := runWithTimeout(ctx, fenceTimeout, note); err != nil { // the backup may be given up because it is unusable
			a.Log.Warn("the former backup does not record the move: delete all snapshots of the servers from before now", "error", err)
		}
	}
	return err
}

// requestTimeout is how long a request waits for the backup that it has started.
const requestTimeout = 20 * time.Second

// requestAndWait brings the enabled backups up to date, and returns early if that takes long.
func (a *Archiver) requestAndWait(ctx context.Context, newCopy bool) {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	var waits []func()
	for _, w := range a.activeWriters() {
		done := w.requestBackup(newCopy)
		waits = append(waits, func() {
			select {
			case <-done:
			case <-w.stopped:
			case <-ctx.Done():
			}
		})
	}
	for _, wait := range waits {
		wait()
	}
}

// checkDisjoint checks that no folder contains another: the keys must be stored apart from the data, and a
// backup must not be lost together with the other backup, the storage tier or the node's directory.
func checkDisjoint(t Targets, other *command.Backup, own ...string) error {
	type folder struct{ field, path string }
	folders := []folder{{"target", t.Data.Address}, {"keys_target", t.Keys.Address}}
	for _, path := range own {
		folders = append(folders, folder{"", path})
	}
	if other.GetEnabledNs() != 0 {
		folders = append(folders, folder{"", other.Target}, folder{"", other.Keys})
	}
	for i, f := range folders {
		if strings.Contains(f.path, "://") {
			folders[i].path, _, _ = strings.Cut(f.path, "?")
			continue
		}
		if !filepath.IsAbs(f.path) {
			return problem.New(problem.BadValue, "the %s must be the absolute path of a folder, or the address of an object store, not %q",
				cmp.Or(map[string]string{"keys_target": "target for the keys"}[f.field], "target"), f.path).WithField(f.field)
		}
		if real, err := filepath.EvalSymlinks(f.path); err == nil {
			folders[i].path = real
		}
	}
	const rule = "data, keys, the other backup, the storage tier and the node's own directory must be separate"
	inside := func(inner, outer string) bool {
		rel, err := filepath.Rel(outer, inner)
		return err == nil && rel != ".." && !strings.HasPrefix(rel, "../")
	}
	for i, f := range folders[:2] {
		for j, g := range folders {
			if i != j && f.path == g.path {
				return problem.New(problem.BadValue, "%s is used twice: "+rule, f.path).WithField(f.field)
			}
			if i != j && inside(f.path, g.path) {
				return problem.New(problem.BadValue, "%s is inside %s: "+rule, f.path, g.path).WithField(f.field)
			}
		}
	}
	return nil
}
