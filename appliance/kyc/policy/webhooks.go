package policy

import (
	"cmp"
	"net/url"

	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/strictyaml"
	"gatehouse/store/command"
	"gatehouse/store/state"
	"gatehouse/store/state/outbox"
)

// WebhookEffect says what activating settings does to the tenant's webhooks as they are now. Every activation applies
// the settings' list again, so even an unrelated change can have an effect.
type WebhookEffect struct {
	Listed *command.Webhooks // nil if the settings do not list webhooks
	outbox.Switches
}

// Changes names each address on which the settings have an effect.
func (e *WebhookEffect) Changes() (all []strictyaml.Change) {
	add := func(addresses []string, was, is string) {
		for _, address := range addresses {
			all = append(all, strictyaml.Change{Path: "Webhook " + WithoutQuery(address), Was: was, Is: is})
		}
	}
	add(e.On, "gets no events", "switched on")
	add(e.Off, "gets events", "switched off")
	add(e.Changed, "gets other events", "gets those in the settings")
	return all
}

// WithoutQuery returns an address without the parts that may hold a token, for lists and headings.
func WithoutQuery(address string) string {
	u, err := url.Parse(address)
	if err != nil {
		return ""
	}
	return cmp.Or((&url.URL{Scheme: u.Scheme, Host: u.Host, Path: u.Path}).String(), "–")
}

// WebhookEffectOfVersion returns the effect of version n of the settings, or of the active one if n is nil.
func (m *Manager) WebhookEffectOfVersion(tenant string, n *uint64) (*WebhookEffect, error) {
	if n == nil {
		if err := m.State.View(func(v *state.View) error {
			s, err := v.PolicyStatus(tenant, state.Settings)
			n = new(s.GetNumber())
			return err
		}); err != nil {
			return nil, err
		}
	}
	row, err := m.loadVersion(tenant, state.Settings, *n)
	if err != nil {
		return nil, err
	}
	return m.webhookEffect(tenant, row.GetWebhooks())
}

// WebhookEffectOfDraft returns the effect of settings that are not stored yet.
func (m *Manager) WebhookEffectOfDraft(c access.Caller, s *Settings) (*WebhookEffect, error) {
	listed, err := m.convertWebhooks(c, s.Webhooks)
	if err != nil {
		return nil, err
	}
	return m.webhookEffect(c.Tenant, listed)
}

func (m *Manager) webhookEffect(tenant string, listed *command.Webhooks) (*WebhookEffect, error) {
	e := &WebhookEffect{Listed: listed}
	return e, m.State.View(func(v *state.View) (err error) { e.Switches, err = v.WebhookSwitches(tenant, listed); return err })
}
