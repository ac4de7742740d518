package console_test

import (
	"crypto/rand"
	"net/url"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/chromedp/cdproto/emulation"
	"github.com/chromedp/cdproto/network"
	"github.com/chromedp/cdproto/webauthn"
	"github.com/chromedp/chromedp"
	"github.com/stretchr/testify/assert"

	"gatehouse/appliance/appliancetest"
	"gatehouse/appliance/base/access"
	"gatehouse/store/id"
	"gatehouse/store/testtier"
)

const hostile = `"><img src=x onerror=alert(1)><script>alert(2)</script>{{.}}`

// enterHostileText enters markup wherever a user can. It returns that user, and pages with whether they show the text.
func enterHostileText(t *testing.T, n *appliancetest.Node) (*person, map[string]bool) {
	t.Helper()
	home := n.TestTenant(t, "specimens")
	p := newUser(t, n, home, hostile, access.Roles()[1:]...)
	a := verifySpecimen(t, home, hostile, "review")
	at := "/console/cases/" + id.WithKind(id.Case, a.Text(t, "id"))
	p.post(t, at+"/claim", nil).want(t, 303)
	p.post(t, at+"/decide", url.Values{"outcome": {"escalate"}, "note": {hostile}}).want(t, 303)
	p.post(t, at+"/claim", nil).want(t, 303)
	home.Admin.Do(t, "POST", "/v1/users", appliancetest.JSON(map[string]any{"name": hostile, "roles": []string{"reviewer"}})).Want(t, 201)

	query := url.Values{"session": {hostile}, "subject": {hostile}, "after": {hostile}, "next": {"javascript:alert(1)//" + hostile},
		"done": {hostile}, "state": {hostile}}.Encode()
	return p, map[string]bool{
		"/console/queue?" + query: false, at: true, "/console/staff": true, "/console/account": true,
		"/console/customers/" + a.Text(t, "subject") + "?purpose=review": true,
		"/console/audit?" + query: true, "/console/sessions?" + query: false, "/console/sign-in?" + query: false, "/console/" + url.PathEscape(hostile): false,
	}
}

// User input in any field is escaped on every page.
func TestHostileTextIsEscaped(t *testing.T) {
	t.Parallel()
	p, pages := enterHostileText(t, appliancetest.NodeOf(t))
	for path, shown := range pages {
		a := p.get(t, path).lacks(t, "<img src=x", "<script>alert")
		if shown {
			a.hasText(t, hostile)
		}
	}
}

// A browser shows user input as it was written, and makes no element of it.
func TestHostileText(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	n := startBrowserNode(t)
	p, pages := enterHostileText(t, n)
	b := openTab(t, n, p)
	for path, shown := range pages {
		b.goTo(path)
		if made := evaluate[int](b, `document.querySelectorAll("img[src=x], main script, [onerror]").length`); made > 0 {
			t.Errorf("%s: a text became %d elements", path, made)
		}
		if text := evaluate[string](b,
			`document.querySelector("main").innerText + [...document.querySelectorAll("main input")].map((e) => e.value).join("\n")`); shown &&
			!strings.Contains(text, hostile) {
			t.Errorf("%s does not show the text as it was written:\n%s", path, text)
		}
	}
	b.goTo("/console/sessions")
	b.do(sendKeys("#find", hostile+"x\r"))
	b.waitFor(`document.querySelector("#found")`)
	if typed := evaluate[string](b, `document.querySelector("#find").value`); typed != hostile+"x" {
		t.Errorf("what was searched for is now %q", typed)
	}
	if strings.Contains(n.Log(), "onerror") {
		t.Error("the text is in the node's log")
	}
}

// Only one of two concurrent claims succeeds.
func TestConcurrentClaims(t *testing.T) {
	t.Parallel()
	n := appliancetest.NodeOf(t)
	home := n.TestTenant(t, "specimens")
	at := "/console/cases/" + newCase(t, home)
	reviewers := []*person{newUser(t, n, home, "Anna", access.Reviewer), newUser(t, n, home, "Ben", access.Reviewer)}
	statuses := make([]int, len(reviewers))
	var both sync.WaitGroup
	for i, p := range reviewers {
		both.Go(func() { statuses[i] = p.post(t, at+"/claim", nil).code })
	}
	both.Wait()
	assert.ElementsMatch(t, []int{303, 409}, statuses, "statuses of the two claims")
}

