package tier

import (
	"context"
	"errors"
	"time"
)

// maxCalls limits the concurrent calls to one target, and thus the threads that a hung mount can hold.
const maxCalls = 32

var errNoAnswer = errors.New("it does not answer")

// guard abandons calls to a target that hangs, because a context cannot interrupt a call on a hung NFS mount.
type guard struct {
	timeout time.Duration
	slots   chan struct{}
}

func newGuard(timeout time.Duration) *guard { return &guard{timeout, make(chan struct{}, maxCalls)} }

// guarded returns the result of do, or errNoAnswer if do takes too long for size bytes.
func guarded[T any](ctx context.Context, g *guard, size int64, do func(context.Context) (T, error)) (none T, _ error) {
	ctx, cancel := context.WithTimeoutCause(ctx, g.timeout+time.Duration(size>>20)*time.Second, errNoAnswer)
	defer cancel()
	select {
	case g.slots <- struct{}{}:
	case <-ctx.Done():
		return none, context.Cause(ctx)
	}
	type result struct {
		value T
		err   error
	}
	done := make(chan result, 1)
	go func() {
		defer func() { <-g.slots }()
		value, err := do(ctx)
		done <- result{value, err}
	}()
	select {
	case r := <-done:
		if r.err == nil || ctx.Err() == nil {
			return r.value, r.err
		}
	case <-ctx.Done():
	}
	return none, context.Cause(ctx)
}
