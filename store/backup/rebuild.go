package backup

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"slices"

	"gatehouse/store/command"
	"gatehouse/store/disk"
	"gatehouse/store/state"
)

// applyBatchSize is the number of log entries applied together, the same as in Raft.
const applyBatchSize = 64

// StateSize returns the uncompressed size of the newest readable copy in a branch, or 0 if there is none.
func (a *Archive) StateSize(ctx context.Context, branch uint64) (int64, error) {
	copies, _, err := a.ListStateCopies(ctx, branch)
	for _, index := range slices.Backward(copies) {
		if size, err := a.unpackedSize(ctx, stateName(branch, index)); !errors.Is(err, ErrDamaged) {
			return size, err
		}
	}
	return 0, err
}

func (a *Archive) unpackedSize(ctx context.Context, name string) (int64, error) {
	f, err := a.target.Get(ctx, name)
	if err != nil {
		return 0, err
	}
	defer f.Close()
	r, err := a.decryptPiece(name, f)
	if err != nil {
		return 0, err
	}
	defer r.Close()
	return readSize(name, r)
}

// LatestRestorableBranch returns the newest branch that has a copy of the state, and the newest branch
// overall. They differ if a restored cluster never wrote a copy. Error: ErrEmpty.
func (a *Archive) LatestRestorableBranch(ctx context.Context) (branch, begun uint64, err error) {
	all, err := a.listNumbers(ctx, branchFolder)
	if err != nil {
		return 0, 0, err
	}
	for i := len(all) - 1; i >= 0; i-- {
		copies, _, err := a.ListStateCopies(ctx, all[i])
		if err != nil {
			return 0, 0, err
		}
		if len(copies) > 0 {
			return all[i], all[len(all)-1], nil
		}
	}
	return 0, 0, ErrEmpty
}

// Rebuild recreates the state at the end of a branch in file. It starts from the newest usable copy of the
// state, replays the log after it, and fetches the sealed segments of the audit logs. The state's hash must
// match at the end of each part of the log. Errors: ErrEmpty, ErrDamaged, ErrMissing.
func (a *Archive) Rebuild(ctx context.Context, branch uint64, file string) (*state.State, error) {
	extent, err := a.Extent(ctx, branch)
	if err != nil {
		return nil, err
	}
	s, stopped, err := a.rebuildToPoint(ctx, branch, file, endOfBranch, false)
	if err != nil {
		return nil, err
	}
	if at, _ := s.Applied(); at < extent.End { // the newest copy is damaged, and the log does not replace it
		stopped = cmp.Or(stopped, fmt.Errorf("%w: log entries %d to %d", ErrMissing, at+1, extent.End))
		return nil, errors.Join(stopped, s.Close(), os.Remove(file))
	}
	return s, nil
}

// Salvage is like Rebuild, but stops after the last good piece. stopped describes the bad piece, or is nil if
// there was none. If before is not zero, pieces with that entry or later ones are skipped.
func (a *Archive) Salvage(ctx context.Context, branch, before uint64, file string) (s *state.State, stopped, err error) {
	m := endOfBranch
	if before > 0 {
		ends, _, err := a.ListStateCopies(ctx, branch)
		parts, listed := a.listPartsAfter(ctx, branch, 0)
		if err := errors.Join(err, listed); err != nil {
			return nil, nil, err
		}
		for _, p := range parts {
			ends = append(ends, p.last)
		}
		m.past = 1 + slices.Max(append(slices.DeleteFunc(ends, func(last uint64) bool { return last >= before }), 0))
	}
	return a.rebuildToPoint(ctx, branch, file, m, true)
}

// ForEachEntryAfter calls do for each entry after index in the readable parts of the log, across gaps. An
// entry may be passed twice.
func (a *Archive) ForEachEntryAfter(ctx context.Context, branch, index uint64, do func(state.Entry)) error {
	parts, err := a.listPartsAfter(ctx, branch, index)
	for _, p := range parts {
		err := a.get(ctx, p.name, func(r io.Reader) error {
			_, _, err := readLog(r, func(e state.Entry) error {
				if e.Index > index {
					do(e)
				}
				return nil
			})
			return err
		})
		if err != nil && !IsDataLoss(err) {
			return err
		}
	}
	return err
}

