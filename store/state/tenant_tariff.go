package state

import (
	"strings"

	"gatehouse/store/command"
	"gatehouse/store/state/internal/rule"
	"gatehouse/store/state/table"
)

// IsCurrency reports whether code has the form of an ISO 4217 code. There is no list, because currencies come and go.
func IsCurrency(code string) bool {
	return len(code) == 3 && strings.Trim(code, "ABCDEFGHIJKLMNOPQRSTUVWXYZ") == ""
}

// setTariff replaces the tenant's prices. They are kept apart from its settings, so that neither change voids the other.
func (a *applier) setTariff(p *command.SetTariff) error {
	tariff := p.Tariff
	t, err := a.LoadTenant()
	if err != nil {
		return err
	}
	if !IsCurrency(tariff.GetCurrency()) {
		return rule.Refuse(Malformed)
	}
	t.Tariff, a.Answer.Id = tariff, a.Tenant
	return a.Store(table.Tenants, table.Key(a.Tenant), t)
}
