// Package outbox has the rules on webhooks and the queues of their events. Only it writes those tables, and its callers
// decide what is an event. It must never send one, or change a session.
package outbox

import (
	"errors"
	"slices"
	"strconv"

	"gatehouse/store/audit"
	"gatehouse/store/command"
	"gatehouse/store/state/eventlog"
	"gatehouse/store/state/internal/db"
	"gatehouse/store/state/internal/rule"
	"gatehouse/store/state/table"
)

// MaxWebhookEvents limits the events kept per webhook, including abandoned events. Beyond the limit the
// oldest are dropped. A hundred bank counters that each verify fifty people a day reach it in two days, at
// about 3 MB.
const MaxWebhookEvents = 10_000

// maxBacklogBatch limits the events that one entry moves, which then takes four milliseconds.
const maxBacklogBatch = 1024

// DeadlineBacklogBatch is the kind of deadline of a webhook that has more events to move than fit in one entry.
const DeadlineBacklogBatch = "notice"

// Enqueue adds an event to the outbox of each of a tenant's webhooks that receives it.
func Enqueue(a *rule.Context, tenant string, n *command.Notice, receives func(*command.Webhook) bool) (err error) {
	a.Scan(table.Webhooks, table.TenantPrefix(tenant), nil, func(k, _ []byte) bool {
		var w *command.Webhook
		if w, err = db.Load[command.Webhook](a, table.Webhooks, k); err == nil && receives(w) {
			err = enqueueWebhookEvent(a, string(k), n)
		}
		return err == nil
	})
	return err
}

func loadBacklog(a *rule.Context, webhook string) (*command.Backlog, error) {
	b, err := db.Load[command.Backlog](a, table.Backlogs, []byte(webhook))
	if errors.Is(err, db.ErrNotFound) {
		return &command.Backlog{}, nil
	}
	return b, err
}

// enqueueWebhookEvent adds an event to the outbox of the webhook with the given row key.
func enqueueWebhookEvent(a *rule.Context, webhook string, n *command.Notice) error {
	b, err := loadBacklog(a, webhook)
	if err != nil {
		return err
	}
	if b.Waiting+b.GivenUp >= MaxWebhookEvents {
		b.Dropped++
		if !dropOldestWebhookEvent(a, webhook, b) { // all queued events come from this entry
			return a.Store(table.Backlogs, []byte(webhook), b)
		}
	}
	if err := a.Store(table.Outbox, table.Key(webhook, table.Uint64Key(b.Next)), n); err != nil {
		return err
	}
	b.Next++
	b.Waiting++
	return a.Store(table.Backlogs, []byte(webhook), b)
}

// dropOldestWebhookEvent deletes a webhook's oldest event, preferring abandoned ones. It reports whether it
// found one.
func dropOldestWebhookEvent(a *rule.Context, webhook string, b *command.Backlog) bool {
	from, count := table.Outbox, &b.Waiting
	if b.GivenUp > 0 {
		from, count = table.AbandonedEvents, &b.GivenUp
	}
	var oldest []byte
	a.Scan(from, append([]byte(webhook), 0), nil, func(k, _ []byte) bool {
		if a.Get(from, k) != nil { // skip rows that this entry has deleted
			oldest = slices.Clone(k)
		}
		return oldest == nil
	})
	if oldest == nil {
		return false
	}
	a.Del(from, oldest)
	*count--
	b.Again = min(b.Again, b.GivenUp)
	return true
}

// RecordDeliveries removes delivered or abandoned events from the outbox. Events that are already gone are
// ignored, because the sender may report them twice.
func RecordDeliveries(a *rule.Context, p *command.SettleNotices) error {
	type failed struct {
		tenant, webhook, why string
		n                    int
	}
	var all []failed
	for _, s := range p.Settled {
		webhook := table.Key(s.Tenant, s.Webhook)
		k := table.Key(string(webhook), table.Uint64Key(s.Number))
		n, err := db.Load[command.Notice](a, table.Outbox, k)
		if errors.Is(err, db.ErrNotFound) {
			continue
		}
		if err != nil {
			return err
		}
		b, err := loadBacklog(a, string(webhook))
		if err != nil {
			return err
		}
		a.Del(table.Outbox, k)
		b.Waiting--
		if s.Failure != "" {
			n.GivenUpNs = a.ProposedAtNs
			n.Failure = s.Failure
			n.Status = s.Status
			b.GivenUp++
			if err := a.Store(table.AbandonedEvents, k, n); err != nil {
				return err
			}
			i := slices.IndexFunc(all, func(f failed) bool { return f.tenant == s.Tenant && f.webhook == s.Webhook })
			if i < 0 {
				i, all = len(all), append(all, failed{tenant: s.Tenant, webhook: s.Webhook})
			}
			all[i].n++
			all[i].why = s.Failure
		}
		if err := a.Store(table.Backlogs, webhook, b); err != nil {
			return err
		}
	}
	for i, f := range all {
		e := &command.Event{
			Id:         a.DeriveEventID(uint64(i)),
			Action:     string(audit.WebhookFail),
			ObjectType: "webhook",
			ObjectId:   f.webhook,
			Result:     string(audit.Failed),
			Reason:     f.why,
			Facts:      map[string]string{"notifications": strconv.Itoa(f.n)},
		}
		if _, err := eventlog.Append(a, f.tenant, e); err != nil {
			return err
		}
	}
	return nil
}

// sinceResendWaiting is the version from which a request to resend everything also covers the events that wait for
// their next attempt.
const sinceResendWaiting = 5

