package backup

import (
	"context"
	"errors"
	"fmt"
	"io"
	"math"
	"sort"
	"time"

	"gatehouse/store/command"
	"gatehouse/store/state"
)

// restorePoint is a point in time in a branch. It includes the entries proposed up to ns; past is the first
// entry after them.
type restorePoint struct {
	ns   int64
	past uint64
}

var endOfBranch = restorePoint{math.MaxInt64, math.MaxUint64}

// checkReachable returns ErrTooEarly if s is already later than m.
func (m restorePoint) checkReachable(s *state.State) error {
	return s.View(func(v *state.View) error {
		if v.WrittenUntil(time.Now()).UnixNano() > m.ns {
			return ErrTooEarly
		}
		return nil
	})
}

// RebuildAt recreates the state as it was at the given time, from the newest branch that goes back that far.
// file must not exist. Error: ErrTooEarly.
func (a *Archive) RebuildAt(ctx context.Context, at time.Time, file string) (*state.State, error) {
	branches, err := a.listNumbers(ctx, branchFolder)
	if err != nil {
		return nil, err
	}
	for i := len(branches) - 1; i >= 0; i-- {
		m, err := a.findRestorePoint(ctx, branches[i], at.UnixNano())
		if err != nil {
			return nil, err
		}
		s, _, err := a.rebuildToPoint(ctx, branches[i], file, m, false)
		if !errors.Is(err, ErrTooEarly) && !errors.Is(err, ErrEmpty) {
			return s, err
		}
	}
	windows, err := a.RestoreWindows(ctx)
	if err != nil || len(windows) == 0 {
		return nil, ErrTooEarly
	}
	return nil, fmt.Errorf("%w: the earliest time is %s", ErrTooEarly, windows[0].From.Format(time.RFC3339))
}

// findRestorePoint finds the first entry of a branch that was proposed after ns.
func (a *Archive) findRestorePoint(ctx context.Context, branch uint64, ns int64) (restorePoint, error) {
	parts, err := a.listPartsAfter(ctx, branch, 0)
	if err != nil {
		return restorePoint{}, err
	}
	// An entry that is dated after both the present and the branch's end had a clock that was ahead. It would mislead the search.
	horizon := time.Now().UnixNano()
	var failed error
	if len(parts) > 0 {
		var last int64
		_, err := a.findEntry(ctx, parts[len(parts)-1], func(e int64) bool { last = e; return false })
		horizon, failed = max(horizon, last)+int64(time.Minute), ignoreError(err, ErrDamaged)
	}
	later := func(i int) (is bool) {
		for ; i < len(parts) && failed == nil; i++ { // skip parts that are damaged or have no other commands
			found := false
			_, err := a.findEntry(ctx, parts[i], func(e int64) bool { found, is = e <= horizon, e > ns; return found })
			failed = ignoreError(err, ErrDamaged)
			if found {
				return is
			}
		}
		return true
	}
	i := sort.Search(len(parts), later)
	m := restorePoint{ns, endOfBranch.past}
	if i < len(parts) {
		m.past = parts[i].first
	}
	if i > 0 && failed == nil {
		var past uint64
		if past, failed = a.findEntry(ctx, parts[i-1], func(e int64) bool { return e > ns }); past > 0 {
			m.past = past
		}
	}
	return m, failed
}

// findEntry returns the index of the first entry in p whose time satisfies the predicate, or 0 if there is
// none.
func (a *Archive) findEntry(ctx context.Context, p partFile, is func(ns int64) bool) (index uint64, err error) {
	err = a.get(ctx, p.name, func(r io.Reader) error {
		_, _, err := readLog(r, func(e state.Entry) error {
			c, _, err := command.Decode(e.Data)
			if err == nil && is(c.ProposedAtNs) {
				index, err = e.Index, errFound
			}
			return err
		})
		return err
	})
	if errors.Is(err, errFound) {
		err = nil
	}
	return index, err
}

var errFound = errors.New("found")
