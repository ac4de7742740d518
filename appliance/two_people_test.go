package appliance_test

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/api"
	"gatehouse/appliance/appliancetest"
	"gatehouse/appliance/base/access"
	"gatehouse/store/keys/hsm/hsmtest"
	"gatehouse/store/testtier"
)

func TestNewSharesTakeTwoOnceATenantIsLive(t *testing.T) {
	testtier.Sequential(t)
	t.Parallel()
	n := appliancetest.Start(t, appliancetest.Conditions())
	anna := n.Home.Admin
	first := addClusterShares(t, anna).Slot.Id
	moveKey(t, n, n.Data+".seal")
	enableBackup(t, n, t.TempDir(), t.TempDir())
	activateOwnList(t, n.Home.Key(t, access.Compliance), "own", "sanctions")
	anna.Do(t, "PUT", "/v1/retention", appliancetest.JSON(`{"pictures":60,"templates":60,"results":60}`)).Want(t, 200)
	ben := n.Home.NewKey(t, access.PlatformAdmin, access.TenantAdmin)
	require.NotNil(t, checkGoLive(t, anna).LiveSince, "LiveSince")

	add := func(request string) *appliancetest.Response {
		return anna.Do(t, "POST", "/v1/seal/slots", appliancetest.JSON(request))
	}
	const shares = `{"kind":"shamir","threshold":2,"shares":2,"cluster":true}`
	id := add(shares).Refused(t, "awaits-approval").Text(t, "proposal")
	var waiting api.PendingApprovals
	ben.Do(t, "GET", "/v1/approvals", nil).Want(t, 200).JSON(t, &waiting)
	require.Len(t, waiting.Approvals, 1)
	assert.Contains(t, *waiting.Approvals[0].Confirm, "slot: 2 shares, of which 2 are needed")
	anna.Do(t, "PUT", "/v1/approvals/"+id, nil).Refused(t, "second-person")

	assert.Contains(t, ben.Do(t, "PUT", "/v1/approvals/"+id, nil).Want(t, 200).Text(t, "next"), "repeat")
	add(`{"kind":"shamir","threshold":2,"shares":2}`).Refused(t, "awaits-approval")
	add(`{"kind":"passphrase","passphrase":"a passphrase of her own"}`).Refused(t, "awaits-approval")
	second := add(shares).Want(t, 201).Text(t, "slot.id")
	add(shares).Refused(t, "awaits-approval")

	anna.Do(t, "DELETE", "/v1/clients/"+ben.ID, nil).Want(t, 200)
	add(shares).Refused(t, "awaits-approval")
	anna.Do(t, "DELETE", "/v1/seal/slots/"+first, nil).Want(t, 200)
	anna.Do(t, "DELETE", "/v1/seal/slots/"+second, nil).Refused(t, "last-one")
}

func TestAKeyThatAwaitsApprovalLearnsNoMoreThanAStranger(t *testing.T) {
	t.Parallel()
	n := appliancetest.Start(t)
	revoked := n.Home.NewKey(t, access.Auditor)
	n.Home.Colleague(t)
	n.Home.Admin.Do(t, "DELETE", "/v1/clients/"+revoked.ID, nil).Want(t, 200)
	proposed := n.Home.Admin.Do(t, "POST", "/v1/clients", appliancetest.JSON(`{"name":"new","roles":["reviewer"]}`)).Refused(t, "awaits-approval")

	detail := n.As(proposed.Text(t, "secret")).Do(t, "GET", "/v1/cases", nil).Want(t, 401).Text(t, "detail")
	assert.Contains(t, detail, "awaits approval")
	assert.Equal(t, detail, revoked.Do(t, "GET", "/v1/cases", nil).Want(t, 401).Text(t, "detail"))
}

func TestRemovingATenantsKeyTakesTwo(t *testing.T) {
	testtier.Full(t)
	testtier.Sequential(t)
	t.Parallel()
	n := appliancetest.Start(t, withTenantKeys(hsmtest.New(t)))
	anna, ben := n.Home.Admin, n.Home.NewKey(t, access.PlatformAdmin, access.TenantAdmin)
	bank := n.Tenant(t)
	bank.Colleague(t)
	path := "/v1/tenants/" + bank.ID + "/key"
	anna.Do(t, "PUT", path, appliancetest.JSON(`{"hsm_key":"bank","create":true}`)).Want(t, 200)

	move := func() *appliancetest.Response {
		return anna.Do(t, "PUT", path, appliancetest.JSON(`{"hsm_key":"her own","create":true}`))
	}
	move().Refused(t, "awaits-approval")
	approveRemoval := func() {
		id := anna.Do(t, "DELETE", path, nil).Refused(t, "awaits-approval").Text(t, "proposal")
		ben.Do(t, "PUT", "/v1/approvals/"+id, nil).Want(t, 200)
	}
	approveRemoval()
	move().Refused(t, "awaits-approval") // and it replaces the approved removal
	approveRemoval()
	anna.Do(t, "DELETE", path, nil).Want(t, 200)
}
