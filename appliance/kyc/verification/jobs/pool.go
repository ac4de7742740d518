// Package jobs runs submitted verifications with bounded concurrency. Interactive jobs precede batch jobs,
// tenants take turns, and a job that was running during a crash is isolated.
//
// The job itself is a record in the state; this package only schedules it. It must never admit more jobs than
// it can run, nor lose an admitted job.
package jobs

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"time"

	"gatehouse/appliance/base/task"
)

// ErrFull means that the queue is full; see Pool.RetryAfter.
var ErrFull = errors.New("the queue is full")

// ErrLater is returned by Config.Run if a job cannot run now through no fault of its own. The job returns to
// the front of the queue, and whatever caused the error must pause the pool.
var ErrLater = errors.New("job postponed")

// ErrDeferred is returned by Config.Run if this job cannot run now through no fault of its own, but others
// can. The job joins the back of the queue after DeferDelay.
var ErrDeferred = errors.New("job deferred")

// DeferDelay is about as long as a leader election or a key delivery takes (make chaos: median 0.7 s).
const DeferDelay = time.Second

// Job is one attempt at a session.
type Job struct {
	Tenant, Session string
	Attempt         uint32
	Batch           bool
	// Reserved is the percentage of workers on which the tenant has priority.
	Reserved int
	// Suspect means that the process died while working on this session. The job runs alone, so that another
	// crash implicates no other job.
	Suspect bool
	// Flooding is set by the pool if the tenant sends more than the node can do.
	Flooding bool
	// Test jobs are not counted. Simulated jobs run no model, so they are also left out of the timing
	// statistics.
	Test, Simulated bool
}

// Worker executes the jobs of a pool.
type Worker interface {
	Work(context.Context, Job) error
	// Failed is called with the error that Work returned, unless it is ErrLater or ErrDeferred or
	// the context was cancelled.
	Failed(Job, error)
}

// Config configures a Pool.
type Config struct {
	// Dir holds an empty marker file for each running job. Markers found at startup show which jobs were
	// running when the process died. They need not survive a power cut, which is no job's fault.
	Dir     string
	Workers int
	// Limit is the maximum number of waiting jobs, for interactive and batch each. A tenant with less than
	// its fair share is admitted even if the queue is full.
	Limit int
	// ShedLoad keeps a queue short if it never drains; see Pool.ShouldShed.
	ShedLoad bool
	// CPU returns the CPU time that the process has used. If nil, the cost is not measured.
	CPU func() time.Duration
}

// Pool queues and runs jobs. It is safe for concurrent use.
type Pool struct {
	c Config

	mu       sync.Mutex
	wake     *sync.Cond
	waiting  [2]*queue // interactive, batch
	shares   [2]shares // per class, like waiting
	checks   [2]int    // running checks of arriving pictures, per class
	turns    uint64
	held     map[jobKey]bool          // waiting, deferred or running
	running  map[string]int           // attempts per session; an earlier one may still be running
	started  map[jobKey]time.Time     // of the running jobs, also the parked ones
	parked   map[jobKey]time.Duration // time that running jobs have spent in Park
	jobs     int                      // number of running jobs, without the parked ones
	alone    bool                     // a suspect job is running
	paused   bool
	blocked  bool
	stopped  bool
	long     bool          // the queue has exceeded longQueue, and has not drained to half of it since
	service  time.Duration // mean duration of recent jobs
	done     uint64
	cost     cpuMeter
	day      minuteCounts
	watchers map[string]map[chan struct{}]bool
}

// New returns a pool. Run starts it.
func New(c Config) (*Pool, error) {
	if err := os.MkdirAll(c.Dir, 0o700); err != nil {
		return nil, err
	}
	if c.CPU == nil {
		c.CPU = func() time.Duration { return 0 }
	}
	p := &Pool{
		c:        c,
		waiting:  [2]*queue{newQueue(), newQueue()},
		shares:   [2]shares{{}, {}},
		held:     map[jobKey]bool{},
		running:  map[string]int{},
		started:  map[jobKey]time.Time{},
		parked:   map[jobKey]time.Duration{},
		watchers: map[string]map[chan struct{}]bool{},
		service:  initialServiceTime,
	}
	p.wake = sync.NewCond(&p.mu)
	return p, nil
}

// initialServiceTime is the assumed job duration until one is measured. It need only be of the right order: a
// verification takes about 0.8 s of CPU (make bench).
const initialServiceTime = 500 * time.Millisecond

