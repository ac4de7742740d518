package trust

import (
	"crypto/ed25519"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/base64"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func listDay() time.Time { return time.Date(2027, 1, 4, 12, 0, 0, 0, time.UTC) }

// anchorOf returns a state's certificate in base64, which expires some years after listDay.
func anchorOf(state string, years int) string {
	key := ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize))
	c := &x509.Certificate{
		Subject:  pkix.Name{Country: []string{state}},
		NotAfter: listDay().AddDate(years, 0, 0),
	}
	return base64.StdEncoding.EncodeToString(must(x509.CreateCertificate(rand.Reader, c, c, key.Public(), key)))
}

func serviceOf(kind, status, certificate string) string {
	if status != "" {
		status = fmt.Sprintf(`"ServiceStatus": "http://uri.etsi.org/TrstSvc/TrustedList/Svcstatus/%s",`, status)
	}
	return fmt.Sprintf(`{"ServiceInformation": {%s "ServiceTypeIdentifier": "http://uri.etsi.org/19602/SvcType/%s",
		"ServiceDigitalIdentity": {"X509Certificates": [{"val": %q}]}}}`, status, kind, certificate)
}

func entityListOf(services ...string) string {
	return `{"LoTE": {"ListAndSchemeInformation": {"LoTEVersionIdentifier": 1, "NextUpdate": "2027-02-01T00:00:00Z",
		"LoTEType": "http://uri.etsi.org/19602/LoTEType/EUPIDProvidersList"},
		"TrustedEntitiesList": [{"TrustedEntityInformation": {"TEName": [{"lang": "de", "value": "Behörde"}]},
		"TrustedEntityServices": [` + strings.Join(services, ",") + `]}]}}`
}

func asJWS(payload string) string {
	return "eyJhbGciOiJFUzI1NiJ9." + base64.RawURLEncoding.EncodeToString([]byte(payload)) + ".c2ln\n"
}

func kindsIn(s *Set) (all []string) {
	for _, item := range s.Items {
		all = append(all, item.Country+" "+string(item.Kind))
	}
	return all
}

func TestEntityListGivesOnlyPIDAnchors(t *testing.T) {
	both := anchorOf("AT", 1)
	list := entityListOf(serviceOf("PID/Revocation", "", both), serviceOf("PID/Issuance", "", both), serviceOf("PID/Issuance", "", "?"),
		serviceOf("PID/Issuance", "", anchorOf("BE", -1)), serviceOf("PID/Issuance", "withdrawn", anchorOf("FR", 1)),
		serviceOf("WalletSolution/Issuance", "", anchorOf("IT", 1)), serviceOf("PID/Revocation", "granted", anchorOf("DE", 1)))
	apply := func(c Change, text string) *Set {
		c.Files = files([]byte(text))
		s, err := new(Set).apply(t.Context(), c, listDay())
		require.NoError(t, err)
		return s
	}
	bare := strings.TrimSuffix(strings.TrimPrefix(list, `{"LoTE": `), "}")
	for _, text := range []string{list, bare, "\ufeff" + list, asJWS(list)} {
		for _, role := range []string{"", AsIssuer} {
			s := apply(Change{Wallet: role}, text)
			assert.Equal(t, []string{"AT wallet_issuer", "DE wallet_status"}, kindsIn(s), "the items")
			require.Len(t, s.Notes, 4, "Notes")
			for i, want := range []string{"both approvers vouch", "(Behörde), service 3", "has expired", "withdrawn"} {
				assert.Contains(t, s.Notes[i], want, "note %d", i)
			}
		}
	}
	assert.Equal(t, []string{"AT wallet_status", "DE wallet_status"}, kindsIn(apply(Change{Wallet: AsStatus}, list)), "the items with --wallet status")
	assert.Equal(t, []string{"AT wallet_issuer"}, kindsIn(apply(Change{withoutStatusAnchors: true}, list)), "the items during an upgrade")

	later := entityListOf(serviceOf("PID/Issuance", "withdrawn", both), serviceOf("PID/Issuance", "", anchorOf("FI", 1)))
	s := must(apply(Change{}, list).apply(t.Context(), Change{Files: files([]byte(later))}, listDay()))
	assert.Contains(t, s.Notes[1], "until you remove issuer-at-", "the note on a withdrawn anchor in the store")
}

func TestRefusedEntityLists(t *testing.T) {
	list := entityListOf(serviceOf("PID/Issuance", "", anchorOf("AT", 1)))
	with := func(old, replacement string) []File { return files([]byte(strings.Replace(list, old, replacement, 1))) }
	for want, c := range map[string]Change{
		"past its NextUpdate":   {Files: with("2027-02", "2027-01")},
		"has no NextUpdate":     {Files: with(`"2027-02-01T00:00:00Z"`, "null")},
		"has the type":          {Files: with("EUPID", "EUWallet")},
		"cannot be read":        {Files: with("]}]}}", "")},
		"of a PID service":      {Files: with("PID/Issuance", "PubEAA/Issuance")},
		"can be used":           {Files: with(`"val": "`, `"val": "AAAA`)},
		"not read in this form": {Files: files([]byte("<TrustedEntitiesList/>"))},
		"or in this place":      {Roots: files([]byte(list))},
		"holds only anchors":    {Files: files([]byte(list)), Wallet: AsAccess},
		"against a root":        {Files: files([]byte(list)), RootSHA256: []string{sumOf(nil)}},
	} {
		_, err := new(Set).apply(t.Context(), c, listDay())
		assert.ErrorContains(t, err, want)
	}
}

func FuzzEntityList(f *testing.F) {
	list := entityListOf(serviceOf("PID/Issuance", "", anchorOf("AT", 1)), serviceOf("PID/Revocation", "", anchorOf("DE", 1)))
	f.Add([]byte(list))
	f.Add([]byte(asJWS(list)))
	f.Fuzz(func(t *testing.T, file []byte) {
		e := &editor{now: listDay()}
		if others, err := e.addEntityLists(Change{Files: files(file)}); err == nil && len(others) == 0 {
			assert.NotEmpty(t, e.Items, "the anchors of an accepted list")
		}
		for _, item := range e.Items {
			assert.Contains(t, []Kind{WalletIssuer, WalletStatus}, item.Kind, "Kind")
		}
	})
}
