package replica

import (
	"context"
)

// flight is the repair of one blob, shared by all callers that wait for it (singleflight). It is cancelled
// when the last of them leaves.
type flight struct {
	cancel context.CancelFunc
	done   chan struct{}
	err    error // valid once done is closed

	worker Worker
	// patience ends once a reader is waiting, so that the flight no longer waits for its worker.
	patience context.Context
	hurry    context.CancelFunc

	// Guarded by Replica.mu.
	waiting int
	ending  bool
}

// healOnce repairs a blob from the given nodes, or waits for a repair in progress.
func (r *Replica) healOnce(ctx context.Context, name string, from []string, w Worker) error {
	for {
		f, joined := r.joinFlight(ctx, name, from, w)
		select {
		case <-f.done:
			if joined {
				return f.err
			}
		case <-ctx.Done():
			if joined {
				r.leaveFlight(f)
			}
			return ctx.Err()
		}
	}
}

// joinFlight finds or starts a flight. A cancelled flight cannot be joined, and no new flight starts until it
// has ended, because two flights could quarantine each other's blob.
func (r *Replica) joinFlight(ctx context.Context, name string, from []string, w Worker) (f *flight, joined bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	f = r.flights[name]
	if f == nil {
		ctx, cancel := context.WithCancel(context.WithoutCancel(ctx))
		f = &flight{cancel: cancel, done: make(chan struct{}), worker: w}
		f.patience, f.hurry = context.WithCancel(ctx)
		r.flights[name] = f
		go func() {
			f.err = r.repair(ctx, f, name, from)
			cancel()
			r.mu.Lock()
			delete(r.flights, name)
			r.mu.Unlock()
			close(f.done)
		}()
	}
	if f.ending {
		return f, false
	}
	f.waiting++
	if w == (unpaced{}) {
		f.hurry()
	}
	return f, true
}

func (r *Replica) leaveFlight(f *flight) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if f.waiting--; f.waiting == 0 {
		f.ending = true
		f.cancel()
	}
}

// step calls do when the flight's worker allows it, or as soon as a reader is waiting.
func (f *flight) step(do func() error) error {
	isDone := false
	err := f.worker.Step(f.patience, func() error {
		isDone = true
		return do()
	})
	if isDone {
		return err
	}
	return do()
}
