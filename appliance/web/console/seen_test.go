package console_test

import (
	"io"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"net/url"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/assert"

	"gatehouse/appliance"
	"gatehouse/appliance/appliancetest"
	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/egress"
	"gatehouse/store/id"
	"gatehouse/store/state"
	"gatehouse/store/testtier"
	"gatehouse/store/testwait"
)

const hasChanged = "This has changed since you opened it"

// takeCase claims a case as its page offers, and returns the form that rejects it.
func (p *person) takeCase(t *testing.T, of string) *shownForm {
	t.Helper()
	at := "/console/cases/" + of
	p.submit(t, p.get(t, at).want(t, 200).form(t, "/claim")).want(t, 303)
	return p.get(t, at).want(t, 200).form(t, "/decide").with("outcome", "not_established", "note", "the picture is of no use")
}

func stateOfCase(t *testing.T, home *appliancetest.Tenant, of string) string {
	return home.Key(t, access.Reviewer).Do(t, "GET", "/v1/sessions/"+id.WithKind(id.Session, of), nil).Want(t, 200).Text(t, "state")
}

func TestOldTabDecidesNothing(t *testing.T) {
	t.Parallel()
	n := appliancetest.NodeOf(t)
	home := n.TestTenant(t, "specimens")
	of := newCase(t, home)
	anna, op := newUser(t, n, home, "Anna", access.Reviewer), home.Key(t, access.Operator)
	oldTab := anna.takeCase(t, of)

	anna.post(t, "/console/cases/"+of+"/decide", url.Values{"outcome": {"again"}, "again.document_front": {"document.blurred"}}).want(t, 303)
	session := id.WithKind(id.Session, of)
	op.Put(t, session, "document_front", appliancetest.Outcome(t, "duplicate.face")).Want(t, 200)
	op.Do(t, "POST", "/v1/sessions/"+session+"/submit?wait=30s", nil).Want(t, 200)
	anna.takeCase(t, of)

	shown := anna.submit(t, oldTab).want(t, 412).has(t, hasChanged, "the picture is of no use", "You had chosen “<bdi>Reject", "<li>New: <bdi>Anna")
	assert.Empty(t, shown.form(t, "/decide").values.Get("outcome"), "the outcome on the new page")
	anna.submit(t, oldTab.with("seen", "none")).want(t, 412)
	assert.Equal(t, state.InReview, stateOfCase(t, home, of))
	oldTab.values.Del("seen")
	anna.submit(t, oldTab).want(t, 412)

	home.Key(t, access.Compliance).Do(t, "POST", "/v1/cases/"+of+"/notes", appliancetest.JSON(`{"note":"I have rung the branch"}`)).Want(t, 200)
	again := shown.form(t, "/decide").with("outcome", "not_established")
	anna.submit(t, again).want(t, 303)
	anna.submit(t, again).want(t, 303)
	assert.Equal(t, state.Rejected, stateOfCase(t, home, of))
}

func TestFormOfOneUserOutlivesAChangeOfAnother(t *testing.T) {
	t.Parallel()
	n := appliancetest.NodeOf(t)
	home := n.TestTenant(t, "specimens")
	ben, _ := home.Invite(t, "Ben", access.Operator)
	carla, _ := home.Invite(t, "Carla", access.Operator)
	ada := newUser(t, n, home, "Ada", access.TenantAdmin)
	page := ada.get(t, "/console/staff").want(t, 200)

	home.Admin.Do(t, "PUT", "/v1/users/"+ben+"/branch", appliancetest.JSON(`{"branch":"Harbour"}`)).Want(t, 200)
	ada.submit(t, page.form(t, ben+"/branch").with("branch", "Hill")).want(t, 412).has(t, hasChanged)
	ada.submit(t, page.form(t, carla+"/branch").with("branch", "Hill")).want(t, 303)
}

func TestOldTabDoesNotBringBackARole(t *testing.T) {
	t.Parallel()
	n := appliancetest.NodeOf(t)
	home := n.TestTenant(t, "specimens")
	ben, _ := home.Invite(t, "Ben", access.Operator, access.Reviewer)
	ada := newUser(t, n, home, "Ada", access.TenantAdmin)
	page := ada.get(t, "/console/staff").want(t, 200)
	rolesForm := func(a *response) *shownForm {
		all := a.forms(t)
		return all[slices.IndexFunc(all, func(f *shownForm) bool { return strings.Contains(f.action, ben) && f.controls["role"] != nil })]
	}

	ada.submit(t, rolesForm(page).with("role", string(access.Operator))).want(t, 303)
	oldTab := rolesForm(page)
	oldTab.values.Add("role", string(access.Auditor))
	shown := ada.submit(t, oldTab).want(t, 412).has(t, "<li>Changed: ")
	assert.ElementsMatch(t, []string{string(access.Operator), string(access.Auditor)}, rolesForm(shown).values["role"])
}

func TestRefusedPartKeepsTheWholeBack(t *testing.T) {
	t.Parallel()
	n := appliancetest.NodeOf(t)
	home := n.TestTenant(t, "specimens")
	of := newCase(t, home)
	olga := newUser(t, n, home, "Olga", access.Compliance)
	assignee := find(t, olga.get(t, "/console/queue").page, `<option value="(usr_\w+)">Olga<`)

	olga.post(t, "/console/cases/"+of+"/assign", url.Values{"assignee": {assignee}, "note": {strings.Repeat("x", 1001)}}).want(t, 400)
	assert.Empty(t, home.Key(t, access.Reviewer).Do(t, "GET", "/v1/cases/"+of, nil, "Purpose: review").Text(t, "assignee"))

	olga.submit(t, olga.takeCase(t, of).with("outcome", state.ReasonNotLive, "blocklist", "yes")).want(t, 400).has(t, "The case is unchanged")
	assert.Equal(t, state.InReview, stateOfCase(t, home, of))
}

