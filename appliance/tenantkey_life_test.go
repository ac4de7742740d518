package appliance_test

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance"
	"gatehouse/appliance/api"
	"gatehouse/appliance/appliancetest"
	"gatehouse/appliance/base/access"
	"gatehouse/appliance/offline"
	"gatehouse/store/backup"
	"gatehouse/store/keys/hsm/hsmtest"
	"gatehouse/store/testtier"
	"gatehouse/store/testwait"
)

func protectTenant(t *testing.T, admin *appliancetest.Client, tenant string) {
	t.Helper()
	admin.Do(t, "PUT", "/v1/tenants/"+tenant+"/key", appliancetest.JSON(`{"hsm_key":"bank","create":true}`)).Want(t, 200)
	waitForTenantKey(t, admin, "unlocked")
}

// approveTenantRequest has one person request an action, and the other approve it.
func approveTenantRequest(t *testing.T, people [2]*appliancetest.Client, tenant string, request map[string]any) {
	t.Helper()
	var all struct{ Requests []struct{ ID, Action string } }
	at := "/v1/tenants/" + tenant
	people[0].Do(t, "POST", at+"/requests", appliancetest.JSON(request)).Want(t, 200).JSON(t, &all)
	for _, r := range all.Requests {
		if r.Action == request["action"] {
			people[1].Do(t, "POST", at+"/approval", appliancetest.JSON(map[string]any{"request": r.ID, "approve": true})).Want(t, 200)
			return
		}
	}
	t.Fatalf("the request is not among %v", all)
}

// The pictures of a locked tenant move to the tier. Once it is unlocked, it moves to a cluster without an HSM.
func TestProtectedTenantMoves(t *testing.T) {
	testtier.Full(t)
	testtier.Sequential(t)
	t.Parallel()
	token := hsmtest.New(t)
	n, people := startWithApprovers(t, withTenantKeys(token))
	m, admin := fillTenant(t, n.Node, 0), n.Home.Admin
	protectTenant(t, admin, m.id)

	end := token.Inject(hsmtest.Forbidden)
	waitForTenantKey(t, admin, "locked")
	m.staff.Do(t, "PUT", "/v1/holds/"+m.ids["held"], appliancetest.JSON(`{"reason":"placed during the lock"}`)).Want(t, 200)
	tier := t.TempDir()
	admin.Do(t, "PUT", "/v1/tier", appliancetest.JSON(map[string]any{"target": tier, "after_days": 0})).Want(t, 200)
	testwait.For(t, "pictures move to the tier", func() bool { return len(picturesIn(t, tier)) == 3 }) // with the blocklist's; the case is still open
	end()
	waitForTenantKey(t, admin, "unlocked")
	m.responses = m.readAll(t, m.staff)
	file := exportTenant(t, n.Node, m.id)

	var all api.TenantExports
	admin.Do(t, "GET", "/v1/tenants/"+m.id+"/exports", nil).Want(t, 200).JSON(t, &all)
	export := all.Exports[0].Id // without a receipt it is still approved
	token.Inject(hsmtest.Forbidden)
	waitForTenantKey(t, admin, "locked")
	people[0].Do(t, "GET", "/v1/tenants/"+m.id+"/exports/"+export, nil).Refused(t, "tenant-locked")

	target := appliancetest.Start(t, appliancetest.Config(frequentRenewals))
	target.Home.Admin.Do(t, "PUT", "/v1/tenant-imports/"+m.id+"?name=Moved", file).Want(t, 201)
	target.Home.Admin.Do(t, "DELETE", "/v1/tenants/"+m.id+"/suspension", nil).Want(t, 200)
	m.assertUnchanged(t, target.At(m.staff))

	// There it can get a key again.
	other := hsmtest.New(t)
	target.Restart(t, func() {
		target.Change(func(c *appliance.Config) { c.HSM, c.TenantKeyEvery = other.Config, 240*time.Millisecond })
	})
	protectTenant(t, target.Home.Admin, m.id)
	m.assertUnchanged(t, target.At(m.staff))
}

// A standby takes over while a tenant is locked. The tenant comes back with its key, and can be deleted without it.
func TestProtectedTenantFailsOverAndIsDeleted(t *testing.T) {
	testtier.Full(t)
	testtier.Sequential(t)
	t.Parallel()
	token := hsmtest.New(t)
	old, people := startWithApprovers(t, withTenantKeys(token))
	bank := old.Tenant(t)
	office := bank.Key(t, access.Compliance)
	selfie := "/v1/sessions/" + bank.Key(t, access.Operator).Filled(t) + "/evidence/selfie"
	old.waitForBackup(t)
	s := startStandby(t, old)
	protectTenant(t, old.Home.Admin, bank.ID)
	end := token.Inject(hsmtest.Forbidden)
	waitForTenantKey(t, old.Home.Admin, "locked")
	all := old.internals.Applied()
	s.waitForStatus(t, func(s *offline.StandbyStatus) bool {
		return s.Index >= all && s.PicturesCounted && s.PicturesMissing == 0 && strings.Contains(s.Problem, "would be locked")
	})
	require.NoError(t, old.End())
	s.approve(t, backup.OldSiteIsolated, people[:]...)
	n, promoted := s.promote(t, offline.PromoteOptions{}, old)
	if !strings.Contains(promoted.HSMProblem, bank.ID) {
		t.Errorf("the promotion does not name the tenant: %q", promoted.HSMProblem)
	}
	n.Serving(t)
	people, office = [2]*appliancetest.Client{n.At(people[0]), n.At(people[1])}, n.At(office)
	admin, at := people[0], "/v1/tenants/"+bank.ID
	office.Do(t, "GET", selfie, nil, "Purpose: review").Refused(t, "tenant-locked")
	end()
	waitForTenantKey(t, admin, "unlocked")
	office.Do(t, "GET", selfie, nil, "Purpose: review").Want(t, 200)

	token.Inject(hsmtest.Forbidden)
	waitForTenantKey(t, admin, "locked")
	admin.Do(t, "PUT", at+"/suspension", nil).Want(t, 200)
	approveTenantRequest(t, people, bank.ID, map[string]any{"action": "delete"})
	var last *appliancetest.Response
	testwait.Until(t, func() bool {
		admin.Do(t, "POST", "/v1/audit/exports", appliancetest.JSON(`{}`)).Want(t, 200) // runs the TICKs, and grows the log
		last = admin.Do(t, "GET", at+"/certificate", nil).Want(t, 200)
		var c struct{ Nodes []struct{ At time.Time } } // it is complete only when the backup's key copies have expired
		last.JSON(t, &c)
		return last.Text(t, "keys_destroyed_at") != "" && len(c.Nodes) == 1 && !c.Nodes[0].At.IsZero()
	}, func() string { return string(last.Body) })
	waitForMetric(t, admin, `gatehouse_alarm{alarm="tenant_locked"} 0`)
	var left api.TenantKeys
	admin.Do(t, "GET", "/v1/tenant-keys", nil).Want(t, 200).JSON(t, &left)
	assert.Empty(t, left.Tenants, "left.Tenants")
	assert.Equal(t, 1, token.Keys(), "Keys")
}
