package pilot

import (
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"maps"
	"slices"

	"gatehouse/appliance/kyc/policy"
	"gatehouse/appliance/kyc/policy/ruleset"
	"gatehouse/engine/pack"
)

// Settings is a tenant's settings as far as old pictures can test them.
type Settings struct {
	SettingsUse
	whole *policy.Settings
}

// SettingsUse says what became of the members of a settings file. Those in neither list decide no first try.
type SettingsUse struct {
	SHA256        string   `json:"sha256"` // of the file; empty for the built-in settings
	Applied       []string `json:"applied"`
	NotApplicable []string `json:"not_applicable"`
}

// ReadSettings checks a tenant's settings as a node does, or returns the built-in ones for nil.
func ReadSettings(text []byte, c *pack.Calibration) (*Settings, error) {
	s := &Settings{SettingsUse{Applied: []string{}, NotApplicable: []string{}}, &policy.Settings{}}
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
		case "require_chip", "proofs", "minimum_presence", "connectors", "screening", "returning_customers", "reauthentication", "capture":
			s.NotApplicable = append(s.NotApplicable, name)
		}
	}
	return s, nil
}

// testable returns the settings without those that need more than pictures. One that demands a chip would send everybody to review.
func (s *Settings) testable() *policy.Settings {
	own := *s.whole
	own.RequireChip, own.Proofs = nil, nil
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
