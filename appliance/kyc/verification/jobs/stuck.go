package jobs

import (
	"fmt"
	"time"
)

// stuckAfter exceeds the longest wait that a sound job has: three tries of a connector, of 30 s each.
const stuckAfter = 2 * time.Minute

// DescribeStuck names the oldest running job if it has run for too long, whatever holds it, and otherwise returns "".
func (p *Pool) DescribeStuck(now time.Time) string {
	p.mu.Lock()
	defer p.mu.Unlock()
	stuck := 0
	session, oldest := "", now
	for job, started := range p.started {
		if now.Sub(started) <= stuckAfter {
			continue
		}
		stuck++
		if started.Before(oldest) {
			session, oldest = job.session, started
		}
	}
	if stuck == 0 {
		return ""
	}
	return fmt.Sprintf("%s has been running since %s (%d stuck in all)", session, oldest.UTC().Format(time.RFC3339), stuck)
}
