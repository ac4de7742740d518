package walk

import (
	"cmp"
	"context"
	"errors"
	"log/slog"
	"maps"
	"slices"
	"sync"
	"time"

	"gatehouse/appliance/base/task"
	"gatehouse/engine/cgroup"
	"gatehouse/store/keys"
	"gatehouse/store/state"
)

const (
	// pollEvery is how often the sources are asked.
	pollEvery = time.Second
	// maxRetryPause bounds the pause after a failure, which is as long as the job has been failing. Damaged data needs a person, so
	// frequent attempts would only fill the log.
	maxRetryPause = 10 * time.Minute
	// speedWindow is the least time over which the speed of a job that has run for so long is measured.
	speedWindow = 2 * time.Minute
)

// Config configures a Scheduler.
type Config struct {
	// BusyCores returns how many cores live customers are using. If it is nil, they use none.
	BusyCores func() int
	Now       func() time.Time
	Log       *slog.Logger
}

// Scheduler runs the background jobs of a node. It is safe for concurrent use.
type Scheduler struct {
	Config
	turns *turns
	wake  chan struct{}

	mu      sync.Mutex
	sources []Source
	known   map[Key]*tracked
	waited  map[*tracked]bool // those of Do
}

// tracked is what a node remembers about a job.
type tracked struct {
	job    Job
	source int
	worker *Worker
	cancel context.CancelFunc // nil unless it runs

	failure                error
	failingSince, failedAt time.Time
	// earlier and later are the samples of its progress from which the speed is measured.
	earlier, later sample
	furthest       uint64 // a job that gets further is not failing
}

type sample struct {
	at   time.Time
	done uint64
}

// New returns a Scheduler without sources.
func New(c Config) *Scheduler {
	freeCores := cgroup.Cores
	if c.BusyCores != nil {
		freeCores = func() int { return cgroup.Cores() - c.BusyCores() }
	}
	return &Scheduler{
		Config: c,
		turns:  &turns{freeCores: freeCores, used: map[account]time.Duration{}},
		wake:   make(chan struct{}, 1),
		known:  map[Key]*tracked{},
		waited: map[*tracked]bool{},
	}
}

// Add adds sources of jobs.
func (s *Scheduler) Add(sources ...Source) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.sources = append(s.sources, sources...)
}

// Wake asks the sources at once, because one has a new job.
func (s *Scheduler) Wake() { task.Signal(s.wake) }

// Worker returns a worker for this node's share of a job that another node runs.
func (s *Scheduler) Worker(tenant string, p Priority) *Worker {
	return &Worker{turns: s.turns, account: account{tenant, p}, cores: cgroup.Cores()}
}

// Do runs a job that has no source, because its caller waits for it. It is shown like the others, but is not repeated.
func (s *Scheduler) Do(ctx context.Context, j Job) error {
	j.Since = cmp.Or(j.Since, s.Now())
	t := &tracked{job: j, worker: s.Worker(j.Tenant, j.Priority)}
	s.mu.Lock()
	s.waited[t] = true
	s.mu.Unlock()

	defer func() {
		s.mu.Lock()
		defer s.mu.Unlock()
		delete(s.waited, t)
	}()
	return j.Run(ctx, t.worker)
}

// Finish runs the jobs of a source one by one until it has none left for this node, or until some have failed.
func (s *Scheduler) Finish(ctx context.Context, source Source) error {
	for {
		jobs, err := source()
		jobs = slices.DeleteFunc(jobs, func(j Job) bool { return j.Run == nil })
		for _, j := range jobs {
			err = errors.Join(err, s.Do(ctx, j))
		}
		if err != nil || len(jobs) == 0 {
			return err
		}
	}
}

// Run starts and stops the jobs of the sources until ctx is done.
func (s *Scheduler) Run(ctx context.Context) {
	var running sync.WaitGroup
	defer running.Wait()
	for range task.Every(ctx, pollEvery, s.wake) {
		s.poll(ctx, &running)
	}
}

