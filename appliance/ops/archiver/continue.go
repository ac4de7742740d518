package archiver

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"sort"
	"time"

	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/base/proposal"
	"gatehouse/store/audit"
	"gatehouse/store/backup"
	"gatehouse/store/command"
	"gatehouse/store/disk"
	"gatehouse/store/state"
	"gatehouse/store/state/eventlog"
	"gatehouse/store/state/rollback"
)

// lostReadTimeout is how long one read of the lost history may hang.
const lostReadTimeout = 30 * time.Second

const emergencyAdvice = "a new credential from 'gatehouse emergency-access'"

// lostHistory is what the backups know of the time that a rollback has undone.
type lostHistory struct {
	*state.State              // the newest state; nil if it has no audit event that the cluster lacks
	branch, index uint64      // where that state ends
	lastEpoch     uint64      // the newest epoch that either history has used
	incomplete    bool        // a backup could not be read to its end
	departures    [][2]uint64 // the branch and the index of each entry that has moved or disabled a backup
}

// Continue ends the stop after a rollback without a restore. It repeats the erasures, revocations and legal holds of
// the lost history, and then starts a new epoch, in which the backups get a new branch. The stop ends with the last
// command, so an interrupted call can be repeated. With acceptLoss, it skips what cannot be read of the backups.
func (a *Archiver) Continue(ctx context.Context, c access.Caller, acceptLoss bool) (err error) {
	if !a.continuing.TryLock() {
		return problem.New(problem.Busy, "this node is already reading the backup to continue").WithAdvice("watch 'gatehouse backup status'")
	}
	defer a.continuing.Unlock()
	r, err := a.requireRollback(ctx)
	if err != nil {
		return err
	}
	epoch, err := a.epoch()
	if err != nil {
		return err
	}
	dir, err := a.makeScratchDir(0)
	if err != nil {
		return err
	}
	lost := &lostHistory{lastEpoch: epoch}
	defer func() { err = errors.Join(err, lost.close(), os.RemoveAll(dir)) }()
	if err := a.readLostHistory(ctx, r, dir, acceptLoss, lost); err != nil {
		return err
	}
	if err := a.recordChoice(ctx, c, r, lost); err != nil {
		return err
	}
	end := &command.StartEpoch{Epoch: lost.lastEpoch + 1}
	if lost.State != nil {
		if err := rollback.ForEachLostChange(a.State, lost.State, r, func(l rollback.LostChange) error { return a.reapply(ctx, c, l) }); err != nil {
			return err
		}
		if end.Beyond, err = lostHeads(a.State, lost.State, epoch); err != nil {
			return err
		}
		for _, head := range end.Beyond {
			log := eventlog.EpochLogName(head.Log, epoch)
			head.Shared = new(sharedSize(a.State.Log(log), lost.Log(log), head.Size))
		}
	}
	c.Tenant = ""
	if _, err := a.Propose(ctx, c, command.Type_END_ROLLBACK, end, nil, lost.event(c, "completed")); err != nil {
		return err
	}
	a.requestAndWait(ctx, false)
	return nil
}

// sharedSize returns how many of the first size events two logs have in common. An event that cannot be read differs.
func sharedSize(own, lost *eventlog.Log, size uint64) uint64 {
	return uint64(sort.Search(int(size), func(i int) bool {
		a, err1 := own.Leaf(int64(i))
		b, err2 := lost.Leaf(int64(i))
		return err1 != nil || err2 != nil || !bytes.Equal(a, b)
	}))
}

// requireRollback returns the proof once the state has it.
func (a *Archiver) requireRollback(ctx context.Context) (*command.Rollback, error) {
	if err := a.recordRollback(ctx); err != nil {
		return nil, err
	}
	r, err := a.Rollback()
	switch {
	case err != nil:
		return nil, err
	case r == nil:
		return nil, problem.New(problem.ClusterState, "the cluster is not stopped by a rollback").WithAdvice("see 'gatehouse backup status'")
	}
	return r, nil
}

