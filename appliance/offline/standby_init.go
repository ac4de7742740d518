package offline

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"gatehouse/appliance/base/barrier"
	"gatehouse/appliance/base/datadir"
	"gatehouse/appliance/base/usertext"
	"gatehouse/store/backup"
	"gatehouse/store/disk"
	"gatehouse/store/id"
	"gatehouse/store/keys"
	"gatehouse/store/state"
)

// StandbyInitResult is the result of InitStandby.
type StandbyInitResult struct {
	Cluster  string `json:"cluster"`
	ID       string `json:"id"`
	Name     string `json:"name"`
	Data     string `json:"data"`
	SealFile string `json:"seal_file,omitempty"`
	// Updated is set if the directory was a standby already, and has only got a new source.
	Updated   bool      `json:"updated,omitempty"`
	Index     uint64    `json:"index,omitempty"`
	Until     time.Time `json:"until,omitzero"`
	Approvers bool      `json:"two_approvers"`
	// TenantKeys lists the keys that the standby's HSM must have.
	TenantKeys []TenantKey `json:"tenant_keys,omitempty"`
}

// InitStandby restores the newest state of a backup into a new directory, without taking the backup over, and
// stores what a Standby needs to follow it. Of r it uses the source, the directory and the seal slot. If the
// directory is a stopped standby of the same cluster, only its source and name are replaced.
func InitStandby(ctx context.Context, r RestoreOptions, name string, now time.Time) (out *StandbyInitResult, err error) {
	if len(name) > state.MaxStandbyName || !usertext.IsOneLine(name) {
		return nil, fmt.Errorf("the standby's name must be one line of at most %d bytes", state.MaxStandbyName)
	}
	if _, interrupted := os.Stat(filepath.Join(r.Data, datadir.RestoreMarker)); interrupted != nil && datadir.IsStandby(r.Data) {
		return r.updateStandby(ctx, name, now)
	}
	err = r.fillNewDir(ctx, func(o *openedBackup, slot keys.Method) (err error) {
		out, err = r.createStandby(ctx, o, slot, name, now)
		return err
	})
	return out, err
}

func (r *RestoreOptions) createStandby(ctx context.Context, o *openedBackup, slot keys.Method, name string,
	now time.Time) (_ *StandbyInitResult, err error) {
	if err := o.checkWritableForStandby(ctx); err != nil {
		return nil, err
	}
	s, err := o.rebuildState(ctx, r.Data, slot)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, s.close()) }()
	f := &standbyFile{Format: standbyFormat, Cluster: o.archive.Cluster, ID: id.New(id.Node, now, rand.Reader), Name: name, UID: os.Getuid(),
		SealFile: r.SealFile}
	out := &StandbyInitResult{Cluster: f.Cluster, ID: f.ID, Name: name, Data: r.Data, SealFile: r.SealFile, Index: s.index, Until: s.until}
	err = s.View(func(v *state.View) (err error) {
		if barrier.CheckCluster(v) != nil {
			return errors.New("the backup is of a release before 0.7.0: finalise the cluster's upgrade first, and run 'gatehouse backup now'")
		}
		if required, err := v.RequiresHSM(); err != nil || required && slot.Kind() != keys.HSM {
			return cmp.Or(err, errHSMRequired)
		}
		out.Approvers, err = hasTwoApprovers(v, now)
		return err
	})
	if err != nil {
		return nil, err
	}
	if out.TenantKeys, err = s.tenantKeys(); err != nil {
		return nil, err
	}
	if err := o.storeSource(f, s.keys, r.Data); err != nil {
		return nil, err
	}
	// From now on this disk holds the keys, so the cluster must know of it even if it never starts.
	first := &backup.StandbyReport{ID: f.ID, Name: name, At: now, Branch: o.branch, Index: s.index, Until: s.until, Approvers: out.Approvers}
	if err := o.archive.PutStandbyReport(ctx, first); err != nil {
		return nil, err
	}
	return out, cmp.Or(os.Remove(filepath.Join(r.Data, datadir.RestoreMarker)), disk.SyncDir(r.Data))
}

func (r *RestoreOptions) updateStandby(ctx context.Context, name string, now time.Time) (_ *StandbyInitResult, err error) {
	s := &Standby{StandbyConfig: StandbyConfig{Data: r.Data, HSM: r.HSM.Config}}
	defer func() { err = errors.Join(err, s.Close()) }()
	if err := s.openDir(ctx); errors.Is(err, disk.ErrLocked) {
		return nil, fmt.Errorf("the standby in %s is running: stop it before you change its backup or secret", r.Data)
	} else if err != nil {
		return nil, err
	}
	o, err := r.open(ctx)
	if err != nil {
		return nil, err
	}
	if o.archive.Cluster != s.file.Cluster {
		return nil, fmt.Errorf("%w: this standby follows %s, the backup is of %s: use a new directory", backup.ErrCluster, s.file.Cluster, o.archive.Cluster)
	}
	if err := o.checkWritableForStandby(ctx); err != nil {
		return nil, err
	}
	f := s.file
	f.Name, f.Staged = cmp.Or(name, f.Name), nil
	out := &StandbyInitResult{Cluster: f.Cluster, ID: f.ID, Name: f.Name, Data: s.Data, Updated: true}
	if s.state, err = state.Open(filepath.Join(s.Data, "state.db"), false); err == nil {
		out.Approvers, err = state.Read(s.state, func(v *state.View) (bool, error) { return hasTwoApprovers(v, now) })
	}
	if err != nil && !errors.Is(err, state.ErrDamaged) { // a damaged standby needs the backup for its repair
		return nil, err
	}
	return out, o.storeSource(f, s.keys, s.Data)
}

func (o *openedBackup) checkWritableForStandby(ctx context.Context) error {
	if err := o.checkWritable(ctx); err != nil {
		return fmt.Errorf("a standby must be able to write its status and the fence to %s: %w", o.Target, err)
	}
	return nil
}

// storeSource writes f with this backup as its source.
func (o *openedBackup) storeSource(f *standbyFile, k *keys.Store, dir string) (err error) {
	s := &standbySource{Target: o.Target, Keys: o.Keys, Access: o.Access, KeysAccess: o.KeysAccess, Authority: o.Authority, AllowTLS12: o.AllowTLS12,
		Secret: o.secret.Text(), SecretChanged: o.secretChanged, ArchiveKey: o.archive.Key()}
	for _, address := range []*string{&s.Target, &s.Keys} {
		if !(backup.Location{Address: *address}).IsRemote() {
			if *address, err = filepath.Abs(*address); err != nil {
				return err
			}
		}
	}
	sealed, err := s.seal(k)
	if err != nil {
		return err
	}
	f.Sources = [][]byte{sealed}
	return f.write(dir)
}
