package console_test

import (
	"net/url"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/appliancetest"
	"gatehouse/appliance/base/access"
	"gatehouse/engine/chip/testissuer"
	"gatehouse/store/id"
	"gatehouse/store/testtier"
)

// Everybody can use every page: on a phone, enlarged, in the dark, from right to left, and
// with a screen reader.
func TestAccessible(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	n := startBrowserNode(t)
	home := n.TestTenant(t, "specimens")
	session := id.WithKind(id.Session, newCase(t, home))
	customer := home.Key(t, access.Reviewer).Do(t, "GET", "/v1/sessions/"+session, nil).Text(t, "subject")
	officer := home.Key(t, access.Compliance)
	watch := officer.Do(t, "POST", "/v1/lists", appliancetest.ListForm(t, "watch", "w-1,organisation,Utopia Trading")).Want(t, 201)
	officer.Do(t, "POST", "/v1/lists/watch/activate", appliancetest.JSON(map[string]string{"version": watch.Text(t, "waiting.id")})).Want(t, 200)
	officer.Do(t, "POST", "/v1/lists", appliancetest.ListForm(t, "watch", "w-1,organisation,Utopia Trading and Shipping")).Want(t, 201)
	anonymous := openTab(t, n, nil)
	anonymous.goTo("/console")
	anonymous.waitFor(`location.pathname === "/console/sign-in"`)
	anonymous.screenshot("sign-in")
	anonymous.audit("sign-in", displays()...)
	b := openTab(t, n, newUser(t, n, home, "Anna Meyer", access.Roles()[1:]...))
	for name, path := range map[string]string{
		"queue": "queue", "search": "sessions", "session": "sessions/" + session + "?purpose=review",
		"customer": "customers/" + customer + "?purpose=support", "purpose": "customers/" + customer,
		"staff": "staff", "retention": "retention?until=2100-01-01", "rules": "rules", "settings": "settings",
		"file": "screening/file", "entries": "lists/watch/entries", "entry": "lists/watch/entry?id=w-1", "rescreening": "rescreening",
		"galleries": "galleries", "list": "lists/watch", "cluster": "cluster", "audit": "audit", "account": "account", "no page": "nothing",
	} {
		b.goTo("/console/" + path)
		b.screenshot(name)
		b.audit(name, displays()...)
	}
	b.goTo("/console/lists")
	b.do(sendKeys("input[name=name]", "Utopia Trading"))
	b.click("#screen button")
	b.waitFor(`document.querySelector("#found .card")`)
	b.screenshot("lists")
	b.audit("lists", displays()...)
}

// The results of the administrators' forms are accessible, and so is the menu on a phone.
func TestFormsAccessible(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	n := startBrowserNode(t)
	b := openTab(t, n, newUser(t, n, n.TestTenant(t, "specimens"), "Anna Meyer", access.TenantAdmin))
	n.Clock.Stop(t) // the sign-in must stay recent, however slow the browser is
	b.goTo("/console/staff")
	b.do(sendKeys("input[name=name]", "Ben"))
	b.click("#invite input[value=reviewer]")
	b.click("#invite button")
	b.waitFor(`document.getElementById("link")`)
	b.click(".people summary")
	b.screenshot("link")
	b.audit("link", displays()...)
	b.setDisplay(display{width: 390, height: 800, scale: 1})
	b.click(".menu-button")
	b.waitFor(`document.querySelector("nav:popover-open")`)
	b.audit("menu", displays()[3])
}

// The pages of the storage tier, the tenants and the trust store work in a browser once they have something to show.
func TestPlatformPagesInBrowser(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	n := startBrowserNode(t, appliancetest.Port())
	p := newUser(t, n, n.Home, "Olga Meyer", access.PlatformAdmin, access.TenantAdmin)
	n.Clock.Stop(t) // the sign-in must stay recent
	p.post(t, "/console/backups/tier", url.Values{"target": {t.TempDir()}, "after_days": {"30"}}).want(t, 303)
	leaving := "/v1/tenants/" + n.Tenant(t).ID
	colleague := n.Home.NewKey(t, access.PlatformAdmin)
	colleague.Do(t, "PUT", leaving+"/suspension", nil).Want(t, 200)
	colleague.Do(t, "POST", leaving+"/requests", appliancetest.JSON(`{"action":"delete"}`)).Want(t, 200)
	issuer, err := testissuer.New(testissuer.Options{Country: "DE", Seed: "console"})
	require.NoError(t, err, "create an issuer")
	list, err := issuer.MasterList(n.Clock.Now(), issuer.CSCA.Raw)
	require.NoError(t, err, "sign a master list")
	p.upload(t, "POST", "/console/settings/trust", formOf(t, "file", string(list), "root_sha256", issuer.CSCA.Fingerprint())).want(t, 303)

	b := openTab(t, n, p)
	b.goTo("/console/backups/tier")
	b.waitAndAudit("storage tier", `document.body.innerText.includes("no backup is enabled")`)
	b.goTo("/console/tenants")
	assert.Contains(t, b.text(), "Suspended", "the page of the tenants")
	b.screenshot("tenants")
	b.goTo("/console/settings/trust")
	assert.Contains(t, b.text(), "list-de", "the page of the trust store")
	b.screenshot("trust")
}

// Each role begins on the page of its work.
func TestHomePageOfEachRole(t *testing.T) {
	t.Parallel()
	n := appliancetest.NodeOf(t)
	homes := map[access.Role]string{
		access.PlatformAdmin: "cluster",
		access.TenantAdmin:   "overview",
		access.Operator:      "waiting",
		access.Reviewer:      "queue",
		access.Compliance:    "queue",
		access.Auditor:       "overview",
		access.Monitor:       "overview",
	}
	for _, role := range access.Roles() {
		a := newUser(t, n, n.Home, string(role), role).get(t, "/console").want(t, 303)
		assert.Equal(t, "/console/"+homes[role], a.header.Get("Location"), "home page of the role %s", role)
	}
}

// markupOf returns the elements of a page's main part, with their classes and field names.
func markupOf(page string) string {
	_, main, _ := strings.Cut(page, "<main")
	var tags []string
	kept := regexp.MustCompile(`^<\w+| (class|name|type|role)="[^"]*"| (readonly|disabled)\b`)
	for _, tag := range regexp.MustCompile(`<\w[^>]*>`).FindAllString(main, -1) {
		tags = append(tags, strings.Join(kept.FindAllString(tag, -1), ""))
	}
	return strings.Join(tags, "")
}

// The pages of each role are accessible too. A page that has the same markup for several roles is checked once, but the
// first page of a role always is, because of its menu.
func TestAccessibleToEachRole(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	n := startBrowserNode(t)
	checked := map[string]bool{}
	for _, role := range access.Roles() {
		t.Run(string(role), func(t *testing.T) {
			p := newUser(t, n, n.Home, string(role), role)
			menu := regexp.MustCompile(`<a href="([^"]+)" data-go=`).FindAllStringSubmatch(p.get(t, "/console/account").page, -1)
			require.NotEmpty(t, menu, "entries of the menu")
			b := openTab(t, n, p)
			for i, entry := range menu {
				path := entry[1]
				a := p.get(t, path)
				variant := path + markupOf(a.page)
				if i > 0 && a.code == 200 && checked[variant] {
					continue
				}
				checked[variant] = true
				b.goTo(path)
				b.audit(path, displays()[0])
			}
		})
	}
}
