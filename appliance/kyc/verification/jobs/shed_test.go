package jobs_test

import (
	"context"
	"math/rand/v2"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"gatehouse/appliance/kyc/verification/jobs"
)

// Two workers do four jobs a second. A burst waits its turn; under twice that load nobody waits
// for long, no worker idles, and another tenant is still let in.
func TestLastingOverload(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var mu sync.Mutex
		added, longest, done := map[string]time.Time{}, time.Duration(0), 0
		work := func(_ context.Context, j jobs.Job) error {
			mu.Lock()
			longest, done = max(longest, time.Since(added[j.Session])), done+1
			mu.Unlock()
			time.Sleep(500 * time.Millisecond)
			return nil
		}
		p, err := jobs.New(jobs.Config{Dir: t.TempDir(), Workers: 2, Limit: 64, ShedLoad: true})
		if err != nil {
			t.Fatal(err)
		}
		runPool(t, p, worker{work: work})
		sent := 0
		send := func(n int, every time.Duration) (refused int) {
			for range n {
				sent++
				if _, slow := p.ShouldShed("", false); slow {
					refused++
				} else {
					mu.Lock()
					added[job(sent).Session] = time.Now()
					mu.Unlock()
					p.Add(job(sent))
				}
				time.Sleep(every)
			}
			return refused
		}
		if refused := send(50, 10*time.Millisecond); refused > 0 {
			t.Errorf("%d of a burst were refused", refused)
		}
		time.Sleep(time.Minute)
		send(80, time.Second/8)
		mu.Lock()
		longest, done = 0, 0
		mu.Unlock()
		send(480, time.Second/8)
		mu.Lock()
		if longest > 2*time.Second || done < 238 {
			t.Errorf("in a minute %d were done, after up to %v", done, longest)
		}
		mu.Unlock()
		if _, slow := p.ShouldShed("another", false); slow {
			t.Error("a tenant that has nothing waiting is refused")
		}
		p.Add(job(0))
		if after, slow := p.ShouldShed("", false); !slow || after < 5*time.Second || after > 10*time.Second {
			t.Errorf("behind a long queue, Retry-After is %v", after)
		}
		time.Sleep(5 * time.Second)
		if refused := send(50, 10*time.Millisecond); refused > 0 {
			t.Errorf("%d of a burst after the overload were refused", refused)
		}
		time.Sleep(time.Minute)
	})
}

// Slow workers have so short a queue that it often empties during an overload. That must not admit a new burst
// each time.
func TestOverloadOfSlowWorkers(t *testing.T) {
	const service, upload = 1200 * time.Millisecond, 200 * time.Millisecond
	synctest.Test(t, func(t *testing.T) {
		var mu sync.Mutex
		added, waits := map[string]time.Time{}, []time.Duration{}
		work := func(_ context.Context, j jobs.Job) error {
			mu.Lock()
			waits = append(waits, time.Since(added[j.Session]))
			mu.Unlock()
			time.Sleep(service)
			return nil
		}
		p, err := jobs.New(jobs.Config{Dir: t.TempDir(), Workers: 2, Limit: 64, ShedLoad: true})
		if err != nil {
			t.Fatal(err)
		}
		runPool(t, p, worker{work: work})
		random, sent := rand.New(rand.NewPCG(1, 2)), 0
		for end := time.Now().Add(1000 * service); time.Now().Before(end); sent++ {
			if _, slow := p.ShouldShed("", false); !slow {
				j := job(sent)
				time.AfterFunc(upload, func() {
					mu.Lock()
					added[j.Session] = time.Now()
					mu.Unlock()
					p.Add(j)
				})
			}
			time.Sleep(time.Duration(random.Int64N(int64(service / 2)))) // twice the capacity
		}
		time.Sleep(time.Minute)
		mu.Lock()
		defer mu.Unlock()
		slices.Sort(waits)
		if p95 := waits[len(waits)*95/100]; p95 > 2*time.Second || len(waits) < 1980 {
			t.Errorf("%d jobs were done, want about 2000; the p95 of their waits is %v", len(waits), p95)
		}
	})
}
