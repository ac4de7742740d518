package outbox

import (
	"slices"

	"gatehouse/store/audit"
	"gatehouse/store/command"
	"gatehouse/store/state/internal/rule"
	"gatehouse/store/state/table"
)

// Reconcile makes the tenant's webhooks match newly activated settings: unlisted webhooks are
// switched off, and missing ones are added. If said is nil, all webhooks revert to their configuration
// without settings.
func Reconcile(a *rule.Context, said *command.Webhooks) error {
	all, err := loadWebhooks(a)
	if err != nil {
		return err
	}
	missing := slices.Clone(said.GetAll())
	for _, w := range all {
		off, types, kinds := w.Off, w.Types, w.Kinds
		missing = settleWebhook(w, said, missing)
		switch {
		case w.Off && !off:
			logWebhookChange(a, w, "switched off")
		case off && !w.Off:
			logWebhookChange(a, w, "switched on")
		case !w.Off && (!slices.Equal(w.Types, types) || !slices.Equal(w.Kinds, kinds)):
			logWebhookChange(a, w, "changed")
		}
		if err := a.Store(table.Webhooks, table.Key(a.Tenant, w.Id), w); err != nil {
			return err
		}
	}
	for _, w := range missing {
		w.Settled, w.OffBefore, w.Before, w.KindsBefore, w.Secrets[0].CreatedNs = true, true, w.Types, w.Kinds, a.ProposedAtNs
		logWebhookChange(a, w, "added")
		if err := a.Store(table.Webhooks, table.Key(a.Tenant, w.Id), w); err != nil {
			return err
		}
	}
	return nil
}

// settleWebhook changes w as settings with the given webhooks do. It returns missing without those that w matches.
func settleWebhook(w *command.Webhook, said *command.Webhooks, missing []*command.Webhook) []*command.Webhook {
	if w.Settled {
		w.Off, w.Types, w.Kinds = w.OffBefore, w.Before, w.KindsBefore
		w.Settled, w.OffBefore, w.Before, w.KindsBefore = false, false, nil, nil
	}
	if said != nil {
		w.Settled, w.OffBefore, w.Before, w.KindsBefore, w.Off = true, w.Off, w.Types, w.Kinds, true
		for _, s := range said.All {
			if s.Url == w.Url || s.Id == w.Id { // match by id too, in case the URL has changed
				w.Url, w.Types, w.Kinds, w.Off = s.Url, s.Types, s.Kinds, false
				missing = slices.DeleteFunc(missing, func(m *command.Webhook) bool { return m == s })
			}
		}
	}
	return missing
}

// Switches holds the addresses that would begin to get events, cease to, or get other events.
type Switches struct{ On, Off, Changed []string }

// WebhookSwitches returns what would happen if settings with the given webhooks were activated now. said is nil for
// settings that do not list webhooks.
func (v WebhookView) WebhookSwitches(tenant string, said *command.Webhooks) (Switches, error) {
	all, err := v.Webhooks(tenant)
	if err != nil {
		return Switches{}, err
	}
	var before, after, changed []string
	missing := slices.Clone(said.GetAll())
	for _, w := range all {
		off := w.Off
		types, kinds := w.Types, w.Kinds
		if !off {
			before = append(before, w.Url)
		}
		if missing = settleWebhook(w, said, missing); !w.Off {
			after = append(after, w.Url)
		}
		if !off && !w.Off && (!slices.Equal(w.Types, types) || !slices.Equal(w.Kinds, kinds)) {
			changed = append(changed, w.Url)
		}
	}
	for _, w := range missing {
		after = append(after, w.Url)
	}
	without := func(a, b []string) []string {
		return slices.DeleteFunc(slices.Compact(slices.Sorted(slices.Values(a))), func(url string) bool { return slices.Contains(b, url) })
	}
	return Switches{On: without(after, before), Off: without(before, after), Changed: changed}, nil
}

// logWebhookChange adds an audit event for a webhook that the settings have changed.
func logWebhookChange(a *rule.Context, w *command.Webhook, how string) {
	by := a.Events[0]
	a.Events = append(a.Events, &command.Event{
		Id:         a.DeriveEventID(uint64(len(a.Events))),
		Action:     string(audit.WebhookChange),
		ObjectType: "webhook",
		ObjectId:   w.Id,
		Result:     string(audit.OK),
		RequestId:  by.RequestId,
		Route:      by.Route,
		Facts:      map[string]string{"change": how},
	})
}
