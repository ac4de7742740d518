package policy

import (
	"context"

	"gatehouse/appliance/base/strictyaml"
	"gatehouse/appliance/kyc/connector"
	"gatehouse/appliance/kyc/ruleset"
	"gatehouse/engine/pack"
)

// ReadDetached is ReadSettings away from any node, as in a pilot. It checks the rates against a pack, and cannot check
// what only the tenant's node knows: its lists, and the addresses that it may call.
func ReadDetached(text []byte, models *pack.Calibration) (*Settings, *strictyaml.Document, error) {
	s, d, err := ReadSettings(text, nil)
	if err != nil {
		return nil, d, err
	}
	s.checkThresholds(d, []NamedCalibration{{Calibration: models}})
	connector.Check(d, s.Connectors, func(string) error { return nil })
	return s, d, d.Err()
}

// Policy returns what a tenant with these settings and rules would decide by.
func (s *Settings) Policy(rules *ruleset.Rules, models *pack.Calibration) *Policy {
	return newDocuments(rules, s).policy(models)
}

// CheckRules is ruleset.Check as a tenant with these settings runs it before it activates a rule set.
func (s *Settings) CheckRules(ctx context.Context, text []byte, models *pack.Calibration) (*ruleset.Rules, *strictyaml.Document, error) {
	thresholds, _ := s.thresholds(models)
	return ruleset.Check(ctx, text, thresholds, s.admission())
}
