package outbox

import (
	"errors"

	"gatehouse/store/command"
	"gatehouse/store/state/internal/db"
	"gatehouse/store/state/internal/rule"
	"gatehouse/store/state/table"
)

// WebhookView is the part of state.View that reads the webhooks and their events.
type WebhookView struct{ *db.Tables }

// Webhooks returns the webhooks of a tenant, or of all tenants if tenant is "".
func (v WebhookView) Webhooks(tenant string) ([]*command.Webhook, error) {
	var prefix []byte
	if tenant != "" {
		prefix = table.TenantPrefix(tenant)
	}
	var all []*command.Webhook
	var err error
	v.Scan(table.Webhooks, prefix, nil, func(k, _ []byte) bool {
		if rule.IsImporting(v, table.FirstPart(k)) {
			return true
		}
		var w *command.Webhook
		if w, err = db.Load[command.Webhook](v, table.Webhooks, k); err == nil {
			all = append(all, w)
		}
		return err == nil
	})
	return all, err
}

// Webhook returns one webhook of a tenant.
func (v WebhookView) Webhook(tenant, id string) (*command.Webhook, error) {
	return db.Load[command.Webhook](v, table.Webhooks, table.Key(tenant, id))
}

// Backlog returns a webhook's queue counters, which are zero if it has never had an event. Events that later
// entries will requeue already count as waiting.
func (v WebhookView) Backlog(tenant, webhook string) (*command.Backlog, error) {
	b, err := db.Load[command.Backlog](v, table.Backlogs, table.Key(tenant, webhook))
	if errors.Is(err, db.ErrNotFound) {
		return &command.Backlog{}, nil
	}
	if err == nil {
		b.Waiting = b.Waiting + b.Again
		b.GivenUp = b.GivenUp - b.Again
		b.Again = 0
	}
	return b, err
}

// QueuedWebhookEvent is a webhook event with its position in the outbox.
type QueuedWebhookEvent struct {
	Number uint64
	*command.Notice
}

// Outbox returns up to limit pending events of a webhook, starting at number from.
func (v WebhookView) Outbox(tenant, webhook string, from uint64, limit int) ([]QueuedWebhookEvent, error) {
	return v.listWebhookEvents(table.Outbox, tenant, webhook, from, limit)
}

// AbandonedEvents returns up to limit abandoned events of a webhook, oldest first.
func (v WebhookView) AbandonedEvents(tenant, webhook string, limit int) ([]QueuedWebhookEvent, error) {
	return v.listWebhookEvents(table.AbandonedEvents, tenant, webhook, 0, limit)
}

func (v WebhookView) listWebhookEvents(t table.Table, tenant, webhook string, from uint64, limit int) ([]QueuedWebhookEvent, error) {
	prefix := append(table.Key(tenant, webhook), 0)
	var all []QueuedWebhookEvent
	var err error
	v.Scan(t, prefix, append(prefix[:len(prefix):len(prefix)], table.Uint64Key(from)...), func(k, _ []byte) bool {
		at, ok := table.ParseKeyNumber(k, len(prefix))
		if !ok {
			err = db.CorruptRowError(t, k, db.ErrNoEntryIndex)
			return false
		}
		var n *command.Notice
		if n, err = db.Load[command.Notice](v, t, k); err == nil {
			all = append(all, QueuedWebhookEvent{at, n})
		}
		return err == nil && len(all) < limit
	})
	return all, err
}

// WebhookEvent returns a webhook's pending event by its number.
func (v WebhookView) WebhookEvent(tenant, webhook string, at uint64) (*command.Notice, error) {
	return db.Load[command.Notice](v, table.Outbox, table.Key(tenant, webhook, table.Uint64Key(at)))
}
