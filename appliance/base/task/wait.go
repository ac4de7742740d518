package task

import (
	"context"
	"time"
)

// Sleep waits for d, or until ctx is done. It returns the context's error.
func Sleep(ctx context.Context, d time.Duration) error {
	select {
	case <-ctx.Done():
	case <-time.After(d):
	}
	return ctx.Err()
}

// Every runs the body of a range loop at once, and then at each interval and each signal on wake, until ctx is done.
// wake may be nil.
func Every(ctx context.Context, interval time.Duration, wake <-chan struct{}) func(yield func() bool) {
	return func(yield func() bool) {
		tick := time.NewTicker(interval)
		defer tick.Stop()
		for yield() {
			select {
			case <-ctx.Done():
				return
			case <-wake:
			case <-tick.C:
			}
		}
	}
}

// Signal wakes the loop that waits on c, without blocking. With a capacity of one, c remembers a signal that arrives
// while the loop is busy.
func Signal(c chan<- struct{}) {
	select {
	case c <- struct{}{}:
	default:
	}
}
