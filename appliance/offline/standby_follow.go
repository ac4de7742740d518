package offline

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"

	"gatehouse/store/backup"
	"gatehouse/store/command"
	"gatehouse/store/state"
)

const (
	// copyAheadRounds is how long a copy of the state may be ahead of the log before the standby fetches it.
	// The log usually catches up with the cluster's next piece.
	copyAheadRounds = 3 * reportRounds
	// rebuildRounds is the pause before a copy that was of no use is read again: ten minutes.
	rebuildRounds = 10 * slowRounds
	// nextStateFile holds a state while it is rebuilt.
	nextStateFile = "next.db"
)

// stateCopy identifies a copy of the state in the backup.
type stateCopy struct{ branch, index uint64 }

// follower holds what one round of following leaves for the next.
type follower struct {
	round     int
	begun     uint64 // the backup's newest branch
	end       uint64 // the newest entry that the standby's branch is known to have had
	needsCopy bool
	aheadFor  int       // rounds for which a copy has been ahead of the log
	tried     stateCopy // the last copy that a rebuild has read
	retryAt   int       // the round from which it may be read again
	verified  stateCopy // the last copy whose checkpoints the audit logs extend
	// foreign is the error of a part from another history. The log is not followed until there is a newer
	// copy than foreignAt, because each try costs a rebuild.
	foreign   error
	foreignAt stateCopy
}

// catchUp applies what is new in the backup, and returns what keeps the standby from being current and
// promotable. final is set before a promotion, which does not wait for the log to catch up with a copy. The
// caller holds s.work.
func (s *Standby) catchUp(ctx context.Context, final bool) error {
	s.follower.round++
	pulse, err := s.backup.archive.ReadPulse(ctx)
	heartbeat := err == nil && s.notePulse(pulse)
	var warning error
	if err == nil {
		warning, err = s.followBranch(ctx, final)
	} else {
		err = fmt.Errorf("the backup cannot be read: %w", err)
	}
	// These steps need no backup, and complete what an interrupted round has left.
	local := s.adoptKeys(ctx)
	if local == nil {
		local = s.wipeErased(ctx)
	}
	if err = cmp.Or(err, local, s.notePosition()); ctx.Err() == nil {
		s.noteRound(err == nil, heartbeat, cmp.Or(s.checkSecret(), err, warning, s.hsmProblem()))
	}
	return err
}

// followBranch brings the state to the end of the backup's newest branch. A warning does not stop it.
func (s *Standby) followBranch(ctx context.Context, final bool) (warning, err error) {
	o, f := s.backup, &s.follower
	markedBranch, marked, warning := o.keys.ReadEndMarker(ctx, o.archive) // before the log is listed, which only grows
	if warning != nil {
		warning = fmt.Errorf("the folder of the keys cannot be read: %w", warning)
	}
	newest, err := s.findNewestCopy(ctx)
	if err != nil {
		return nil, err
	}
	branch, _ := s.position()
	if newest.branch < branch {
		return nil, fmt.Errorf("%w: it ends in epoch %d, and the standby is in epoch %d", backup.ErrTruncated, newest.branch, branch)
	}
	if newest.branch > branch || s.file.Untrusted {
		if err := s.rebuild(ctx, newest); err != nil {
			return nil, err
		}
	}
	if f.foreignAt != newest {
		f.foreign = nil
	}
	blocked := f.foreign
	if blocked == nil {
		if blocked, err = s.applyLog(ctx, newest); err != nil {
			return nil, err
		}
	}
	branch, index := s.position()
	if newest.index <= index {
		f.aheadFor = 0
	} else if f.aheadFor++; blocked != nil || final || f.aheadFor > copyAheadRounds {
		if err := s.rebuild(ctx, newest); err != nil {
			f.needsCopy = backup.IsDataLoss(err)
			return nil, cmp.Or(blocked, err)
		}
		if blocked, err = s.applyLog(ctx, newest); err != nil {
			return nil, err
		}
		_, index = s.position()
	}
	if markedBranch == branch && marked > max(index, newest.index) && blocked == nil {
		f.end = max(f.end, marked)
		blocked = fmt.Errorf("%w: the archive had entry %d, but now ends with entry %d", backup.ErrTruncated, marked, index)
	}
	if f.needsCopy = blocked != nil; blocked != nil {
		return nil, blocked
	}
	return cmp.Or(warning, s.verifyCheckpoints(ctx, newest)), nil
}

