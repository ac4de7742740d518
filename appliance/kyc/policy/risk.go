package policy

import (
	"time"

	"gatehouse/appliance/kyc/ruleset"
	"gatehouse/store/command"
	"gatehouse/store/state"
)

// RiskPeriod is a version of a tenant's rules on risk, with the time from which it has rated the customers.
type RiskPeriod struct {
	*ruleset.Risk
	Since time.Time
}

// RiskPeriods returns the rules on risk that a tenant has had, the active ones last. The earlier ones tell which reviews
// were due already, so that no change of the rules postpones those.
func (m *Manager) RiskPeriods(tenant string) (all []RiskPeriod, err error) {
	rows, err := state.Read(m.State, func(v *state.View) ([]*command.RiskPeriod, error) { return v.RiskPeriods(tenant) })
	if err != nil {
		return nil, err
	}
	builtIn, err := ruleset.Default()
	if err != nil {
		return nil, err
	}
	for _, row := range rows {
		p := RiskPeriod{builtIn.Risk(), time.Unix(0, row.SinceNs).UTC()}
		if len(row.Sum) > 0 {
			text, err := m.loadText(tenant, state.Rules, row.Number)
			if err != nil {
				return nil, err
			}
			if p.Risk, err = ruleset.CompileRisk(text); err != nil {
				return nil, wrapErrNewer(state.Rules, row.Number, err)
			}
		}
		all = append(all, p)
	}
	return all, nil
}
