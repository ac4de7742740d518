package policy

import (
	"crypto/sha256"
	"fmt"
	"maps"

	"gatehouse/appliance/kyc/ruleset"
	"gatehouse/store/command"
	"gatehouse/store/state"
)

// IdentifyRules records a rule set's version and the hashes of its files in an audit event. They are not stored,
// because they cover the built-in rules of the running release.
func (m *Manager) IdentifyRules(e *command.Event, rules *ruleset.Rules) error {
	e.PolicyVersion = rules.Version()
	return m.addHashes(e, rules.SourceHashes())
}

// IdentifySettings records the hash of the file of p's settings in an audit event.
func (m *Manager) IdentifySettings(e *command.Event, p *Policy) error {
	return m.identifySettings(e, p.settingsHash)
}

func (m *Manager) identifySettings(e *command.Event, hash string) error {
	if hash == "" {
		return nil
	}
	return m.addHashes(e, map[string]string{"settings_sha256": hash})
}

// addHashes adds hashes to the facts of an event, once the cluster's version allows it. The event keeps the map.
func (m *Manager) addHashes(e *command.Event, hashes map[string]string) error {
	return m.State.View(func(v *state.View) error {
		if v.SupportsContentHashes() {
			maps.Copy(hashes, e.Facts)
			e.Facts = hashes
		}
		return nil
	})
}

// identifyStored identifies version n of a tenant's rules or settings in an audit event.
func (m *Manager) identifyStored(e *command.Event, tenant, kind string, n uint64) error {
	if kind == state.Settings {
		hash, err := m.hashSettings(tenant, n)
		if err != nil {
			return err
		}
		return m.identifySettings(e, hash)
	}
	rules, err := m.loadRules(tenant, n)
	if err != nil {
		return err
	}
	return m.IdentifyRules(e, rules)
}

// hashSettings returns the hash of version n of a tenant's settings, or "" for the built-in ones, which have no file.
func (m *Manager) hashSettings(tenant string, n uint64) (string, error) {
	if n == 0 {
		return "", nil
	}
	text, err := m.loadText(tenant, state.Settings, n)
	return hashText(text), err
}

func hashText(text []byte) string { return fmt.Sprintf("%x", sha256.Sum256(text)) }
