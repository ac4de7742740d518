package capture_test

import (
	"bytes"
	"crypto/x509"
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/appliancetest"
	"gatehouse/appliance/base/access"
	"gatehouse/engine/wallet"
	"gatehouse/engine/wallet/testwallet"
)

// runEUWallet runs testdata/eudi/Wallet.kt, and returns the address to which the browser must return.
func runEUWallet(t *testing.T, job map[string]any) string {
	t.Helper()
	input, err := json.Marshal(job)
	require.NoError(t, err)
	built := filepath.Join(os.Getenv("EUDI"), "target")
	cmd := exec.CommandContext(t.Context(), "java", "-XX:TieredStopAtLevel=1", "-cp", built+"/classes:"+built+"/dependency/*", "WalletKt")
	var errors strings.Builder
	cmd.Stdin = bytes.NewReader(input)
	cmd.Stderr = &errors
	out, err := cmd.Output()
	require.NoError(t, err, "the wallet: %s", &errors)
	return string(out)
}

// It writes the presentations to the folder FIXTURES, if that is set. Those in engine/wallet/testdata/eudi were made so.
func TestEUReferenceLibraries(t *testing.T) {
	if os.Getenv("EUDI") == "" {
		t.Skip("left to make interop")
	}
	n := appliancetest.Start(t)
	branch := n.Home.Key(t, access.Operator)
	officer := n.Home.Key(t, access.Compliance)
	agreeOnSettings(t, n.Home, walletSettings)

	issuer, err := testwallet.Specimen()
	require.NoError(t, err)
	signed, err := issuer.Sign("JWT", map[string]any{}) // for its certificate
	require.NoError(t, err)
	key, err := testwallet.NewKey("Gatehouse specimen signer")
	require.NoError(t, err)
	der, err := x509.MarshalPKCS8PrivateKey(key)
	require.NoError(t, err)
	greeting, err := n.Dial(t, nil).Get("https://" + n.Appliance().CaptureAddress())
	require.NoError(t, err)
	require.NoError(t, greeting.Body.Close())

	for _, c := range []struct {
		name, kind string
		change     map[string]any // nil deletes an attribute
		want       string
	}{
		{"full", "urn:eudi:pid:1", map[string]any{wallet.Nationalities: []string{"UT", "NL"}}, "1 Specimen Street, Zenith"},
		{"domestic", "urn:eudi:pid:ut:1", map[string]any{
			wallet.PlaceOfBirth: map[string]string{"locality": "Zenith"},
			wallet.Address:      map[string]string{"street_address": "1 Specimen Street", "postal_code": "1000", "locality": "Zenith", "country": "UT"},
		}, "1 Specimen Street, 1000, Zenith, UT"},
		{"sparse", "urn:eudi:pid:1", map[string]any{wallet.Nationalities: nil, wallet.Address: nil}, "unreadable: nationalities, address"},
	} {
		t.Run(c.name, func(t *testing.T) {
			holder := testwallet.SpecimenHolder()
			holder[wallet.PersonalNumber] = c.name
			for name, value := range c.change {
				holder[name] = value
				if value == nil {
					delete(holder, name)
				}
			}
			l, browser, request := atWallet(t, n, branch)
			back := runEUWallet(t, map[string]any{
				"link":       issuer.Access.Link(request),
				"node":       greeting.TLS.PeerCertificates[0].Raw,
				"anchor":     issuer.Anchor.Raw,
				"signed":     signed,
				"key":        der,
				"type":       c.kind,
				"attributes": holder,
			})
			wantPage(t, browser.Do(t, "GET", back, nil), 200, "ready")
			browser.Do(t, "POST", l.path()+"/submit", nil).Want(t, 200)
			assert.Equal(t, "approved", l.waitForState(t), "the decision")

			read := func(part string) []byte {
				return officer.Do(t, "GET", "/v1/sessions/"+l.session+part, nil, "Purpose: audit").Want(t, 200).Body
			}
			assert.Contains(t, string(read("/result"))+string(read("")), c.want, "the result")
			if dir := os.Getenv("FIXTURES"); dir != "" {
				require.NoError(t, os.WriteFile(filepath.Join(dir, c.name+".json"), read("/wallet"), 0o600))
			}
		})
	}
}
