package capture

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"gatehouse/appliance/kyc/policy"
	"gatehouse/appliance/kyc/ruleset"
)

func TestConsentLanguage(t *testing.T) {
	texts, err := ruleset.ReadCustomerTexts()
	if err != nil {
		t.Fatal(err)
	}
	seen := map[string]bool{}
	for _, tag := range texts.Tags() {
		seen[consentIn(nil, tag).Text] = true
	}
	if len(seen) != len(texts.Tags()) {
		t.Errorf("%d built-in texts for the languages %v", len(seen), texts.Tags())
	}
	own := map[string]policy.ConsentText{"fr": {Version: "f", Text: "Oui"}, "de": {Version: "d", Text: "Ja"}}
	if got := consentIn(own, "ar"); got != (Consent{"de", "d", "Ja"}) {
		t.Errorf("without English: %v", got)
	}
	own["en"] = policy.ConsentText{Version: "e", Text: "Yes"}
	other, french := consentIn(own, "ar"), consentIn(own, "fr")
	assert.Equal(t, "e", other.Version, "other.Version")
	assert.Equal(t, "f", french.Version, "french.Version")
}
