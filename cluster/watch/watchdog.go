// Package watch detects conditions that impair a node without causing an error: a hung, slow or full disk, a
// wrong clock, or a diverged state. On the leader it transfers leadership or resigns, so that the other
// nodes can continue.
//
// It must never stop a node that no other could replace, remove a node from the cluster, or block on what it
// watches.
package watch

import (
	"context"
	"fmt"
	"sync/atomic"
	"time"

	"gatehouse/cluster"
)

const (
	checkInterval = time.Second
	listEvery     = 10 // checks between reads of the snapshot directory
	// maxOverdueChecks is the number of ten-second checks for which a snapshot may stay due. Five minutes is
	// five times the longest interval between snapshots (package cluster), so a slow snapshot raises no
	// alarm. Counting checks instead of time avoids a false alarm after the process was suspended.
	maxOverdueChecks = 30
	// minTransferInterval limits transfers for a persistent cause, so that two nodes with the same problem do
	// not pass leadership back and forth.
	minTransferInterval = time.Minute
	// transferRetryInterval is the pause after a failed transfer. Raft rejects writes during each attempt.
	transferRetryInterval = 5 * time.Second
	// transferTimeout limits a leadership transfer, which is decided within an election timeout (750 ms).
	transferTimeout = time.Second
	// slowDivisor divides Config.Stall to give the latency above which a disk is slow. A request needs several
	// synced writes in sequence, so it waits for seconds on a disk that never reaches Config.Stall.
	slowDivisor = 8
	// fastChecks is the number of consecutive checks with fast writes that end SlowDisk. A throttled disk
	// completes bursts of writes quickly.
	fastChecks = 30
)

// Config configures a Watchdog. Its functions are called concurrently. Those marked "must not block" must not
// wait for a disk, or for a lock that is held during disk I/O.
type Config struct {
	// Stall is how long a write may take. Zero means DefaultStall.
	Stall time.Duration
	// Stalled returns the duration of the longest pending write, the node's or the probe's. It must not
	// block.
	Stalled func() time.Duration
	// Latency returns the typical duration of the disk's recent writes. It must not block.
	Latency func() time.Duration
	// Leading reports whether this node is the leader. It must not block.
	Leading func() bool
	// Voters returns the number of voters, including this node. It must not block.
	Voters func() int
	// Peers returns the number of other voters that respond. It must not block.
	Peers func() int
	// FastPeers returns the number of other voters that respond and whose disk is neither slow nor stalled. It must
	// not block.
	FastPeers func() int
	// Successor returns a voter that is reachable, caught up, and free of the conditions that make a node
	// give up leadership, or "" if there is none. It must not block.
	Successor func() string
	// Transfer transfers leadership to a node, or to any node if to is "".
	Transfer func(ctx context.Context, to string) error
	// Probe returns nil if this leader can commit the cluster's writes.
	Probe func(context.Context) error
	// Resign gives up leadership without a successor. It must not block.
	Resign func(cause string)
	// Full reports whether the free disk space is below the reserve.
	Full func() bool
	// Skew says how far this node's clock is from the majority's, or returns "" if that is at most MaxSkew.
	Skew func() string
	// Snapshots returns an error if Raft's snapshots cannot be listed.
	Snapshots func() error
	// Due returns how many entries were added since a snapshot became due, or 0 if none is due, and the time
	// of the log's oldest entry.
	Due func() (entries uint64, oldest time.Time)
	// Fatal exits the process with the error's exit code. It must not block, and is called at most once.
	Fatal func(error)
	// OnAlarm reports an alarm to the log, the metrics and the audit log. Calls are serialised; a call that
	// hangs blocks only later calls.
	OnAlarm func(Alarm)
}

// Watchdog watches one node. It is safe for concurrent use.
type Watchdog struct {
	config Config
	probe  atomic.Pointer[pendingProbe] // nil after a success
	alarms alarmSet
}

// New returns a Watchdog. Run starts it.
func New(c Config) *Watchdog {
	if c.Stall <= 0 {
		c.Stall = DefaultStall
	}
	return &Watchdog{config: c, alarms: newAlarmSet()}
}

// Run watches until ctx is done. It does not wait for goroutines that are blocked on a disk.
func (w *Watchdog) Run(ctx context.Context) {
	go w.alarms.deliver(ctx, w.config.OnAlarm)
	go w.runHealthChecks(ctx)
	go w.probeLeadership(ctx)
	w.watchStalls(ctx)
}

// Alarms returns the active alarms, in the order of Kinds.
func (w *Watchdog) Alarms() []Alarm { return w.alarms.listActive() }

// SetAlarm raises or clears an alarm, and reports a change to OnAlarm. It does not block.
func (w *Watchdog) SetAlarm(k Kind, on bool, detail string) { w.alarms.set(k, on, detail) }