// IsDataLoss reports whether err is caused by a damaged or missing piece, rather than by the target or the
// local disk.
func IsDataLoss(err error) bool {
	return errors.Is(err, ErrDamaged) || errors.Is(err, ErrMissing) || errors.Is(err, state.ErrUnusable)
}

// rebuildToPoint recreates the state at m from the newest usable copy. If a copy is damaged, it falls back to
// an older one, and the replay regenerates the audit segments sealed since.
func (a *Archive) rebuildToPoint(ctx context.Context, branch uint64, file string, m restorePoint, salvage bool) (s *state.State, skipped, err error) {
	copies, _, err := a.ListStateCopies(ctx, branch)
	if err != nil {
		return nil, nil, err
	}
	if len(copies) == 0 {
		return nil, nil, ErrEmpty
	}
	for _, index := range slices.Backward(copies) {
		if index >= m.past {
			continue
		}
		s, stopped, err := a.rebuildFromCopy(ctx, branch, index, file, m)
		switch {
		case err == nil && stopped != nil && !salvage:
			return nil, nil, errors.Join(stopped, s.Close(), os.Remove(file))
		case err == nil:
			return s, cmp.Or(stopped, skipped), nil
		case errors.Is(err, ErrTooEarly):
		case IsDataLoss(err) && ctx.Err() == nil:
			skipped = cmp.Or(skipped, err)
		default:
			return nil, nil, err
		}
	}
	return nil, nil, cmp.Or(skipped, ErrTooEarly)
}

// rebuildFromCopy replays as much of the log as possible on one copy; stopped explains why it ended before m.
// A bad part corrupts the state, so the replay then restarts without that part. An overlapping part may
// supply its entries.
func (a *Archive) rebuildFromCopy(ctx context.Context, branch, index uint64, file string, m restorePoint) (s *state.State, stopped, err error) {
	parts, err := a.listPartsAfter(ctx, branch, index)
	if err != nil {
		return nil, nil, err
	}
	parts = slices.DeleteFunc(parts, func(p partFile) bool { return p.first >= m.past })
	want := index
	for _, p := range parts {
		want = max(want, p.last)
	}
	for {
		route, reached := chainParts(parts, index, m.past)
		s, bad, err := a.replay(ctx, branch, index, file, route, m)
		if err == nil && reached >= min(want, m.past-1) {
			return s, nil, nil
		}
		if err == nil {
			next := want + 1
			if i := slices.IndexFunc(parts, func(p partFile) bool { return p.first > reached }); i >= 0 {
				next = parts[i].first
			}
			return s, cmp.Or(stopped, fmt.Errorf("%w: log entries %d to %d", ErrMissing, reached+1, next-1)), nil
		}
		if removed := ignoreError(os.Remove(file), fs.ErrNotExist); removed != nil || bad == "" || !IsDataLoss(err) || ctx.Err() != nil {
			return nil, nil, errors.Join(err, removed)
		}
		stopped = cmp.Or(stopped, err)
		parts = slices.DeleteFunc(parts, func(p partFile) bool { return p.name == bad })
	}
}

// chainParts picks the fewest parts that continue the log after index without a gap, up to the entry before
// past. It also returns the last entry that they hold.
func chainParts(parts []partFile, index, past uint64) (route []partFile, reached uint64) {
	for i := 0; index+1 < past; {
		best := partFile{last: index}
		for ; i < len(parts) && parts[i].first <= index+1; i++ {
			if parts[i].last > best.last {
				best = parts[i]
			}
		}
		if best.name == "" {
			break
		}
		route, index = append(route, best), best.last
	}
	return route, index
}

