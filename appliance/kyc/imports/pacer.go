package imports

import (
	"context"
	"sync"
	"time"

	"gatehouse/appliance/base/task"
	"gatehouse/appliance/kyc/verification/jobs"
)

const (
	// maxYield is how long an import waits for a busy node before it measures one row anyway.
	maxYield = 2 * time.Second
	// yieldPoll is how often it looks at the node meanwhile.
	yieldPoll = 10 * time.Millisecond
	// restFactor is the rest after an enrolment, relative to its duration, while the tenant has verifications. Each enrolment makes the
	// decisions that other nodes are committing start again, so those need a gap that is longer than a commit.
	restFactor = 3
)

// pacer keeps imports out of the way of verifications.
type pacer struct {
	jobs func() jobs.Stats

	mu      sync.Mutex
	running int       // rows that are being measured
	ended   time.Time // when the last one was

	turn    chan struct{} // held from a row's search to its commit, so that the later of two duplicates finds the earlier
	restEnd time.Time     // guarded by turn
}

// beginMeasuring waits until verifications leave one of the engine's workers free. Each of them can use two.
func (p *pacer) beginMeasuring(ctx context.Context, workers int) (end func(), err error) {
	for !p.admit(workers) {
		if err := task.Sleep(ctx, yieldPoll); err != nil {
			return nil, err
		}
	}
	return func() {
		p.mu.Lock()
		defer p.mu.Unlock()
		p.running, p.ended = p.running-1, time.Now()
	}, nil
}

func (p *pacer) admit(workers int) bool {
	live := p.jobs()
	p.mu.Lock()
	defer p.mu.Unlock()
	if 2*(live.Running+live.Waiting)+p.running >= workers && (p.running > 0 || time.Since(p.ended) < maxYield) {
		return false
	}
	p.running++
	return true
}

// inTurn runs enrol alone. isBusy reports whether the tenant has verifications on any node.
func (p *pacer) inTurn(ctx context.Context, isBusy func() bool, enrol func() error) error {
	select {
	case p.turn <- struct{}{}:
		defer func() { <-p.turn }()
	case <-ctx.Done():
		return ctx.Err()
	}
	if isBusy() {
		if err := task.Sleep(ctx, time.Until(p.restEnd)); err != nil {
			return err
		}
	}
	began := time.Now()
	defer func() { p.restEnd = time.Now().Add(min(restFactor*time.Since(began), maxYield)) }()
	return enrol()
}
