package imports

import (
	"context"
	"time"

	"gatehouse/appliance/base/task"
)

const (
	// restFactor is the rest after an enrolment, relative to its duration, while the tenant has verifications. Each enrolment makes the
	// decisions that other nodes are committing start again, so those need a gap that is longer than a commit.
	restFactor = 3
	// maxRest keeps one slow commit from stopping the import.
	maxRest = 2 * time.Second
)

// pacer keeps the enrolments of imports out of the way of decisions.
type pacer struct {
	turn    chan struct{} // held from a row's search to its commit, so that the later of two duplicates finds the earlier
	restEnd time.Time     // guarded by turn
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
	defer func() { p.restEnd = time.Now().Add(min(restFactor*time.Since(began), maxRest)) }()
	return enrol()
}
