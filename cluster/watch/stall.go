package watch

import (
	"context"
	"fmt"
	"time"
)

const (
	// DefaultStall leaves time for a probe (3 s) and an election (1–2 s, measured) within the 10 s in
	// which writes must resume.
	DefaultStall = 4 * time.Second
	// graceFactor multiplies Stall if acting sooner would help no write. 40 s outlasts a hypervisor
	// snapshot or a storage path failover.
	graceFactor = 10
	// stallEvery is the polling interval, a sixteenth of DefaultStall.
	stallEvery = 250 * time.Millisecond
)

// watchStalls makes a leader resign if it cannot commit, whatever the cause, and ends a node whose disk hangs.
//
// Raft replaces only a leader whose heartbeats stop. They continue while its log hangs (hashicorp/raft issue 503), and
// while its peers refuse its new connections.
//
// A node whose disk hangs blocks no writes once it follows, but it exits: jobs, callers and its vote all wait on it, and
// peers and the load balancer route around a dead node but may not notice a hung one. It exits only after the grace
// period, because a disk that recovers within half a minute costs less than a restart, and because losing a second node
// costs the quorum.
//
// A sole voter does neither. No node can take over, a restart would hang on the same disk, and its work resumes when the
// disk does.
func (w *Watchdog) watchStalls(ctx context.Context) {
	tick := time.NewTicker(stallEvery)
	defer tick.Stop()
	var stalled, blocked time.Duration
	for last := time.Now(); ; {
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
		}
		// Count only observed time. After a one-minute suspension of the process, a write would seem to have
		// taken a minute.
		pending, now := w.config.Stalled(), time.Now()
		observed := min(now.Sub(last), 2*stallEvery)
		last = now
		stalled = min(pending, stalled+observed)
		cause := fmt.Sprintf("a write takes %v", stalled.Round(time.Millisecond))
		w.SetAlarm(Stalled, stalled >= w.config.Stall, cause)
		if w.config.Voters() < 2 {
			continue
		}
		if stalled >= graceFactor*w.config.Stall {
			w.config.Fatal(fmt.Errorf("%w: for %v", ErrStalled, stalled.Round(time.Millisecond)))
			return
		}
		probe := w.probe.Load()
		if probe == nil || !w.config.Leading() {
			blocked = 0
		} else {
			blocked = min(now.Sub(probe.since), blocked+observed)
		}
		switch {
		case stalled >= w.config.Stall && w.config.Leading() && !w.arePeersSlow():
			w.config.Resign(cause)
		case blocked >= w.config.Stall && !w.arePeersSlow() && !w.arePeersTooFew(), blocked >= graceFactor*w.config.Stall:
			w.config.Resign(probe.cause)
		}
	}
}

// arePeersSlow reports whether voters respond, but none has a fast disk. An election would then take longer than the stall.
func (w *Watchdog) arePeersSlow() bool { return w.config.Peers() > 0 && w.config.FastPeers() == 0 }

// arePeersTooFew reports whether voters respond, but are no majority without this node. It is then probably waiting for
// one of them to catch up. If none responds, it is more likely at fault itself.
func (w *Watchdog) arePeersTooFew() bool {
	peers := w.config.Peers()
	return peers > 0 && peers <= w.config.Voters()/2
}

// pendingProbe describes the probes since the last one that succeeded.
type pendingProbe struct {
	since time.Time
	cause string
}

// probeLeadership keeps probing a leader, so that an idle cluster finds a fault before a client does.
func (w *Watchdog) probeLeadership(ctx context.Context) {
	tick := time.NewTicker(checkInterval)
	defer tick.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
		}
		var failed *pendingProbe
		if w.config.Leading() && w.config.Voters() > 1 {
			w.probe.CompareAndSwap(nil, &pendingProbe{time.Now(), "a test write does not complete"})
			if err := w.config.Probe(ctx); err != nil {
				failed = &pendingProbe{w.probe.Load().since, err.Error()}
			}
		}
		w.probe.Store(failed)
	}
}
