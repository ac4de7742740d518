package webhook

import (
	"fmt"
	"time"

	"gatehouse/store/state"
	"gatehouse/store/state/outbox"
)

// Status summarises the webhooks of one tenant or of all tenants.
type Status struct {
	Webhooks    int
	Waiting     uint64        // pending events
	Oldest      time.Duration // age of the oldest pending event
	Undelivered uint64
	Dropped     uint64 // counts only webhooks that still exist
	Alarm       bool   // Oldest is more than five minutes
	// Filling describes the fullest webhook that keeps at least fillingAt events, or is empty.
	Filling string
}

// fillingAt leaves as much time to repair a receiver as its queue has taken to get there.
const fillingAt = outbox.MaxWebhookEvents / 2

// Status returns the status of a tenant's webhooks, or of all tenants' if tenant is empty. It is the same on
// every node.
func (n *Notifier) Status(tenant string) (s Status, err error) {
	now, most := n.Now(), uint64(0)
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
			if kept := b.Waiting + b.GivenUp; kept >= fillingAt && kept > most {
				most = kept
				s.Filling = fmt.Sprintf("%s of %s keeps %d of at most %d events", w.Id, w.Tenant, kept, outbox.MaxWebhookEvents)
			}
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
