package appliance_test

import (
	"path/filepath"
	"testing"
	"time"

	"gatehouse/appliance"
	"gatehouse/appliance/appliancetest"
	"gatehouse/appliance/offline"
	"gatehouse/store/keys/hsm/hsmtest"
)

func protectTenant(t *testing.T, admin *appliancetest.Client, tenant string) {
	t.Helper()
	admin.Do(t, "PUT", "/v1/tenants/"+tenant+"/key", appliancetest.JSON(`{"hsm_key":"bank","create":true}`)).Want(t, 200)
	awaitTenantKey(t, admin, "unlocked")
}

// A restore cannot know that its slot's key is a tenant's, so the node reports it.
func TestSlotWithATenantsKeyIsReported(t *testing.T) {
	token := hsmtest.New(t)
	n := backedUp(t, withTenantKeys(token))
	protectTenant(t, n.Home.Admin, n.Tenant(t).ID)
	n.now(t)
	n.Restart(t, func() {
		r, err := offline.Restore(t.Context(), offline.RestoreOptions{Source: n.from, Data: filepath.Join(t.TempDir(), "data"), ClusterIsGone: true,
			HSM: offline.HSMOptions{Config: token.Config, Key: "bank"}}, time.Now())
		if err != nil {
			t.Fatal(err)
		}
		n.Change(func(c *appliance.Config) { c.Data = r.Data })
	})
	waitForHSMProblem(t, n.Node, "uses the key of tenant")
}