// SetAcknowledged ends the alarms about these past events, and keeps SetAlarm from raising them again.
func (w *Watchdog) SetAcknowledged(occurrences []string) { w.alarms.setAcknowledged(occurrences) }

// healthCheck detects a condition that raises an alarm.
type healthCheck struct {
	kind    Kind
	every   int // interval, in multiples of checkInterval
	check   func() (detail string, failing bool)
	failing bool
}

// runHealthChecks runs the checks in sequence. It is separate from watchStalls, because a check may block on
// a hung disk.
func (w *Watchdog) runHealthChecks(ctx context.Context) {
	due, fast := 0, fastChecks
	all := []*healthCheck{
		{kind: Full, every: 1, check: func() (string, bool) { return "", w.config.Full() }},
		{kind: SlowDisk, every: 1, check: func() (string, bool) {
			latency, limit := w.config.Latency(), w.config.Stall/slowDivisor
			if fast < fastChecks {
				limit /= 2 // a latency near the limit must not make the alarm flap
			}
			if fast++; latency > limit {
				fast = 0
			}
			return fmt.Sprintf("writes take %v", latency.Round(time.Millisecond)), fast < fastChecks
		}},
		{kind: Skewed, every: 1, check: func() (string, bool) {
			skew := w.config.Skew()
			return skew, skew != ""
		}},
		{kind: SnapshotsUnreadable, every: listEvery, check: func() (string, bool) {
			err := w.config.Snapshots()
			return fmt.Sprint(err), err != nil
		}},
		{kind: LogGrowing, every: listEvery, check: func() (string, bool) {
			entries, oldest := w.config.Due()
			if due++; entries == 0 {
				due = 0
			}
			return fmt.Sprintf("%d entries since a snapshot was due; the log's oldest entry is from %s", entries, oldest.UTC().Format(time.RFC3339)),
				due > maxOverdueChecks
		}},
	}
	tick := time.NewTicker(checkInterval)
	defer tick.Stop()
	var attempts transferAttempts
	for n := 0; ; n++ {
		var why *healthCheck
		for _, i := range all {
			if n%i.every == 0 {
				var detail string
				detail, i.failing = i.check()
				w.SetAlarm(i.kind, i.failing, detail)
			}
			if i.failing && i.kind.DisqualifiesLeader() && why == nil {
				why = i
			}
		}
		if why == nil || !w.config.Leading() || w.config.Voters() < 2 {
			attempts.failed = false
			w.SetAlarm(LeaderKept, false, "")
		} else if !time.Now().Before(attempts.next) {
			w.stepDown(ctx, why.kind, &attempts)
		}
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
		}
	}
}

// transferAttempts paces the transfers for a persistent cause.
type transferAttempts struct {
	next   time.Time // earliest time of the next attempt
	failed bool      // the last attempt failed
}

// stepDown transfers leadership to a healthy node. It raises LeaderKept if there is none, or after the second failure
// in a row: a transfer from a slow disk often completes after its timeout.
func (w *Watchdog) stepDown(ctx context.Context, cause Kind, attempts *transferAttempts) {
	successor := w.config.Successor()
	if successor == "" {
		w.SetAlarm(LeaderKept, true, fmt.Sprintf("%s: no other node is reachable and healthy", cause))
		return
	}
	err := w.transfer(ctx, successor)
	failed, pause := err != nil && w.config.Leading() && ctx.Err() == nil, minTransferInterval
	if failed {
		pause = transferRetryInterval
	}
	w.SetAlarm(LeaderKept, failed && attempts.failed, fmt.Sprintf("%s: the leadership transfer failed: %v", cause, err))
	*attempts = transferAttempts{next: time.Now().Add(pause), failed: failed}
}

// transfer calls Transfer, and returns within transferTimeout even if that hangs.
func (w *Watchdog) transfer(ctx context.Context, to string) error {
	ctx, cancel := context.WithTimeout(ctx, transferTimeout)
	defer cancel()
	done := make(chan error, 1)
	go func() { done <- w.config.Transfer(ctx, to) }()
	select {
	case err := <-done:
		return err
	case <-ctx.Done():
		return ctx.Err()
	}
}

var (
	// ErrStalled reports that a write has hung for so long that the node exits and leaves its work to the
	// others. It counts as a disk failure: exit code 11.
	ErrStalled = fmt.Errorf("%w: a write has stalled", cluster.ErrDisk)
	// ErrDiffers reports that this node's state differs from the majority's, so it must stop: exit code 12.
	ErrDiffers = fmt.Errorf("%w: this node's state differs from the majority's", cluster.ErrHistory)
)
