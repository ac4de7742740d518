package offline

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"

	"gatehouse/appliance/base/datadir"
	"gatehouse/appliance/ops/archiver"
	"gatehouse/appliance/ops/membership"
	"gatehouse/cluster"
	"gatehouse/cluster/pki"
	"gatehouse/store/audit"
	"gatehouse/store/backup"
	"gatehouse/store/command"
	"gatehouse/store/disk"
	"gatehouse/store/keys"
	"gatehouse/store/state"
	"gatehouse/store/state/restore"
)

// RestoreOptions configures Restore.
type RestoreOptions struct {
	Source
	Data     string     // directory, which must be new or empty
	SealFile string     // empty: Data.seal
	HSM      HSMOptions // if set, the node gets an HSM slot and no key file
	Approved []string
	Until    time.Time // zero: the newest state
	// Copy leaves the backup untouched, and creates a cluster that sends no webhooks or audit events.
	Copy bool
	// ClusterIsGone takes over the backup without first checking whether a running cluster still writes to
	// it.
	ClusterIsGone bool
	// Watch is how long the backup is watched; 0: backup.WatchTime.
	Watch time.Duration

	promotion *promotion // set if the state is a standby's
}

// RestoreResult is the result of Restore.
type RestoreResult struct {
	Cluster  string    `json:"cluster"`
	Node     string    `json:"node"`
	Data     string    `json:"data"`
	SealFile string    `json:"seal_file"`
	Index    uint64    `json:"index"`        // the newest entry that was restored
	Until    time.Time `json:"until"`        // when it was proposed; later changes are lost
	Erased   time.Time `json:"erased_until"` // later erasures are not in the backup
	Epoch    uint64    `json:"epoch"`        // new epoch of the audit logs
	Former   []string  `json:"former_nodes"`
	Pictures int       `json:"pictures"` // number of pictures that the running node will fetch from the backup
	// Tiered counts the pictures that stay in the storage tier. The node reads them from there, or else from the backup.
	Tiered int `json:"pictures_tiered,omitempty"`
	// MissingPictures counts the pictures that restored records reference and the backup lacks.
	MissingPictures int `json:"pictures_missing"`
	// MissingPacks names the imported model packs whose files the backup lacks.
	MissingPacks []string       `json:"packs_missing,omitempty"`
	Loss         *Loss          `json:"loss,omitempty"`
	NotUndone    []restore.Note `json:"not_undone,omitempty"`
	Copy         bool           `json:"copy,omitempty"`
	// TenantKeys lists the keys that the node's HSM must have, or else their tenants are locked.
	TenantKeys []TenantKey `json:"tenant_keys,omitempty"`
	// ReadOnly is the reason why the backup could not be taken over. The cluster then starts without one.
	ReadOnly string `json:"read_only,omitempty"`
	// OtherBackup is the former cluster's other backup, which is left as it is.
	OtherBackup string `json:"other_backup,omitempty"`
}

// Restore writes the newest state of a backup, or an earlier one, into the directory of a new node,
// which is then the whole cluster. A refused restore leaves nothing behind, and an interrupted one
// can be repeated. Errors: ErrData, and those of package backup.
func Restore(ctx context.Context, r RestoreOptions, now time.Time) (out *RestoreResult, err error) {
	err = r.fillNewDir(ctx, func(o *openedBackup, slot keys.Method) error {
		watched, watch, err := r.startWriterWatch(ctx, o)
		if err != nil {
			return err
		}
		defer watch.stop()
		out, err = r.restore(watched, o, slot, watch, now)
		if cause := context.Cause(watched); err != nil && cause != nil {
			return cause
		}
		return err
	})
	return out, err
}

