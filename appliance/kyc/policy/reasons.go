package policy

import (
	"gatehouse/appliance/kyc/ruleset"
	"gatehouse/store/command"
	"gatehouse/store/state"
)

// ReasonTexts returns the text of each reason code of a tenant's rules. Cases and figures outlive a rule, so a code that the active
// version lacks has the text of the latest one with it.
func (m *Manager) ReasonTexts(tenant string) (map[string]string, error) {
	d, err := m.loadDocuments(tenant)
	if err != nil {
		return nil, err
	}
	texts := d.rules.Texts()
	s, err := state.Read(m.State, func(v *state.View) (*command.Standing, error) { return v.PolicyStatus(tenant, state.Rules) })
	for n := s.GetNewest(); n > 0 && n+maxVersions > s.Newest; n-- {
		document, err := m.loadText(tenant, state.Rules, n)
		if err != nil {
			return texts, err
		}
		for code, text := range ruleset.TextsIn(document) {
			if texts[code] == "" {
				texts[code] = text
			}
		}
	}
	return texts, err
}
