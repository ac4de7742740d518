package archiver

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"

	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/base/proposal"
	"gatehouse/appliance/base/task"
	"gatehouse/cluster"
	"gatehouse/store/audit"
	"gatehouse/store/backup"
	"gatehouse/store/command"
	"gatehouse/store/state"
)

// rollbackProof is what this node has found out itself. It stops the node until the state has it, which is not before
// the upgrade is finalised.
type rollbackProof struct {
	firstLook sync.Once
	found     atomic.Pointer[command.Rollback]
}

// CheckServing returns a problem if the cluster has proof of its own rollback. The first call on an unsealed node
// looks at the backups, so that the node serves nothing before that. It waits for them no longer than fenceTimeout.
func (a *Archiver) CheckServing() error {
	if !a.Keys.Sealed() {
		a.proof.firstLook.Do(a.lookAtAllBackups)
	}
	return a.checkNotRolledBack()
}

func (c *Config) checkNotRolledBack() error {
	if r, err := c.Rollback(); r == nil {
		return err
	}
	return problem.New(problem.Unavailable, "the cluster was rolled back, as to a VM snapshot, and has stopped serving").
		WithAdvice("a platform administrator must choose between 'gatehouse restore' and 'gatehouse backup continue'").
		WithCause(cluster.ErrUnavailable)
}

// Rollback returns the proof that stops the cluster, or nil.
func (c *Config) Rollback() (*command.Rollback, error) {
	return state.Read(c.State, func(v *state.View) (*command.Rollback, error) {
		r, err := v.Rollback()
		if own := c.proof.found.Load(); r == nil && own.GetEpoch() == v.Epoch() {
			r = own
		}
		return r, err
	})
}

// RollbackProblem describes the proof that stops the cluster, or returns "".
func (a *Archiver) RollbackProblem() string {
	r, _ := a.Rollback() // the state reports its own errors
	if r == nil {
		return ""
	}
	return fmt.Sprintf("%s holds this cluster's history up to entry %d, which the cluster's log lacks or contradicts", r.Target, r.Index)
}

func (a *Archiver) lookAtAllBackups() {
	ctx, cancel := context.WithTimeout(context.Background(), fenceTimeout)
	defer cancel()
	both, _ := a.backups() // the state reports its own errors
	var looks sync.WaitGroup
	for _, row := range both {
		if row.GetEnabledNs() == 0 {
			continue
		}
		looks.Go(func() {
			if t, err := readTargets(a.Keys, row); err == nil {
				_ = a.lookForRollback(ctx, row, t.Data.OpenBounded(a.Node, fenceTimeout)) // the writer looks again
			}
		})
	}
	looks.Wait()
}

// watchForRollback looks for a proof until ctx ends. The writer's other tasks report a backup that cannot be read.
func (w *writer) watchForRollback(ctx context.Context) {
	for range task.Every(ctx, w.Every, nil) {
		if w.checkNotRolledBack() != nil {
			_ = w.recordRollback(ctx) // an earlier attempt may have failed
			continue
		}
		row, err := w.backupRow()
		if err != nil {
			continue
		}
		if data, _, err := w.openTargets(row); err == nil {
			_ = w.lookForRollback(ctx, row, data)
		}
	}
}

// lookForRollback compares the newest authentic entry of this cluster's own branch with the log. Other branches prove
// nothing, because restored clusters write them. If the entry is compacted here, compareByRebuild decides.
func (c *Config) lookForRollback(ctx context.Context, row *command.Backup, data backup.Target) error {
	archive, epoch, err := c.openOwnBranch(ctx, row, data)
	if archive == nil {
		return err
	}
	tip, err := archive.NewestTip(ctx, epoch)
	if err != nil {
		return err
	}
	if left, err := archive.ReadDeparture(ctx, epoch); err == nil && left.Index > tip.Index {
		tip = left
	}
	if lost, err := c.hasLost(ctx, tip); err != nil || !lost {
		return err
	}
	return c.stopServing(ctx, &command.Rollback{Target: row.Target, Epoch: epoch, Index: tip.Index})
}

// openOwnBranch returns an archive and this cluster's branch in it, or nil if another cluster has begun that branch.
func (c *Config) openOwnBranch(ctx context.Context, row *command.Backup, data backup.Target) (*backup.Archive, uint64, error) {
	archive, err1 := c.openData(ctx, row, data)
	epoch, err2 := c.epoch()
	first, err3 := c.State.Log(audit.System).Hash(0)
	if err := errors.Join(err1, err2, err3); err != nil {
		return nil, 0, err
	}
	if owner, err := archive.BranchOwner(ctx, epoch); err != nil || owner != first.String() {
		return nil, 0, err
	}
	return archive, epoch, nil
}

// noteDeparture leaves in a backup the entry that has moved or disabled it.
func (a *Archiver) noteDeparture(ctx context.Context, row *command.Backup, index uint64) error {
	t, err := readTargets(a.Keys, row)
	if err != nil {
		return err
	}
	archive, epoch, err := a.openOwnBranch(ctx, row, t.Data.OpenBounded(a.adminWriterName(), fenceTimeout))
	if archive == nil {
		return err
	}
	return a.Raft.ForEachEntry(index, index, func(e state.Entry) error { return archive.PutDeparture(ctx, epoch, e) })
}

// hasLost reports whether the cluster has lost an entry that it once committed. It ignores the state's hash, which
// also differs if only one node is faulty.
func (c *Config) hasLost(ctx context.Context, tip backup.Tip) (lost bool, err error) {
	if applied, _ := c.State.Applied(); applied < tip.Index {
		// This node may lag or be deposed, and even the leader may apply an entry after a follower has archived it. But
		// a new entry always follows all committed ones. This command changes nothing, and every release knows it.
		a, err := c.Propose(ctx, access.Caller{}, command.Type_NOTE_LOGINS, &command.NoteLogins{}, nil)
		if err != nil {
			return false, err
		}
		if a.Index <= tip.Index {
			return true, nil
		}
	}
	if applied, _ := c.State.Applied(); applied < tip.Index || tip.Command == nil {
		return false, nil
	}
	same, err := c.hasEntry(tip)
	return !same, err
}

// hasEntry reports whether the log has the tip's command at its index, which must be applied.
func (c *Config) hasEntry(tip backup.Tip) (same bool, err error) {
	err = c.Raft.ForEachEntry(tip.Index, tip.Index, func(own state.Entry) error {
		same = bytes.Equal(own.Data, tip.Command)
		return nil
	})
	return same, err
}

// stopServing stops this node at once, and then the others.
func (c *Config) stopServing(ctx context.Context, r *command.Rollback) error {
	c.proof.found.Store(r)
	return c.recordRollback(ctx)
}

// recordRollback commits this node's proof, unless the state has one.
func (c *Config) recordRollback(ctx context.Context) error {
	r, err := c.Rollback()
	if r == nil || r.FoundNs != 0 {
		return err
	}
	e := proposal.Event(access.Caller{}, audit.BackupRollback, "backup", "")
	e.Facts = map[string]string{"index": fmt.Sprint(r.Index), "branch": fmt.Sprint(r.Epoch)}
	_, err = c.Propose(ctx, access.Caller{}, command.Type_NOTE_ROLLBACK, r, nil, e)
	if errors.Is(err, cluster.ErrVersion) { // old data can store the proof once it is finalised
		return nil
	}
	return err
}