// fillNewDir opens the backup, prepares the directory and calls fill. If that fails, it removes what was written.
func (r *RestoreOptions) fillNewDir(ctx context.Context, fill func(*openedBackup, keys.Method) error) (err error) {
	if r.Data, err = filepath.Abs(r.Data); err != nil {
		return err
	}
	sealer, err := NewSealer(r.Data, r.SealFile, r.HSM)
	if err != nil {
		return err
	}
	defer sealer.Close()
	r.SealFile = sealer.KeyFile()
	for _, folder := range []string{r.Target, r.Keys} {
		if top, err := filepath.Abs(folder); err == nil && (strings.HasPrefix(r.Data, top+"/") || strings.HasPrefix(r.SealFile, top+"/")) {
			return fmt.Errorf("%w: the node and its key file must not be inside the backup, %s", datadir.ErrData, folder)
		}
	}
	o, err := r.open(ctx)
	if err != nil {
		return err
	}
	copies := int64(1)
	if !r.Until.IsZero() {
		copies = 3 // the newest state, the earlier one, and a copy that proves the earlier one leads to the newest
	}
	if err := o.checkSpace(ctx, r.Data, copies); err != nil {
		return err
	}
	_, absent := os.Stat(r.Data)
	if err := r.prepareDir(func() error { return sealer.Discard(ctx, o.archive.Cluster) }); err != nil {
		return err
	}
	defer func() {
		if err != nil && ctx.Err() == nil {
			err = errors.Join(err, sealer.Discard(ctx, o.archive.Cluster), r.removePartialRestore(), os.Remove(filepath.Join(r.Data, datadir.RestoreMarker)))
			if absent != nil {
				err = errors.Join(err, ignoreError(os.Remove(r.Data), syscall.ENOTEMPTY)) // the count of failed HSM logins stays
			}
		}
	}()
	if err := datadir.Harden(); err != nil { // must run before any key is in memory
		return err
	}
	if err := sealer.Check(ctx); err != nil {
		return err
	}
	return fill(o, sealer.Method())
}

func (r *RestoreOptions) restore(ctx context.Context, o *openedBackup, slot keys.Method, watch *writerWatch, now time.Time) (_ *RestoreResult, err error) {
	s, err := o.rebuildState(ctx, r.Data, slot)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, s.close()) }()
	out := &RestoreResult{Cluster: o.archive.Cluster, Data: r.Data, SealFile: r.SealFile, Erased: s.until, Loss: s.loss, Copy: r.Copy}
	if !r.Until.IsZero() && r.Until.Before(s.until) {
		if out.NotUndone, err = o.rewindState(ctx, r.Data, s, r.Until); err != nil {
			return nil, err
		}
		if err := s.refuseTenantKey(slot); err != nil { // a tenant may have had another key then
			return nil, err
		}
	}
	out.Index, out.Until = s.index, s.until
	if out.TenantKeys, err = s.tenantKeys(); err != nil {
		return nil, err
	}
	if err := o.restorePacksFor(ctx, s, out); err != nil {
		return nil, err
	}
	if err := o.countPictures(ctx, s, out); err != nil {
		return nil, err
	}
	if err := watch.finish(ctx, o.Progress); err != nil {
		return nil, err
	}
	if !r.Copy {
		if err := o.checkWritable(ctx); err != nil {
			out.ReadOnly = err.Error()
		}
	}
	if err := r.createCluster(ctx, o, s, out, now); err != nil {
		return nil, err
	}
	return out, nil
}

// checkWritable checks that the backup's data can be written to.
func (o *openedBackup) checkWritable(ctx context.Context) error {
	id := rand.Text()
	if err := backup.PutProbe(ctx, o.data, id); err != nil {
		return err
	}
	return backup.RemoveProbe(ctx, o.data, id)
}

// prepareDir prepares a data directory that is new, empty, or left by an interrupted restore. In that case it
// calls discardKeys before it deletes the files.
func (r *RestoreOptions) prepareDir(discardKeys func() error) error {
	mark := filepath.Join(r.Data, datadir.RestoreMarker)
	b, err := os.ReadFile(mark)
	if err == nil {
		if before := strings.TrimSpace(string(b)); before != r.SealFile {
			flag := "--seal-file " + before
			if before == "" {
				flag = "--hsm-token"
			}
			return fmt.Errorf("%w: the interrupted restore into %s was begun with %s: repeat it with the same flag",
				datadir.ErrData, r.Data, flag)
		}
		if err := discardKeys(); err != nil {
			return err
		}
		return r.removePartialRestore()
	}
	if !errors.Is(err, fs.ErrNotExist) {
		return datadir.ExplainPermissionError(r.Data, err)
	}
	if err := requireEmptyDir(r.Data, "a backup can only be restored into a new or empty directory"); err != nil {
		return err
	}
	if r.SealFile != "" { // checked before the cleanup of a failed restore could delete another node's file
		if err := datadir.CheckNewKeyFile(r.SealFile); err != nil {
			return err
		}
	}
	if err := disk.MkdirAll(r.Data); err != nil {
		return err
	}
	return disk.WriteFile(mark, []byte(r.SealFile+"\n"), 0o600)
}

