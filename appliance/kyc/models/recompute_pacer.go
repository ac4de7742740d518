package models

import (
	"context"
	"time"

	"gatehouse/appliance/base/task"
	"gatehouse/appliance/kyc/verification/jobs"
)

const (
	// busyShare is the part of a node's workers that the recomputation may use while there are verifications. They may
	// slow by a tenth; the rest is a margin for shared caches and the commits (BenchmarkSlowdown).
	busyShare = 0.04
	// quietTime is how long after the last verification a node counts as idle.
	quietTime = 2 * time.Second
	// maxRest bounds a rest. On a saturated node a face takes long because it waits for a worker, which costs nothing.
	maxRest = 10 * time.Second
	// restPoll is how often a rest checks whether the node has become idle.
	restPoll = 50 * time.Millisecond
)

// pacer keeps the recomputation out of the way of verifications. The engine's background claim alone would not: it
// orders the waiting inferences, but a face that has a core keeps it, and every 16th turn goes by arrival.
type pacer struct {
	jobs func() jobs.Stats

	finished uint64    // verifications at the last look
	busyAt   time.Time // when one was last seen
	began    time.Time // of the current faces
	restEnd  time.Time
}

// wait returns when the next faces may start, and how many: half the workers on an idle node, otherwise one.
func (p *pacer) wait(ctx context.Context, workers int) (atOnce int, err error) {
	for atOnce = 1; ; {
		if p.isIdle() {
			atOnce = max(1, workers/2)
			break
		}
		if !time.Now().Before(p.restEnd) {
			break
		}
		if err := task.Sleep(ctx, min(restPoll, time.Until(p.restEnd))); err != nil {
			return 0, err
		}
	}
	p.began = time.Now()
	return atOnce, ctx.Err()
}

// worked records that the faces are done, and sets the rest that a busy node is owed for them.
func (p *pacer) worked(workers int) {
	rest := float64(time.Since(p.began)) * (1/(busyShare*float64(workers)) - 1)
	p.restEnd = time.Now().Add(min(time.Duration(rest), maxRest))
}

func (p *pacer) isIdle() bool {
	s := p.jobs()
	if s.Running+s.Waiting > 0 || s.Done != p.finished {
		p.finished, p.busyAt = s.Done, time.Now()
	}
	return time.Since(p.busyAt) >= quietTime
}
