package jobs

import "time"

const (
	// expectedFor is how long after a tenant's last job began the pool keeps room for its next.
	expectedFor = 10 * time.Second
	// roomForOthers is the number of workers that a flooding tenant then leaves free. A verification uses two cores at once.
	roomForOthers = 2
)

// isFlooding reports whether a tenant sends more than the node can do. One job may wait by chance.
func (q *queue) isFlooding(tenant string, now time.Time) bool {
	return len(q.byTenant[tenant]) > 1 && q.isOverloaded(now)
}

// mustLeaveRoom reports whether a tenant's next job waits although a worker is free. Taking turns at the workers is not enough: a job
// that starts at once still shares the cores with all that are running. A reserved share, and one job, are never held back.
func (q *queue) mustLeaveRoom(tenant string, at shares, workers int, now time.Time) bool {
	running := at.get(tenant).running
	if running < max(1, workers-roomForOthers) || !q.isFlooding(tenant, now) || 100*running < workers*q.byTenant[tenant][0].Reserved {
		return false
	}
	for other, s := range at {
		if now.Sub(s.began) < expectedFor && !q.isFlooding(other, now) {
			return true
		}
	}
	return false
}