// replay applies the parts to a copy of the state. If a part fails, bad is its name.
func (a *Archive) replay(ctx context.Context, branch, index uint64, file string, route []partFile, m restorePoint) (_ *state.State, bad string, err error) {
	s, err := a.fetchState(ctx, branch, index, file)
	if err != nil {
		return nil, "", err
	}
	defer func() {
		if err != nil {
			err = errors.Join(err, s.Close())
		}
	}()
	if err := m.checkReachable(s); err != nil {
		return nil, "", err
	}
	s.DisableSync() // an interrupted restore starts again
	for i, p := range route {
		a.reportProgress("log", i, len(route))
		apply := a.applyPart
		if p.last >= m.past {
			apply = a.applyPartial
		}
		if err := apply(ctx, p, s, m.past); err != nil {
			return nil, p.name, err
		}
	}
	a.reportProgress("log", 1, 1)
	if err := s.Sync(); err != nil {
		return nil, "", err
	}
	if m.ns == endOfBranch.ns { // a point-in-time restore takes its audit logs from the newest state
		err = a.fetchSegments(ctx, s)
	}
	return s, "", err
}

// progressWriter reports how many mebibytes of a file have been written.
type progressWriter struct {
	done, total int64
	report      func(done, total int)
}

func (c *progressWriter) Write(b []byte) (int, error) {
	before := c.done >> 20
	if c.done += int64(len(b)); c.done>>20 > before {
		c.report(int(c.done>>20), int(c.total>>20))
	}
	return len(b), nil
}

func (a *Archive) fetchState(ctx context.Context, branch, index uint64, file string) (*state.State, error) {
	out, err := os.OpenFile(file, os.O_CREATE|os.O_EXCL|os.O_WRONLY, 0o600)
	if err != nil {
		return nil, err
	}
	name := stateName(branch, index)
	to := disk.NewDirectWriter(out)
	a.reportProgress("state", 0, 1)
	err = a.getFile(ctx, name, func(f File) error {
		_, err := io.Copy(io.MultiWriter(to, &progressWriter{total: f.Size, report: func(done, total int) { a.reportProgress("state", done, total) }}), f)
		return err
	})
	if err == nil {
		err = to.Sync()
	}
	if err = errors.Join(err, to.Close()); err != nil {
		return nil, err
	}
	a.reportProgress("state", 1, 1)
	s, err := state.Open(file, false)
	if err != nil {
		return nil, err
	}
	if at, _ := s.Applied(); at != index {
		return nil, errors.Join(fmt.Errorf("%w: %s holds the state of entry %d", ErrDamaged, name, at), s.Close())
	}
	return s, nil
}

// applyPartial applies a part up to the entry before past. To verify the result, it applies the rest to a
// temporary copy of the state and checks the hash at the end of the part.
func (a *Archive) applyPartial(ctx context.Context, p partFile, s *state.State, past uint64) error {
	if err := errors.Join(a.applyPart(ctx, p, s, past), s.Commit()); err != nil {
		return err
	}
	file := s.Path() + ".proof"
	if err := disk.CopyFile(s.Path(), file, 0o600); err != nil {
		return err
	}
	proof, err := state.Open(file, false)
	if err == nil {
		err = errors.Join(a.applyPart(ctx, p, proof, endOfBranch.past), proof.Close())
	}
	return errors.Join(err, os.Remove(file))
}

func (a *Archive) applyPart(ctx context.Context, p partFile, s *state.State, past uint64) error {
	return a.applyPartWith(ctx, p, s, past, func(*command.Answer) {})
}

func (a *Archive) applyPartWith(ctx context.Context, p partFile, s *state.State, past uint64, applied func(*command.Answer)) error {
	var batch []state.Entry
	flush := func() error {
		err := s.ReplayWith(batch, applied) // the hash at the end of the part proves that the cluster had the same faults
		batch = batch[:0]
		return err
	}
	return a.get(ctx, p.name, func(r io.Reader) error {
		last, hash, err := readLog(r, func(e state.Entry) error {
			if e.Index >= past {
				return nil
			}
			if batch = append(batch, e); len(batch) < applyBatchSize {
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
			return fmt.Errorf("%w: %s: %w (entry %d)", ErrDamaged, p.name, ErrOtherHistory, at)
		}
		return nil
	})
}
