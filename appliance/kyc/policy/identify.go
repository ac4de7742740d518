package policy

import (
	"crypto/sha256"
	"fmt"
	"maps"

	"gatehouse/appliance/kyc/policy/ruleset"
	"gatehouse/store/command"
	"gatehouse/store/state"
)

// IdentifyRules records a rule set's version and the hashes of its files in an audit event. They are not stored,
// because they cover the built-in rules of the running release.
func (k *Manager) IdentifyRules(e *command.Event, rules *ruleset.Rules) error {
	e.PolicyVersion = rules.Version()
	return k.addHashes(e, rules.SourceHashes())
}

// IdentifySettings records the hash of the file of p's settings in an audit event.
func (k *Manager) IdentifySettings(e *command.Event, p *Policy) error {
	return k.identifySettings(e, p.settingsHash)
}

func (k *Manager) identifySettings(e *command.Event, hash string) error {
	if hash == "" {
		return nil
	}
	return k.addHashes(e, map[string]string{"settings_sha256": hash})
}

// addHashes adds hashes to the facts of an event, once the cluster's version allows it. The event keeps the map.
func (k *Manager) addHashes(e *command.Event, hashes map[string]string) error {
	return k.State.View(func(v *state.View) error {
		if v.SupportsContentHashes() {
			maps.Copy(hashes, e.Facts)
			e.Facts = hashes
		}
		return nil
	})
}

// identifyStored identifies version n of a tenant's rules or settings in an audit event.
func (k *Manager) identifyStored(e *command.Event, tenant, kind string, n uint64) error {
	if kind == state.Settings {
		hash, err := k.hashSettings(tenant, n)
		if err != nil {
			return err
		}
		return k.identifySettings(e, hash)
	}
	rules, err := k.loadRules(tenant, n)
	if err != nil {
		return err
	}
	return k.IdentifyRules(e, rules)
}

// hashSettings returns the hash of version n of a tenant's settings, or "" for the built-in ones, which have no file.
func (k *Manager) hashSettings(tenant string, n uint64) (string, error) {
	if n == 0 {
		return "", nil
	}
	text, err := k.loadText(tenant, state.Settings, n)
	return hashText(text), err
}

func hashText(text []byte) string { return fmt.Sprintf("%x", sha256.Sum256(text)) }
