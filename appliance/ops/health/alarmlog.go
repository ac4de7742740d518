package health

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"slices"
	"sync"
	"time"

	"golang.org/x/time/rate"

	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/manual"
	"gatehouse/appliance/base/proposal"
	"gatehouse/appliance/base/task"
	"gatehouse/cluster"
	"gatehouse/cluster/watch"
	"gatehouse/store/audit"
	"gatehouse/store/command"
)

// alarmPause limits how often a flapping alarm is written to the audit log, after an initial burst that
// allows each kind to be raised and ended once.
const alarmPause = time.Minute

// alarmQueue holds the alarms that are not yet in the audit log. If an alarm recurs before its end is
// written, the end is dropped, so at most two entries of each kind and tenant are queued.
type alarmQueue struct {
	news chan struct{}

	mu      sync.Mutex
	waiting []watch.Alarm
}

func newAlarmQueue() *alarmQueue { return &alarmQueue{news: make(chan struct{}, 1)} }

func (a *alarmQueue) add(next watch.Alarm) {
	a.mu.Lock()
	defer a.mu.Unlock()
	i := slices.IndexFunc(a.waiting, func(w watch.Alarm) bool { return w.Kind == next.Kind && w.Tenant == next.Tenant && w.Ended })
	if i >= 0 && !next.Ended {
		a.waiting = slices.Delete(a.waiting, i, i+1)
		return
	}
	a.waiting = append(a.waiting, next)
	task.Signal(a.news)
}

// next waits for the oldest queued alarm. It returns false if ctx is done first.
func (a *alarmQueue) next(ctx context.Context) (first watch.Alarm, ok bool) {
	for {
		a.mu.Lock()
		if len(a.waiting) > 0 {
			first = a.waiting[0]
			a.waiting = slices.Delete(a.waiting, 0, 1)
			a.mu.Unlock()
			return first, true
		}
		a.mu.Unlock()
		select {
		case <-a.news:
		case <-ctx.Done():
			return first, false
		}
	}
}

// AlarmLog writes alarms to the node's log at once, and to the audit log as soon as the cluster can commit them.
type AlarmLog struct {
	proposer *proposal.Proposer
	log      *slog.Logger
	alarms   *alarmQueue
}

// NewAlarmLog returns an empty AlarmLog. Nothing reaches the audit log until Run is called.
func NewAlarmLog(proposer *proposal.Proposer, log *slog.Logger) *AlarmLog {
	return &AlarmLog{proposer: proposer, log: log, alarms: newAlarmQueue()}
}

// Add logs an alarm and queues it for the audit log: that of its tenant, or else the cluster's own.
func (l *AlarmLog) Add(a watch.Alarm) {
	log := l.log
	if a.Tenant != "" {
		log = log.With("tenant", a.Tenant)
	}
	if a.Ended {
		log.Info("an alarm has ended", "alarm", string(a.Kind))
	} else {
		log.Error("alarm: "+a.Kind.Description(), "alarm", string(a.Kind), "measured", a.Detail, "next", manual.Cite(a.Kind.Advice(), a.Kind.Runbook()))
	}
	l.alarms.add(a)
}

// Run writes queued alarms to the audit log until ctx ends. It keeps retrying, because the alarm may be about
// the very disk or cluster that the write needs.
func (l *AlarmLog) Run(ctx context.Context) {
	pace := rate.NewLimiter(rate.Every(alarmPause), 2*len(watch.Kinds()))
	for {
		a, ok := l.alarms.next(ctx)
		if !ok {
			return
		}
		once := make([]byte, 32)
		if _, err := io.ReadFull(l.proposer.Rand, once); err != nil {
			l.log.Warn("an alarm could not be recorded in the audit log", "error", err)
			continue
		}
		for recorded := false; !recorded; {
			if pace.Wait(ctx) != nil {
				return
			}
			recorded = l.recordAlarm(ctx, a, &proposal.Idempotency{Key: once, Request: once})
		}
	}
}

// recordAlarm proposes one alarm and returns false if it must be retried. The idempotency key prevents a
// duplicate if the failed attempt was committed.
func (l *AlarmLog) recordAlarm(ctx context.Context, a watch.Alarm, once *proposal.Idempotency) bool {
	e := &command.Event{Action: string(alarmAction(a)), ObjectType: "node", ObjectId: l.proposer.Node, Result: string(audit.OK),
		Facts: map[string]string{"alarm": string(a.Kind), "ended": fmt.Sprint(a.Ended)}}
	_, err := l.proposer.Propose(ctx, access.Caller{Tenant: a.Tenant}, command.Type_RECORD, nil, once, e)
	if err == nil || errors.Is(err, cluster.ErrVersion) { // a member on an earlier release would stop at this entry
		return true
	}
	if ctx.Err() == nil {
		l.log.Warn("an alarm could not be recorded in the audit log yet", "alarm", string(a.Kind), "error", err)
	}
	return false
}

// alarmAction returns the audit action for an alarm. Some kinds have their own action, which predates the
// generic one.
func alarmAction(a watch.Alarm) audit.Action {
	switch a.Kind {
	case watch.Full:
		if a.Ended {
			return audit.NodeWritable
		}
		return audit.NodeReadonly
	case watch.Differs, watch.Undecided:
		return audit.NodeQuarantine
	case watch.ClockBehind, watch.ClockUnconfirmed, watch.Skewed:
		return audit.NodeSkew
	}
	return audit.NodeAlarm
}
