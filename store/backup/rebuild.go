package backup

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"

	"gatehouse/store/disk"
	"gatehouse/store/state"
)

// applyAtOnce entries of the log: as many as Raft hands over together.
const applyAtOnce = 64

// Room that the newest copy of a branch takes once it is unpacked.
func (a *Archive) Room(ctx context.Context, branch uint64) (size int64, err error) {
	copies, _, err := a.Copies(ctx, branch)
	if err != nil || len(copies) == 0 {
		return 0, err
	}
	name := stateName(branch, copies[len(copies)-1])
	f, err := a.target.Get(ctx, name)
	if err != nil {
		return 0, err
	}
	defer f.Close()
	r, err := a.unseal(name, f)
	if err != nil {
		return 0, err
	}
	defer r.Close()
	return readSize(name, r)
}

// Restorable is the newest branch that has a copy of the state, and the newest one that
// was begun: a restored cluster that never wrote has left none. Error: ErrEmpty.
func (a *Archive) Restorable(ctx context.Context) (branch, begun uint64, err error) {
	all, err := a.numbers(ctx, branchFolder)
	if err != nil {
		return 0, 0, err
	}
	for i := len(all) - 1; i >= 0; i-- {
		copies, _, err := a.Copies(ctx, all[i])
		if err != nil {
			return 0, 0, err
		}
		if len(copies) > 0 {
			return all[i], all[len(all)-1], nil
		}
	}
	return 0, 0, ErrEmpty
}

// Rebuild makes the state at the end of a branch, in a file that is not there yet: the
// newest copy, and the log behind it. At the end of each piece the state's hash must be
// what it was. A copy that is damaged costs a longer log: the one before it does.
func (a *Archive) Rebuild(ctx context.Context, branch uint64, file string) (*state.State, error) {
	return a.rebuild(ctx, branch, file, end)
}

// rebuild the state as it was at a moment.
func (a *Archive) rebuild(ctx context.Context, branch uint64, file string, m moment) (*state.State, error) {
	copies, _, err := a.Copies(ctx, branch)
	if err != nil {
		return nil, err
	}
	var broken error
	for _, index := range slices.Backward(copies) {
		if index >= m.past {
			continue
		}
		s, err := a.fetchState(ctx, branch, index, file)
		if err == nil {
			if err = m.after(s); err == nil {
				err = a.replay(ctx, branch, s, m.past)
			}
			if err == nil {
				return s, nil
			}
			err = errors.Join(err, s.Close())
		}
		if broken == nil && !errors.Is(err, ErrEarly) {
			broken = err // of the newest: the others only help where it is damaged
		}
		if err := os.Remove(file); err != nil && !errors.Is(err, os.ErrNotExist) {
			return nil, err
		}
		if !errors.Is(err, ErrDamaged) && !errors.Is(err, state.ErrUnusable) && !errors.Is(err, ErrEarly) || ctx.Err() != nil {
			return nil, err
		}
	}
	switch {
	case broken != nil:
		return nil, broken
	case len(copies) == 0:
		return nil, ErrEmpty
	}
	return nil, ErrEarly
}

// Complete brings the sealed segments that an audit log lacks. Error: state.ErrUnusable,
// where the log is not whole with them.
func (a *Archive) Complete(ctx context.Context, log *state.Log) error {
	missing, err := log.Missing()
	if err != nil {
		return err
	}
	h, err := log.Head()
	if err != nil {
		return err
	}
	for _, n := range missing {
		if err := a.getFile(ctx, segmentName(h.Origin, n), func(f File) error { return log.ImportSegment(n, f) }); err != nil {
			return err
		}
	}
	return log.Whole()
}

func (a *Archive) fetchState(ctx context.Context, branch, index uint64, file string) (*state.State, error) {
	out, err := os.OpenFile(file, os.O_CREATE|os.O_EXCL|os.O_WRONLY, 0o600)
	if err != nil {
		return nil, err
	}
	name := stateName(branch, index)
	to := disk.NewStream(out)
	err = a.getFile(ctx, name, func(f File) error { _, err := io.Copy(to, f); return err })
	if err == nil {
		err = to.Sync()
	}
	if err = errors.Join(err, to.Close()); err != nil {
		return nil, err
	}
	s, err := state.Open(file, false)
	if err != nil {
		return nil, err
	}
	if at, _ := s.Applied(); at != index {
		return nil, errors.Join(fmt.Errorf("%w: %s holds the state of entry %d", ErrDamaged, name, at), s.Close())
	}
	return s, nil
}

// replay the log behind the state, up to an entry that is not wanted any more.
func (a *Archive) replay(ctx context.Context, branch uint64, s *state.State, past uint64) error {
	s.Unsynced() // who is interrupted begins anew
	at, _ := s.Applied()
	parts, err := a.behind(ctx, branch, at)
	if err != nil {
		return err
	}
	for _, p := range parts {
		if p.last <= at {
			continue
		}
		if p.first >= past {
			break
		}
		if p.first > at+1 {
			return fmt.Errorf("%w: the log from entry %d to %d", ErrMissing, at+1, p.first-1)
		}
		if p.last >= past {
			if err := a.stopIn(ctx, p, s, past); err != nil {
				return err
			}
			break
		}
		if err := a.apply(ctx, p, s, past); err != nil {
			return err
		}
		at = p.last
	}
	return s.Sync()
}

// stopIn a part of the log. A copy of the state goes on to its end, where the hash is that
// of both.
func (a *Archive) stopIn(ctx context.Context, p part, s *state.State, past uint64) error {
	if err := errors.Join(a.apply(ctx, p, s, past), s.Commit()); err != nil {
		return err
	}
	file := s.Path() + ".proof"
	if err := disk.CopyFile(s.Path(), file, 0o600); err != nil {
		return err
	}
	proof, err := state.Open(file, false)
	if err == nil {
		err = errors.Join(a.apply(ctx, p, proof, end.past), proof.Close())
	}
	return errors.Join(err, os.Remove(file))
}

func (a *Archive) apply(ctx context.Context, p part, s *state.State, past uint64) error {
	var batch []state.Entry
	flush := func() error {
		err := s.Replay(batch) // the hash at the end of the part proves that the cluster had the same faults
		batch = batch[:0]
		return err
	}
	return a.get(ctx, p.name, func(r io.Reader) error {
		last, hash, err := readLog(r, func(e state.Entry) error {
			if e.Index >= past {
				return nil
			}
			if batch = append(batch, e); len(batch) < applyAtOnce {
				return nil
			}
			return flush()
		})
		if err == nil {
			err = flush()
		}
		if err != nil {
			return fmt.Errorf("%s: %w", p.name, err)
		}
		if at, is := s.Applied(); p.last < past && (last != p.last || at != last || is != hash) {
			return fmt.Errorf("%w: %s: at its end the state is of entry %d and not what it was", ErrDamaged, p.name, at)
		}
		return nil
	})
}
