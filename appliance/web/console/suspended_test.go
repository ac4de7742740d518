package console_test

import (
	"html"
	"net/http"
	"net/http/httptest"
	"net/url"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/appliancetest"
	"gatehouse/appliance/base/access"
	"gatehouse/appliance/web/console"
)

// offeredRequests returns the requests to the console that a page's links, pictures and forms make.
func offeredRequests(page string) (all []*http.Request) {
	for _, m := range regexp.MustCompile(`<[^>]* (href|src|action|formaction)="(/console[^"#]*)[^>]*>`).FindAllStringSubmatch(page, -1) {
		tag, attribute, target := m[0], m[1], html.UnescapeString(m[2])
		method := http.MethodGet
		if attribute == "formaction" || strings.Contains(tag, `method="post"`) {
			method = http.MethodPost
		}
		all = append(all, httptest.NewRequest(method, target, nil))
	}
	return all
}

// A suspended tenant can still read its customers' records, on pages that offer nothing that it would be refused.
func TestSuspendedTenantKeepsItsRecords(t *testing.T) {
	t.Parallel()
	n := appliancetest.Start(t, appliancetest.Port())
	home := n.Tenant(t)
	p := newUser(t, n, home, "Anna Meyer", access.Roles()[1:]...)
	approved, inReview := verifyEvidence(t, home, "K-1"), verifyEvidence(t, home, "K-2")
	n.Clock.Stop(t) // the sign-in must stay recent
	rated := "/console/customers/" + approved.Text(t, "subject")
	soon := n.Clock.Now().AddDate(0, 0, 2).Format("2006-01-02")
	p.post(t, rated+"/rating", url.Values{"rating": {"high"}, "reason": {"Pays in cash"}, "next_review": {soon}}).want(t, 303)
	p.post(t, "/console/sessions/"+inReview.Text(t, "id")+"/detach", url.Values{"step": {"propose"}}).want(t, 303)
	home.Key(t, access.Compliance).Do(t, "PUT", "/v1/retention", appliancetest.JSON(`{"pictures":24,"templates":24,"results":60}`)).Want(t, 200)
	home.Admin.Do(t, "POST", "/v1/settings", appliancetest.JSON(object{"document": "format: 1\nminimum_age: 21"})).Refused(t, "awaits-approval")
	home.Key(t, access.Compliance).Do(t, "DELETE", "/v1/subjects/"+approved.Text(t, "subject")+"?reason=error", nil).Refused(t, "awaits-approval")
	n.Home.Admin.Do(t, "PUT", "/v1/tenants/"+home.ID+"/suspension", nil).Want(t, 200)

	p.get(t, "/console/queue").want(t, 403).has(t, "suspended")
	p.get(t, rated+"?purpose=compliance").want(t, 200).has(t, "Pays in cash")
	p.get(t, "/console/approvals").want(t, 200).has(t, "Retention periods")

	routes, works := http.NewServeMux(), map[string]bool{}
	for _, r := range console.Routes() {
		if r.Path != "/" { // it would match every path
			pattern := r.Method + " " + r.Path
			routes.Handle(pattern, http.NotFoundHandler())
			works[pattern] = r.HasTrait(access.WhileSuspended)
		}
	}
	pages := []string{"/console/customers", "/console/customers?due=review", "/console/sessions", "/console/approvals"}
	for _, verified := range []*appliancetest.Response{approved, inReview} {
		customer, session := "/console/customers/"+verified.Text(t, "subject"), "/console/sessions/"+verified.Text(t, "id")
		pages = append(pages, customer, customer+"?purpose=compliance", customer+"/export", customer+"/erase")
		pages = append(pages, session, session+"?purpose=compliance", session+"/progress")
	}
	for _, path := range pages {
		offered := offeredRequests(p.get(t, path).want(t, 200).page)
		require.NotEmpty(t, offered, "links and forms of %s", path)
		for _, r := range offered {
			_, pattern := routes.Handler(r)
			assert.True(t, works[pattern], "%s offers %s %s, which is refused", path, r.Method, r.URL)
		}
	}
}
