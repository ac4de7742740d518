package console_test

import (
	"net/url"
	"testing"
	"time"

	"github.com/chromedp/chromedp"
	"github.com/stretchr/testify/assert"

	"gatehouse/appliance/appliancetest"
	"gatehouse/appliance/base/access"
	"gatehouse/store/id"
	"gatehouse/store/testtier"
)

// claimedCase returns the page of a case that an officer has claimed.
func claimedCase(t *testing.T, n *appliancetest.Node) (p *person, home *appliancetest.Tenant, at string) {
	t.Helper()
	home = n.TestTenant(t, "specimens")
	p = newUser(t, n, home, "Anna Meyer", access.Roles()[1:]...)
	at = "/console/cases/" + newCase(t, home)
	p.post(t, at+"/claim", nil).want(t, 303)
	return p, home, at
}

func TestCaseKeepsItsInput(t *testing.T) {
	t.Parallel()
	n := appliancetest.NodeOf(t)
	home := n.Tenant(t) // a test tenant takes no attachments
	p := newUser(t, n, home, "Anna Meyer", access.Compliance)
	verifyEvidence(t, home, "K-1")
	at := "/console/cases/" + id.WithKind(id.Case, verifyEvidence(t, home, "K-2").Text(t, "id"))
	p.post(t, at+"/claim", nil).want(t, 303)

	a := p.submit(t, p.get(t, at).form(t, "/claim").with("note", "half a thought", "outcome", "withdrawn")).want(t, 200)
	a = p.submit(t, a.form(t, "/attachments").with("title", "Letter", "file", "plain text"))
	a.has(t, `id="error-file"`, `value="Letter"`)
	a = p.submit(t, a.form(t, "/attachments").with("file", "%PDF-1.7")).want(t, 200).has(t, "The file was attached.", `data-address="`+at+`"`)
	kept := a.form(t, "/decide").values
	assert.Equal(t, "half a thought", kept.Get("note"), "the note after Extend and Attach")
	assert.Equal(t, "withdrawn", kept.Get("outcome"), "the outcome after Extend and Attach")
	assert.Empty(t, kept.Get("title"), "the title of the attached file")

	a = p.submit(t, a.form(t, "/decide", "then", "stop").with("name", "Emeka Zoltowska")).want(t, 400)
	a.has(t, "The case was not decided", `id="error-name"`, `value="Emeka Zoltowska"`, "Reserved for you")
	p.submit(t, a.form(t, "/release")).want(t, 200).has(t, "This input was not saved", "<bdi>Emeka Zoltowska</bdi>", "<bdi>half a thought</bdi>")
}

func TestReopeningAsksWhy(t *testing.T) {
	t.Parallel()
	p, _, at := claimedCase(t, appliancetest.NodeOf(t))
	p.submit(t, p.get(t, at).form(t, "/decide", "then", "stop").with("outcome", "withdrawn")).want(t, 303)

	asked := p.submit(t, p.get(t, at).form(t, "/reopen").with("note", "a tip")).want(t, 200).has(t, "Reopen this decision?")
	p.submit(t, asked.form(t, "/reopen", "form.show", at)).want(t, 200).has(t, "a tip</textarea>", "Reopen the case")
	p.submit(t, asked.form(t, "/reopen", "confirm", "yes").with("note", " ")).want(t, 400).has(t, `id="error-note"`)
	p.submit(t, asked.form(t, "/reopen", "confirm", "yes")).want(t, 303)
}

func TestRefusedInvitationKeepsItsBranch(t *testing.T) {
	t.Parallel()
	n := appliancetest.NodeOf(t)
	p := newUser(t, n, n.TestTenant(t, "specimens"), "Anna Meyer", access.TenantAdmin)
	invite := func(a *response) *shownForm { return a.form(t, "/console/staff") }
	p.submit(t, invite(p.get(t, "/console/staff")).with("login", "teller", "role", "operator")).want(t, 200)

	a := p.submit(t, invite(p.get(t, "/console/staff")).with("role", "operator", "branch", "north")).want(t, 400).
		has(t, `>Display name</a>: A user needs a name`)
	a = p.submit(t, invite(a).with("login", "teller")).want(t, 409).has(t, `id="error-login"`)
	p.submit(t, invite(a).with("login", "second")).want(t, 200).has(t, `<span class="badge"><bdi>north</bdi>`)
}

