package health

import (
	"context"
	"slices"
	"sync"
	"time"

	"gatehouse/store/command"
	"gatehouse/store/state"
)

const (
	// ProbeEvery is the resolution of the availability. An election takes longer.
	ProbeEvery = time.Second
	// maxProbeGap is the pause between two samples from which the node counts as having been frozen. A busy
	// node is late by far less.
	maxProbeGap = 10 * time.Second
)

// Probe remembers when this node saw that the cluster could take verifications. Every node runs one, so that a new
// leader knows the time since its predecessor's last report. Reports travel with the leader's ticks, and add no
// entry to the log. It is safe for concurrent use.
type Probe struct {
	Up  func() bool // reports whether the cluster can take verifications now
	Now func() time.Time

	mu      sync.Mutex
	sampled time.Time
	changes []int64 // alternately to up and to down
}

// Sample looks at the cluster once.
func (p *Probe) Sample(context.Context) {
	up := p.Up()
	p.mu.Lock()
	defer p.mu.Unlock()
	now := p.Now()
	for i, ns := range p.changes { // the time may have been set back
		p.changes[i] = min(ns, now.UnixNano())
	}
	if now.Sub(p.sampled) > maxProbeGap {
		p.set(false, p.sampled)
	}
	p.set(up, now)
	p.sampled = now
}

func (p *Probe) set(up bool, at time.Time) {
	n := len(p.changes)
	if wasUp := n%2 == 1; up == wasUp {
		return
	}
	ns := at.UnixNano()
	if n > 0 {
		ns = max(ns, p.changes[n-1]) // the clock may have been set back
	}
	if p.changes = append(p.changes, ns); len(p.changes) > state.MaxProbeChanges {
		p.changes = slices.Delete(p.changes, 0, 2)
	}
}

// Report returns what the probe has seen since the time up to which the state has recorded the availability.
func (p *Probe) Report(ctx context.Context, recordedNs int64) *command.Probe {
	p.Sample(ctx)
	p.mu.Lock()
	defer p.mu.Unlock()
	for len(p.changes) >= 2 && p.changes[1] <= recordedNs {
		p.changes = slices.Delete(p.changes, 0, 2)
	}
	return &command.Probe{ChangesNs: slices.Clone(p.changes)}
}
