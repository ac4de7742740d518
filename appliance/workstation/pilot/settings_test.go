package pilot

import (
	"crypto/x509"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/kyc/measurement"
)

func TestARegistryIsTakenToConfirmWhatWasRead(t *testing.T) {
	rows := past(1, 1, "approved", "pN document.no_mrz,pN") + past(2, 1, "approved", "pN document.unknown_layout,pN") +
		past(3, 1, "approved", "pN,pN")
	_, _, columns := finish(t, simulate(t, rows))
	assert.Equal(t, []string{"document.no_mrz", "document.unknown_layout", ""}, columns["reasons"], "reasons without a proof")

	c := withSettings(t, simulate(t, rows), []byte(`format: 1
connectors: [{name: civil, url: "https://registry.example/check", send: [surname, given_names, birth_date, document_number, selfie]}]
proofs: [{by: chip, type: passport}, {by: registry, connector: civil, type: driving_licence, issuers: [`+holder(1).Issuer+`]}]`))
	r, _, columns := finish(t, c)
	assert.Equal(t, []string{"", "document.unknown_layout", ""}, columns["reasons"], "reasons with the registry")
	assert.Equal(t, []string{"proofs.registry"}, r.Settings.Applied, "what applied")
	assert.Contains(t, r.Settings.NotApplicable, "proofs.chip", "what was left out")
	assert.Contains(t, wordsOnPage(t, c, PageFile), "civil . The approvals of such cards are an upper bound", "the report")
}

func TestASignedCodeProvesOnlyWithCertificates(t *testing.T) {
	rows := past(1, 1, "approved", "pN "+measurement.SignedCard+",pN")
	text := []byte("{format: 1, proofs: [{by: signed_code, type: identity_card, issuers: [IND]}]}")
	r, _, columns := finish(t, withSettings(t, simulate(t, rows), text))
	assert.Equal(t, []string{"document.no_mrz"}, columns["reasons"], "reasons without certificates")
	assert.Equal(t, []string{"proofs.signed_code"}, r.Settings.NotApplicable, "what was left out")

	c := withSettings(t, simulate(t, rows), text)
	trusting := c.Rules.settings.WithTrust(measurement.Trust{UIDAI: []*x509.Certificate{{}}})
	var err error
	c.Rules, err = ReadRules(t.Context(), nil, trusting, &c.Engine.Pack().Calibration)
	require.NoError(t, err, "reading the rules")
	r, _, columns = finish(t, c)
	assert.Equal(t, []string{""}, columns["reasons"], "reasons with certificates")
	assert.Equal(t, []string{"proofs.signed_code"}, r.Settings.Applied, "what applied")
}

func TestATenantsLayoutsReachTheVerifier(t *testing.T) {
	c := withSettings(t, simulate(t, honestRows(1)), []byte("{format: 1, layouts: [{name: own, base: captions, titles: [Service card]}]}"))
	require.Len(t, c.Rules.policy.Layouts, 1, "layouts")
	assert.Equal(t, "own", c.Rules.policy.Layouts[0].Name, "the layout's name")
}