func TestDraftSurvivesTheOtherView(t *testing.T) {
	t.Parallel()
	n := appliancetest.NodeOf(t)
	p := newUser(t, n, n.TestTenant(t, "specimens"), "Anna Meyer", access.TenantAdmin)
	const at, age = "/console/settings", "minimum_age.0.0"
	text := p.submit(t, p.get(t, at).form(t, "/trial", "form.show", at+"?as=text").with(age, "21")).want(t, 200).has(t, "minimum_age: 21")
	p.submit(t, text.form(t, "/trial", "form.show", at).with("document", "format: 1\nminimum_age: many")).want(t, 422).has(t, "minimum_age: many")

	form := p.submit(t, text.form(t, "/trial", "form.show", at)).want(t, 200).form(t, "/trial", "form.show", "")
	assert.Equal(t, "21", form.values.Get(age), "the setting in the form")
	p.submit(t, form).want(t, 200).has(t, "Draft with 1 change")
}

func TestPhotographsSurviveARefusal(t *testing.T) {
	t.Parallel()
	n := appliancetest.NodeOf(t)
	home := n.TestTenant(t, "specimens")
	p, picture := newUser(t, n, home, "Tom Meyer", access.Operator), string(appliancetest.Outcome(t, "review"))
	p.submit(t, p.get(t, newVerification).form(t, "", "form.show", "/console/sessions/link?kind=identity").with("reference", "K-1")).
		want(t, 200).has(t, `value="K-1"`, "Create link")

	upload := func(a *response) *shownForm { return a.form(t, newVerification, "form.show", "") }
	a := p.submit(t, upload(p.get(t, newVerification)).with("consent", "given", "consent.text_version", "", "consent.other_version", "1",
		"expected.birth_date", "2999-01-01", "document_front", picture, "selfie", "no picture")).want(t, 400)
	a.has(t, `id="error-selfie"`, `name="form.kept.document_front"`).lacks(t, `name="form.kept.selfie"`)
	a = p.submit(t, upload(a).with("selfie", picture)).want(t, 400).has(t, `id="error-expected.birth_date"`)

	again := upload(a).with("expected.birth_date", "")
	newUser(t, n, home, "Colleague", access.Operator).submit(t, again).want(t, 400).has(t, "The page has expired")
	p.submit(t, again).want(t, 303)
}

func TestDownloadsLeaveAPage(t *testing.T) {
	t.Parallel()
	n := appliancetest.NodeOf(t)
	p := newUser(t, n, n.Home, "Anna Meyer", access.Auditor)
	export := p.get(t, "/console/audit").form(t, "/audit/export")
	for _, nonce := range []string{"first-nonce", "second-nonce"} {
		assert.Regexp(t, "^attachment", p.submit(t, export.with("nonce", nonce)).want(t, 200).header.Get("Content-Disposition"), "export with %s", nonce)
	}

	n.Clock.Advance(6 * time.Minute)
	asked := p.submit(t, export).want(t, 403)
	back := p.submit(t, asked.form(t, "/audit/export", "form.show", "").with("confirm.code", p.totpCode(t))).want(t, 200)
	back.has(t, "<h1>Audit log", `id="pending-download"`).lacks(t, "Confirm that it is you")
	assert.Regexp(t, "^attachment", p.submit(t, back.form(t, "/audit/export")).want(t, 200).header.Get("Content-Disposition"), "after the code")
}

func TestSignedOutUserKeepsTheInput(t *testing.T) {
	t.Parallel()
	n := appliancetest.NodeOf(t)
	p, _, at := claimedCase(t, n)
	note := p.get(t, at).form(t, "/notes").with("note", "half a thought")
	a := newVisitor(t, n).submit(t, note).want(t, 401).has(t, "<bdi>half a thought</bdi>")
	p.submit(t, a.form(t, "/notes")).want(t, 303)
	p.get(t, at).has(t, "half a thought</blockquote>")

	p.send(t, "POST", at+"/notes", note.values, "Sec-Fetch-Site: cross-site").want(t, 403).lacks(t, "half a thought")
}

