package console_test

import (
	"testing"

	"gatehouse/appliance/appliancetest"
	"gatehouse/appliance/base/access"
	"gatehouse/store/id"
	"gatehouse/store/testtier"
)

// Everybody can use every page: on a phone, enlarged, in the dark, from right to left, and
// with a screen reader.
func TestAccessible(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	n := appliancetest.NodeOf(t)
	home := n.TestTenant(t, "specimens")
	session := id.WithKind(id.Session, specimen(t, home))
	customer := home.Key(t, access.Reviewer).Do(t, "GET", "/v1/sessions/"+session, nil).Text(t, "subject")
	officer := home.Key(t, access.Compliance)
	watch := officer.Do(t, "POST", "/v1/lists", appliancetest.ListForm(t, "watch", "w-1,organisation,Utopia Trading")).Want(t, 201)
	officer.Do(t, "POST", "/v1/lists/watch/activate", appliancetest.JSON(map[string]string{"version": watch.Text(t, "waiting.id")})).Want(t, 200)
	officer.Do(t, "POST", "/v1/lists", appliancetest.ListForm(t, "watch", "w-1,organisation,Utopia Trading and Shipping")).Want(t, 201)
	anonymous := open(t, n, nil)
	anonymous.goTo("/console")
	anonymous.until(`location.pathname === "/console/sign-in"`)
	anonymous.shot("sign-in")
	anonymous.accessible("sign-in", looks()...)
	b := open(t, n, employ(t, n, home, "Anna Meyer", access.Roles()[1:]...))
	for name, path := range map[string]string{
		"queue": "queue", "search": "sessions", "session": "sessions/" + session + "?purpose=review",
		"customer": "customers/" + customer + "?purpose=support", "purpose": "customers/" + customer,
		"staff": "staff", "retention": "retention?until=2100-01-01", "rules": "rules", "settings": "settings",
		"file": "screening/file", "entries": "lists/watch/entries", "entry": "lists/watch/entry?id=w-1", "rescreening": "rescreening",
		"galleries": "galleries", "list": "lists/watch", "cluster": "cluster", "audit": "audit", "account": "account", "no page": "nothing",
	} {
		b.goTo("/console/" + path)
		b.shot(name)
		b.accessible(name, looks()...)
	}
	b.goTo("/console/lists")
	b.do(sendKeys("input[name=name]", "Utopia Trading"))
	b.click("#screen button")
	b.until(`document.querySelector("#found .card")`)
	b.shot("lists")
	b.accessible("lists", looks()...)
}

// The results of the administrators' forms are accessible, and so is the menu on a phone.
func TestFormsAccessible(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	n := appliancetest.NodeOf(t)
	b := open(t, n, employ(t, n, n.TestTenant(t, "specimens"), "Anna Meyer", access.TenantAdmin))
	n.Clock.Stop(t) // the sign-in must stay recent, however slow the browser is
	b.goTo("/console/staff")
	b.do(sendKeys("input[name=name]", "Ben"))
	b.click("#invite input[value=reviewer]")
	b.click("#invite button")
	b.until(`document.getElementById("link")`)
	b.click(".people summary")
	b.shot("link")
	b.accessible("link", looks()...)
	b.as(look{width: 390, height: 800, scale: 1})
	b.click(".menu-button")
	b.until(`document.querySelector("nav:popover-open")`)
	b.accessible("menu", looks()[3])
}

// The pages of each role are accessible too.
func TestAccessibleToEachRole(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	n := appliancetest.NodeOf(t)
	homes := map[access.Role]string{access.PlatformAdmin: "cluster", access.TenantAdmin: "overview", access.Operator: "overview",
		access.Reviewer: "queue", access.Compliance: "queue", access.Auditor: "overview", access.Monitor: "overview"}
	for _, role := range access.Roles() {
		b := open(t, n, employ(t, n, n.Home, string(role), role))
		b.goTo("/console")
		if at := ask[string](b, `location.pathname`); at != "/console/"+homes[role] {
			t.Errorf("%s lands on %s", role, at)
		}
		pages := ask[[]string](b, `[...document.querySelectorAll("nav a[data-go]")].map((a) => a.pathname)`)
		if len(pages) == 0 {
			t.Errorf("%s has no page", role)
		}
		for _, path := range pages {
			b.goTo(path)
			b.accessible(string(role)+" "+path, looks()[0])
		}
	}
}