// readLostHistory reads every enabled backup into lost, because either may have the last revocation.
func (a *Archiver) readLostHistory(ctx context.Context, r *command.Rollback, dir string, acceptLoss bool, lost *lostHistory) error {
	both, err := a.backups()
	for slot, row := range both {
		if row.GetEnabledNs() == 0 && row.GetTarget() != r.Target {
			continue
		}
		switch err := a.readBackup(ctx, r, row, filepath.Join(dir, slotName(slot)), lost); {
		case err == nil, errors.Is(err, backup.ErrEmpty) && row.Target != r.Target:
		case errors.Is(err, backup.ErrActiveWriter):
			return problem.New(problem.ClusterState, "another cluster has written to %s within the last minute", row.Target).
				WithAdvice("if that cluster has replaced this one, stop this one; if it is gone, wait a minute and repeat the command")
		case errors.Is(err, errNoSpace):
			return problem.New(problem.ClusterState, "%v", err)
		case acceptLoss:
			lost.incomplete = true
			a.Log.Warn("a backup cannot be read to its end", "target", row.Target, "error", err)
		default:
			return problem.New(problem.ClusterState, "the backup %s cannot be read to its end: %v", row.Target, err).
				WithAdvice("repair it and repeat the command; if it is lost for good, use --accept-loss with " + emergencyAdvice)
		}
	}
	for _, at := range lost.departures {
		switch {
		case slices.Compare(at[:], []uint64{lost.branch, lost.index}) <= 0:
		case acceptLoss:
			lost.incomplete = true
		default:
			return problem.New(problem.ClusterState, "the backup was disabled in the lost time, so later erasures and revocations are unknown").
				WithAdvice("restore from a later backup if there is one, or use --accept-loss with " + emergencyAdvice)
		}
	}
	return err
}

// readBackup adds as much of one backup to lost as it can, and returns an error unless that was all.
func (a *Archiver) readBackup(ctx context.Context, r *command.Rollback, row *command.Backup, dir string, lost *lostHistory) error {
	t, err := readTargets(a.Keys, row)
	if err != nil {
		return err
	}
	archive, err := a.openData(ctx, row, t.Data.OpenBounded(a.Node, lostReadTimeout))
	if err != nil {
		return err
	}
	branch, begun, err := archive.LatestRestorableBranch(ctx)
	if err != nil {
		return err
	}
	_, forged := archive.BranchOwner(ctx, begun)
	if err := cmp.Or(forged, archive.CheckNoOtherWriter(ctx, r.Epoch, a.Now())); err != nil {
		return err
	}
	lost.lastEpoch = max(lost.lastEpoch, begun)
	size, err := archive.StateSize(ctx, branch)
	if err := cmp.Or(err, a.checkSpace(size), disk.MkdirAll(dir)); err != nil {
		return err
	}
	s, stopped, err := archive.Salvage(ctx, branch, 0, filepath.Join(dir, "state.db"))
	if err != nil {
		return err
	}
	index, _ := s.Applied()
	if err := cmp.Or(lost.keepIfNewer(a.State, s, branch), stopped); err != nil {
		return err
	}
	left, err := archive.ReadDeparture(ctx, branch)
	if err != nil {
		return err
	}
	if left.Index > index {
		return a.followDeparture(ctx, r, branch, left, dir, lost)
	}
	if row.Target == r.Target && cmp.Or(cmp.Compare(branch, r.Epoch), cmp.Compare(index, r.Index)) < 0 {
		return backup.ErrTruncated
	}
	copies, err := backup.OpenKeys(ctx, t.Keys.OpenBounded(a.Node, lostReadTimeout))
	if err != nil {
		return err
	}
	return copies.CheckEndMarker(ctx, archive)
}

