package appliance_test

import (
	"slices"
	"strings"
	"testing"

	"gatehouse/appliance"
	"gatehouse/appliance/appliancetest"
	"gatehouse/appliance/base/access"
	"gatehouse/engine/enginetest"
	"gatehouse/store/testtier"
)

func TestSpecimensNeedTheWaiver(t *testing.T) {
	testtier.Full(t)
	testtier.Sequential(t)
	t.Parallel()
	n := appliancetest.Start(t, appliancetest.Config(func(c *appliance.Config) { c.AcceptSpecimens = false }))
	passport := appliancetest.Evidence(t).Document
	key := func(home *appliancetest.Tenant) *appliancetest.Client {
		return home.Key(t, access.Operator, access.Reviewer, access.TenantAdmin)
	}
	status := func(accepts bool) {
		t.Helper()
		a := n.Home.Admin.Do(t, "GET", "/v1/status", nil).Want(t, 200)
		warnings := a.Text(t, "warnings")
		if (a.Text(t, "accept_specimens") == "true") != accepts || strings.Contains(warnings, "specimens") != accepts ||
			strings.Contains(warnings, "starter") != enginetest.Pack(t).IsStarter() {
			t.Errorf("status: %s", a.Body)
		}
	}
	status(false)
	verifyExpectingRules(t, key(n.Home), appliancetest.Request("1"), passport, "document.not_specimen.failed")

	lax := key(n.Tenant(t))
	lax.Do(t, "POST", "/v1/rules", appliancetest.JSON(map[string]string{
		"document": "format: 1\nname: bank\nversion: 1\nextends: default\nwithout: [document.not_specimen.failed]\n"})).Want(t, 200)
	verifyExpectingRules(t, lax, appliancetest.Request("1"), passport, "duty.specimen")

	verifyExpectingRules(t, key(n.TestTenant(t, "load")), appliancetest.Request("1"), passport)

	n.Restart(t, func() { n.Change(func(c *appliance.Config) { c.AcceptSpecimens = true }) })
	status(true)
	home := n.Tenant(t)
	if a := verifyExpectingRules(t, key(home), appliancetest.Request("1"), passport); a.Text(t, "decision.assurance.waived") != "[specimen]" {
		t.Errorf("assurance: %s", a.Text(t, "decision.assurance"))
	}
	if !slices.ContainsFunc(home.Leaves(t), func(l appliancetest.Leaf) bool { return l.Data["waived"] == "specimen" }) {
		t.Error("the audit log does not record the waiver")
	}
}