// A reviewer who loses the claim keeps the typed text.
func TestTwoReviewers(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	n := startBrowserNode(t)
	home := n.TestTenant(t, "specimens")
	at := "/console/cases/" + newCase(t, home)
	anna, ben := newUser(t, n, home, "Anna", access.Reviewer), newUser(t, n, home, "Ben", access.Reviewer)
	anna.post(t, at+"/claim", nil).want(t, 303)
	b := openTab(t, n, anna)
	b.goTo(at)
	b.press("a")
	b.do(sendKeys("textarea", "known at the counter"))

	setOffline(b, true)
	b.press("Ctrl+Enter")
	b.waitFor(`document.getElementById("status").textContent.startsWith("No node answers")`)
	setOffline(b, false)
	b.ignoreError("ERR_INTERNET_DISCONNECTED")

	n.Clock.Advance(6 * time.Minute) // a case is reserved for five
	ben.post(t, at+"/claim", nil).want(t, 303)
	b.press("Ctrl+Enter")
	b.waitFor(`document.getElementById("trouble")`)
	if text := b.text(); !strings.Contains(text, "Ben is working on this case") {
		t.Errorf("it does not say who has the case:\n%s", text)
	}
	if kept := evaluate[string](b, `document.querySelector("textarea").value`); kept != "known at the counter" {
		t.Errorf("the note is now %q", kept)
	}
	ben.post(t, at+"/decide", url.Values{"outcome": {"document_forged"}}).want(t, 303)
	if s := home.Key(t, access.Reviewer).Do(t, "GET", "/v1/sessions/"+id.WithKind(id.Session, strings.TrimPrefix(at, "/console/cases/")),
		nil); s.Text(t, "state") != "rejected" {
		t.Errorf("the session: %s", s.Body)
	}
}

func setOffline(b *tab, off bool) {
	rules := []*network.Conditions{}
	if off {
		rules = append(rules, &network.Conditions{Offline: true, DownloadThroughput: -1, UploadThroughput: -1})
	}
	call(b, network.EmulateNetworkConditionsByRule, network.EmulateNetworkConditionsByRuleParams{MatchedNetworkConditions: rules})
}

// Under four-eyes approval, the second reviewer does not see the first one's decision.
func TestSecondLook(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	n := appliancetest.NodeOf(t)
	home := n.Tenant(t)
	p := appliancetest.Evidence(t)
	home.Key(t, access.Compliance).Do(t, "POST", "/v1/blocklist", appliancetest.Form(t, appliancetest.Part{Name: "face", Kind: "image/jpeg", Bytes: p.Selfie},
		appliancetest.Part{Name: "reason", Bytes: []byte("forged papers in 2025")})).Want(t, 201)
	a := home.Key(t, access.Operator).Do(t, "POST", "/v1/verifications?wait=30s", appliancetest.VerificationFormOf(t,
		rand.Text(), p.Document, p.Selfie)).Want(t, 200)
	at := "/console/cases/" + id.WithKind(id.Case, a.Text(t, "id"))
	rita := newUser(t, n, home, "Rita", access.Reviewer)
	rita.get(t, at).want(t, 200) // may not decide it
	first, second := newUser(t, n, home, "Carla", access.Compliance), newUser(t, n, home, "Dora", access.Compliance)
	first.post(t, at+"/claim", nil).want(t, 303)
	if page := first.get(t, at).want(t, 200).page; !strings.Contains(page, "forged papers in 2025") {
		t.Errorf("the case does not say why the face is blocked:\n%s", page)
	}
	first.post(t, at+"/decide", url.Values{"outcome": {"blocklisted"}, "note": {"the same scar"}}).want(t, 303)
	first.post(t, at+"/claim", nil).want(t, 409) // another person must
	if page := second.get(t, "/console/approvals").want(t, 200).has(t, "Second review").has(t, at).page; strings.Contains(page, "Carla") {
		t.Errorf("the approvals name the first reviewer:\n%s", page)
	}
	first.get(t, "/console/approvals").want(t, 200).has(t, "Your request")
	rita.get(t, "/console/approvals").want(t, 200).has(t, "No pending approvals.")
	second.post(t, at+"/claim", nil).want(t, 303)
	page := second.get(t, at).want(t, 200).page
	assert.Contains(t, page, "Second look", "the second person sees what the first has decided")
	assert.NotContains(t, page, "the same scar", "the second person sees what the first has decided")
	assert.NotContains(t, page, "<bdi>Carla", "the second person sees what the first has decided")
	second.post(t, at+"/decide", url.Values{"outcome": {"blocklisted"}}).want(t, 303)
	page = second.get(t, at).want(t, 200).page
	assert.Contains(t, page, "the same scar", "when both have decided, neither sees it")
	assert.Contains(t, page, "<bdi>Carla", "when both have decided, neither sees it")
}