func (s *Scheduler) poll(ctx context.Context, running *sync.WaitGroup) {
	s.mu.Lock()
	sources := s.sources
	s.mu.Unlock()

	for i, source := range sources {
		if jobs, err := source(); err == nil { // the state reports its own errors
			s.update(i, jobs)
		}
	}

	s.mu.Lock()
	defer s.mu.Unlock()
	now := s.Now()
	for _, t := range s.all() {
		t.measure(now)
	}
	for _, t := range s.known {
		isResting := now.Sub(t.failedAt) < min(t.failedAt.Sub(t.failingSince), maxRetryPause)
		if t.job.Run != nil && t.cancel == nil && !isResting && ctx.Err() == nil {
			jobCtx, cancel := context.WithCancel(ctx)
			t.cancel, t.worker = cancel, s.Worker(t.job.Tenant, t.job.Priority)
			job, worker := t.job, t.worker
			running.Go(func() { s.noteEnd(jobCtx, t, job.Run(jobCtx, worker)) })
		}
	}
}

// update takes in a source's jobs, and stops those that it no longer offers to this node.
func (s *Scheduler) update(source int, jobs []Job) {
	s.mu.Lock()
	defer s.mu.Unlock()
	offered := map[Key]bool{}
	for _, j := range jobs {
		t := s.known[j.Key]
		if t == nil {
			t = &tracked{source: source}
			s.known[j.Key] = t
		}
		j.Since = cmp.Or(j.Since, t.job.Since, s.Now())
		t.job, offered[j.Key] = j, true
	}

	for key, t := range s.known {
		if t.source != source || (offered[key] && t.job.Run != nil) {
			continue
		}
		t.job.Run, t.worker = nil, nil
		t.forgetFailure()
		if t.cancel != nil {
			t.cancel() // it stays known until it has returned, so that no second run starts beside it
		} else if !offered[key] {
			delete(s.known, key)
		}
	}
}

// noteEnd takes in that a job's run has returned.
func (s *Scheduler) noteEnd(ctx context.Context, t *tracked, err error) {
	isInterrupted := ctx.Err() != nil || errors.Is(err, keys.ErrSealed) || errors.Is(err, state.ErrClosed)
	s.mu.Lock()
	defer s.mu.Unlock()
	t.cancel()
	t.cancel = nil
	if err == nil || isInterrupted {
		t.forgetFailure()
		return
	}

	if t.failure == nil || t.failure.Error() != err.Error() {
		s.Log.Warn("a background job has failed, and will be tried again", "job", t.job.Key.String(), "error", err)
	}
	t.failure, t.failedAt = err, s.Now()
	t.failingSince = cmp.Or(t.failingSince, t.failedAt)
}

func (t *tracked) forgetFailure() {
	t.failure = nil
	t.failingSince, t.failedAt = time.Time{}, time.Time{}
}

func (s *Scheduler) all() []*tracked {
	return slices.AppendSeq(slices.Collect(maps.Values(s.known)), maps.Keys(s.waited))
}

func (t *tracked) progress() (done, total uint64) {
	if t.worker != nil {
		if p := t.worker.reported.Load(); p != nil {
			return p[0], p[1]
		}
	}
	return t.job.Done, t.job.Total
}

func (t *tracked) measure(now time.Time) {
	done, _ := t.progress()
	if done > t.furthest {
		t.furthest = done
		t.forgetFailure()
	}

	switch current := (sample{now, done}); {
	case t.earlier.at.IsZero() || done < t.later.done:
		t.earlier, t.later = current, current
	case now.Sub(t.later.at) >= speedWindow:
		t.earlier, t.later = t.later, current
	}
}

// Jobs returns the unfinished jobs, the most urgent and then the oldest first. It only reads memory.
func (s *Scheduler) Jobs() (all []Status) {
	s.mu.Lock()
	defer s.mu.Unlock()
	now := s.Now()
	for _, t := range s.all() {
		j := t.job
		status := Status{Key: j.Key, Priority: j.Priority, Since: j.Since, Failure: t.failure, FailingSince: t.failingSince}
		if j.Within > 0 {
			status.Deadline = j.Since.Add(j.Within)
		}

		status.Done, status.Total = t.progress()
		if !t.earlier.at.IsZero() && t.earlier.done < status.Done && status.Done < status.Total {
			share := float64(status.Total-status.Done) / float64(status.Done-t.earlier.done)
			status.Remaining = time.Duration(share * float64(now.Sub(t.earlier.at)))
		}
		all = append(all, status)
	}

	slices.SortFunc(all, func(a, b Status) int {
		return cmp.Or(cmp.Compare(b.Priority, a.Priority), a.Since.Compare(b.Since), cmp.Compare(a.Key.String(), b.Key.String()))
	})
	return all
}
