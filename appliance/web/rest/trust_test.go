package rest_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/appliancetest"
	"gatehouse/appliance/base/access"
	"gatehouse/engine/chip/testissuer"
	"gatehouse/store/testtier"
)

// A chip counts once its CSCA is approved, until a CRL revokes its signer, and only for the tenant that imported it.
func TestChipOfAnImportedCSCA(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	n, home := newTenant(t)
	other := n.Tenant(t)
	anna, ben := home.NewKey(t, access.Compliance), home.NewKey(t, access.Compliance)
	issuer, err := testissuer.New(testissuer.Options{Seed: "imported"})
	require.NoError(t, err)
	files := appliancetest.ChipOf(t, issuer)
	want := func(when string, of *appliancetest.Tenant, assurance string) *appliancetest.Response {
		t.Helper()
		a := of.Key(t, access.Operator).Do(t, "POST", "/v1/verifications?wait=30s", chipVerification(t, appliancetest.ChipParts(files)...)).Want(t, 200)
		if a.Text(t, "decision.assurance.document") != assurance {
			t.Errorf("%s: want %s, got %s", when, assurance, a.Body)
		}
		return a
	}
	propose := func(by *appliancetest.Client, file []byte) string {
		return by.Do(t, "POST", "/v1/trust", appliancetest.Form(t, appliancetest.Part{Name: "file", Bytes: file})).Want(t, 200).Text(t, "waiting.version")
	}
	approve := func(by *appliancetest.Client, version string) {
		by.Do(t, "POST", "/v1/trust/approval", appliancetest.JSON(map[string]any{"version": version, "approve": true})).Want(t, 200)
	}

	version := propose(anna, issuer.CSCA.Raw)
	want("before the approval", home, "visual")
	approve(ben, version)
	want("after the approval", home, "chip")
	want("for another tenant", other, "visual")

	carla, dan := other.NewKey(t, access.Compliance), other.NewKey(t, access.Compliance)
	approve(dan, propose(carla, issuer.CSCA.Raw))
	crl, err := issuer.CRL(n.Clock.Now(), n.Clock.Now().Add(90*24*time.Hour), issuer.Signer)
	require.NoError(t, err)
	approve(ben, propose(anna, crl))
	id := want("after the CRL", home, "visual").Text(t, "id")
	a := home.Key(t, access.Reviewer).Do(t, "GET", "/v1/sessions/"+id, nil, purpose).Want(t, 200) // an operator is not told the reason
	assert.Equal(t, "review", a.Text(t, "state"), "the revocation has no effect: state")
	assert.Contains(t, string(a.Body), "revoked", "the revocation has no effect")
	want("for a tenant without the CRL", other, "chip")
}
