package walk

import (
	"context"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"
)

// Worker is how a running job gets its time. Only what computes belongs in a turn: waiting for the cluster or the network there
// would keep a core from the other jobs. It is safe for concurrent use.
type Worker struct {
	turns   *turns
	account account
	cores   int

	reported atomic.Pointer[[2]uint64]
}

// Step waits for a turn, and calls do in it. That should take well under a second.
func (w *Worker) Step(ctx context.Context, do func() error) error {
	if err := w.turns.await(ctx, w.account, time.Time{}); err != nil {
		return err
	}
	defer w.turns.end(w.account, time.Now())
	return do()
}

// Each calls do for the numbers from 0 to n-1, on as many cores as the job gets. It stops at the first error.
func (w *Worker) Each(ctx context.Context, n int, do func(i int) error) error {
	var next atomic.Int64
	group, stop := errgroup.WithContext(ctx)
	allBegun, cancel := context.WithCancel(stop)
	defer cancel()

	for range min(n, w.cores) {
		group.Go(func() error {
			var since time.Time
			for w.turns.await(allBegun, w.account, since) == nil {
				for since = time.Now(); time.Since(since) < turnLength; {
					i := int(next.Add(1)) - 1
					if i >= n {
						cancel()
						w.turns.end(w.account, since)
						return nil
					}
					if err := do(i); err != nil {
						w.turns.end(w.account, since)
						return err
					}
				}
			}
			return ctx.Err()
		})
	}
	return group.Wait()
}

// Report sets the progress of a job whose source does not know it.
func (w *Worker) Report(done, total uint64) { w.reported.Store(&[2]uint64{done, total}) }
