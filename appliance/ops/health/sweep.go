package health

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	"gatehouse/appliance/base/walk"
	"gatehouse/store/blob"
	"gatehouse/store/state"
)

const (
	// sweepEvery is the time from the end of a sweep to the next. Erased blobs do not wait for it.
	sweepEvery = time.Hour
	// sweepWithin is a sweep's deadline. It reads no picture, only the folders.
	sweepWithin = 24 * time.Hour
	// sweepStep is the number of blobs of one turn, which then takes some milliseconds.
	sweepStep = 500
	// An unreferenced blob is deleted after this much Raft time. The slowest upload of the largest recording takes 51 minutes.
	orphanGrace = time.Hour
)

var errStepEnded = errors.New("the step has seen its share of the blobs")

// Sweeper removes the blobs that no row of the state refers to, or that have moved to the storage tier. What it knows is only in
// memory, so a restart delays a removal by two sweeps at most.
type Sweeper struct {
	state *state.State
	blobs *blob.Store
	stop  func(error)
	due   atomic.Pointer[time.Time]

	// Only the running job uses these.
	orphans map[string]int64 // when each orphan of the last sweep was first seen, in Raft time
	found   map[string]int64 // the same for this sweep
	after   string
	done    uint64
}

// NewSweeper returns a Sweeper whose first sweep is due in an hour. It calls stop with a blob.ErrSync, and the process must then exit.
func NewSweeper(s *state.State, blobs *blob.Store, stop func(error)) *Sweeper {
	sweeper := &Sweeper{state: s, blobs: blobs, stop: stop, found: map[string]int64{}}
	sweeper.due.Store(new(time.Now().Add(sweepEvery)))
	return sweeper
}

// Jobs is the walk.Source of the sweeps.
func (s *Sweeper) Jobs() ([]walk.Job, error) {
	if time.Now().Before(*s.due.Load()) {
		return nil, nil
	}
	return []walk.Job{{Key: walk.Key{Kind: "picture_sweep"}, Priority: walk.Low, Within: sweepWithin, Run: s.sweep}}, nil
}

// sweep walks all blobs, or continues to after a failure.
func (s *Sweeper) sweep(ctx context.Context, w *walk.Worker) error {
	err := errStepEnded
	for errors.Is(err, errStepEnded) {
		err = w.Step(ctx, func() error { return s.step(ctx) })
		w.Report(s.done, blob.EstimateTotal(s.done, s.after))
	}
	if errors.Is(err, blob.ErrSync) {
		s.stop(err)
	}
	if err != nil {
		return err
	}

	s.orphans, s.found = s.found, map[string]int64{}
	s.after, s.done = "", 0
	s.due.Store(new(time.Now().Add(sweepEvery)))
	return nil
}

func (s *Sweeper) step(ctx context.Context) error {
	return s.blobs.WalkAfter(ctx, s.after, func(name string, _ int64) error {
		s.after = name // before a failure, so that one bad file does not hold up the others
		s.done++
		if err := s.removeIfOrphaned(name); err != nil || s.done%sweepStep != 0 {
			return err
		}
		return errStepEnded
	})
}

// removeIfOrphaned removes a blob that an earlier sweep found orphaned at least orphanGrace ago. While a tenant is being imported
// it removes none, because the import names its blobs only after it has received them all.
func (s *Sweeper) removeIfOrphaned(name string) error {
	var named bool
	var now int64
	err := s.state.View(func(v *state.View) error { named, now = v.IsLocalBlob(name) || v.HasImports(), v.Time(); return nil })
	if err != nil || named {
		return err
	}

	first, known := s.orphans[name]
	if !known {
		first = now
	}
	if now-first < int64(orphanGrace) {
		s.found[name] = first
		return nil
	}
	if err := s.blobs.Remove(name); err != nil && !errors.Is(err, blob.ErrNotFound) { // purgeErased may have deleted it already
		return fmt.Errorf("the orphaned blob %s cannot be removed: %w", name, err)
	}
	return nil
}
