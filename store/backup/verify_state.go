package backup

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"gatehouse/store/state"
)

// VerifyNewestState checks every row of a branch's newest copy of the state, in a temporary folder below scratch. A
// restore that succeeds does not prove that, because it falls back on an older copy. Error: ErrDamaged.
func (a *Archive) VerifyNewestState(ctx context.Context, branch uint64, scratch string) (err error) {
	copies, _, err := a.ListStateCopies(ctx, branch)
	if err != nil || len(copies) == 0 {
		return err
	}
	dir, err := os.MkdirTemp(scratch, "gatehouse-")
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()
	newest := slices.Max(copies)
	s, err := a.fetchState(ctx, branch, newest, filepath.Join(dir, "state.db"))
	if errors.Is(err, state.ErrDamaged) {
		return fmt.Errorf("%w: %s: %v", ErrDamaged, stateName(branch, newest), err)
	}
	if err != nil {
		return err
	}
	return s.Close()
}
