package state

import (
	"errors"
	"slices"
	"time"

	"gatehouse/store/command"
)

// Webhooks returns the webhooks of a tenant, or of all tenants if tenant is "".
func (v *View) Webhooks(tenant string) ([]*command.Webhook, error) {
	var prefix []byte
	if tenant != "" {
		prefix = tenantPrefix(tenant)
	}
	var all []*command.Webhook
	var err error
	v.scan(webhooks, prefix, nil, func(k, _ []byte) bool {
		if isImporting(v, firstPart(k)) {
			return true
		}
		var w *command.Webhook
		if w, err = load[command.Webhook](v, webhooks, k); err == nil {
			all = append(all, w)
		}
		return err == nil
	})
	return all, err
}

func (v *View) Webhook(tenant, id string) (*command.Webhook, error) {
	return load[command.Webhook](v, webhooks, key(tenant, id))
}

// Backlog returns a webhook's queue counters, which are zero if it has never had an event. Events that later
// entries will requeue already count as waiting.
func (v *View) Backlog(tenant, webhook string) (*command.Backlog, error) {
	b, err := load[command.Backlog](v, backlogs, key(tenant, webhook))
	if errors.Is(err, ErrNotFound) {
		return &command.Backlog{}, nil
	}
	if err == nil {
		b.Waiting, b.GivenUp, b.Again = b.Waiting+b.Again, b.GivenUp-b.Again, 0
	}
	return b, err
}

// QueuedWebhookEvent is a webhook event with its position in the outbox.
type QueuedWebhookEvent struct {
	Number uint64
	*command.Notice
}

// Outbox returns up to limit pending events of a webhook, starting at number from.
func (v *View) Outbox(tenant, webhook string, from uint64, limit int) ([]QueuedWebhookEvent, error) {
	return v.listWebhookEvents(outbox, tenant, webhook, from, limit)
}

// AbandonedEvents returns up to limit abandoned events of a webhook, oldest first.
func (v *View) AbandonedEvents(tenant, webhook string, limit int) ([]QueuedWebhookEvent, error) {
	return v.listWebhookEvents(abandonedEvents, tenant, webhook, 0, limit)
}

func (v *View) listWebhookEvents(t table, tenant, webhook string, from uint64, limit int) ([]QueuedWebhookEvent, error) {
	prefix := append(key(tenant, webhook), 0)
	var all []QueuedWebhookEvent
	var err error
	v.scan(t, prefix, append(prefix[:len(prefix):len(prefix)], uint64Key(from)...), func(k, _ []byte) bool {
		at, ok := parseKeyNumber(k, len(prefix))
		if !ok {
			err = corruptRowError(t, k, errNoEntryIndex)
			return false
		}
		var n *command.Notice
		if n, err = load[command.Notice](v, t, k); err == nil {
			all = append(all, QueuedWebhookEvent{at, n})
		}
		return err == nil && len(all) < limit
	})
	return all, err
}

// WebhookEvent returns a webhook's pending event by its number.
func (v *View) WebhookEvent(tenant, webhook string, at uint64) (*command.Notice, error) {
	return load[command.Notice](v, outbox, key(tenant, webhook, uint64Key(at)))
}

// MixedWebhooks returns the tenant's webhooks that name no kinds, if it has had document checks in the 30 days before
// time now. A receiver that does not read an event's kind takes those for verified people.
func (v *View) MixedWebhooks(tenant string, now time.Time) ([]*command.Webhook, error) {
	all, err := v.Webhooks(tenant)
	all = slices.DeleteFunc(all, func(w *command.Webhook) bool { return len(w.Kinds) > 0 || !Receives(w, EventDecided, KindDocument) })
	checks := false
	if len(all) > 0 {
		v.Statistics(tenant, AllBranches, now.AddDate(0, 0, -30), now.Add(time.Hour), func(row StatisticsRow) {
			for c, _, _, rest := row.Next(); c != 0; c, _, _, rest = rest.Next() {
				checks = checks || c == CountDocumentChecks
			}
		})
	}
	if !checks {
		return nil, err
	}
	return all, err
}
