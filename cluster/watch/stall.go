package watch

import (
	"context"
	"fmt"
	"time"
)

const (
	// DefaultStall leaves time for a transfer (1 s) and an election (1–2 s, measured) within the 10 s in
	// which writes must resume.
	DefaultStall = 4 * time.Second
	// graceFactor multiplies Stall for a disk that blocks no other node's writes. 40 s outlasts a hypervisor
	// snapshot or a storage path failover.
	graceFactor = 10
	// stallEvery is the polling interval, a sixteenth of DefaultStall.
	stallEvery = 250 * time.Millisecond
)

// watchStalls detects a disk that does not complete a write.
//
// A leader transfers leadership or exits. Its heartbeats continue while its log hangs, so no other node would
// start an election (hashicorp/raft issue 503).
//
// A follower blocks no writes, but it exits too: jobs, callers and its vote all wait on it, and peers and the
// load balancer route around a dead node but may not notice a hung one. It exits only after the grace period,
// because a disk that recovers within half a minute costs less than a restart, and because losing a second
// node costs the quorum.
//
// A leader gets the same grace period if the other voters that are known to respond are no majority, or none has a fast
// disk: none could take over, or, on storage that is slow for all, the election would take longer than the stall. It still exits
// eventually: its heartbeats would keep returning nodes from an election, and its knowledge of them may be
// blocked by the same disk.
//
// A sole voter never exits. No node can take over, a restart would hang on the same disk, and its work
// resumes when the disk does.
func (w *Watchdog) watchStalls(ctx context.Context) {
	tick := time.NewTicker(stallEvery)
	defer tick.Stop()
	var seen time.Duration
	for last := time.Now(); ; {
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
		}
		// Count only observed time. After a one-minute suspension of the process, a write would seem to have
		// taken a minute.
		stalled, now := w.config.Stalled(), time.Now()
		seen = min(stalled, seen+min(now.Sub(last), 2*stallEvery))
		last = now
		w.SetAlarm(Stalled, seen >= w.config.Stall, fmt.Sprintf("a write takes %v", seen.Round(time.Millisecond)))
		if seen < w.config.Stall || w.config.Voters() < 2 {
			continue
		}
		late := seen >= graceFactor*w.config.Stall
		switch {
		case !w.config.Leading():
			if !late {
				continue
			}
		case !late && (w.config.Peers() <= w.config.Voters()/2 || w.config.FastPeers() == 0):
			continue
		default:
			err := w.transfer(ctx, w.config.Successor())
			if !w.config.Leading() || w.config.Stalled() < w.config.Stall || ctx.Err() != nil {
				continue
			}
			w.config.Fatal(fmt.Errorf("%w: for %v, and the leadership transfer failed: %v", ErrStalled, seen.Round(time.Millisecond), err))
			return
		}
		w.config.Fatal(fmt.Errorf("%w: for %v", ErrStalled, seen.Round(time.Millisecond)))
		return
	}
}
