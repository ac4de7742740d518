package replica

import "time"

// Limits are what tests may shorten, before Run and Handler.
type Limits struct {
	Idle, Send, Hedge, Ask, Shun, Queue *time.Duration
	Pass, Gap, ScrubFirst, ScrubWithin  *time.Duration
	ScrubRate, Writers                  *int
}

func LimitsOf(r *Replica) Limits {
	t := &r.limits
	return Limits{&t.idle, &t.send, &t.hedge, &t.ask, &t.penalty, &t.queue,
		&t.passInterval, &t.minPassInterval, &t.scrubFirst, &t.scrubWithin,
		&t.scrubRate, &t.writers}
}

// Waiting returns how many callers are waiting for the transfer of a blob.
func Waiting(r *Replica, name string) int {
	r.mu.Lock()
	defer r.mu.Unlock()
	if f := r.flights[name]; f != nil {
		return f.waiting
	}
	return 0
}

var ReadNames, WriteNames = readNames, formatNames

// Pass looks for all blobs once.
var Pass = (*Replica).pullMissing
