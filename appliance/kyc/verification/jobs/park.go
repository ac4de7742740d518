package jobs

import (
	"os"
	"path/filepath"
	"time"
)

// maxParked is the number of a tenant's parked jobs, per class, at which its other jobs stay queued. It bounds
// memory and connections. If each job waits for 16 s, a node still finishes 16 of them per second.
const maxParked = 256

// Park calls wait while the running job j gives up its worker, so that waiting for another system delays no other
// job. The job then continues at once, even if all workers are busy, so only light work may follow.
func (p *Pool) Park(j Job, wait func()) {
	at, marker := jobKey{j.Session, j.Attempt}, filepath.Join(p.c.Dir, j.Session)
	p.mu.Lock()
	if !p.held[at] { // the caller runs the job outside the pool
		p.mu.Unlock()
		wait()
		return
	}
	share := p.shares[queueIndex(j.Batch)][j.Tenant]
	p.jobs--
	share.running--
	share.parked++
	if _, again := p.parked[at]; j.Suspect && !again {
		p.alone = false
	}
	if p.running[j.Session] == 1 {
		_ = os.Remove(marker) // a crash is not the fault of a job that waits
	}
	p.wake.Broadcast()
	p.mu.Unlock()

	start := time.Now()
	wait()

	_ = os.WriteFile(marker, nil, 0o600) // see runJob
	p.mu.Lock()
	defer p.mu.Unlock()
	p.meterIfIdle()
	p.jobs++
	share.running++
	share.parked--
	p.parked[at] += time.Since(start)
	p.wake.Broadcast()
}
