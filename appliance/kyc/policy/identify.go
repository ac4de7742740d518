package policy

import (
	"maps"

	"gatehouse/appliance/kyc/ruleset"
	"gatehouse/store/command"
	"gatehouse/store/state"
)

// IdentifyRules records a rule set's version and the hashes of its files in an audit event. They are not stored,
// because they cover the built-in rules of the running release.
func (k *Manager) IdentifyRules(e *command.Event, rules *ruleset.Rules) error {
	e.PolicyVersion = rules.Version()
	return k.State.View(func(v *state.View) error {
		if v.SupportsContentHashes() {
			facts := rules.SourceHashes()
			maps.Copy(facts, e.Facts)
			e.Facts = facts
		}
		return nil
	})
}

// identifyStored is IdentifyRules for version n of a tenant's rules. It does nothing for settings.
func (k *Manager) identifyStored(e *command.Event, tenant, kind string, n uint64) error {
	if kind != state.Rules {
		return nil
	}
	rules, err := k.loadRules(tenant, n)
	if err != nil {
		return err
	}
	return k.IdentifyRules(e, rules)
}
