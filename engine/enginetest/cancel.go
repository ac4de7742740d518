package enginetest

import (
	"context"
	"errors"
	"math"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"golang.org/x/sys/unix"

	"gatehouse/store/testtier"
)

// Stops fails the test if work continues after cancellation for more than half of its remaining time. Both
// times are this process's CPU time, so that CPU speed and other load do not matter. No other test may run in
// the process meanwhile.
func Stops(t *testing.T, work func(context.Context) error) {
	t.Helper()
	whole := time.Duration(math.MaxInt64)
	for range 2 { // the first run may do one-time initialisation
		began := cpuTime(t)
		require.NoError(t, work(context.Background()))
		whole = min(whole, cpuTime(t)-began)
	}
	if testtier.RaceDetector { // it slows Go's steps tenfold and the models' not at all, so the times say nothing
		afterCancel(t, whole/4, work)
		afterCancel(t, whole/2, work)
		return
	}
	for _, share := range []time.Duration{0, whole / 8, whole / 4, whole / 2} {
		more := afterCancel(t, share, work)
		for range 4 { // a cancellation may be noticed late
			if more < (whole-share)/2 {
				break
			}
			more = min(more, afterCancel(t, share, work))
		}
		if more >= (whole-share)/2 {
			t.Errorf("cancelled after %v of %v it took %v more", share, whole, more)
		}
	}
}

// afterCancel cancels work once it has used the given CPU time, and returns the CPU time used after that, or
// 0 if it finished first.
func afterCancel(t *testing.T, share time.Duration, work func(context.Context) error) time.Duration {
	t.Helper()
	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	over, at := make(chan struct{}), make(chan time.Duration, 1)
	began := cpuTime(t)
	go func() {
		defer close(at)
		for cpuTime(t)-began < share {
			select {
			case <-over:
				return
			case <-time.After(time.Millisecond):
			}
		}
		at <- cpuTime(t)
		cancel()
	}()
	err := work(ctx)
	end := cpuTime(t)
	close(over)
	if err != nil && !errors.Is(err, context.Canceled) {
		t.Errorf("cancelled, it says %v", err)
	}
	from, cancelled := <-at
	if !cancelled {
		return 0
	}
	return max(0, end-from)
}

func cpuTime(t testing.TB) time.Duration {
	var now unix.Timespec
	assert.NoError(t, unix.ClockGettime(unix.CLOCK_PROCESS_CPUTIME_ID, &now))
	return time.Duration(now.Nano())
}
