package walk

import (
	"context"
	"errors"
	"log/slog"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/engine/cgroup"
)

// The tests run on synctest's clock, on which a step takes exactly as long as it sleeps.

const stepTime = 10 * time.Millisecond

// bench is a running scheduler with one source, whose jobs a test changes.
type bench struct {
	*Scheduler
	free atomic.Int64 // cores that customers leave

	mu   sync.Mutex
	jobs []Job
}

func newBench(t *testing.T, freeCores int) *bench {
	b := &bench{}
	b.free.Store(int64(freeCores))
	b.Scheduler = New(Config{
		BusyCores: func() int { return cgroup.Cores() - int(b.free.Load()) },
		Now:       time.Now,
		Log:       slog.New(slog.DiscardHandler),
	})
	b.Add(func() ([]Job, error) {
		b.mu.Lock()
		defer b.mu.Unlock()
		return b.jobs, nil
	})

	var running sync.WaitGroup
	running.Go(func() { b.Run(t.Context()) })
	t.Cleanup(running.Wait)
	return b
}

func (b *bench) offer(jobs ...Job) {
	b.mu.Lock()
	b.jobs = jobs
	b.mu.Unlock()
	b.Wake()
	synctest.Wait()
}

func pass(d time.Duration) {
	<-time.After(d)
	synctest.Wait()
}

// endless returns a job of a million steps, and their counter.
func endless(tenant, name string, p Priority) (Job, *atomic.Int64) {
	const total = 1_000_000
	steps := new(atomic.Int64)
	return Job{Key: Key{Kind: "test", Tenant: tenant, Name: name}, Priority: p, Run: func(ctx context.Context, w *Worker) error {
		return w.Each(ctx, total, func(int) error {
			<-time.After(stepTime)
			w.Report(uint64(steps.Add(1)), total)
			return nil
		})
	}}, steps
}

func TestUrgentJobGoesFirstAndStarvesNobody(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newBench(t, 1)
		slow, slowSteps := endless("a", "peps", Normal)
		b.offer(slow)
		pass(time.Minute)
		before := slowSteps.Load()

		urgent, urgentSteps := endless("a", "sanctions", Urgent)
		b.offer(slow, urgent)
		pass(9 * time.Second)
		assert.InDelta(t, 800, urgentSteps.Load(), 20, "steps of the urgent job")
		assert.InDelta(t, 100, slowSteps.Load()-before, 20, "steps of the other")
	})
}

func TestTenantGainsNothingByManyJobs(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newBench(t, 1)
		single, steps := endless("a", "", Normal)
		jobs := []Job{single}
		for _, name := range []string{"1", "2", "3", "4"} {
			j, _ := endless("b", name, Normal)
			jobs = append(jobs, j)
		}
		b.offer(jobs...)
		pass(10 * time.Second)
		assert.InDelta(t, 500, steps.Load(), 20, "steps of the tenant with one job")
	})
}

func TestJobsYieldToCustomers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newBench(t, 0)
		j, steps := endless("a", "", Urgent)
		b.offer(j)
		pass(10 * time.Second)
		assert.InDelta(t, 100, steps.Load(), 20, "steps while every core is busy")

		before := steps.Load()
		b.free.Store(1)
		pass(10 * time.Second)
		assert.InDelta(t, 1000, steps.Load()-before, 20, "steps once a core is free")
	})
}

func TestEstimateAndDeadline(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newBench(t, 1)
		j, _ := endless("a", "list", Normal)
		j.Within = 2 * time.Minute
		b.offer(j)
		pass(100 * time.Second)
		assert.InDelta(t, 9900, b.Jobs()[0].Remaining.Seconds(), 200, "seconds left")
		assert.Empty(t, DescribeOverdue(b.Jobs(), time.Now()), "before the deadline")

		pass(80 * time.Second)
		assert.Regexp(t, `^test \(list\) of a has been due for 3 min: 1\d{4} of 1000000 done, about 3 h left$`, DescribeOverdue(b.Jobs(), time.Now()))
	})
}

// A node that loses the lead stops the job, still shows it, and starts it again when it leads.
func TestJobFollowsItsSource(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newBench(t, 1)
		j, steps := endless("a", "", Normal)
		b.offer(j)
		pass(time.Second)

		b.offer(Job{Key: j.Key, Done: 7, Total: 9})
		pass(2 * time.Second)
		stopped := steps.Load()
		pass(time.Minute)
		assert.Equal(t, stopped, steps.Load(), "steps while another node runs it")
		require.Len(t, b.Jobs(), 1, "jobs")
		assert.Contains(t, b.Jobs()[0].Progress(), "7 of 9 done", "the progress that the other node has stored")

		b.offer(j)
		pass(time.Second)
		assert.Greater(t, steps.Load(), stopped, "steps after it is offered again")
		b.offer()
		pass(3 * time.Second)
		assert.Empty(t, b.Jobs(), "jobs after the end")
	})
}

func TestFailingJobIsRepeatedEverMoreSlowly(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newBench(t, 1)
		var runs atomic.Int64
		b.offer(Job{Key: Key{Kind: "test"}, Run: func(context.Context, *Worker) error {
			runs.Add(1)
			return errors.New("damaged")
		}})
		pass(time.Hour)
		assert.InDelta(t, 16, runs.Load(), 3, "runs in an hour")
		assert.EqualError(t, b.Jobs()[0].Failure, "damaged")
	})
}

func TestEachStopsAtAnError(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newBench(t, 1)
		w, damaged := b.Worker("a", Normal), errors.New("damaged")
		require.ErrorIs(t, w.Each(t.Context(), 100, func(int) error { return damaged }), damaged)

		var calls atomic.Int64
		require.NoError(t, w.Each(t.Context(), 100, func(int) error { calls.Add(1); return nil }), "the failed job has returned its core")
		assert.EqualValues(t, 100, calls.Load(), "calls")
	})
}
