package console_test

import (
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"net/url"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance"
	"gatehouse/appliance/api"
	"gatehouse/appliance/appliancetest"
	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/egress"
	"gatehouse/appliance/client"
	"gatehouse/appliance/web/console"
	"gatehouse/store/testtier"
	"gatehouse/store/testwait"
)

const integrations = "/console/integrations"

func isIntegration(r access.Route) bool { return strings.HasPrefix(r.Path, integrations) }

func confirmedForm(pairs ...string) url.Values {
	form := url.Values{"confirm": {"yes"}}
	for i := 0; i < len(pairs); i += 2 {
		form.Set(pairs[i], pairs[i+1])
	}
	return form
}

// loopbackService is a webhook's receiver and a connector's service. It fails while it is down.
func loopbackService(t *testing.T) (address string, down *atomic.Bool) {
	down = &atomic.Bool{}
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		if down.Load() {
			w.WriteHeader(http.StatusServiceUnavailable)
		}
		fmt.Fprint(w, `{"result":"pass"}`)
	}))
	t.Cleanup(server.Close)
	return server.URL, down
}

// allowLoopback lets a node call the providers and receivers that a test has started.
func allowLoopback() appliancetest.Option {
	return appliancetest.Config(func(c *appliance.Config) {
		c.ProviderNetworks = egress.Networks{netip.MustParsePrefix("127.0.0.1/32")}
		c.WebhookNetworks = c.ProviderNetworks
	})
}

// Every form under Integrations works without a script, and is audited as the route table says.
func TestIntegrations(t *testing.T) {
	t.Parallel()
	n := appliancetest.Start(t, appliancetest.Trial(), allowLoopback())
	n.Clock.Stop(t) // the sign-ins must stay recent
	t.Run("single sign-on", func(t *testing.T) { checkSingleSignOn(t, n) })
	p := newUser(t, n, n.Home, "Anna Meyer", access.TenantAdmin)
	t.Run("clients", func(t *testing.T) { checkAPIClients(t, p) })
	t.Run("connectors", func(t *testing.T) { checkConnectors(t, p) })
	t.Run("webhooks", func(t *testing.T) { checkWebhooks(t, p) })
	left := map[string]bool{}
	for _, l := range n.Home.Leaves(t) {
		left[l.Req.Route+" "+l.Action] = true
	}
	for _, r := range console.Routes() {
		if isIntegration(r) && r.Audit != "" && !left[r.Method+" "+r.Path+" "+string(r.Audit)] {
			t.Errorf("%s did not leave %s in the log", r.Operation, r.Audit)
		}
	}
}

const shownSecret = `<p class="secret"><code>([^<]+)</code>`

func checkAPIClients(t *testing.T, p *person) {
	const path = integrations + "/clients"
	n := p.node
	p.post(t, path, url.Values{"name": {"kept"}}).want(t, 400).hasText(t, "at least one role", `value="kept"`)
	p.post(t, path, url.Values{"name": {"x"}, "role": {"root"}}).want(t, 400)
	p.post(t, path, url.Values{"name": {"x"}, "role": {"platform_admin"}}).want(t, 403)
	p.post(t, path+"/"+n.Home.Admin.ID+"/rotate", confirmedForm("overlap_hours", "1")).want(t, 403)
	page := p.post(t, path, url.Values{"name": {"Zweigstelle <17>"}, "branch": {"North"}, "role": {"operator", "monitor"}}).want(t, 200).page
	at, key := find(t, page, `action="([^"]+)/profile"`), find(t, page, shownSecret)

	download := p.post(t, at+"/profile", url.Values{"secret": {key}}).want(t, 200)
	var profile api.Profile
	require.NoError(t, json.Unmarshal([]byte(download.page), &profile))
	require.Contains(t, download.header.Get("Content-Disposition"), "zweigstelle-17.json")
	branch, err := client.New(client.Config{Server: profile.Server, CA: []byte(profile.CA), Key: profile.Key})
	require.NoError(t, err)
	if _, err := branch.Cluster(t.Context()); err != nil {
		t.Errorf("with the profile: %v", err)
	}
	if strings.Contains(p.get(t, at).want(t, 200).page, key) {
		t.Error("the key is shown again")
	}
	p.post(t, at+"/branch", url.Values{"branch": {"South"}}).want(t, 303)

	p.send(t, "POST", at+"/rotate", url.Values{"overlap_hours": {"24"}}).want(t, 200).has(t, "Rotate this key?")
	rotation := confirmedForm("overlap_hours", "24")
	next := find(t, p.post(t, at+"/rotate", rotation).want(t, 200).page, shownSecret)
	if strings.Contains(p.post(t, at+"/rotate", rotation).want(t, 409).hasText(t, "already sent").page, next) {
		t.Error("a reload shows the key again")
	}
	p.get(t, path).hasText(t, "Zweigstelle <17>", "South", "Old key expires", ">Operator<")
	n.As(key).Create(t)
	p.post(t, at+"/overlap", confirmedForm()).want(t, 303)
	n.As(key).Do(t, "GET", "/v1/sessions", nil).Want(t, 401)
	p.post(t, at+"/profile", url.Values{"secret": {key}}).want(t, 400)
	n.As(next).Create(t)
	p.send(t, "POST", at+"/revoke", nil).want(t, 200).has(t, "Revoke this client?")
	p.post(t, at+"/revoke", confirmedForm()).want(t, 303)
	n.As(next).Do(t, "GET", "/v1/sessions", nil).Want(t, 401)
}