// ResendWebhookEvents moves the named abandoned events, or all of them, to the end of the outbox.
func ResendWebhookEvents(a *rule.Context, p *command.ResendNotices) error {
	w, err := loadWebhook(a, p.Webhook)
	if err != nil {
		return err
	}
	if len(p.Notices) > maxBacklogBatch {
		return rule.Refuse(rule.Malformed)
	}
	webhook := string(table.Key(a.Tenant, w.Id))
	b, err := loadBacklog(a, webhook)
	if err != nil {
		return err
	}
	count := b.GivenUp
	if len(p.Notices) == 0 {
		if !rule.IsLegacy(a, sinceResendWaiting) {
			b.Resends++
		}
		b.Again = b.GivenUp
		if err := requeueBatch(a, webhook, b); err != nil {
			return err
		}
		scheduleBacklogBatch(a, a.Tenant, w.Id, b.Again > 0)
	} else {
		wanted := map[string]bool{}
		for _, id := range p.Notices {
			wanted[id] = true
		}
		count = uint64(len(wanted))
		if err := eachAbandonedEvent(a, webhook, func(k []byte, n *command.Notice) (more bool, err error) {
			if wanted[n.Id] {
				delete(wanted, n.Id)
				err = requeueWebhookEvent(a, webhook, b, k, n)
			}
			return len(wanted) > 0, err
		}); err != nil {
			return err
		}
		if len(wanted) > 0 {
			return rule.Refuse(NoNotice)
		}
		b.Again = min(b.Again, b.GivenUp)
	}
	for _, e := range a.Events {
		e.Facts = map[string]string{"notifications": strconv.FormatUint(count, 10)}
	}
	return a.Store(table.Backlogs, []byte(webhook), b)
}

// eachAbandonedEvent calls do for each abandoned event of a webhook, oldest first.
func eachAbandonedEvent(a *rule.Context, webhook string, do func(k []byte, n *command.Notice) (more bool, err error)) (err error) {
	a.Scan(table.AbandonedEvents, append([]byte(webhook), 0), nil, func(k, _ []byte) bool {
		var n *command.Notice
		if n, err = db.Load[command.Notice](a, table.AbandonedEvents, k); errors.Is(err, db.ErrNotFound) { // deleted by this entry
			err = nil
			return true
		}
		more := false
		if err == nil {
			more, err = do(slices.Clone(k), n)
		}
		return more && err == nil
	})
	return err
}

// requeueWebhookEvent moves an abandoned event back to the outbox.
func requeueWebhookEvent(a *rule.Context, webhook string, b *command.Backlog, k []byte, n *command.Notice) error {
	a.Del(table.AbandonedEvents, k)
	n.SinceNs = a.ProposedAtNs
	n.GivenUpNs = 0
	n.Failure = ""
	n.Status = 0
	err := a.Store(table.Outbox, table.Key(webhook, table.Uint64Key(b.Next)), n)
	b.Next++
	b.Waiting++
	b.GivenUp--
	return err
}

// requeueBatch requeues up to maxBacklogBatch of the events that are to be resent, oldest first.
func requeueBatch(a *rule.Context, webhook string, b *command.Backlog) error {
	if b.Again == 0 {
		return nil
	}
	moved := 0
	return eachAbandonedEvent(a, webhook, func(k []byte, n *command.Notice) (bool, error) {
		err := requeueWebhookEvent(a, webhook, b, k, n)
		b.Again--
		moved++
		return b.Again > 0 && moved < maxBacklogBatch, err
	})
}

// dropWebhookEvents deletes up to maxBacklogBatch events of a removed webhook.
func dropWebhookEvents(a *rule.Context, webhook string, b *command.Backlog) {
	moved := 0
	for _, t := range []struct {
		table.Table
		count *uint64
	}{{table.Outbox, &b.Waiting}, {table.AbandonedEvents, &b.GivenUp}} {
		a.Scan(t.Table, append([]byte(webhook), 0), nil, func(k, _ []byte) bool {
			if moved == maxBacklogBatch {
				return false
			}
			a.Del(t.Table, slices.Clone(k))
			*t.count--
			moved++
			return true
		})
	}
}

// scheduleBacklogBatch schedules the next batch of a webhook's events to requeue or delete, if more is true.
func scheduleBacklogBatch(a *rule.Context, tenant, webhook string, more bool) {
	if more {
		a.Put(table.Deadlines, rule.DeadlineKey(a.ProposedAtNs, DeadlineBacklogBatch, &command.Session{Tenant: tenant, Id: webhook}), nil)
	}
}

// RunBacklogBatch continues a RESEND_NOTICES or REMOVE_WEBHOOK that had too many events for one entry.
func RunBacklogBatch(a *rule.Context, tenant, id string) (more bool, err error) {
	webhook := string(table.Key(tenant, id))
	b, err := loadBacklog(a, webhook)
	if err != nil {
		return false, err
	}
	if a.Get(table.Webhooks, []byte(webhook)) == nil {
		return clearBacklog(a, webhook, b)
	}
	if err := requeueBatch(a, webhook, b); err != nil {
		return false, err
	}
	return b.Again > 0, a.Store(table.Backlogs, []byte(webhook), b)
}

// clearBacklog deletes a batch of a removed webhook's events, and its backlog row once none are left.
func clearBacklog(a *rule.Context, webhook string, b *command.Backlog) (more bool, err error) {
	dropWebhookEvents(a, webhook, b)
	if b.Waiting+b.GivenUp > 0 {
		return true, a.Store(table.Backlogs, []byte(webhook), b)
	}
	a.Del(table.Backlogs, []byte(webhook))
	return false, nil
}