// requireEmptyDir returns an error, ending with why, unless dir is new or empty.
func requireEmptyDir(dir, why string) error {
	files, err := os.ReadDir(dir)
	if err != nil && !errors.Is(err, os.ErrNotExist) {
		return err
	}
	for _, f := range files {
		if f.Name() != datadir.LostFound && f.Name() != datadir.HSMLoginFile {
			return fmt.Errorf("%w: %s is not empty (it contains %s): %s", datadir.ErrData, dir, f.Name(), why)
		}
	}
	return nil
}

// removePartialRestore deletes what the restore has written so far.
func (r *RestoreOptions) removePartialRestore() error {
	if err := removeContents(r.Data, datadir.RestoreMarker); err != nil {
		return err
	}
	return ignoreError(os.Remove(r.SealFile), fs.ErrNotExist)
}

// removeContents deletes all that requireEmptyDir objects to, except the marker of the unfinished work.
func removeContents(dir, marker string) error {
	files, err := os.ReadDir(dir)
	if err != nil {
		return err
	}
	var errs []error
	for _, f := range files {
		if name := f.Name(); name != datadir.LostFound && name != marker && name != datadir.HSMLoginFile {
			errs = append(errs, os.RemoveAll(filepath.Join(dir, name)))
		}
	}
	return errors.Join(errs...)
}

func ignoreError(err, what error) error {
	if errors.Is(err, what) {
		return nil
	}
	return err
}

// countPictures counts the pictures that the state references. The node fetches them later, starting with those
// that are requested, except for those in the storage tier.
func (o *openedBackup) countPictures(ctx context.Context, s *rebuiltState, out *RestoreResult) error {
	m, err := s.models()
	if err != nil {
		return err
	}
	out.Pictures = -len(state.PackBlobs(m))
	err = o.forEachMissingPicture(ctx, s, func(name string) error {
		out.MissingPictures++
		return s.View(func(v *state.View) error {
			if v.IsLocalBlob(name) {
				out.Pictures--
			}
			return nil
		})
	})
	if err != nil {
		return err
	}
	if err := s.View(func(v *state.View) error { n, err := v.TieredPictures(); out.Tiered = int(n); return err }); err != nil {
		return err
	}
	for after := ""; ; {
		names, err := s.LocalBlobNames(after, 1000)
		if err != nil || len(names) == 0 {
			return err
		}
		out.Pictures, after = out.Pictures+len(names), names[len(names)-1]
	}
}