// InterruptedSessions returns the sessions that were running when the process died, and whose markers have
// not been cleared.
func (p *Pool) InterruptedSessions() (map[string]bool, error) {
	files, err := os.ReadDir(p.c.Dir)
	if err != nil {
		return nil, err
	}
	found := map[string]bool{}
	for _, f := range files {
		if strings.HasPrefix(f.Name(), "ses_") {
			found[f.Name()] = true
		}
	}
	return found, nil
}

// ClearMarker removes the marker of an interrupted session, once the crash is recorded or no longer matters.
// Clear all markers before calling Run.
func (p *Pool) ClearMarker(session string) error { return os.Remove(filepath.Join(p.c.Dir, session)) }

func queueIndex(batch bool) int {
	if batch {
		return 1
	}
	return 0
}

// Reserve reserves a queue slot for a tenant before the submission is committed, or returns ErrFull. The
// caller calls release when it has added the job or given up.
func (p *Pool) Reserve(tenant string, batch bool) (release func(), err error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	q := p.waiting[queueIndex(batch)]
	if q.isFull(tenant, p.c.Limit) {
		return nil, fmt.Errorf("%w: %d wait", ErrFull, q.waiting)
	}
	q.reserve(tenant, 1)
	return sync.OnceFunc(func() {
		p.mu.Lock()
		defer p.mu.Unlock()
		q.reserve(tenant, -1)
	}), nil
}

// Full reports whether Reserve would fail.
func (p *Pool) Full(tenant string, batch bool) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.waiting[queueIndex(batch)].isFull(tenant, p.c.Limit)
}

// jobKey uniquely identifies a job.
type jobKey struct {
	session string
	n       uint32
}

// Add queues a job regardless of the limit, because the state already holds it. It ignores duplicates.
func (p *Pool) Add(j Job) {
	p.mu.Lock()
	defer p.mu.Unlock()
	a := jobKey{j.Session, j.Attempt}
	if p.held[a] {
		return
	}
	p.held[a] = true
	p.waiting[queueIndex(j.Batch)].add(j, false)
	p.wake.Broadcast()
}

// RetryAfter estimates from the measured service time when a queue slot will be free.
func (p *Pool) RetryAfter(batch bool) time.Duration {
	p.mu.Lock()
	defer p.mu.Unlock()
	ahead := p.waiting[0].waiting + p.jobs
	if batch {
		ahead += p.waiting[1].waiting
	}
	return max(time.Second, p.service*time.Duration(ahead+1)/time.Duration(p.c.Workers)/2)
}

// Stats holds the statistics of a pool.
type Stats struct {
	Waiting, Batch, Running, Workers int
	Service                          time.Duration // mean time of a job
	Done                             uint64
	// Measured counts the verifications that ran the models, including load tests. CPU is their total CPU
	// time.
	Measured uint64
	CPU      time.Duration
	Peak     int // most verifications done in a minute of the last 24 hours
}

func (p *Pool) Stats() Stats {
	p.mu.Lock()
	defer p.mu.Unlock()
	return Stats{p.waiting[0].waiting, p.waiting[1].waiting, p.jobs, p.c.Workers, p.service, p.done, p.cost.jobs, p.cost.cpu, p.day.peak(time.Now())}
}

// Running reports whether a worker is processing the session.
func (p *Pool) Running(session string) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.running[session] > 0
}

// Watch returns a channel that is signalled, without blocking, whenever the session changes. Call stop to
// unsubscribe.
func (p *Pool) Watch(session string) (changed <-chan struct{}, stop func()) {
	c := make(chan struct{}, 1)
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.watchers[session] == nil {
		p.watchers[session] = map[chan struct{}]bool{}
	}
	p.watchers[session][c] = true
	return c, func() {
		p.mu.Lock()
		defer p.mu.Unlock()
		delete(p.watchers[session], c)
		if len(p.watchers[session]) == 0 {
			delete(p.watchers, session)
		}
	}
}

// NotifyChanged notifies the watchers of a session.
func (p *Pool) NotifyChanged(session string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.notify(session)
}

func (p *Pool) notify(session string) {
	for c := range p.watchers[session] {
		task.Signal(c)
	}
}

// Resize changes Config.Workers and Config.Limit. Jobs beyond the new limits keep running or waiting.
func (p *Pool) Resize(workers, limit int) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.c.Workers, p.c.Limit = workers, limit
	p.wake.Broadcast()
}

