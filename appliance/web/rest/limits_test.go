package rest_test

import (
	"math"
	"slices"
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
	made := create(`"roles":["operator"],"branch":"Central"`).Want(t, 201)
	central, client := n.As(made.Text(t, "key")), "/v1/clients/"+made.Text(t, "client.id")
	harbour := n.As(create(`"roles":["operator"],"branch":"Harbour"`).Want(t, 201).Text(t, "key"))
	own, theirs := central.Create(t), harbour.Create(t)
	n.Home.Key(t, access.Operator).Do(t, "GET", "/v1/sessions/"+own, nil).Want(t, 200) // a key without a branch reaches all
	n.As(create(`"roles":["operator","reviewer"],"branch":"Harbour"`).Want(t, 201).Text(t, "key")).Do(t, "GET", "/v1/sessions/"+own, nil).Want(t, 200)
	n.As(create(`"roles":["operator","monitor"],"branch":"Harbour"`).Want(t, 201).Text(t, "key")).Do(t, "GET", "/v1/sessions/"+own, nil).Want(t, 404)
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

	n.Home.Admin.Do(t, "PUT", client+"/limits", appliancetest.JSON(`{"own_branch":false}`)).Want(t, 200) // it is retired
	central.Do(t, "GET", "/v1/sessions/"+theirs, nil).Want(t, 404)
	n.Home.Admin.Do(t, "PUT", client+"/limits", appliancetest.JSON(`{"own_branch":true}`)).Want(t, 200)
	n.Home.Admin.Do(t, "PUT", client+"/branch", appliancetest.JSON(`{"branch":""}`)).Want(t, 200)
	central.Do(t, "GET", "/v1/sessions/"+theirs, nil).Want(t, 200)
}

func TestCustomerGoesToAnotherBranch(t *testing.T) {
	t.Parallel()
	n := appliancetest.NodeOf(t)
	home, good := n.TestTenant(t, "specimens"), appliancetest.Outcome(t, "approved")
	branch := func(label string) *appliancetest.Client {
		request := map[string]any{"name": label, "roles": []string{"operator"}, "branch": label}
		return n.As(home.Admin.Do(t, "POST", "/v1/clients", appliancetest.JSON(request)).Want(t, 201).Text(t, "key"))
	}
	harbour, hill := branch("Harbour"), branch("Hill")
	withdraw := func(by *appliancetest.Client, subject string) *appliancetest.Response {
		path, body, headers := appliancetest.Example(t, access.RouteOf("withdrawConsent"), map[string]string{"subject": subject})
		return by.Do(t, "POST", path, body, headers...)
	}

	first := harbour.Do(t, "POST", "/v1/verifications?wait=30s", appliancetest.VerificationFormOf(t, "K-1", good, good))
	require.Equal(t, "approved", first.Text(t, "state"), "state at the first branch")
	again := hill.VerifyKind(t, "reauthentication", "K-1", appliancetest.Commented(good, "again"))
	assert.Equal(t, "approved", again.Text(t, "state"), "state at the other branch")
	hill.Do(t, "GET", "/v1/sessions/"+again.Text(t, "face_session")+"/result", nil, purpose).Want(t, 404)
	withdraw(hill, first.Text(t, "subject")).Want(t, 404)

	applicant := hill.Do(t, "GET", "/v1/sessions/"+hill.Create(t), nil).Text(t, "subject")
	withdraw(harbour, applicant).Want(t, 404)
	assert.Less(t, withdraw(hill, applicant).Status, 300, "status of an applicant's withdrawal at their own branch")
}

func TestOperatorGetsNoExactSimilarity(t *testing.T) {
	t.Parallel()
	c := newBranchOffice(t, appliancetest.NodeOf(t).Home)
	isRounded := func(similarity float64) bool { return similarity == math.Round(similarity*10)/10 }
	pictures := appliancetest.Evidence(t)
	verified := c.branch.Do(t, "POST", "/v1/verifications?wait=30s", appliancetest.VerificationFormOf(t, "K-1", pictures.Document, pictures.Selfie))
	var session api.Session
	verified.JSON(t, &session)
	require.Equal(t, api.SessionStateApproved, session.State, "state")
	i := slices.IndexFunc(session.Decision.Signals, func(s api.Signal) bool { return s.Name == "face.match" })
	assert.True(t, isRounded(*session.Decision.Signals[i].Value), "whether the signal is rounded")

	result := "/v1/sessions/" + session.Id + "/result"
	assert.True(t, isRounded(c.branch.Do(t, "GET", result, nil, purpose).Number(t, "face.comparison.similarity")), "whether the result is rounded")
	assert.False(t, isRounded(c.officer.Do(t, "GET", result, nil, purpose).Number(t, "face.comparison.similarity")), "whether an officer's is")
	both := appliancetest.Form(t, appliancetest.Part{Name: "a", Bytes: pictures.Document}, appliancetest.Part{Name: "b", Bytes: pictures.Selfie})
	assert.True(t, isRounded(c.branch.Do(t, "POST", "/v1/faces/compare", both).Number(t, "similarity")), "whether a comparison is rounded")
}

func TestRightToVouchTakesTwoToGiveAndOneToTake(t *testing.T) {
	t.Parallel()
	n := appliancetest.NodeOf(t)
	made := n.Home.Admin.Do(t, "POST", "/v1/clients", appliancetest.JSON(`{"name":"tablet","roles":["operator"]}`)).Want(t, 201)
	auditor := n.Home.Key(t, access.Auditor)
	second := n.Home.Colleague(t)
	limits := "/v1/clients/" + made.Text(t, "client.id") + "/limits"
	grant := appliancetest.JSON(`{"may_vouch":true}`)

	n.Home.Admin.Do(t, "PUT", "/v1/clients/"+auditor.ID+"/limits", grant).Want(t, 400)
	n.Home.Admin.Do(t, "PUT", limits, grant).Refused(t, "awaits-approval")
	assert.Equal(t, "true", second.Do(t, "PUT", limits, grant).Want(t, 200).Text(t, "may_vouch"), "the right after the approval")
	taken := n.Home.Admin.Do(t, "PUT", limits, appliancetest.JSON(`{"may_vouch":false}`)).Want(t, 200)
	assert.Empty(t, taken.Text(t, "may_vouch"), "the right after one administrator has taken it")
}

func TestMinimumVersionIsRetired(t *testing.T) {
	t.Parallel()
	c := newBranchOffice(t, appliancetest.NodeOf(t).Home)
	c.tenant.Admin.Do(t, "PUT", "/v1/clients/"+c.branch.ID+"/limits", appliancetest.JSON(`{"minimum_api_version":3}`)).Want(t, 200)
	c.setSettings("api: {minimum_version: 3}") // as a tenant may have stored it

	client := *c.branch
	client.NoVersion = true
	for version, headers := range [][]string{nil, {"Gatehouse-Version: 1"}, {"Gatehouse-Version: 2"}, {"Gatehouse-Version: 3"}} {
		assert.Equal(t, version >= 2, client.Do(t, "GET", "/v1/sessions", nil, headers...).Status == 200, "whether version %d is served", version)
	}
}

func TestLastTenantAdminStays(t *testing.T) {
	t.Parallel()
	bank := appliancetest.NodeOf(t).Tenant(t)
	bank.Admin.Do(t, "POST", "/v1/users", appliancetest.JSON(`{"name":"Ada","roles":["tenant_admin"]}`)).Want(t, 201) // who may never accept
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