// The page that a form names is shown only to those who could open it.
func TestFormCannotNameAForbiddenPage(t *testing.T) {
	t.Parallel()
	n := appliancetest.NodeOf(t)
	home := n.TestTenant(t, "specimens")
	session := verifySpecimen(t, home, "K-1", "review").Text(t, "id")
	p := newUser(t, n, home, "Tom Meyer", access.Operator)
	p.post(t, "/console/find", url.Values{"form.show": {"/console/staff"}}).want(t, 403).lacks(t, "Invite a user")
	p.post(t, "/console/find", url.Values{"form.show": {"/console/reports/export"}}).want(t, 403)
	newVisitor(t, n).post(t, "/console/sign-in", url.Values{"form.show": {"/console/sessions/" + session}}).want(t, 403).lacks(t, "K-1")
}

// Whoever cannot be the second person yet is told so, and is offered no approval.
func TestRetentionOffersOnlyWhatWorks(t *testing.T) {
	t.Parallel()
	n := appliancetest.NodeOf(t)
	home := n.Tenant(t)
	const at = "/console/retention"
	first := newUser(t, n, home, "Anna Meyer", access.Compliance)
	home.Key(t, access.Operator).Create(t)
	first.follow(t, at, url.Values{"pictures": {"24"}, "templates": {"24"}, "results": {"60"}}).has(t, "Proposed.")
	n.Clock.Advance(time.Minute)
	late := newUser(t, n, home, "Ben Meyer", access.Compliance)
	late.get(t, at).has(t, "You cannot be the second person").lacks(t, at+"/approve")
	late.follow(t, at+"/withdraw", nil).has(t, "The request was dropped.")
}

// With the script, other forms' input travels along, leaving asks first, and a reload sends nothing.
func TestFormsInBrowser(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	n := startBrowserNode(t)
	p, _, at := claimedCase(t, n)
	b := openTab(t, n, p)
	b.goTo(at)
	b.press("c")
	b.do(sendKeys("#name", "X"), sendKeys("#note", "half a thought"))
	b.press("Ctrl+Enter")
	b.waitAndAudit("pending correction", `document.getElementById("error-name")`)
	b.do(sendKeys("#name", "\r"))
	b.waitFor(`document.getElementById("status").textContent === "The identity was saved." && document.getElementById("note").value === "half a thought"`)
	assert.Equal(t, at, evaluate[string](b, `location.pathname`), "the address after a side action")
	assert.Zero(t, b.asked.Load(), "questions so far")
	b.goTo("/console/retention")
	assert.EqualValues(t, 1, b.asked.Load(), "questions after leaving the note")

	b.do(sendKeys("[name=reason]", "court order"), sendKeys("[name=held]", "nobody"))
	b.click(`[action="/console/retention"] button`)
	b.waitFor(`document.getElementById("status").textContent && document.querySelector("[name=reason]").value === "court order"`)
	b.click(`[action$="/hold"] button`)
	b.waitAndAudit("refused hold", `document.getElementById("trouble")`)
	b.do(chromedp.Reload())
	b.waitFor(`location.pathname === "/console/retention" && !document.getElementById("trouble")`)

	b.goTo("/console/staff")
	b.click(".people summary")
	b.click(`[formaction$="/disable"]`)
	b.waitAndAudit("question", `document.getElementById("question")`)

	b.goTo("/console/blocklist/new")
	b.chooseFile("face", appliancetest.Outcome(t, "review"))
	b.do(sendKeys("[name=reason]", " "))
	b.click("#blocking button")
	b.waitAndAudit("kept file", `document.querySelector(".kept :checked") && document.getElementById("error-reason")`)
	b.goTo("/console/settings")
	b.click(`[value$="as=text"]`)
	b.waitAndAudit("settings as text", `location.search === "?as=text" && document.getElementById("document")`)
}
