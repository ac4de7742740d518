package outbox

import (
	"errors"
	"slices"

	"gatehouse/store/command"
	"gatehouse/store/state/internal/db"
	"gatehouse/store/state/internal/rule"
	"gatehouse/store/state/table"
)

// These refusals are given only here.
const (
	NoWebhook       rule.Refusal = "no_webhook"
	TooManyWebhooks rule.Refusal = "too_many_webhooks"
	NoNotice        rule.Refusal = "no_notice" // no such abandoned webhook event
)

const (
	// MaxWebhooks limits a tenant's webhooks. Every session change writes two rows per webhook.
	MaxWebhooks = 10
	// maxURL is the longest URL, in bytes, that browsers and proxies accept.
	maxURL = 2048
	// MaxSecrets is the number of signing secrets that a webhook has during a rotation.
	MaxSecrets = 2
)

// AddWebhook adds a webhook with its first signing secret.
func AddWebhook(a *rule.Context, p *command.AddWebhook) error {
	w := p.Webhook
	if _, err := a.LoadTenant(); err != nil {
		return err
	}
	if !IsValidWebhook(a, w) {
		return rule.Refuse(rule.Malformed)
	}
	if a.Get(table.Webhooks, table.Key(a.Tenant, w.Id)) != nil {
		return rule.Refuse(rule.Exists)
	}
	all, err := loadWebhooks(a)
	if err != nil {
		return err
	}
	if len(enabledWebhooks(all)) >= MaxWebhooks {
		return rule.Refuse(TooManyWebhooks)
	}
	w.Secrets[0].CreatedNs = a.ProposedAtNs
	a.Answer.Id = w.Id
	return a.Store(table.Webhooks, table.Key(a.Tenant, w.Id), w)
}

// IsValidWebhook reports whether w is complete and may be added.
func IsValidWebhook(a *rule.Context, w *command.Webhook) bool {
	return rule.IsValidName(w.GetId()) && w.Tenant == a.Tenant && w.Url != "" && len(w.Url) <= maxURL && len(w.Secrets) == 1 && len(w.Secrets[0].Sealed) > 0
}

// loadWebhooks returns the webhooks of the command's tenant.
func loadWebhooks(a *rule.Context) (all []*command.Webhook, err error) {
	a.Scan(table.Webhooks, table.TenantPrefix(a.Tenant), nil, func(k, _ []byte) bool {
		var w *command.Webhook
		if w, err = db.Load[command.Webhook](a, table.Webhooks, k); err == nil {
			all = append(all, w)
		}
		return err == nil
	})
	return all, err
}

// enabledWebhooks returns the webhooks in all that are not switched off.
func enabledWebhooks(all []*command.Webhook) []*command.Webhook {
	return slices.DeleteFunc(slices.Clone(all), func(w *command.Webhook) bool { return w.Off })
}

// loadWebhook returns a webhook of the command's tenant.
func loadWebhook(a *rule.Context, id string) (*command.Webhook, error) {
	w, err := db.Load[command.Webhook](a, table.Webhooks, table.Key(a.Tenant, id))
	if errors.Is(err, db.ErrNotFound) {
		return nil, rule.Refuse(NoWebhook)
	}
	a.Answer.Id = id
	return w, err
}

// ChangeWebhook makes one change: to the address and subscriptions, or to the signing secrets.
func ChangeWebhook(a *rule.Context, p *command.ChangeWebhook) error {
	w, err := loadWebhook(a, p.Webhook)
	if err != nil {
		return err
	}
	given := 0
	for _, is := range []bool{p.Url != "", len(p.Secret) > 0, p.Drop} {
		if is {
			given++
		}
	}
	switch {
	case given != 1 || len(p.Url) > maxURL:
		return rule.Refuse(rule.Malformed)
	case p.Url != "":
		w.Url = p.Url
		w.Types = p.Types
		w.Kinds = p.Kinds
		w.WithReference = p.WithReference
		w.Off = false
		w.Settled = false
		w.Before = nil
		w.KindsBefore = nil
		w.OffBefore = false // the latest change overrides the settings
	case p.Drop && len(w.Secrets) < MaxSecrets:
		a.Events = nil // no change, so no audit event
		return nil
	case p.Drop:
		w.Secrets = w.Secrets[1:]
	case len(w.Secrets) == MaxSecrets:
		return rule.Refuse(rule.TwoSecrets)
	default:
		w.Secrets = append(w.Secrets, &command.Secret{Sealed: p.Secret, CreatedNs: a.ProposedAtNs})
	}
	return a.Store(table.Webhooks, table.Key(a.Tenant, w.Id), w)
}

// RemoveWebhook deletes a webhook. TICKs delete the events that do not fit into this entry.
func RemoveWebhook(a *rule.Context, p *command.RemoveWebhook) error {
	w, err := loadWebhook(a, p.Webhook)
	if err != nil {
		return err
	}
	webhook := string(table.Key(a.Tenant, w.Id))
	b, err := loadBacklog(a, webhook)
	if err != nil {
		return err
	}
	a.Del(table.Webhooks, []byte(webhook))
	more, err := clearBacklog(a, webhook, b)
	scheduleBacklogBatch(a, a.Tenant, w.Id, more)
	return err
}
