package console_test

import (
	"archive/zip"
	"fmt"
	"net/url"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/appliancetest"
	"gatehouse/appliance/base/access"
	"gatehouse/store/id"
	"gatehouse/store/testtier"
)

// Staff find corrected and monitored names, branch staff find none, and no log has the search text.
func TestFindCustomers(t *testing.T) {
	t.Parallel()
	n := appliancetest.NodeOf(t)
	home := n.TestTenant(t, "specimens")
	officer := home.Key(t, access.Compliance)
	of := newCase(t, home)
	session := id.WithKind(id.Session, of)
	subject := officer.Do(t, "GET", "/v1/sessions/"+session, nil).Text(t, "subject")
	p, branch := newUser(t, n, home, "Clara", access.Compliance, access.Reviewer), newUser(t, n, home, "Otto", access.Operator)
	search := func(who *person, text string) *response {
		return who.post(t, "/console/find", url.Values{"text": {text}})
	}
	search(p, "Quellmüller").want(t, 200).has(t, "No customer found")

	reviewer := home.Key(t, access.Reviewer)
	reviewer.Do(t, "POST", "/v1/cases/"+of+"/claim", nil).Want(t, 200)
	reviewer.Do(t, "POST", "/v1/cases/"+of+"/identity",
		appliancetest.JSON(`{"name":"Jörg Quellmüller","birth_date":"1961-02-03","document_number":"ZX4471"}`)).Want(t, 200)
	for _, text := range []string{"QUELLMUELLER", "jorg quellm", "3.2.1961", "zx44", "…" + subject[22:]} {
		search(p, text).want(t, 200).has(t, "Jörg Quellmüller", "/console/customers/"+subject)
	}
	p.get(t, "/console/sessions").want(t, 200).has(t, "Jörg Quellmüller")
	for _, who := range []*person{p, branch} {
		if to := search(who, "…"+session[22:]).want(t, 303).header.Get("Location"); to != "/console/sessions/"+session {
			t.Errorf("the short id leads to %s", to)
		}
	}
	search(branch, "Quellmüller").want(t, 404)
	for _, path := range []string{"/console/sessions", "/console/sessions/" + session} {
		if strings.Contains(branch.get(t, path).want(t, 200).page, "Quellm") {
			t.Errorf("%s shows a name to branch staff", path)
		}
	}
	shown := 0
	for _, l := range home.Leaves(t) {
		if l.Action == "access.names" {
			shown++
		}
		if strings.Contains(strings.ToLower(fmt.Sprint(l)), "quellm") {
			t.Errorf("the audit log has the search text: %v", l)
		}
	}
	assert.Equal(t, 10, shown, "6 searches and the lists left %d events, or the node's log has the search text: shown", shown)
	assert.NotContains(t, strings.ToLower(n.Log()), "quellm", "6 searches and a list left %d events, or the node's log has the search text", shown)
}

// Compliance finds a monitored customer with an open alert, and places a hold, exports and erases in a browser.
func TestCustomerFile(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	const name = "Viktor Müller Kolobanov"
	n := startBrowserNode(t)
	home := n.Tenant(t)
	officer := home.Key(t, access.Compliance)
	watch := officer.Do(t, "POST", "/v1/lists", appliancetest.ListForm(t, "watch", "w-1,person,"+name)).Want(t, 201)
	officer.Do(t, "POST", "/v1/lists/watch/activate", appliancetest.JSON(map[string]string{"version": watch.Text(t, "waiting.id")})).Want(t, 200)
	officer.AwaitRescreening(t, "watch")
	officer.Do(t, "POST", "/v1/screenings/file", appliancetest.CustomersForm(t, "K-1017,"+name)).Want(t, 200)
	p := newUser(t, n, home, "Clara Meyer", access.Compliance)
	n.Clock.Stop(t) // the sign-in must stay recent, however slow the browser is
	b := openTab(t, n, p)
	reach := func(page, condition string) {
		t.Helper()
		b.waitFor(condition)
		b.screenshot(page)
		b.audit(page, displays()[0], displays()[3])
	}
	b.goTo("/console/sessions")
	b.do(sendKeys("#find", "mueller k-1017\r"))
	reach("found", `document.querySelector("#found a")`)
	b.click("#found a")
	b.waitFor(`document.querySelector("button[value=legal]")`)
	b.click("button[value=legal]")
	b.waitFor(`document.querySelector(".menu")`)
	at := evaluate[string](b, "location.pathname")
	b.click(".menu summary")
	reach("actions", `document.querySelector(".menu[open]")`)
	b.click(".menu [href$=hold]")
	reach("hold", `document.querySelector("#place-hold")`)
	b.do(sendKeys("#place-hold [name=reason]", "Court order 17/26"))
	b.click("#place-hold button")
	reach("held", `document.querySelector("[action$=lift]") && document.body.innerText.includes("Court order 17/26")`)
	if page := newUser(t, n, home, "Rita", access.Reviewer).get(t, at+"?purpose=review").want(t, 200).has(t, "On hold").page; strings.Contains(page, "Court") {
		t.Error("a reviewer sees the reason of the hold")
	}
	b.click("[action$=lift] button")
	b.click("#question .danger")
	b.waitFor(`document.querySelector("a[href*='/erase']")`)
	timeline := evaluate[string](b, `document.querySelector(".timeline").innerText`)
	assert.Contains(t, timeline, "Legal hold lifted by Clara Meyer", "the timeline lacks the lifted hold")
	assert.Contains(t, timeline, "Court order 17/26", "the timeline lacks the lifted hold")
	sent := evaluate[[]string](b, `(button => [button.form.getAttribute("action"), String(new URLSearchParams(new FormData(button.form, button)))])(
		document.querySelector(".report-download [value=html]"))`)
	fields, _ := url.ParseQuery(sent[1])
	p.post(t, sent[0], fields).want(t, 200).has(t, name, "Court order 17/26", "Alert, not judged", "Clara Meyer")

	file := p.post(t, at+"/export", url.Values{"purpose": {"subject_request"}}).want(t, 200).page
	z, err := zip.NewReader(strings.NewReader(file), int64(len(file)))
	require.NoError(t, err, "the data copy is no archive with person.json")
	assert.Equal(t, "person.json", z.File[0].Name, "the data copy is no archive with person.json: File[0].Name")
	p.post(t, at+"/export", nil).want(t, 400)
	p.post(t, at+"/erase", url.Values{"reason": {"error"}}).want(t, 400).has(t, name, "A screening alert is still open")
	unwarned := url.Values{"reason": {"error"}, "confirm": {strings.TrimPrefix(at, "/console/customers/")}, "seen": {""}}
	p.post(t, at+"/erase", unwarned).want(t, 412)

	b.click(".menu summary")
	b.click("a[href*='/erase']")
	reach("erasure", `document.querySelector("#erase-reason")`)
	evaluate[string](b, `document.querySelector("#erase-reason").value = "subject_request"`)
	b.click("[name=confirm]")
	b.click(".erasure button")
	reach("erased", `document.querySelector("a[href$=certificate]")`)
	p.get(t, at+"/certificate").want(t, 200).has(t, "subject "+unwarned.Get("confirm"), "\n— ")
	p.post(t, "/console/find", url.Values{"text": {"K-1017"}}).want(t, 200).has(t, "No customer found")
}
