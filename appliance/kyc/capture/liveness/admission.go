package liveness

import (
	"context"
	"sync"
	"time"

	"gatehouse/appliance/base/problem"
)

// queuePerWorker bounds a tenant's steps on a node. A step takes a worker about 0.4 s, so the last waits some 3 s, which
// is cheaper for a phone than sending its frames again.
const queuePerWorker = 8

// admission bounds the steps that a node measures. A tenant runs one step per worker, and the engine alternates between
// tenants. A session has one step at a time, so that one ticket cannot fill the queue. The zero value is ready to use.
type admission struct {
	mu       sync.Mutex
	tenants  map[string]*tenantQueue
	sessions map[string]bool
}

type tenantQueue struct {
	admitted int           // running or waiting
	running  chan struct{} // a semaphore
}

// acquire waits for a step's turn. It returns the problem Overloaded if the step may not even wait.
func (a *admission) acquire(ctx context.Context, tenant, session string, workers int) (release func(), err error) {
	q := a.enter(tenant, session, workers)
	if q == nil {
		p := problem.New(problem.Overloaded, "the step cannot be measured now; send it again")
		p.After = time.Second
		return nil, p
	}
	select {
	case q.running <- struct{}{}:
		return func() { <-q.running; a.leave(tenant, session) }, nil
	case <-ctx.Done():
		a.leave(tenant, session)
		return nil, ctx.Err()
	}
}

// enter returns the tenant's queue, or nil if it is full. When the node has twice a tenant's share, only tenants
// without a step get in.
func (a *admission) enter(tenant, session string, workers int) *tenantQueue {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.tenants == nil {
		a.tenants, a.sessions = map[string]*tenantQueue{}, map[string]bool{}
	}
	q, share := a.tenants[tenant], queuePerWorker*workers
	switch {
	case q == nil:
		q = &tenantQueue{running: make(chan struct{}, workers)}
		a.tenants[tenant] = q
	case a.sessions[session], q.admitted >= share, len(a.sessions) >= 2*share:
		return nil
	}
	q.admitted++
	a.sessions[session] = true
	return q
}

func (a *admission) leave(tenant, session string) {
	a.mu.Lock()
	defer a.mu.Unlock()
	delete(a.sessions, session)
	q := a.tenants[tenant]
	if q.admitted--; q.admitted == 0 {
		delete(a.tenants, tenant)
	}
}
