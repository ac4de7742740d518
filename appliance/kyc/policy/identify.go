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
func IdentifyRules(e *command.Event, rules *ruleset.Rules) {
	e.PolicyVersion = rules.Version()
	addHashes(e, rules.SourceHashes())
}

// IdentifySettings records the hash of the file of p's settings in an audit event.
func IdentifySettings(e *command.Event, p *Policy) { identifySettings(e, p.settingsHash) }

func identifySettings(e *command.Event, hash string) {
	if hash != "" {
		addHashes(e, map[string]string{"settings_sha256": hash})
	}
}

// addHashes adds hashes to the facts of an event. The event keeps the map.
func addHashes(e *command.Event, hashes map[string]string) {
	maps.Copy(hashes, e.Facts)
	e.Facts = hashes
}

// identifyStored identifies version n of a tenant's rules or settings in an audit event.
func (m *Manager) identifyStored(e *command.Event, tenant, kind string, n uint64) error {
	if kind == state.Settings {
		hash, err := m.hashSettings(tenant, n)
		if err != nil {
			return err
		}
		identifySettings(e, hash)
		return nil
	}
	rules, err := m.loadRules(tenant, n)
	if err != nil {
		return err
	}
	IdentifyRules(e, rules)
	return nil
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
