package webhook

import (
	"time"

	"gatehouse/store/state"
)

// Status summarises the webhooks of one tenant or of all tenants.
type Status struct {
	Webhooks    int
	Waiting     uint64        // pending events
	Oldest      time.Duration // age of the oldest pending event
	Undelivered uint64
	Dropped     uint64 // counts only webhooks that still exist
	Alarm       bool   // Oldest is more than five minutes
}

// Status returns the status of a tenant's webhooks, or of all tenants' if tenant is empty. It is the same on
// every node.
func (n *Notifier) Status(tenant string) (s Status, err error) {
	now := n.Now()
	err = n.State.View(func(v *state.View) error {
		rows, err := v.Webhooks(tenant)
		for _, w := range rows {
			b, err := v.Backlog(w.Tenant, w.Id)
			if err != nil {
				return err
			}
			oldest, err := v.Outbox(w.Tenant, w.Id, 0, 1)
			if err != nil {
				return err
			}
			s.Webhooks++
			s.Waiting += b.Waiting
			s.Undelivered += b.GivenUp
			s.Dropped += b.Dropped
			if len(oldest) > 0 {
				s.Oldest = max(s.Oldest, now.Sub(time.Unix(0, oldest[0].SinceNs)))
			}
		}
		return err
	})
	s.Alarm = s.Oldest > alarmAfter
	return s, err
}

// AttemptCounts returns the number of this node's successful and failed attempts since it started.
func (n *Notifier) AttemptCounts() (received, failed uint64) { return n.sent.Load(), n.failed.Load() }