// Without scripts, everything works with a mouse.
func TestBrowserWithoutScript(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	n := startBrowserNode(t)
	home := n.TestTenant(t, "specimens")
	newCase(t, home)
	b := openTab(t, n, newUser(t, n, home, "Anna", access.Reviewer))
	call(b, emulation.SetScriptExecutionDisabled, emulation.SetScriptExecutionDisabledParams{Value: true})
	b.goTo("/console/queue")
	b.click("#take")
	b.waitFor(`location.pathname.startsWith("/console/cases/cas_")`)
	b.click(".zoom[value='2']")
	b.waitFor(`((of) => of.scrollWidth > 1.9 * of.clientWidth)(document.querySelector(".viewer"))`)
	b.click(".answers [data-outcome=reject]")
	b.click(".decide [value=stop]")
	b.waitFor(`location.pathname === "/console/queue" && document.getElementById("status").textContent.endsWith("was rejected.")`)
}

// A user with a passkey needs no password.
func TestPasskey(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	n := startBrowserNode(t)
	home := n.TestTenant(t, "specimens")
	a := home.Admin.Do(t, "POST", "/v1/users", appliancetest.JSON(`{"name":"Paula","roles":["compliance"]}`)).Want(t, 201)
	b := openTab(t, n, nil)
	call(b, webauthn.Enable, webauthn.EnableParams{})
	call(b, webauthn.AddVirtualAuthenticator, webauthn.AddVirtualAuthenticatorParams{Options: &webauthn.VirtualAuthenticatorOptions{
		Protocol: webauthn.AuthenticatorProtocolCtap2, Transport: webauthn.AuthenticatorTransportInternal, HasResidentKey: true,
		HasUserVerification: true, IsUserVerified: true, AutomaticPresenceSimulation: true}})
	b.goTo(a.Text(t, "link"))
	b.screenshot("invitation")
	b.audit("invitation", displays()...)
	b.click("main button")
	b.waitFor(`location.pathname === "/console/account"`)
	b.screenshot("new account")
	b.click("[data-passkey=create] button")
	b.waitFor(`document.getElementById("status").textContent === "Your account was changed."`)
	b.click(`[action="/console/sign-out"] button`)
	b.waitFor(`location.pathname === "/console/sign-in"`)
	b.click("[data-passkey=get] button")
	b.waitFor(`document.querySelector("[data-go=q]")`)
	if who := evaluate[string](b, `document.querySelector(".nav-user bdi").textContent`); who != "Paula" {
		t.Errorf("%q is signed in", who)
	}
}

// Single-key shortcuts can be turned off.
func TestSingleKeysOff(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	n := startBrowserNode(t)
	home := n.TestTenant(t, "specimens")
	b := openTab(t, n, newUser(t, n, home, "Anna", access.Roles()[1:]...))
	b.goTo("/console/queue")
	b.press("g", "c")
	b.waitFor(`location.pathname === "/console/cluster"`)
	b.press("/")
	b.waitFor(`document.activeElement.matches("nav .search input")`)
	b.goTo("/console/sessions")
	b.click("[data-opens=keys]")
	b.waitFor(`document.querySelector("dialog[open]")`)
	b.audit("keys", displays()...)
	b.click("#single")
	b.press("Escape", "g", "c")
	b.do(chromedp.Reload())
	b.press("g", "c")
	if at := evaluate[string](b, `location.pathname`); at != "/console/sessions" {
		t.Errorf("a key led to %s", at)
	}
}
