package console_test

import (
	"net/url"
	"strings"
	"testing"

	"gatehouse/appliance/appliancetest"
	"gatehouse/appliance/base/access"
	"gatehouse/appliance/web/console"
)

func TestTenantsPage(t *testing.T) {
	t.Parallel()
	const path = "/console/tenants"
	n := appliancetest.Start(t, appliancetest.Port())
	bank := n.Tenant(t)
	anna, ben := newUser(t, n, n.Home, "Anna Meyer", access.PlatformAdmin), newUser(t, n, n.Home, "Ben Meyer", access.PlatformAdmin)
	clara := newUser(t, n, bank, "Clara Meyer", access.Compliance, access.Reviewer)
	about := url.Values{"tenant": {bank.ID}}
	anna.get(t, path).want(t, 200).has(t, bank.ID).has(t, "Holds the platform administrators")
	anna.post(t, path+"/delete", about).want(t, 409).has(t, "suspended tenant can be deleted")
	anna.post(t, path+"/suspend", about).want(t, 303)

	clara.get(t, "/console/queue").want(t, 403).has(t, "suspended")
	home := clara.get(t, "/console").want(t, 303).header.Get("Location")
	if page := clara.get(t, home).want(t, 200).has(t, "Suspended").has(t, "/console/retention").page; strings.Contains(page, "/console/queue") {
		t.Error("the menu offers the case queue")
	}
	anna.post(t, path+"/resume", about).want(t, 303)
	clara.get(t, "/console/queue").want(t, 200)

	anna.post(t, path+"/suspend", about).want(t, 303)
	anna.post(t, path+"/delete", about).want(t, 303)
	ben.get(t, "/console/approvals").want(t, 200).has(t, "Delete the tenant", "<dt><bdi>Tenant</bdi></dt><dd><bdi>"+t.Name())
	page := ben.get(t, path).want(t, 200).has(t, "Delete permanently").page
	approve := url.Values{"tenant": {bank.ID}, "request": {formValue(t, page, path+"/approval", "request")}, "approve": {"yes"}}
	ben.post(t, path+"/approval", approve).want(t, 400).has(t, "nothing was deleted")
	approve.Set("typed", bank.ID)
	anna.post(t, path+"/approval", approve).want(t, 409)
	ben.post(t, path+"/approval", approve).want(t, 303)
	ben.get(t, path).want(t, 200).has(t, "Deleted")
	ben.get(t, path+"/certificate?tenant="+bank.ID).want(t, 200).has(t, "tenant "+bank.ID)
	if a := clara.get(t, "/console/retention"); a.code == 200 {
		t.Error("a user of the deleted tenant is still signed in")
	}

	left := map[string]bool{}
	for _, l := range n.Home.Admin.Leaves(t, "system") {
		left[l.Req.Route+" "+l.Action] = true
	}
	for _, r := range console.Routes() {
		if appliancetest.ChangesTenantLife(r) && !left[r.Method+" "+r.Path+" "+string(r.Audit)] {
			t.Errorf("%s did not leave %s in the log", r.Operation, r.Audit)
		}
	}
}
