package console_test

import (
	"net/url"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/appliancetest"
	"gatehouse/appliance/base/access"
	"gatehouse/engine/chip/testissuer"
)

func TestTrustStore(t *testing.T) {
	t.Parallel()
	const path = "/console/settings/trust"
	n := appliancetest.NodeOf(t)
	home := n.Tenant(t)
	anna, ben := newUser(t, n, home, "Anna Meyer", access.Compliance), newUser(t, n, home, "Ben Meyer", access.TenantAdmin)
	issuer, err := testissuer.New(testissuer.Options{Country: "DE", Seed: "console"})
	require.NoError(t, err)
	list, err := issuer.MasterList(n.Clock.Now(), issuer.CSCA.Raw, issuer.Signer.Raw)
	require.NoError(t, err)
	file, pin := appliancetest.Part{Name: "file", Bytes: list}, appliancetest.Part{Name: "root_sha256", Bytes: []byte(issuer.CSCA.Fingerprint())}
	anna.get(t, "/console/settings").want(t, 200).has(t, path)
	anna.get(t, path).want(t, 200).has(t, "Nothing is trusted yet")
	anna.upload(t, "POST", path, appliancetest.Form(t, file)).want(t, 422).has(t, "does not chain to a pinned root")
	anna.upload(t, "POST", path, appliancetest.Form(t, file, pin)).want(t, 303)
	ben.get(t, "/console/approvals").want(t, 200).has(t, "CSCAs: 1 added, 0 removed")
	page := ben.get(t, path).want(t, 200).has(t, issuer.CSCA.Fingerprint()).has(t, "1 unusable").page
	approve := url.Values{"version": {formValue(t, page, path+"/approval", "version")}, "approve": {"yes"}}
	anna.post(t, path+"/approval", approve).want(t, 409)
	home.Admin.Do(t, "POST", "/v1/trust/approval", appliancetest.JSON(map[string]any{"version": approve.Get("version"), "approve": true})).
		Refused(t, "second-person") // this key has invited Anna, when nobody could approve that
	ben.post(t, path+"/approval", approve).want(t, 303)
	anna.upload(t, "POST", path, appliancetest.Form(t, file)).want(t, 200).has(t, "Nothing new was found")
	anna.get(t, path).want(t, 200).has(t, "1 certificate of 1 country").has(t, "Root's SHA-256")
	anna.post(t, path+"/removal", url.Values{"remove": {issuer.CSCA.Fingerprint()}}).want(t, 303)
	newUser(t, n, home, "Ada Meyer", access.Auditor).get(t, path).want(t, 200).has(t, "list-de").has(t, "Distrusted CSCA").
		has(t, "To remove").has(t, "list-de is removed too")
	newUser(t, n, n.Tenant(t), "Otto Meyer", access.TenantAdmin).get(t, path).want(t, 200).has(t, "Nothing is trusted yet")
	logged := map[string]int{}
	for _, l := range home.Leaves(t) {
		logged[l.Action]++
	}
	assert.Equal(t, 2, logged["trust.propose"], "logged: logged[trust.propose]")
	assert.Equal(t, 1, logged["trust.approve"], "logged: logged[trust.approve]")
}
