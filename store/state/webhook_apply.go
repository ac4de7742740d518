package state

import (
	"errors"
	"slices"

	"gatehouse/store/command"
	"gatehouse/store/state/internal/db"
	"gatehouse/store/state/internal/rule"
	"gatehouse/store/state/table"
)

// sinceWebhooks is the command version that introduced webhooks. No events are queued before it.
const sinceWebhooks = 4

const (
	// MaxWebhooks limits a tenant's webhooks. Every session change writes two rows per webhook.
	MaxWebhooks = 10
	// maxURL is the longest URL, in bytes, that browsers and proxies accept.
	maxURL = 2048
	// maxSecrets is the number of signing secrets that a webhook has during a rotation.
	maxSecrets = 2
)

func (a *applier) addWebhook(p *command.AddWebhook) error {
	w := p.Webhook
	if _, err := a.LoadTenant(); err != nil {
		return err
	}
	if !a.isValidWebhook(w) {
		return rule.Refuse(Malformed)
	}
	if a.Get(table.Webhooks, table.Key(a.Tenant, w.Id)) != nil {
		return rule.Refuse(Exists)
	}
	all, err := a.loadWebhooks()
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

// isValidWebhook reports whether w is complete and may be added.
func (a *applier) isValidWebhook(w *command.Webhook) bool {
	return rule.IsValidName(w.GetId()) && w.Tenant == a.Tenant && w.Url != "" && len(w.Url) <= maxURL && len(w.Secrets) == 1 && len(w.Secrets[0].Sealed) > 0
}

// loadWebhooks returns the webhooks of the command's tenant.
func (a *applier) loadWebhooks() (all []*command.Webhook, err error) {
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
func (a *applier) loadWebhook(id string) (*command.Webhook, error) {
	w, err := db.Load[command.Webhook](a, table.Webhooks, table.Key(a.Tenant, id))
	if errors.Is(err, ErrNotFound) {
		return nil, rule.Refuse(NoWebhook)
	}
	a.Answer.Id = id
	return w, err
}

func (a *applier) changeWebhook(p *command.ChangeWebhook) error {
	w, err := a.loadWebhook(p.Webhook)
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
		return rule.Refuse(Malformed)
	case p.Url != "":
		w.Url, w.Types, w.Kinds, w.WithReference = p.Url, p.Types, p.Kinds, p.WithReference
		w.Off, w.Settled, w.Before, w.KindsBefore, w.OffBefore = false, false, nil, nil, false // the latest change overrides the settings
	case p.Drop && len(w.Secrets) < maxSecrets:
		a.Events = nil // no change, so no audit event
		return nil
	case p.Drop:
		w.Secrets = w.Secrets[1:]
	case len(w.Secrets) == maxSecrets:
		return rule.Refuse(TwoSecrets)
	default:
		w.Secrets = append(w.Secrets, &command.Secret{Sealed: p.Secret, CreatedNs: a.ProposedAtNs})
	}
	return a.Store(table.Webhooks, table.Key(a.Tenant, w.Id), w)
}

func (a *applier) removeWebhook(p *command.RemoveWebhook) error {
	w, err := a.loadWebhook(p.Webhook)
	if err != nil {
		return err
	}
	webhook := string(table.Key(a.Tenant, w.Id))
	b, err := a.loadBacklog(webhook)
	if err != nil {
		return err
	}
	a.Del(table.Webhooks, []byte(webhook))
	more, err := a.clearBacklog(webhook, b)
	a.scheduleBacklogBatch(a.Tenant, w.Id, more)
	return err
}
