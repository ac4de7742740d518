package jobs

// checksPerWorker lets a check wait for about one other. Its work is not lost, because the verification reuses it.
const checksPerWorker = 2

// BeginCheck admits the check of an arriving picture, which runs beside the jobs while its sender waits. It reports false if
// too much work has the same priority or a higher one. Otherwise the caller must call end.
func (p *Pool) BeginCheck(batch bool) (end func(), ok bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.isBusy(batch) {
		return nil, false
	}
	p.meterIfIdle()
	p.checks[queueIndex(batch)]++
	return func() {
		p.mu.Lock()
		defer p.mu.Unlock()
		p.checks[queueIndex(batch)]--
		p.cost.charge(p.c.CPU())
	}, true
}

// Busy reports whether BeginCheck would refuse an interactive check.
func (p *Pool) Busy() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.isBusy(false)
}

func (p *Pool) isBusy(batch bool) bool {
	workers := max(1, p.c.Workers-1) // the pool has one more than the engine
	if batch {
		return p.load(false)+p.load(true) >= workers
	}
	return p.load(false) >= checksPerWorker*workers
}

// load returns the number of checks and of running and waiting jobs in a class.
func (p *Pool) load(batch bool) int {
	i := queueIndex(batch)
	n := p.checks[i] + p.waiting[i].waiting
	for _, s := range p.shares[i] {
		n += s.running
	}
	return n
}

// meterIfIdle starts the CPU meter for work that is about to begin, unless other work keeps it running.
func (p *Pool) meterIfIdle() {
	if p.jobs == 0 && p.checks == [2]int{} {
		p.cost.begin(p.c.CPU())
	}
}
