package walk

import (
	"context"
	"slices"
	"sync"
	"time"
)

const (
	// turnLength is how long a job keeps a core before it asks again. A verification that arrives waits no longer for it.
	turnLength = 20 * time.Millisecond
	// restFactor is how much longer than its last turn the background rests while no core is free. So it gets a tenth of one.
	restFactor = 9
	// maxRest keeps one slow step from stopping all jobs.
	maxRest = 2 * time.Second
)

// account is what turns are shared between, so that a tenant gains nothing by having many jobs.
type account struct {
	tenant   string
	priority Priority
}

type waiter struct {
	account account
	granted chan struct{}
}

// turns gives the free cores to the accounts in proportion to their weights.
type turns struct {
	freeCores func() int

	mu      sync.Mutex
	running int
	waiting []*waiter                 // the earliest first
	used    map[account]time.Duration // divided by the weight
	// floor is what the last account had used when it got a turn. One that was idle begins there, and so has saved up nothing.
	floor     time.Duration
	restUntil time.Time
}

// await waits for a turn. If the caller has one that began at since, it ends in the same step, so that the account does not lose
// its place. After an error, the caller has none.
func (t *turns) await(ctx context.Context, a account, since time.Time) error {
	w := &waiter{a, make(chan struct{})}
	t.mu.Lock()
	if !since.IsZero() {
		t.charge(a, since)
	}
	t.used[a] = max(t.used[a], t.floor)
	t.waiting = append(t.waiting, w)
	t.grant()
	t.mu.Unlock()

	for ctx.Err() == nil {
		select {
		case <-w.granted:
			return nil
		case <-ctx.Done():
		case <-time.After(turnLength): // nothing announces that a verification or a rest has ended
			t.mu.Lock()
			t.grant()
			t.mu.Unlock()
		}
	}

	t.mu.Lock()
	defer t.mu.Unlock()
	if i := slices.Index(t.waiting, w); i >= 0 {
		t.waiting = slices.Delete(t.waiting, i, i+1)
	} else {
		t.running--
	}
	return ctx.Err()
}

// end ends the turn that began at since.
func (t *turns) end(a account, since time.Time) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.charge(a, since)
	t.grant()
}

func (t *turns) charge(a account, since time.Time) {
	took := time.Since(since)
	t.running--
	t.used[a] += took / a.priority.weight()
	t.restUntil = time.Now().Add(min(took*restFactor, maxRest))
}

func (t *turns) grant() {
	free := t.freeCores()
	if free < 1 && !time.Now().Before(t.restUntil) {
		free = 1
	}

	for t.running < free && len(t.waiting) > 0 {
		next := 0
		for i, w := range t.waiting {
			if t.used[w.account] < t.used[t.waiting[next].account] {
				next = i
			}
		}

		w := t.waiting[next]
		t.waiting = slices.Delete(t.waiting, next, next+1)
		t.floor = max(t.floor, t.used[w.account])
		t.running++
		close(w.granted)
	}
}
