package statistics

import (
	"context"
	"strconv"
	"strings"

	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/proposal"
	"gatehouse/appliance/kyc/records"
	"gatehouse/store/audit"
	"gatehouse/store/command"
	"gatehouse/store/state"
)

// Costs estimates what a tenant's verifications cost, from measured usage and the tenant's own prices. It must never
// assume a price: without a tariff there is no estimate. It is safe for concurrent use.
type Costs struct{ store *records.Store }

// NewCosts returns a Costs.
func NewCosts(store *records.Store) *Costs { return &Costs{store} }

// Tariff returns the tariff of the caller's tenant, or nil if it has none.
func (s *Costs) Tariff(ctx context.Context, c access.Caller) (*Tariff, error) {
	if err := s.store.Cluster.Read(ctx); err != nil {
		return nil, err
	}
	return s.load(c.Tenant)
}

// Estimate prices usage with the tenant's current tariff. It returns nil if the tenant has none.
func (s *Costs) Estimate(tenant string, u Usage) (*CostEstimate, error) {
	t, err := s.load(tenant)
	if t == nil {
		return nil, err
	}
	return t.Estimate(u), nil
}

// SetTariff replaces the tariff of the caller's tenant, and returns it as it is stored.
func (s *Costs) SetTariff(ctx context.Context, c access.Caller, t Tariff) (*Tariff, error) {
	t.Currency = strings.ToUpper(strings.TrimSpace(t.Currency))
	if err := t.validate(); err != nil {
		return nil, err
	}
	if err := s.store.Cluster.Read(ctx); err != nil {
		return nil, err
	}
	e := proposal.Event(c, audit.ConfigTariff, "tenant", c.Tenant)
	e.Facts = map[string]string{"currency": t.Currency, "storage_months": strconv.Itoa(t.StorageMonths)}
	for _, p := range t.Prices() {
		e.Facts[p.Field] = FormatPrice(*p.Value)
	}
	if _, err := s.store.Propose(ctx, c, command.Type_SET_TARIFF, &command.SetTariff{Tariff: t.row()}, nil, e); err != nil {
		return nil, err
	}
	return &t, nil
}

func (s *Costs) load(tenant string) (t *Tariff, err error) {
	err = s.store.State.View(func(v *state.View) error {
		row, err := v.Tenant(tenant)
		t = tariffOf(row.GetTariff())
		return err
	})
	return t, err
}
