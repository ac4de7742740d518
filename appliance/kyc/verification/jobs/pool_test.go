package jobs_test

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/kyc/verification/jobs"
)

// bench is a pool whose jobs block until they are released.
type bench struct {
	*jobs.Pool
	started chan jobs.Job
	answer  chan error
	failed  chan jobs.Job
	stop    func()
	dir     string
	ends    sync.Map // by session: see end
}

// end returns the channel that ends one particular job when it is closed.
func (b *bench) end(j jobs.Job) chan struct{} {
	c, _ := b.ends.LoadOrStore(j.Session, make(chan struct{}))
	return c.(chan struct{})
}

// worker runs a function for each job, and sends the jobs that fail to a channel.
type worker struct {
	work   func(context.Context, jobs.Job) error
	failed chan<- jobs.Job
}

func (w worker) Work(ctx context.Context, j jobs.Job) error { return w.work(ctx, j) }
func (w worker) Failed(j jobs.Job, _ error)                 { w.failed <- j }

func start(t *testing.T, workers, limit int) *bench {
	t.Helper()
	b := &bench{started: make(chan jobs.Job, 100), answer: make(chan error), failed: make(chan jobs.Job, 100), dir: filepath.Join(t.TempDir(), "jobs")}
	work := func(ctx context.Context, j jobs.Job) error {
		b.started <- j
		select {
		case err := <-b.answer:
			return err
		case <-b.end(j):
			return nil
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	p, err := jobs.New(jobs.Config{Dir: b.dir, Workers: workers, Limit: limit})
	if err != nil {
		t.Fatal(err)
	}
	b.Pool = p
	ctx, cancel := context.WithCancel(context.Background())
	ended := make(chan struct{})
	go func() { p.Run(ctx, worker{work, b.failed}); close(ended) }()
	b.stop = sync.OnceFunc(func() { cancel(); <-ended })
	t.Cleanup(b.stop)
	return b
}

func (b *bench) next(t *testing.T) jobs.Job {
	t.Helper()
	select {
	case j := <-b.started:
		return j
	case <-time.After(5 * time.Minute):
		t.Fatal("no job was started")
		return jobs.Job{}
	}
}

// idle fails if a job starts within a short time. Under synctest, the workers have also come to rest when it returns.
func (b *bench) idle(t *testing.T, why string) {
	t.Helper()
	select {
	case j := <-b.started:
		t.Fatalf("%s was started %s", j.Session, why)
	case <-time.After(50 * time.Millisecond):
	}
}

func job(n int) jobs.Job { return jobs.Job{Session: fmt.Sprintf("ses_%d", n)} }

func TestInteractiveBeforeBatch(t *testing.T) {
	b := start(t, 1, 10)
	b.Pause()
	var want []string
	for n := range 6 {
		j := job(n)
		j.Batch = n < 3
		b.Add(j)
	}
	for _, n := range []int{3, 4, 5, 0, 1, 2} {
		want = append(want, job(n).Session)
	}
	b.idle(t, "while the pool is paused")
	b.Resume()
	var got []string
	for range want {
		got = append(got, b.next(t).Session)
		b.answer <- nil
	}
	if !slices.Equal(got, want) {
		t.Errorf("%v, want %v", got, want)
	}
}

func TestBounded(t *testing.T) {
	b := start(t, 2, 3)
	for n := range 5 {
		b.Add(job(n))
	}
	b.next(t)
	b.next(t)
	b.idle(t, "beside as many as there are workers")
	s := b.Stats()
	assert.Equal(t, 2, s.Running, "Running")
	assert.Equal(t, 3, s.Waiting, "Waiting")
	assert.Equal(t, 2, s.Workers, "Workers")
	if !b.Full("", false) || b.Full("", true) {
		t.Error("three wait, and the queue of three is not full, or batch is")
	}
	_, err := b.Reserve("", false)
	assert.ErrorIs(t, err, jobs.ErrFull)
	var give []func()
	for range 3 {
		release, err := b.Reserve("", true)
		if err != nil {
			t.Fatal(err)
		}
		give = append(give, release)
	}
	if _, err := b.Reserve("", true); !errors.Is(err, jobs.ErrFull) {
		t.Error("more places were given than there are")
	}
	give[0]()
	give[0]() // once
	if _, err := b.Reserve("", true); err != nil {
		t.Error(err)
	}
	if _, err := b.Reserve("", true); !errors.Is(err, jobs.ErrFull) {
		t.Error("a place was given back twice")
	}
	for range 5 {
		b.answer <- nil
	}
}

func TestRetryAfterGrows(t *testing.T) {
	b := start(t, 1, 1000)
	b.Pause()
	last := b.RetryAfter(false)
	assert.GreaterOrEqual(t, last, time.Second, "last")
	for n := range 300 {
		b.Add(job(n))
		if now := b.RetryAfter(false); now < last {
			t.Fatalf("%v, then %v", last, now)
		} else {
			last = now
		}
	}
	if last < 30*time.Second {
		t.Errorf("300 jobs before: %v", last)
	}
}

// A suspect is run when nothing else is, and nothing beside it.
func TestSuspectsAlone(t *testing.T) {
	b := start(t, 3, 10)
	b.Pause()
	suspect := job(1)
	suspect.Suspect = true
	b.Add(job(0))
	b.Add(suspect)
	b.Add(job(2))
	b.Resume()
	if j := b.next(t); j.Session != "ses_0" {
		t.Fatalf("%s was first", j.Session)
	}
	b.idle(t, "beside another")
	b.answer <- nil
	if j := b.next(t); !j.Suspect {
		t.Fatalf("%s came before the suspect", j.Session)
	}
	b.idle(t, "beside a suspect")
	if !b.Running("ses_1") || b.Running("ses_2") {
		t.Error("Running is wrong")
	}
	b.answer <- nil
	if j := b.next(t); j.Session != "ses_2" {
		t.Fatalf("%s was last", j.Session)
	}
	b.answer <- nil
}

// A deferred job keeps its position, and waits while the pool is paused.
func TestLater(t *testing.T) { synctest.Test(t, later) }

func later(t *testing.T) {
	b := start(t, 1, 10)
	b.Add(job(0))
	b.Add(job(1))
	b.next(t)
	b.Pause()
	b.answer <- fmt.Errorf("%w: sealed", jobs.ErrLater)
	b.idle(t, "while the pool is paused")
	s := b.Stats()
	assert.Equal(t, 2, s.Waiting, "Waiting")
	assert.Zero(t, s.Done, "Done")
	b.Resume()
	if j := b.next(t); j.Session != "ses_0" {
		t.Errorf("%s, the first was put back", j.Session)
	}
	// Resume arrives before the job defers itself, so no further Resume will follow.
	b.Pause()
	b.Resume()
	b.answer <- jobs.ErrLater
	assert.Equal(t, "ses_0", b.next(t).Session, "Session")
	b.answer <- nil
	b.next(t)
	b.answer <- nil
	if len(b.failed) != 0 {
		t.Error("what is later has not failed")
	}
}

// A job that is deferred while others can run is set aside, once.
func TestAside(t *testing.T) { synctest.Test(t, aside) }

func aside(t *testing.T) {
	b := start(t, 1, 10)
	b.Add(job(0))
	b.Add(job(1))
	b.next(t)
	put := time.Now()
	b.answer <- fmt.Errorf("%w: a picture", jobs.ErrDeferred)
	if j := b.next(t); j.Session != "ses_1" {
		t.Errorf("%s, the first was put aside", j.Session)
	}
	b.Add(job(0)) // it is held
	b.answer <- nil
	if j := b.next(t); j.Session != "ses_0" || time.Since(put) < jobs.DeferDelay {
		t.Errorf("%s after %v", j.Session, time.Since(put))
	}
	b.answer <- nil
	b.idle(t, "twice")
	assert.Empty(t, b.failed, "failed")
	assert.EqualValues(t, 2, b.Stats().Done, "Stats.Done")
}

// When one of two attempts at a session ends, the other is still tracked: its crash is counted, and a suspect
// job waits for it.
func TestTwoAttempts(t *testing.T) { synctest.Test(t, twoAttempts) }

func twoAttempts(t *testing.T) {
	b := start(t, 2, 10)
	b.Add(job(0))
	b.next(t)
	b.Add(jobs.Job{Session: "ses_0", Attempt: 1})
	b.next(t)
	b.answer <- nil
	b.Add(jobs.Job{Session: "ses_9", Suspect: true})
	b.idle(t, "beside another")
	died, err := b.InterruptedSessions()
	require.NoError(t, err)
	assert.True(t, died["ses_0"], "died[ses_0]: %v", died)
	assert.True(t, b.Running("ses_0"), "Running")
	assert.Equal(t, 1, b.Stats().Running, "Stats.Running")
	b.answer <- nil
	assert.Equal(t, "ses_9", b.next(t).Session, "Session")
	b.answer <- nil
}

func TestFailed(t *testing.T) {
	b := start(t, 1, 10)
	b.Add(job(0))
	b.Add(job(1))
	b.next(t)
	b.answer <- errors.New("broken")
	select {
	case j := <-b.failed:
		assert.Equal(t, "ses_0", j.Session, "Session")
	case <-time.After(5 * time.Minute):
		t.Fatal("nobody was told")
	}
	b.next(t)
	b.stop() // cancels the second: that is no failure
	if len(b.failed) != 0 {
		t.Error("a job that was cancelled has failed")
	}
	if files, err := os.ReadDir(b.dir); err != nil || len(files) != 0 {
		t.Errorf("%v are left, %v", files, err)
	}
}

func TestWatch(t *testing.T) {
	b := start(t, 1, 10)
	changed, stop := b.Watch("ses_0")
	other, stopOther := b.Watch("ses_1")
	defer stopOther()
	b.Add(job(0))
	b.next(t)
	<-changed // taken
	b.answer <- nil
	<-changed // done
	b.NotifyChanged("ses_0")
	b.NotifyChanged("ses_0") // pending notifications are coalesced
	<-changed
	stop()
	b.NotifyChanged("ses_0")
	select {
	case <-changed:
		t.Error("told after the stop")
	case <-other:
		t.Error("told of another session")
	default:
	}
}

// Crash markers are kept until they are settled, as the node may crash again before it reports them.
func TestUnderWayUntilItIsSettled(t *testing.T) {
	b := start(t, 1, 1)
	for _, name := range []string{"ses_1", "other"} {
		if err := os.WriteFile(filepath.Join(b.dir, name), nil, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	for range 2 {
		found, err := b.InterruptedSessions()
		require.NoError(t, err)
		require.Len(t, found, 1, "found")
		assert.True(t, found["ses_1"], "found[ses_1]: %v", found)
	}
	if err := b.ClearMarker("ses_1"); err != nil {
		t.Error(err)
	}
	if found, err := b.InterruptedSessions(); err != nil || len(found) != 0 {
		t.Errorf("after it was settled: %v %v", found, err)
	}
}

// One tenant's backlog neither delays nor excludes other tenants' jobs.
func TestTenantsInTurn(t *testing.T) {
	b := start(t, 2, 8)
	b.Pause()
	of := func(tenant string, n int) jobs.Job {
		return jobs.Job{Tenant: tenant, Session: fmt.Sprintf("ses_%s%d", tenant, n)}
	}
	for n := range 8 {
		b.Add(of("crowd", n))
	}
	if _, err := b.Reserve("crowd", false); !errors.Is(err, jobs.ErrFull) {
		t.Errorf("the busy tenant has filled the queue, yet another job is admitted: %v", err)
	}
	for n := range 4 {
		release, err := b.Reserve("few", false)
		if err != nil {
			t.Fatalf("a share of the places is theirs: %v", err)
		}
		b.Add(of("few", n))
		release()
	}
	b.Resume()
	served := map[string]int{}
	var started []jobs.Job
	for i := range 8 {
		started = append(started, b.next(t))
		served[started[i].Tenant]++
		if len(served) == 2 && served["few"] < 4 && (served["crowd"] > served["few"]+1 || served["few"] > served["crowd"]+1) {
			t.Errorf("not in turn: %v", served)
		}
		if i > 0 { // the oldest ends: answer would reach whichever worker waits first
			close(b.end(started[i-1]))
		}
	}
	assert.Equal(t, 4, served["few"], "served[few]")
	for range 4 {
		b.next(t)
		b.answer <- nil
	}
	b.answer <- nil
}

// A tenant with no running job does not wait behind another's backlog. Such tenants take turns on one extra
// slot.
func TestNothingAtWork(t *testing.T) { synctest.Test(t, nothingAtWork) }

func nothingAtWork(t *testing.T) {
	b := start(t, 2, 10)
	of := func(tenant string, n int) jobs.Job {
		return jobs.Job{Tenant: tenant, Session: fmt.Sprintf("ses_%s%d", tenant, n), Batch: tenant == "bulk"}
	}
	for n := range 4 {
		b.Add(of("crowd", n))
	}
	b.next(t)
	b.next(t)
	b.Add(of("bulk", 0))
	b.idle(t, "beside as many as there are workers")
	b.Add(of("a", 0))
	if j := b.next(t); j.Tenant != "a" {
		t.Fatalf("%s, and not who has nothing at work", j.Session)
	}
	b.Add(of("b", 0))
	b.Add(of("a", 1))
	b.idle(t, "beyond the one place")
	b.answer <- nil // whichever it is
	if j := b.next(t); j.Tenant != "b" {
		t.Errorf("%s, and not who has nothing at work", j.Session)
	}
	for range 7 {
		b.answer <- nil
		synctest.Wait() // two that start at once would report in any order
	}
	last := jobs.Job{}
	for range 4 {
		last = b.next(t)
	}
	if !last.Batch {
		t.Errorf("%s came after what can wait", last.Session)
	}
}

// A tenant has the workers that are reserved for it before others get their second one.
func TestReserved(t *testing.T) {
	b := start(t, 4, 100)
	b.Pause()
	for n := range 4 {
		for _, tenant := range []string{"a", "b", "own"} {
			j := jobs.Job{Tenant: tenant, Session: fmt.Sprintf("ses_%s%d", tenant, n)}
			if tenant == "own" {
				j.Reserved = 75
			}
			b.Add(j)
		}
	}
	b.Resume()
	running := map[string]int{}
	for range 5 { // plus one for the tenant without a job; they report in any order
		running[b.next(t).Tenant]++
	}
	if running["own"] != 3 {
		t.Errorf("3 of 4 are reserved: %v", running)
	}
	for range 12 {
		b.answer <- nil
	}
}
