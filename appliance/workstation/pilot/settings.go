package pilot

import (
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"maps"
	"slices"

	"gatehouse/appliance/kyc/connector"
	"gatehouse/appliance/kyc/measurement"
	"gatehouse/appliance/kyc/policy"
	"gatehouse/appliance/kyc/ruleset"
	"gatehouse/engine/pack"
)

// Settings is a tenant's settings as far as old pictures can test them.
type Settings struct {
	SettingsUse
	whole *policy.Settings
	trust measurement.Trust
}

// SettingsUse says what became of the members of a settings file. Those in neither list decide no first try.
type SettingsUse struct {
	SHA256        string   `json:"sha256"` // of the file; empty for the built-in settings
	Applied       []string `json:"applied"`
	NotApplicable []string `json:"not_applicable"`
	// AssumedRegistries names the registries that are taken to confirm every card that was read, which makes its approvals an upper bound.
	AssumedRegistries []string `json:"assumed_registries,omitempty"`
}

// ReadSettings checks a tenant's settings as a node does, or returns the built-in ones for nil.
func ReadSettings(text []byte, c *pack.Calibration) (*Settings, error) {
	s := &Settings{SettingsUse: SettingsUse{Applied: []string{}, NotApplicable: []string{}}, whole: &policy.Settings{}}
	if text == nil {
		return s, nil
	}
	whole, document, err := policy.ReadDetached(text, c)
	if err != nil {
		return nil, err
	}
	s.whole, s.SHA256 = whole, fmt.Sprintf("%x", sha256.Sum256(text))
	var members map[string]json.RawMessage
	if err := json.Unmarshal(document.JSON, &members); err != nil {
		return nil, err
	}
	for _, name := range slices.Sorted(maps.Keys(members)) {
		switch name {
		case "thresholds", "documents", "layouts", "minimum_age":
			s.Applied = append(s.Applied, name)
		case "require_chip", "minimum_presence", "connectors", "screening", "returning_customers", "reauthentication", "capture":
			s.NotApplicable = append(s.NotApplicable, name)
		}
	}
	return s, nil
}

// WithTrust returns a copy of s with the certificates of the tenant's trust store, without which no signed code proves anybody.
func (s *Settings) WithTrust(t measurement.Trust) *Settings {
	own := *s
	own.trust = t
	return &own
}

// canProve reports whether a proof can hold in a pilot. No old file has a chip.
func (s *Settings) canProve(p ruleset.Proof) bool {
	return p.By == ruleset.ByRegistry || (p.By == ruleset.BySignedCode && len(s.trust.UIDAI) > 0)
}

// registries returns the connectors on which a proof rests.
func (s *Settings) registries() []connector.Definition {
	return slices.DeleteFunc(slices.Clone(s.whole.Connectors), func(c connector.Definition) bool {
		return !slices.ContainsFunc(s.whole.Proofs, func(p ruleset.Proof) bool { return p.Connector == c.Name })
	})
}

// use adds the proofs to SettingsUse. Each kind is named, as in proofs.chip, because only some of them may apply.
func (s *Settings) use() SettingsUse {
	u := s.SettingsUse
	for _, p := range s.whole.Proofs {
		names := &u.NotApplicable
		if s.canProve(p) {
			names = &u.Applied
		}
		if name := "proofs." + p.By; !slices.Contains(*names, name) {
			*names = append(slices.Clip(*names), name)
		}
	}
	for _, c := range s.registries() {
		u.AssumedRegistries = append(u.AssumedRegistries, c.Name)
	}
	return u
}

// signers returns UIDAI's certificates, so that a run with others judges all rows again.
func (s *Settings) signers() (all [][]byte) {
	for _, c := range s.trust.UIDAI {
		all = append(all, c.Raw)
	}
	return all
}

// testable returns the settings without those that need more than pictures. One that demands a chip would send everybody to review.
func (s *Settings) testable() *policy.Settings {
	own := *s.whole
	own.RequireChip = nil
	own.Proofs = slices.DeleteFunc(slices.Clone(own.Proofs), func(p ruleset.Proof) bool { return !s.canProve(p) })
	own.Presence = ruleset.MinimumPresence{}
	return &own
}

// searchFPIR returns the rate of false matches that a search for duplicates may have.
func (s *Settings) searchFPIR() float64 {
	if own := s.whole.Thresholds.Search; own != nil {
		return *own
	}
	return pack.DefaultFPIR
}