func checkSingleSignOn(t *testing.T, n *appliancetest.Node) {
	const path = integrations + "/sso"
	issuer := mockProvider(t, func(url.Values) object { return object{"groups": "admins", "auth_time": time.Now().Unix()} })
	form := func(pairs ...string) url.Values {
		f := url.Values{"issuer": {issuer}, "client": {"gatehouse"}, "scopes": {"openid"}, "groups.tenant_admin": {"admins\r\n\r\nothers"}}
		maps.Copy(f, confirmedForm(pairs...))
		return f
	}
	n.Home.Admin.Do(t, "PUT", "/v1/provider", appliancetest.JSON(object{"issuer": issuer, "client": "gatehouse", "scopes": []string{"openid"},
		"groups": []object{{"name": "admins", "role": "tenant_admin"}}})).Want(t, 200)
	p := newVisitor(t, n)
	p.get(t, p.signInAtProvider(t, ""))
	p.get(t, path).want(t, 200).hasText(t, "https://"+n.Address()+"/console/provider", "admins</textarea>")
	refusal := p.post(t, path, form()).want(t, 403).hasText(t, "Nothing was changed", "lock everybody out", "No administrator can sign in without")
	if strings.Contains(refusal.page, "The check passed") {
		t.Error("the refusal is followed by a success")
	}
	p.post(t, path+"/remove", confirmedForm()).want(t, 403).hasText(t, "lock everybody out")

	local := newUser(t, n, n.Home, "Ben Adams", access.TenantAdmin)
	p.post(t, path+"/check", form("issuer", issuer+"/")).want(t, 200).hasText(t, "The provider calls itself")
	p.post(t, path+"/check", form("issuer", issuer+"/realms/none")).want(t, 200).hasText(t, "no OpenID Connect discovery document")
	p.post(t, path+"/check", form("scopes", "other")).want(t, 200).hasText(t, "The check passed", `does not list the scope "other"`)
	p.post(t, path, form("groups.tenant_admin", "")).want(t, 400).hasText(t, `aria-invalid="true"`, issuer)
	p.post(t, path, form("secret", "wrong")).want(t, 422).hasText(t, "the secret is wrong", "Save without the check")
	p.post(t, path, form("secret", "right")).want(t, 303)
	if page := local.get(t, path).hasText(t, "admins\nothers</textarea>").page; strings.Contains(page, `value="right"`) {
		t.Error("the stored secret is shown")
	}
	local.post(t, path, form("secret", "wrong", "unchecked", "yes")).want(t, 303)
	local.post(t, path+"/check", form()).hasText(t, "the secret is wrong") // the stored one
	local.post(t, path+"/check", form("no_secret", "yes")).hasText(t, "The check passed")
	local.post(t, path+"/remove", confirmedForm()).want(t, 303)
	n.Home.Admin.Do(t, "GET", "/v1/provider", nil).Want(t, 404)
}

func checkConnectors(t *testing.T, p *person) {
	const path = integrations + "/connectors"
	address, down := loopbackService(t)
	named := url.Values{"connector": {"registry"}}
	p.post(t, path+"/secret", url.Values{"connector": {"No Name"}}).want(t, 400).hasText(t, `value="No Name"`)
	p.post(t, path+"/secret", maps.Clone(named)).want(t, 200).hasText(t, "whsec_", "Not active")
	p.post(t, path+"/test", maps.Clone(named)).want(t, 400)
	settings := "format: 1\nconnectors: [{name: registry, url: '" + address + "', send: [surname]}]\n"
	a := p.node.Home.Admin.Do(t, "POST", "/v1/settings", appliancetest.JSON(object{"document": settings}))
	require.Less(t, a.Status, 300, "Status: %s", a.Body)
	p.post(t, path+"/test", confirmedForm("connector", "registry", "proposed", "yes")).want(t, 200).hasText(t, "The test succeeded")
	down.Store(true)
	p.post(t, path+"/test", confirmedForm("connector", "registry", "proposed", "yes")).want(t, 200).hasText(t, "The test failed", "503")
	p.post(t, path+"/secret", maps.Clone(named)).want(t, 200).hasText(t, "Retire the old secret")
	for _, code := range []int{303, 400} { // sent twice
		p.post(t, path+"/drop-secret", confirmedForm("connector", "registry", "secrets", "2")).want(t, code)
	}
	officer := newUser(t, p.node, p.node.Home, "Rita Meyer", access.Compliance)
	if to := officer.get(t, integrations).want(t, 303).header.Get("Location"); strings.Contains(officer.get(t, to).hasText(t, "registry").page, "Create") {
		t.Error("a compliance officer is offered secrets")
	}
}