func TestDaysAreTheTenants(t *testing.T) {
	t.Parallel()
	n := appliancetest.NodeOf(t)
	home := n.TestTenant(t, "specimens")
	home.Admin.Do(t, "POST", "/v1/settings", appliancetest.JSON(map[string]string{"document": "format: 1\ntime_zone: America/New_York"})).Want(t, 200)
	subject := verifySpecimen(t, home, "K-1", "approved").Text(t, "subject")
	olga, api := newUser(t, n, home, "Olga", access.Compliance), home.Key(t, access.Compliance)

	olga.post(t, "/console/retention/hold", url.Values{"held": {subject}, "reason": {"court order"}, "until": {"2100-01-31"}}).want(t, 303)
	assert.Equal(t, "2100-02-01T05:00:00Z", api.Do(t, "GET", "/v1/holds/"+subject, nil, "Purpose: legal").Text(t, "until"))

	at := "/console/customers/" + subject
	olga.get(t, at+"?purpose=compliance").want(t, 200).has(t, "Until 31 Jan 2100 inclusive")
	olga.get(t, "/console/retention").want(t, 200).has(t, "31 Jan 2100 inclusive")
	olga.post(t, at+"/relationship", url.Values{"state": {"ended"}, "since": {"2025-01-31"}, "confirm": {"yes"}, "purpose": {"compliance"}}).want(t, 303)
	assert.Equal(t, "2025-02-01T04:59:59Z", api.Do(t, "GET", "/v1/subjects/"+subject, nil, "Purpose: legal").Text(t, "relationship.since"))
	olga.get(t, at+"?purpose=compliance").want(t, 200).has(t, "31 Jan 2025")

	page := olga.get(t, "/console/reports?days=month").want(t, 200).has(t, "America/New_York", `aria-current="true">This month`).page
	assert.True(t, strings.HasSuffix(find(t, page, `name="from" value="([^"]+)"`), "-01"), "the month begins on its first day")
}

// Behind a load balancer, one node shows a page and another gets its form.
func TestDecisionsOnThreeNodesReachTheWebhook(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	var heard sync.Map // bodies by the events' ids
	receiver := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		body, err := io.ReadAll(r.Body)
		assert.NoError(t, err)
		heard.Store(r.Header.Get("webhook-id"), string(body))
	}))
	t.Cleanup(receiver.Close)
	rejections := func(of string) (n int) {
		for _, body := range heard.Range {
			if text := body.(string); strings.Contains(text, id.WithKind(id.Session, of)) && strings.Contains(text, `"rejected"`) {
				n++
			}
		}
		return n
	}

	c := appliancetest.StartCluster(t, appliancetest.Config(func(c *appliance.Config) {
		c.WebhookNetworks = egress.Networks{netip.MustParsePrefix("127.0.0.1/32")}
	}))
	home := c.Nodes[0].TestTenant(t, "specimens")
	hook := map[string]any{"url": receiver.URL, "events": []string{"session.decided"}}
	home.Admin.Do(t, "POST", "/v1/webhooks", appliancetest.JSON(hook)).Want(t, 201)
	anna := newUser(t, c.Nodes[0], home, "Anna", access.Reviewer)
	at := func(i int) *person {
		moved := *anna
		moved.node = c.Nodes[i%len(c.Nodes)]
		moved.http = moved.node.Dial(t, nil)
		return &moved
	}

	var cases []string
	for i := range c.Nodes {
		of := newCase(t, home)
		cases = append(cases, of)
		decision := at(i).takeCase(t, of)
		at(i+1).submit(t, decision).want(t, 303)
		at(i+2).submit(t, decision).want(t, 303)
		at(i).submit(t, decision.with("note", "on second thoughts")).want(t, 412)
		testwait.Until(t, func() bool { return rejections(of) > 0 }, func() string { return "the webhook hears of " + of })
	}
	for _, of := range cases {
		assert.Equal(t, 1, rejections(of), of)
	}
}

func TestSetupKeyIsNoSecondPerson(t *testing.T) {
	t.Parallel()
	n := appliancetest.Start(t) // on a shared node, the cluster's own lack of an administrator may be named instead
	home := n.Home
	const open = "the setup key and one user"
	conditions := func() string { return string(home.Admin.Do(t, "GET", "/v1/go-live", nil).Want(t, 200).Body) }
	link := home.Admin.Do(t, "POST", "/v1/users", appliancetest.JSON(`{"name":"Ada","roles":["platform_admin","tenant_admin"]}`)).Want(t, 201).Text(t, "link")
	ada := newVisitor(t, n)
	ada.post(t, link, nil).want(t, 303)
	ada.setPassword(t, "a"+home.ID[20:])
	assert.Contains(t, conditions(), open)

	second := home.Admin.Do(t, "POST", "/v1/clients", appliancetest.JSON(`{"name":"second","roles":["tenant_admin"]}`)).Refused(t, "awaits-approval")
	ada.post(t, "/console/approvals/"+second.Text(t, "proposal")+"/approve", nil).want(t, 303)
	assert.NotContains(t, conditions(), open)
}