func (s *Standby) findNewestCopy(ctx context.Context) (c stateCopy, err error) {
	if c.branch, s.follower.begun, err = s.backup.archive.LatestRestorableBranch(ctx); errors.Is(err, backup.ErrEmpty) {
		return c, backup.ErrNoArchive // it had a copy when the standby was made
	} else if err != nil {
		return c, err
	}
	copies, _, err := s.backup.archive.ListStateCopies(ctx, c.branch)
	c.index = slices.Max(append(copies, 0))
	return c, err
}

// position returns the branch and the last entry of the state. A state that has failed ends the next round.
func (s *Standby) position() (branch, index uint64) {
	_ = s.state.View(func(v *state.View) error { branch, index = max(1, v.Epoch()), v.Index(); return nil })
	return branch, index
}

// applyLog applies the parts that continue the state, once their keys are staged. blocked says why it has not
// reached the end of the log.
func (s *Standby) applyLog(ctx context.Context, newest stateCopy) (blocked, err error) {
	branch, index := s.position()
	step, err := s.backup.archive.NextStep(ctx, branch, index)
	if err != nil {
		return nil, err
	}
	s.follower.end = max(s.follower.end, step.End)
	if err := s.stageKeysAt(ctx, branch, step.Last); err != nil {
		return nil, err
	}
	var named, dropped []string
	err = s.backup.archive.ApplyStep(ctx, step, s.state, func(a *command.Answer) {
		named, dropped = append(named, a.Named...), append(dropped, a.Blobs...)
	})
	if errors.Is(err, backup.ErrOtherHistory) {
		s.file.Untrusted, s.follower.foreign, s.follower.foreignAt, s.follower.retryAt = true, err, newest, 0
		if err := s.file.write(s.Data); err != nil {
			return nil, err
		}
		return err, s.rebuild(ctx, newest)
	}
	s.pictures.update(slices.Concat(named, dropped))
	return step.Blocked, err
}

// rebuild replaces the state with one from a copy in the backup, as a restore would build it.
func (s *Standby) rebuild(ctx context.Context, newest stateCopy) (err error) {
	o, f := s.backup, &s.follower
	useless := fmt.Errorf("%w: the newest copy of the state cannot be used", backup.ErrDamaged)
	if f.tried == newest && f.round < f.retryAt {
		return useless
	}
	o.branch = newest.branch
	file := filepath.Join(s.Data, nextStateFile)
	if err := cmp.Or(removeIfExists(file), o.checkSpace(ctx, s.Data, 1)); err != nil {
		return err
	}
	defer func() {
		if err = errors.Join(err, removeIfExists(file)); backup.IsDataLoss(err) {
			f.tried, f.retryAt = newest, f.round+rebuildRounds
		}
	}()
	s.Log.Info("the standby reads a copy of the state", "epoch", newest.branch, "index", newest.index)
	next, stopped, err := o.archive.Salvage(ctx, newest.branch, 0, file)
	if err != nil {
		return err
	}
	reached, _ := next.Applied()
	if err := cmp.Or(o.verifyLogs(ctx, &rebuiltState{State: next, keys: s.keys, index: reached}), next.Close()); err != nil {
		return err
	}
	branch, index := s.position()
	if branch == newest.branch && reached <= index && !s.file.Untrusted {
		return cmp.Or(stopped, useless)
	}
	if err := s.prepareForCopy(ctx, newest.branch, reached); err != nil {
		return err
	}
	if err := s.state.Replace(file); err != nil {
		return err
	}
	if s.file.Untrusted, f.aheadFor = false, 0; branch != newest.branch {
		f.end = reached
	}
	s.pictures.rescan()
	return s.file.write(s.Data)
}

// prepareForCopy does what must be durable before a state from the backup replaces the standby's.
func (s *Standby) prepareForCopy(ctx context.Context, branch, index uint64) error {
	if err := s.stageKeysAt(ctx, branch, index); err != nil {
		return err
	}
	s.file.WipedUntil = 0 // a copy has free pages too
	return s.file.write(s.Data)
}

// verifyCheckpoints checks the audit logs against the checkpoints that were signed for each new copy.
func (s *Standby) verifyCheckpoints(ctx context.Context, newest stateCopy) error {
	_, index := s.position()
	if s.follower.verified == newest || newest.index > index {
		return nil
	}
	s.backup.branch = newest.branch
	err := s.backup.verifyLogs(ctx, &rebuiltState{State: s.state, keys: s.keys, index: index})
	if err == nil {
		s.follower.verified = newest
	}
	return err
}
