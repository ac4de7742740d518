package jobs

import (
	"fmt"
	"time"
)

const (
	// maxWait is half of the 3 s target for deciding a verification.
	maxWait = 1500 * time.Millisecond
	// burst is how long a queue may stay non-empty. At twice a node's capacity, the last job admitted waits
	// that long.
	burst = 3 * time.Second
	// maxRetryAfter is twice the 5 s in which a node recovers from overload, because not every rejected
	// caller retries.
	maxRetryAfter = 10 * time.Second
)

// ShouldShed reports whether to reject a tenant's job because it would wait too long in a queue that does not
// drain, and when to retry. As in CoDel (RFC 8289), a burst may fill the queue, but under sustained overload
// a long queue only adds latency.
func (p *Pool) ShouldShed(tenant string, batch bool) (after time.Duration, slow bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	q, now := p.waiting[queueIndex(batch)], time.Now()
	if !p.c.ShedLoad || p.paused || p.blocked || !q.isOverloaded(now) {
		return 0, false
	}
	each := max(p.service/time.Duration(p.c.Workers), time.Millisecond)
	if !q.isFull(tenant, max(p.c.Workers, int(maxWait/each))) {
		return 0, false
	}
	// Spread the retries at half the service rate, leaving room for new requests. If all callers resent their
	// pictures every second, the uploads would use up the CPU.
	after = min(max(max(q.retryAt.Sub(now), 0)+2*each, time.Second), maxRetryAfter)
	q.shedAt, q.retryAt = now, now.Add(after)
	return after, true
}

// isOverloaded reports whether the queue has outlasted a burst. The overload ends only when nothing has been shed for
// as long, because the short queue of slow workers empties again and again, and would admit a new burst each time.
func (q *queue) isOverloaded(now time.Time) bool {
	return q.waiting > 0 && (now.Sub(q.since) >= burst || now.Sub(q.shedAt) < burst)
}

// longQueue is the number of waiting jobs above which a node raises an alarm. It is a product requirement.
const longQueue = 1000

// DescribeBacklog says how many jobs wait if they are too many, and otherwise returns "". A backlog ends only at half
// the limit, so that a queue near the limit does not fill the audit log with alarms.
func (p *Pool) DescribeBacklog() string {
	p.mu.Lock()
	defer p.mu.Unlock()
	batch := p.waiting[queueIndex(true)].waiting
	all := p.waiting[queueIndex(false)].waiting + batch
	if p.long = all > longQueue || p.long && all > longQueue/2; !p.long {
		return ""
	}
	return fmt.Sprintf("%d verifications wait, %d of them in batches", all, batch)
}
