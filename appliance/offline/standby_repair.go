package offline

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"gatehouse/appliance/base/task"
	"gatehouse/store/disk"
	"gatehouse/store/state"
)

// openState opens the standby's state. A damaged one is rebuilt from the backup, for which openState waits if necessary.
func (s *Standby) openState(ctx context.Context) (err error) {
	path, damage := filepath.Join(s.Data, "state.db"), s.Damage
	if damage == nil {
		if s.state, damage = state.Open(path, false); !errors.Is(damage, state.ErrDamaged) {
			return damage
		}
	}
	if s.file.Promotion != nil { // the backup may go beyond the entry that the fence names
		return fmt.Errorf("%w: the promotion cannot be completed; run 'gatehouse restore' into a new directory: %v", state.ErrUnusable, damage)
	}
	for pause := s.Every; ; pause = min(2*pause, rebuildRounds*s.Every) {
		if err = s.repairState(ctx, path); err == nil {
			break
		}
		s.Log.Error("the state is damaged, and cannot be rebuilt from the backup yet", "damage", damage, "error", err,
			"next", "make the backup readable, or run 'gatehouse backup now' on the cluster")
		if task.Sleep(ctx, pause) != nil {
			return damage
		}
	}
	s.Log.Warn("the state was repaired", "from", "the backup", "damage", damage, "next", "check this server's disk and memory")
	s.state, err = state.Open(path, false)
	return err
}

// repairState replaces the file at path, but only with a state that has all the entries that the backup has ever had.
func (s *Standby) repairState(ctx context.Context, path string) (err error) {
	newest, err := s.findNewestCopy(ctx)
	if err != nil {
		return err
	}
	o, file := s.backup, filepath.Join(s.Data, nextStateFile)
	o.branch = newest.branch
	if err := cmp.Or(o.keys.CheckEndMarker(ctx, o.archive), o.checkSpace(ctx, s.Data, 1)); err != nil {
		return err
	}
	defer func() { err = errors.Join(err, removeIfExists(file)) }()
	next, err := o.archive.Rebuild(ctx, o.branch, file)
	if err != nil {
		return err
	}
	reached, _ := next.Applied()
	if err := cmp.Or(o.verifyLogs(ctx, &rebuiltState{State: next, keys: s.keys, index: reached}), next.Close()); err != nil {
		return err
	}
	if err := s.prepareForCopy(ctx, o.branch, reached); err != nil {
		return err
	}
	if err := os.Rename(file, path); err != nil {
		return err
	}
	return disk.SyncDir(s.Data)
}
