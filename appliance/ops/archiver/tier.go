package archiver

import (
	"bytes"
	"context"
	"errors"
	"fmt"

	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/base/proposal"
	"gatehouse/store/backup"
	"gatehouse/store/blob"
	"gatehouse/store/command"
	"gatehouse/store/state"
	"gatehouse/store/state/tiered"
)

// ErrNoBackup means that no backup is enabled.
var ErrNoBackup = errors.New("no backup is enabled")

// Tier is the part of the storage tier that the archiver uses.
type Tier interface {
	// Fetch returns the stored bytes of a picture in the tier, or nil for any other blob. Error: blob.ErrNotFound.
	Fetch(ctx context.Context, name string) ([]byte, error)
	// CheckReadable returns an error if pictures are in a target that cannot be read.
	CheckReadable(ctx context.Context) error
}

// OwnArchives opens the enabled backups, so that the storage tier can verify their copies of its pictures. It fails
// for one that another cluster has taken over, or that holds another history, because that may be pruned of this
// cluster's pictures. Error: ErrNoBackup.
func (a *Archiver) OwnArchives(ctx context.Context) (all []*backup.Archive, err error) {
	both, err := a.backups()
	if err != nil {
		return nil, err
	}
	if !both.Enabled() {
		return nil, ErrNoBackup
	}
	for _, w := range a.activeWriters() {
		w.mu.Lock()
		diverged := w.diverged
		w.mu.Unlock()
		if diverged {
			return nil, fmt.Errorf("%s: %w", w.identity.Target, ErrDiverged)
		}
	}
	for slot, row := range both {
		if row.GetEnabledNs() == 0 {
			continue
		}
		o := &writableArchive{}
		if o.Archive, err = a.openSource(ctx, slot, row); err != nil {
			return nil, err
		}
		if o.branch, err = a.epoch(); err != nil {
			return nil, err
		}
		if err := a.claimBranch(ctx, o); err != nil {
			return nil, fmt.Errorf("%s: %w", row.Target, err)
		}
		all = append(all, o.Archive)
	}
	return all, nil
}

// ProbeLocation checks that every node can write to a location, and sees the same files there. It returns the nodes
// that could not be asked.
func (a *Archiver) ProbeLocation(ctx context.Context, l backup.Location) (unasked []string, err error) {
	target, err := l.Open(a.adminWriterName())
	if err != nil {
		return nil, err
	}
	return a.probeFromAllNodes(ctx, Targets{l, l}, target, target)
}

// tierAddresses returns the targets of the storage tier that the cluster has not given up.
func (a *Archiver) tierAddresses() (all []string, err error) {
	err = a.State.View(func(v *state.View) error {
		t, err := v.Tier()
		for _, row := range t.GetTargets() {
			if !row.Detached {
				all = append(all, row.Address)
			}
		}
		return err
	})
	return all, err
}

// putTieredPicture writes a picture that is not on this node, and reports whether the archive now has it.
func (w *writer) putTieredPicture(ctx context.Context, o *writableArchive, name string) (done bool, err error) {
	if has, err := o.HasPicture(ctx, name); has || err != nil || w.Tier == nil {
		return has, err
	}
	data, err := w.Tier.Fetch(ctx, name)
	if data == nil {
		if errors.Is(err, blob.ErrNotFound) { // it stays counted as missing
			err = nil
		}
		return false, err
	}
	err = o.PutPicture(ctx, name, backup.File{Reader: bytes.NewReader(data), Size: int64(len(data))})
	return err == nil, err
}

// checkTierKeepsBackup refuses to disable the last backup while pictures are in the storage tier, which would then
// have their only copy. Apply refuses that too, but only after the other backup has been disabled.
func (a *Archiver) checkTierKeepsBackup(onlySecond bool) error {
	return a.State.View(func(v *state.View) error {
		both, err := v.Backups()
		if err != nil || onlySecond && both[0].GetEnabledNs() != 0 {
			return err
		}
		n, err := v.TieredPictures()
		if n == 0 {
			return err
		}
		return proposal.Refusal(tiered.BackupNeeded)
	})
}

// checkTierReadable refuses to move a backup while the storage tier cannot fill the new one, unless the backup is
// unreadable too.
func (a *Archiver) checkTierReadable(ctx context.Context, slot int, current *command.Backup) error {
	if a.Tier == nil {
		return nil
	}
	err := a.Tier.CheckReadable(ctx)
	open := func(ctx context.Context) error { _, err := a.openSource(ctx, slot, current); return err }
	if err == nil || runWithTimeout(ctx, probeTimeout, open) != nil {
		return nil
	}
	return problem.New(problem.ClusterState, "the current backup has the only readable copy of the pictures in the storage tier: %v", err).WithCause(err).
		WithAdvice("repair the tier or run 'gatehouse tier disable' first. Until then, the new folders can be the other backup (--second)")
}
