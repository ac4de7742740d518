package archiver

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"gatehouse/appliance/base/task"
	"gatehouse/store/backup"
	"gatehouse/store/command"
	"gatehouse/store/keys"
	"gatehouse/store/state"
)

// fenceTimeout is how long one look at a target may take. It is also the most that an unreachable backup
// delays a node's start.
const fenceTimeout = 3 * time.Second

// FencedError says that a standby has replaced this cluster.
type FencedError struct {
	Fence  *backup.Fence
	Signed []byte
	// Replicated is set if the fence came from the state, so that the other nodes have it too.
	Replicated bool
}

func (e *FencedError) Error() string {
	return fmt.Sprintf("a standby was promoted at %s and has replaced this cluster, so this node has stopped for good: "+
		"'gatehouse standby lost' lists the work that the new site lacks", e.Fence.At.UTC().Format(time.RFC3339))
}

// FenceWatch looks for the fence of a promoted standby, in the state and in both targets of each enabled
// backup. It needs no leader, and is safe for concurrent use.
type FenceWatch struct {
	Cluster, Node string
	State         *state.State
	Keys          *keys.Store
	Every         time.Duration // as in Config

	mu      sync.Mutex
	targets map[backup.Location]backup.Target
	invalid string
}

// Run returns a *FencedError as soon as it finds a fence, and nil when ctx ends.
func (w *FenceWatch) Run(ctx context.Context) error {
	for {
		if err := w.Check(ctx); err != nil {
			return err
		}
		if task.Sleep(ctx, cmp.Or(w.Every, pieceEvery)/5) != nil {
			return nil
		}
	}
}

// Check looks once, and returns a *FencedError or nil. Nothing else may stop a node: an unreachable backup
// and an unreadable state have their own reports, and a forged fence is reported by Problem.
func (w *FenceWatch) Check(ctx context.Context) error {
	var both state.Backups
	var row *command.Fence
	err := w.State.View(func(v *state.View) (err error) {
		if both, err = v.Backups(); err == nil {
			row, err = v.Fence()
		}
		return err
	})
	if err != nil || row == nil && !both.Enabled() {
		w.setProblem("")
		return nil
	}
	epoch, err := w.State.LastRestoredEpoch()
	if err != nil {
		return nil
	}
	if f, err := backup.ParseFence(row.GetNote()); err == nil && f.Epoch > epoch {
		return &FencedError{Fence: f, Signed: row.Note, Replicated: true}
	}
	return w.checkTargets(ctx, w.openTargets(both), epoch)
}

// checkTargets asks all targets at once, so that one that hangs does not hide the fence in another.
func (w *FenceWatch) checkTargets(ctx context.Context, targets map[backup.Location]backup.Target, epoch uint64) error {
	ctx, cancel := context.WithTimeout(ctx, fenceTimeout)
	defer cancel()
	found := make(chan error, len(targets))
	for l, t := range targets {
		go func() {
			f, signed, err := backup.FindFence(ctx, t, w.Cluster, epoch, w.Keys)
			if f != nil {
				err = &FencedError{Fence: f, Signed: signed}
			} else if err != nil {
				err = fmt.Errorf("%s: %w", l.Address, err)
			}
			found <- err
		}()
	}
	problem := ""
	for range targets {
		err := <-found
		if fenced := (*FencedError)(nil); errors.As(err, &fenced) {
			return fenced
		}
		if errors.Is(err, backup.ErrFence) {
			problem = max(problem, err.Error())
		}
	}
	w.setProblem(problem)
	return nil
}

// openTargets returns the targets of the enabled backups. It reuses those of the last call, which count their
// hanging calls.
func (w *FenceWatch) openTargets(both state.Backups) map[backup.Location]backup.Target {
	w.mu.Lock()
	defer w.mu.Unlock()
	now := map[backup.Location]backup.Target{}
	for _, row := range both {
		if row.GetEnabledNs() == 0 {
			continue
		}
		t, err := readTargets(w.Keys, row)
		if err != nil { // the node is sealed, and serves nobody
			continue
		}
		for _, l := range []backup.Location{t.Data, t.Keys} {
			if now[l] = w.targets[l]; now[l] == nil {
				now[l] = l.OpenBounded(w.Node, fenceTimeout)
			}
		}
	}
	w.targets = now
	return now
}

func (w *FenceWatch) setProblem(text string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.invalid = text
}

// Problem describes a fence that this node ignores because it is not authentic, or returns "".
func (w *FenceWatch) Problem() string {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.invalid
}
