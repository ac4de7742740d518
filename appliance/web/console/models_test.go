package console_test

import (
	"net/url"
	"strings"
	"testing"
	"time"

	"gatehouse/appliance/appliancetest"
	"gatehouse/appliance/base/access"
	"gatehouse/store/testtier"
	"gatehouse/store/testwait"
)

// Two platform administrators migrate to another pack, without scripts.
func TestModelsPage(t *testing.T) {
	t.Parallel()
	const at = "/console/models"
	n := appliancetest.Start(t)
	anna, ben := newUser(t, n, n.Home, "Anna Meyer", access.PlatformAdmin), newUser(t, n, n.Home, "Ben Meyer", access.PlatformAdmin)
	shows := func(a *response, words ...string) string {
		t.Helper()
		for _, w := range words {
			if !strings.Contains(a.page, w) {
				t.Fatalf("the page lacks %q: %s", w, a.page)
			}
		}
		return a.page
	}
	// send sends a step's form from a page that was loaded earlier.
	send := func(p *person, html, step string, form url.Values) *response {
		t.Helper()
		for _, name := range []string{"revision", "proposed"} {
			form.Set(name, formValue(t, html, at+"/"+step, name))
		}
		if step == "retire" {
			form.Set("pack", formValue(t, html, at+"/retire", "pack"))
		}
		return p.post(t, at+"/"+step, form)
	}
	// press sends a step's form as the page offers it.
	press := func(p *person, page, step string, form url.Values) *response {
		t.Helper()
		return send(p, p.get(t, page).want(t, 200).page, step, form)
	}
	file := appliancetest.Form(t, appliancetest.Part{Name: "sha256"}, appliancetest.Part{Name: "file", Bytes: []byte("no pack")})
	shows(anna.upload(t, "POST", at+"?key=1", file).want(t, 422), "not a model pack", `type="file"`)

	n.Clock.Advance(6 * time.Minute)
	name := find(t, shows(anna.get(t, at), "Upload a pack file…"), `<option>([^<]+)</option>`)
	shows(anna.upload(t, "POST", at+"?key=2", file), "Confirm that it is you")
	shows(anna.post(t, at+"/import", url.Values{"name": {name}}), "Confirm that it is you")
	anna.post(t, at+"/import", url.Values{"name": {name}, "confirm.code": {anna.totpCode(t)}}).want(t, 303)
	testwait.For(t, "the pack to load", func() bool { return !strings.Contains(anna.get(t, at).page, "not loaded") })

	imported := shows(anna.get(t, at), "press “Start the shadow”")
	press(anna, at, "shadow", url.Values{}).want(t, 303)
	for _, step := range []string{"canary", "retire"} {
		shows(send(anna, imported, step, url.Values{}).want(t, 409), "in the meantime")
	}
	shadow, dryRun := anna.get(t, at).page, anna.get(t, at+"/promote").page
	shows(press(anna, at, "canary", url.Values{"percent": {"50"}}).want(t, 400), "between 5 and 10")
	press(anna, at, "canary", url.Values{"percent": {"10"}}).want(t, 303)
	shows(anna.get(t, at), "Another platform administrator must approve it")
	press(anna, at, "withdraw", url.Values{}).want(t, 303)
	press(anna, at, "canary", url.Values{"percent": {"5"}}).want(t, 303)
	shows(ben.get(t, at), "Anna Meyer</bdi> proposed")
	shows(ben.get(t, "/console/approvals"), "Requested by <bdi>Anna Meyer", "A canary of")
	shows(press(ben, at, "canary", url.Values{}), "Confirm that it is you")
	press(ben, at, "canary", url.Values{"confirm.code": {ben.totpCode(t)}}).want(t, 303)
	shows(ben.get(t, at), "decides 5 % of the sessions")
	press(ben, at, "rollback", url.Values{}).want(t, 303)

	shows(send(ben, shadow, "rollback", url.Values{}).want(t, 409), "in the meantime")
	shows(send(ben, dryRun, "promote", url.Values{}).want(t, 409), "in the meantime")
	anna.post(t, at+"/rollback", url.Values{}).want(t, 400)

	dryRun = ben.get(t, at+"/promote").page
	press(anna, at+"/promote", "promote", url.Values{}).want(t, 303)
	shows(send(ben, dryRun, "promote", url.Values{}).want(t, 409), "proposal has changed") // his button only offered to propose
	shows(ben.get(t, at+"/promote"), "FMR", "Approve and promote")
	press(ben, at+"/promote", "promote", url.Values{}).want(t, 303)
	shows(ben.get(t, at), "Promoted: "+name)
	press(ben, at, "retire", url.Values{}).want(t, 303)
	shows(ben.get(t, at), "The cluster uses "+name, "was retired")
}

func TestModelsAccessible(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	n := startBrowserNode(t)
	b := openTab(t, n, newUser(t, n, n.Home, "Anna Meyer", access.PlatformAdmin))
	check := func(name, path string) {
		b.goTo(path)
		b.audit(name, displays()...)
		b.screenshot(name)
	}
	check("models", "/console/models")
	admin := n.Home.Admin
	n.PrepareModels(t)
	admin.Do(t, "POST", "/v1/models/shadow", appliancetest.JSON(`{}`)).Want(t, 200)
	e := appliancetest.Evidence(t)
	n.Home.Key(t, access.Operator).Do(t, "POST", "/v1/verifications?wait=30s", appliancetest.VerificationForm(t, e.Document, e.Selfie))
	testwait.For(t, "the shadow's figures", func() bool { return strings.Contains(string(admin.Do(t, "GET", "/v1/models", nil).Body), `"compared"`) })
	admin.Do(t, "POST", "/v1/models/canary", appliancetest.JSON(`{}`)).Want(t, 200)
	check("migration", "/console/models")
	check("promotion", "/console/models/promote")
}