// Pause stops workers from taking jobs until Resume is called.
func (p *Pool) Pause()  { p.setPaused(true) }
func (p *Pool) Resume() { p.setPaused(false) }

// SetBlocked stops or lets workers take jobs, independently of Pause. A node blocks them while it lacks its models.
func (p *Pool) SetBlocked(blocked bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.blocked = blocked
	p.wake.Broadcast()
}

func (p *Pool) setPaused(paused bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.paused = paused
	p.wake.Broadcast()
}

// Run runs jobs until ctx is done, then waits for the running jobs to finish or be cancelled.
func (p *Pool) Run(ctx context.Context, w Worker) {
	defer context.AfterFunc(ctx, func() {
		p.mu.Lock()
		defer p.mu.Unlock()
		p.stopped = true
		p.wake.Broadcast()
	})()
	var running sync.WaitGroup
	defer running.Wait()
	for {
		j, ok := p.take()
		if !ok {
			return
		}
		running.Go(func() { p.runJob(ctx, w, j) })
	}
}

// take waits for the next job. A suspect job always runs alone. One job more than Workers may run if its
// tenant has none running, so that a light user does not wait for a busy tenant's jobs.
func (p *Pool) take() (Job, bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for {
		if p.stopped {
			return Job{}, false
		}
		if !p.paused && !p.blocked && !p.alone && p.jobs <= p.c.Workers {
			for i, q := range p.waiting {
				workers := p.c.Workers
				full := p.jobs >= workers
				if full { // reservations do not apply to the extra worker
					workers = 0
				}
				tenant, found := q.next(p.shares[i], workers)
				if !found {
					continue
				}
				if q.byTenant[tenant][0].Suspect && p.jobs > 0 {
					break // the workers drain first
				}
				if full && (i == queueIndex(true) || p.shares[i].get(tenant).running > 0) {
					break
				}
				now := time.Now()
				if q.mustLeaveRoom(tenant, p.shares[i], p.c.Workers, now) {
					break
				}
				isFlooding := q.isFlooding(tenant, now)
				j := q.take(tenant)
				j.Flooding = isFlooding
				p.turns++
				p.shares[i].begin(tenant, p.turns)
				p.running[j.Session]++
				p.started[jobKey{j.Session, j.Attempt}] = now
				p.meterIfIdle()
				p.jobs++
				p.alone = j.Suspect
				p.notify(j.Session)
				return j, true
			}
		}
		p.wake.Wait()
	}
}

func (p *Pool) runJob(ctx context.Context, w Worker, j Job) {
	marker := filepath.Join(p.c.Dir, j.Session)
	// Errors are harmless: without a marker (disk full) the job is never suspected, and a leftover marker
	// only makes it a suspect.
	_ = os.WriteFile(marker, nil, 0o600)
	start := time.Now()
	err := w.Work(ctx, j)
	took := time.Since(start)
	later, aside := errors.Is(err, ErrLater), errors.Is(err, ErrDeferred)
	if err != nil && !later && !aside && ctx.Err() == nil {
		w.Failed(j, err)
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.jobs--
	delete(p.started, jobKey{j.Session, j.Attempt})
	p.shares[queueIndex(j.Batch)].end(j.Tenant)
	if p.running[j.Session]--; p.running[j.Session] == 0 {
		delete(p.running, j.Session)
		_ = os.Remove(marker)
	}
	waited, parked := p.parked[jobKey{j.Session, j.Attempt}]
	delete(p.parked, jobKey{j.Session, j.Attempt})
	if j.Suspect && !parked {
		p.alone = false
	}
	q := p.waiting[queueIndex(j.Batch)]
	switch {
	case later:
		q.add(j, true)
	case aside:
		time.AfterFunc(DeferDelay, func() {
			p.mu.Lock()
			defer p.mu.Unlock()
			q.add(j, false)
			p.wake.Broadcast()
		})
	default:
		delete(p.held, jobKey{j.Session, j.Attempt})
		if !j.Simulated {
			// This is a moving average over about eight jobs.
			p.service += (took - waited - p.service) / 8
			p.cost.add(p.c.CPU())
		}
		if !j.Test {
			p.done++
			p.day.add(time.Now())
		}
	}
	p.notify(j.Session)
	p.wake.Broadcast()
}
