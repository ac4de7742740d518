package tier

import (
	"context"
	"time"

	"gatehouse/appliance/base/walk"
	"gatehouse/store/blob"
)

// passWithin is the deadline of a pass over the pictures. The next scrub is due after as long.
const passWithin = 7 * 24 * time.Hour

// Jobs is the walk.Source of the leader's unfinished passes. They have no Run, because Step advances them in turn: they share the
// claim of the target and one report.
func (s *Service) Jobs() ([]walk.Job, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.passes, nil
}

func (s *Service) showPasses(passes []walk.Job) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.passes = passes
}

// showPass adds a scan to the round's jobs while it is under way. total is 0 if it has to be estimated.
func (r *round) showPass(kind string, c *scan, total int64) {
	if c.after == "" {
		return
	}
	j := walk.Job{Key: walk.Key{Kind: kind}, Priority: walk.Low, Within: passWithin, Done: c.done, Total: blob.EstimateTotal(c.done, c.after)}
	if total > 0 {
		j.Done, j.Total = uint64(blob.Position(c.after)*float64(total)), uint64(total)
	}
	r.passes = append(r.passes, j)
}

// inTurn calls do when the node has a core for background work. do must not wait for a target.
func (s *Service) inTurn(ctx context.Context, do func() error) error {
	return s.Walks.Worker("", walk.Low).Step(ctx, do)
}
