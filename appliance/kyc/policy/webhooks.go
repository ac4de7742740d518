package policy

import (
	"gatehouse/store/command"
	"gatehouse/store/state"
)

// WebhookEffect says what activating settings does to the tenant's webhooks as they are now. Every activation applies
// the settings' list again, so even an unrelated change can have an effect.
type WebhookEffect struct {
	Listed  *command.Webhooks // nil if the settings do not list webhooks
	On, Off []string          // addresses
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
func (m *Manager) WebhookEffectOfDraft(tenant string, s *Settings) (*WebhookEffect, error) {
	if s.Webhooks == nil {
		return m.webhookEffect(tenant, nil)
	}
	listed := &command.Webhooks{}
	for _, w := range *s.Webhooks {
		listed.All = append(listed.All, &command.Webhook{Url: w.URL})
	}
	return m.webhookEffect(tenant, listed)
}

func (m *Manager) webhookEffect(tenant string, listed *command.Webhooks) (*WebhookEffect, error) {
	e := &WebhookEffect{Listed: listed}
	return e, m.State.View(func(v *state.View) (err error) { e.On, e.Off, err = v.WebhookSwitches(tenant, listed); return err })
}