// createCluster turns the restored state into a single-node cluster with a new audit log epoch. The node has
// a former member's ID but a new key, so that the former member cannot be mistaken for it.
func (r *RestoreOptions) createCluster(ctx context.Context, o *openedBackup, s *rebuiltState, out *RestoreResult, now time.Time) error {
	f := &datadir.NodeFile{Format: datadir.NodeFormat, Cluster: out.Cluster, UID: os.Getuid(), SealFile: r.SealFile}
	var epoch uint64
	var members []*command.Member
	err := s.View(func(v *state.View) error {
		founded, err := v.BootstrapRecord()
		if err != nil {
			return err
		}
		f.Node, epoch = founded.Node, max(1, v.Epoch())
		members, err = v.Members()
		return err
	})
	if err != nil {
		return err
	}
	out.Epoch = max(epoch, o.begun) + 1
	members = slices.DeleteFunc(members, func(m *command.Member) bool { return m.RemovedNs != 0 })
	if i := slices.IndexFunc(members, func(m *command.Member) bool { return !m.NoVote }); i >= 0 { // an inference node never leads
		members[0], members[i] = members[i], members[0]
		f.Node = members[0].Id
	}
	out.Node = f.Node
	newest, _ := s.Applied() // the backup's newest index, even if the state was rewound
	acts := offlineCommands{node: f.Node, now: now}
	reason := "restored"
	if r.Copy {
		reason = archiver.CopyReason
	}
	if r.promotion != nil { // a repeated promotion may find that its epoch has begun
		reason, out.Epoch = promotedReason, r.promotion.Fence.Epoch
	}
	for next := epoch + 1; next <= out.Epoch; next++ { // runs several times if an earlier restore never wrote to the backup
		e := offlineEvent(audit.BackupRestore, "cluster", out.Cluster, now)
		e.Facts = map[string]string{"index": fmt.Sprint(out.Index), "until": out.Until.Format(time.RFC3339), "branch": fmt.Sprint(o.branch),
			"newest": fmt.Sprint(newest), "approved": strings.Join(r.Approved, ",")}
		if out.Loss != nil {
			e.Facts["lost_until_index"] = fmt.Sprint(out.Loss.To)
		}
		acts.add(command.Type_START_EPOCH, &command.StartEpoch{Epoch: next, Reason: reason}, e)
	}
	if r.promotion != nil {
		r.promotion.record(&acts)
	}
	if len(members) > 0 {
		key, err := r.issueCertificate(s, f, now)
		if err != nil {
			return err
		}
		acts.add(command.Type_CHANGE_MEMBER, &command.ChangeMember{Node: f.Node, Key: key}, offlineEvent(audit.NodeMemberChange, "node", f.Node, now))
		for _, m := range members[1:] {
			out.Former = append(out.Former, m.Id)
			acts.add(command.Type_REMOVE_MEMBER, &command.RemoveMember{Node: m.Id}, offlineEvent(audit.NodeMemberRemove, "node", m.Id, now))
		}
	}
	takeOver := !r.Copy && out.ReadOnly == ""
	if !takeOver {
		f.Format = datadir.DetachedFormat
	}
	if out.OtherBackup, err = o.configureBackups(s, &acts, takeOver); err != nil || acts.err != nil {
		return cmp.Or(err, acts.err)
	}
	c := cluster.Config{Dir: filepath.Join(r.Data, "raft"), Cluster: out.Cluster, ID: f.Node, State: s.State, Log: slog.New(slog.DiscardHandler)}
	if err := cluster.Restore(c, func(*state.State) ([]*command.Command, error) { return acts.commands, nil }); err != nil {
		return err
	}
	o.Progress("cluster", 0, 1)
	if takeOver {
		if err := o.takeOver(ctx, s, out.Epoch); err != nil {
			return err
		}
	}
	o.Progress("cluster", 1, 1)
	if err := f.Write(r.Data); err != nil {
		return err
	}
	return cmp.Or(ignoreError(os.Remove(filepath.Join(r.Data, datadir.RestoreMarker)), fs.ErrNotExist), disk.SyncDir(r.Data))
}

// takeOver begins the restored cluster's branch of the backup, which locks the former cluster out.
func (o *openedBackup) takeOver(ctx context.Context, s *rebuiltState, epoch uint64) error {
	first, err := s.Log(audit.System).Hash(0)
	if err != nil {
		return err
	}
	err = o.archive.CreateBranch(ctx, epoch, first.String())
	if errors.Is(err, fs.ErrExist) {
		if owner, _ := o.archive.BranchOwner(ctx, epoch); owner == first.String() { // an interrupted promotion has got this far
			return nil
		}
		return errors.New("somebody else has just restored this backup and taken it over: if that was a mistake, run the restore again")
	}
	if err != nil {
		return fmt.Errorf("the backup cannot be taken over from the former cluster: make it writable, or use --copy: %w", err)
	}
	return nil
}

// issueCertificate issues a new certificate to the node and returns the SHA-256 of its key.
func (r *RestoreOptions) issueCertificate(s *rebuiltState, f *datadir.NodeFile, now time.Time) ([]byte, error) {
	row, err := state.Read(s.State, (*state.View).CA)
	if err != nil {
		return nil, err
	}
	a, err := membership.OpenLatestCA(s.keys, row)
	if err != nil {
		return nil, err
	}
	identity, err := membership.OpenIdentity(filepath.Join(r.Data, "peer"))
	if err != nil {
		return nil, err
	}
	request, err := identity.CertificateRequest()
	if err != nil {
		return nil, err
	}
	cert, err := a.Issue(request, f.Cluster, f.Node, now, rand.Reader)
	if err != nil {
		return nil, err
	}
	key := pki.Fingerprint(cert)
	return key[:], identity.InstallCertificate(cert.Raw, a.Certificate.Raw)
}
