package watch

import (
	"context"
	"sync"
)

// maxPendingAlarms limits the queue for OnAlarm. It fits every kind, raised and cleared, more than once.
const maxPendingAlarms = 64

// alarmSet holds the active alarms and the changes not yet delivered.
type alarmSet struct {
	pending chan Alarm

	mu           sync.Mutex
	on           map[Kind]Alarm
	acknowledged []string // fingerprints of past events
}

func newAlarmSet() alarmSet {
	return alarmSet{pending: make(chan Alarm, maxPendingAlarms), on: map[Kind]Alarm{}}
}

func (a *alarmSet) set(k Kind, on bool, detail string) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.update(k, on, detail)
}

func (a *alarmSet) setAcknowledged(occurrences []string) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.acknowledged = occurrences
	for k, alarm := range a.on {
		a.update(k, true, alarm.Detail)
	}
}

// update is set for a caller that holds the lock.
func (a *alarmSet) update(k Kind, on bool, detail string) {
	rest, raised := Alarm{Kind: k, Detail: detail}.Without(a.acknowledged)
	on, detail = on && raised, rest.Detail
	if _, was := a.on[k]; was == on {
		if on { // notify only once, but keep the latest detail
			a.on[k] = Alarm{Kind: k, Detail: detail}
		}
		return
	}
	alarm := Alarm{Kind: k, Ended: !on}
	if on {
		alarm.Detail = detail
		a.on[k] = alarm
	} else {
		delete(a.on, k)
	}
	select {
	case a.pending <- alarm:
	default: // OnAlarm is blocked; active alarms can still be queried
	}
}

func (a *alarmSet) listActive() []Alarm {
	a.mu.Lock()
	defer a.mu.Unlock()
	var out []Alarm
	for _, k := range Kinds() {
		if alarm, on := a.on[k]; on {
			out = append(out, alarm)
		}
	}
	return out
}

func (a *alarmSet) deliver(ctx context.Context, tell func(Alarm)) {
	for {
		select {
		case <-ctx.Done():
			return
		case alarm := <-a.pending:
			tell(alarm)
		}
	}
}