// followDeparture reads on in the backup to which the lost history has moved, if there is one.
func (a *Archiver) followDeparture(ctx context.Context, r *command.Rollback, branch uint64, left backup.Tip, dir string, lost *lostHistory) error {
	at := [2]uint64{branch, left.Index}
	if slices.Contains(lost.departures, at) {
		return nil
	}
	lost.departures = append(lost.departures, at)
	_, payload, err := command.Decode(left.Command)
	change, _ := payload.(*command.SetBackup)
	if change.GetBackup() == nil {
		return err
	}
	if err := a.readBackup(ctx, r, change.Backup, filepath.Join(dir, "moved"), lost); err != nil {
		return fmt.Errorf("it was moved to %s: %w", change.Backup.Target, err)
	}
	return nil
}

// keepIfNewer keeps s if it has more of the lost history than l, and closes it otherwise.
func (l *lostHistory) keepIfNewer(own, s *state.State, branch uint64) error {
	index, _ := s.Applied()
	known, err := extendsAuditLogs(own, s)
	if err != nil || known || cmp.Or(cmp.Compare(branch, l.branch), cmp.Compare(index, l.index)) <= 0 {
		return errors.Join(err, s.Close())
	}
	err = l.close()
	l.State, l.branch, l.index = s, branch, index
	return err
}

func (l *lostHistory) close() error {
	if l.State == nil {
		return nil
	}
	return l.Close()
}

func (l *lostHistory) event(c access.Caller, step string) *command.Event {
	e := proposal.Event(c, audit.BackupContinue, "backup", "")
	e.Facts = map[string]string{"step": step, "branch": fmt.Sprint(l.branch), "index": fmt.Sprint(l.index), "incomplete": fmt.Sprint(l.incomplete)}
	return e
}

// recordChoice records who has chosen to continue, or was refused.
func (a *Archiver) recordChoice(ctx context.Context, c access.Caller, r *command.Rollback, lost *lostHistory) error {
	allowed, err := a.mayChoose(c, r, lost)
	if err != nil {
		return err
	}
	e := lost.event(c, "chosen")
	c.Tenant = ""
	if allowed {
		return a.Record(ctx, c, e)
	}
	e.Result = string(audit.Denied)
	if err := a.Record(ctx, c, e); err != nil {
		return err
	}
	if lost.incomplete {
		return problem.New(problem.Forbidden, "the unreadable part of the backup may have revoked this credential").WithAdvice("use " + emergencyAdvice)
	}
	return problem.New(problem.Forbidden, "this credential is revoked, replaced or unknown in the backup").
		WithAdvice("use another platform administrator's, or " + emergencyAdvice)
}

// mayChoose reports whether the caller's credential is known to be valid in both histories.
func (a *Archiver) mayChoose(c access.Caller, r *command.Rollback, lost *lostHistory) (bool, error) {
	caller := func(v *state.View) (*command.Client, error) { return v.Client(c.Tenant, c.Client) }
	own, err := state.Read(a.State, caller)
	switch {
	case err != nil:
		return false, err
	case lost.incomplete:
		return rollback.IsEmergencySince(own, r), nil
	case lost.State == nil:
		return true, nil
	}
	theirs, err := state.Read(lost.State, caller)
	if err != nil && !errors.Is(err, state.ErrNotFound) {
		return false, err
	}
	after := rollback.ClientAfterRollback(own, theirs, r)
	return after.RevokedNs == 0 && (c.Authn != access.ByKey || state.KeyWorks(after, c.KeyHash, a.Now().UnixNano())), nil
}

// reapply commits a lost change in the node's name. The request's id ties its event to the administrator's choice.
func (a *Archiver) reapply(ctx context.Context, c access.Caller, l rollback.LostChange) error {
	l.Event.RequestId = c.Request
	_, err := a.Propose(ctx, access.Caller{Tenant: l.Tenant}, command.Type_REAPPLY, l.Payload, nil, l.Event)
	return err
}
