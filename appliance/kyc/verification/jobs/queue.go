package jobs

import "time"

// queue holds a FIFO of jobs per tenant. The next tenant is the one with the fewest running jobs, then the
// least recently served. One tenant's backlog thus delays others only until a worker is free.
type queue struct {
	byTenant map[string][]Job
	waiting  int
	reserved map[string]int
	held     int       // reserved slots
	since    time.Time // when the queue was last empty
	shedAt   time.Time // when a job was last shed
	retryAt  time.Time // retry time given to the last rejected caller
}

func newQueue() *queue { return &queue{byTenant: map[string][]Job{}, reserved: map[string]int{}} }

// add adds a job at the back or front of its tenant's queue.
func (q *queue) add(j Job, front bool) {
	line := q.byTenant[j.Tenant]
	if front {
		line = append([]Job{j}, line...)
	} else {
		line = append(line, j)
	}
	q.byTenant[j.Tenant] = line
	if q.waiting++; q.waiting == 1 {
		q.since = time.Now()
	}
}

// next returns the tenant to serve, or false if no job can start. A tenant below its reserved share of workers
// comes first, unless a suspect job is waiting for the workers to drain.
func (q *queue) next(at shares, workers int) (tenant string, found bool) {
	for _, line := range q.byTenant {
		if line[0].Suspect {
			workers = 0
		}
	}
	due := func(t string) bool { return 100*at.get(t).running < workers*q.byTenant[t][0].Reserved }
	for t := range q.byTenant {
		if at.get(t).parked >= maxParked {
			continue
		}
		if !found || due(t) && !due(tenant) || due(t) == due(tenant) && at.hasPriority(t, tenant) {
			tenant, found = t, true
		}
	}
	return tenant, found
}

func (q *queue) take(tenant string) Job {
	line := q.byTenant[tenant]
	if q.byTenant[tenant] = line[1:]; len(line) == 1 {
		delete(q.byTenant, tenant)
	}
	q.waiting--
	return line[0]
}

// isFull reports whether a tenant is refused a slot. Once limit is reached, only tenants below their fair
// share are admitted.
func (q *queue) isFull(tenant string, limit int) bool {
	own := len(q.byTenant[tenant]) + q.reserved[tenant]
	return q.waiting+q.held >= limit && own*q.countTenants(tenant) >= limit
}

// countTenants counts the tenants with queued jobs or reservations, including the given tenant.
func (q *queue) countTenants(tenant string) int {
	n := 0
	for t := range q.byTenant {
		if t != tenant {
			n++
		}
	}
	for t := range q.reserved {
		if t != tenant && len(q.byTenant[t]) == 0 {
			n++
		}
	}
	return n + 1
}

func (q *queue) reserve(tenant string, n int) {
	q.held += n
	if q.reserved[tenant] += n; q.reserved[tenant] == 0 {
		delete(q.reserved, tenant)
	}
}

// shares records how many jobs each tenant has running, and when it last started one.
type shares map[string]*share

type share struct {
	running int
	parked  int
	turn    uint64
	began   time.Time
}

func (s shares) get(tenant string) share {
	if one := s[tenant]; one != nil {
		return *one
	}
	return share{}
}

// hasPriority reports whether tenant a is served before b. Ties are broken by name, so that a suspect job
// stays next while the workers drain.
func (s shares) hasPriority(a, b string) bool {
	x, y := s.get(a), s.get(b)
	switch {
	case x.running != y.running:
		return x.running < y.running
	case x.turn != y.turn:
		return x.turn < y.turn
	}
	return a < b
}

func (s shares) begin(tenant string, turn uint64) {
	if s[tenant] == nil {
		s[tenant] = &share{}
	}
	s[tenant].running++
	s[tenant].turn, s[tenant].began = turn, time.Now()
}

func (s shares) end(tenant string) { s[tenant].running-- }
