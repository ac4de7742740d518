package rest_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/api"
	"gatehouse/appliance/appliancetest"
	"gatehouse/appliance/base/access"
)

func TestKeyLimitedToItsBranch(t *testing.T) {
	t.Parallel()
	n := appliancetest.NodeOf(t)
	create := func(more string) *appliancetest.Response {
		return n.Home.Admin.Do(t, "POST", "/v1/clients", appliancetest.JSON(`{"name":"tablet",`+more+`}`))
	}
	create(`"roles":["operator"],"own_branch":true`).Want(t, 400)
	create(`"roles":["operator","reviewer"],"branch":"Central","own_branch":true`).Want(t, 400)
	made := create(`"roles":["operator"],"branch":"Central","own_branch":true`).Want(t, 201)
	central, client := n.As(made.Text(t, "key")), "/v1/clients/"+made.Text(t, "client.id")
	harbour := n.As(create(`"roles":["operator"],"branch":"Harbour"`).Want(t, 201).Text(t, "key"))
	own, theirs := central.Create(t), harbour.Create(t)
	harbour.Do(t, "GET", "/v1/sessions/"+own, nil).Want(t, 200) // a key without the limit keeps its reach
	central.Do(t, "GET", "/v1/sessions/"+own, nil).Want(t, 200)

	ids := map[string]string{"session": theirs, "slot": "selfie", "subject": harbour.Do(t, "GET", "/v1/sessions/"+theirs, nil).Text(t, "subject")}
	for _, r := range access.Routes() {
		if strings.Contains(r.Path, "{") && (access.Caller{Roles: []access.Role{access.Operator}}).CanAccess(r) {
			path, body, headers := appliancetest.Example(t, r, ids)
			central.Do(t, r.Method, path, body, headers...).Want(t, 404)
		}
	}
	for _, path := range []string{"/v1/sessions", "/v1/sessions?state=created", "/v1/reports/statistics"} {
		body := string(central.Do(t, "GET", path, nil).Want(t, 200).Body)
		assert.NotContains(t, body, theirs, path)
		assert.NotContains(t, body, "Harbour", path)
		if !strings.Contains(body, own) {
			assert.Contains(t, body, "Central", path)
		}
	}
	central.Do(t, "GET", "/v1/reports/statistics?branch=Harbour", nil).Want(t, 400)

	// A script of an earlier release that changes the label does not lift the limit.
	n.Home.Admin.Do(t, "PUT", client+"/branch", appliancetest.JSON(`{"branch":""}`)).Want(t, 400)
	n.Home.Admin.Do(t, "PUT", client+"/branch", appliancetest.JSON(`{"branch":"Old Town"}`)).Want(t, 200)
	central.Do(t, "GET", "/v1/sessions/"+theirs, nil).Want(t, 404)
	n.Home.Admin.Do(t, "PUT", client+"/limits", appliancetest.JSON(`{"own_branch":false}`)).Want(t, 200)
	central.Do(t, "GET", "/v1/sessions/"+theirs, nil).Want(t, 200)
}

func TestMinimumVersion(t *testing.T) {
	t.Parallel()
	c := newBranchOffice(t, appliancetest.NodeOf(t).Home)
	oldest := func(of *appliancetest.Client, want int) {
		t.Helper()
		client := *of
		client.NoVersion = true
		for version, headers := range [][]string{nil, {"Gatehouse-Version: 1"}, {"Gatehouse-Version: 2"}, {"Gatehouse-Version: 3"}} {
			if a := client.Do(t, "GET", "/v1/sessions", nil, headers...); (a.Status == 200) != (version >= want) {
				t.Errorf("version %d with a minimum of %d: %s", version, want, a.Body)
			}
		}
	}
	oldest(c.branch, 2)
	c.tenant.Admin.Do(t, "PUT", "/v1/clients/"+c.branch.ID+"/limits", appliancetest.JSON(`{"minimum_api_version":3}`)).Want(t, 200)
	oldest(c.branch, 3)
	oldest(c.officer, 2)
	c.setSettings("api: {minimum_version: 1}") // as a tenant may have stored it
	oldest(c.officer, 2)
	c.setSettings("api: {minimum_version: 3}")
	oldest(c.officer, 3)
}

func TestLastTenantAdminStays(t *testing.T) {
	t.Parallel()
	bank := appliancetest.NodeOf(t).Tenant(t)
	bank.Admin.Do(t, "POST", "/v1/users", appliancetest.JSON(`{"roles":["tenant_admin"]}`)).Want(t, 201) // who may never accept
	a := bank.Admin.Do(t, "DELETE", "/v1/clients/"+bank.Admin.ID, nil).Want(t, 409)
	assert.Contains(t, a.Text(t, "detail"), "tenant_admin")
	bank.NewKey(t, access.TenantAdmin)
	bank.Admin.Do(t, "DELETE", "/v1/clients/"+bank.Admin.ID, nil).Want(t, 200)
}

func TestWebhookLimitedToKinds(t *testing.T) {
	t.Parallel()
	c := newBranchOffice(t, appliancetest.NodeOf(t).Home)
	add := func(more string) *appliancetest.Response {
		return c.tenant.Admin.Do(t, "POST", "/v1/webhooks", appliancetest.JSON(`{"url":"https://localhost/hooks"`+more+`}`))
	}
	add(`,"kinds":["monitoring"]`).Want(t, 400)
	add("").Want(t, 201)
	add(`,"kinds":["identity"]`).Want(t, 201)
	asking := add(`,"kinds":["identity","document"]`).Want(t, 201).Text(t, "id")
	c.branch.VerifyKind(t, "document", "K-1", appliancetest.Evidence(t).Document)
	var listed api.Webhooks
	c.tenant.Admin.Do(t, "GET", "/v1/webhooks", nil).Want(t, 200).JSON(t, &listed)
	require.Len(t, listed.Webhooks, 3, "listed.Webhooks")
	for _, w := range listed.Webhooks {
		events := map[string]int{asking: 1}[w.Id]
		assert.Equal(t, events, w.Waiting, "Waiting")
	}
}
