package task_test

import (
	"context"
	"errors"
	"log/slog"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"gatehouse/appliance/base/task"
)

func TestJob(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var leading atomic.Bool
		var steps, rests atomic.Int32
		var log strings.Builder
		wake, ended := make(chan struct{}, 1), make(chan struct{})
		ctx, stop := context.WithCancel(t.Context())
		job := task.Job{When: leading.Load, Every: time.Minute, Wake: wake, Trouble: "it waits", Log: slog.New(slog.NewTextHandler(&log, nil)),
			Rest: func(context.Context) { rests.Add(1) },
			Step: func(context.Context) (bool, error) { return steps.Add(1) < 3, errors.New("no disk") }}
		go func() { job.Run(ctx); close(ended) }()
		want := func(when string, wantSteps, wantRests int32) {
			t.Helper()
			if synctest.Wait(); steps.Load() != wantSteps || rests.Load() != wantRests {
				t.Errorf("%s: %d steps and %d rests", when, steps.Load(), rests.Load())
			}
		}
		want("on a follower", 0, 1)
		leading.Store(true)
		task.Signal(wake)
		want("woken, with more to do", 3, 1)
		time.Sleep(time.Minute) // on the test's own clock
		want("after the interval", 4, 1)
		stop()
		if <-ended; strings.Count(log.String(), "it waits") != 1 {
			t.Errorf("the same error is not logged once:\n%s", &log)
		}
	})
}