func checkWebhooks(t *testing.T, p *person) {
	const path = integrations + "/webhooks"
	n := p.node
	address, down := loopbackService(t)
	p.post(t, path, url.Values{"url": {"ftp://localhost"}}).want(t, 400).hasText(t, `value="ftp://localhost"`, `aria-invalid="true"`)
	page := p.post(t, path, url.Values{"url": {address + "/hook?token=hidden"}}).want(t, 200).hasText(t, "whsec_").page
	at := find(t, page, `action="([^"]+)/test"`)
	assert.NotContains(t, p.get(t, path).hasText(t, "/hook").page, "token=hidden", "a secret is shown")
	assert.NotContains(t, p.get(t, at).page, "whsec_", "a secret is shown")
	p.post(t, at, url.Values{"url": {address}, "event": {"session.erased"}}).want(t, 303)
	p.post(t, at+"/test", nil).want(t, 200).hasText(t, "The test succeeded")
	p.post(t, at+"/secret", nil).want(t, 200).hasText(t, "whsec_", "Retire the old secret")
	p.post(t, at+"/drop-secret", confirmedForm()).want(t, 303)

	// The clock stands still, so only "Retry all now" repeats an attempt.
	down.Store(true)
	officer := n.Home.NewKey(t, access.Operator, access.Compliance)
	subject := officer.Do(t, "GET", "/v1/sessions/"+officer.Create(t), nil).Text(t, "subject")
	officer.Do(t, "DELETE", "/v1/subjects/"+subject+"?reason=subject_request", nil).Want(t, 200)
	shows := func(text string) func() bool { return func() bool { return strings.Contains(p.get(t, at).page, text) } }
	testwait.For(t, "the failure is shown", shows("Failed, 503"))
	testwait.For(t, "the pauses are used up", func() bool {
		p.post(t, at+"/retry", nil).want(t, 303)
		return shows(`<td class="number">6</td>`)()
	})
	n.Clock.Advance(25 * time.Hour)
	p = newUser(t, n, n.Home, "Eve Adams", access.TenantAdmin)
	testwait.For(t, "the event is abandoned", shows("The receiver refused it (503)"))
	down.Store(false)
	p.post(t, at+"/retry", url.Values{"event": {find(t, p.get(t, at).page, `compact" name="event" value="([^"]+)"`)}}).want(t, 303)
	testwait.For(t, "the event is received", shows("Received, 200"))
	p.post(t, at+"/delete", confirmedForm()).want(t, 303)
	p.get(t, at).want(t, 404)
}

// An administrator does each task in a browser, on pages that everybody can use.
func TestIntegrationsInBrowser(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	n := startBrowserNode(t, appliancetest.Trial(), allowLoopback())
	n.Clock.Stop(t)
	b := openTab(t, n, newUser(t, n, n.Home, "Anna Meyer", access.TenantAdmin))
	address, _ := loopbackService(t)
	press := func(button, text string) {
		t.Helper()
		b.click(button)
		b.waitFor(fmt.Sprintf(`document.getElementById("main").textContent.includes(%q)`, text))
	}
	inspect := func(name string) {
		t.Helper()
		b.screenshot(name)
		b.audit(name, displays()...)
	}
	b.goTo(integrations)
	b.do(sendKeys("#create [name=name]", "Branch 17"), sendKeys("#branch", "North"))
	press("#create button", "Download profile")
	b.click("#rotate [name=confirm]")
	press("#rotate button", "The old key still works")
	inspect("client")
	press(".page-head a", "Old key expires")
	inspect("clients")

	press(".tabs a[href$=webhooks]", "No webhooks yet")
	b.do(sendKeys("[name=url]", address))
	press("#create button", "Copy the signing secret")
	press("#test", "The test succeeded")
	inspect("webhook")
	press(".page-head a", "Add a webhook")
	inspect("webhooks")

	press(".tabs a[href$=sso]", "Register at the provider")
	b.do(sendKeys("#issuer", mockProvider(t, nil)), sendKeys("[name=client]", "gatehouse"), sendKeys("[name='groups.reviewer']", "kyc"))
	press("#check", "The check passed")
	press("#save", "Single sign-on is on")
	inspect("sso")

	press(".tabs a[href$=connectors]", "No connectors yet")
	b.do(sendKeys("#connector", "registry"))
	press("#create button", "Copy the signing secret")
	inspect("connectors")
}
