package console_test

import (
	"net/url"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"gatehouse/appliance/appliancetest"
	"gatehouse/appliance/base/access"
	"gatehouse/store/testtier"
)

const sendLink = "/console/sessions/link"

// redeemLink redeems a link as an app does, and returns a function that posts to the session.
func redeemLink(t *testing.T, n *appliancetest.Node, link string) func(step string) {
	t.Helper()
	post := func(c *appliancetest.Client, url string) *appliancetest.Response { // Do knows only the API's routes
		t.Helper()
		a, err := c.Send(c.Request(t, "POST", url[strings.Index(url, "/capture/"):], appliancetest.JSON(`{}`), "Accept: application/json"))
		require.NoError(t, err)
		return a.Want(t, 200)
	}
	started := post(n.Anonymous(), link)
	return func(step string) { post(n.As(started.Text(t, "token")), started.Text(t, "session_url")+"/"+step) }
}

// checkCaptureLink creates a session with a link, and replaces the link.
func checkCaptureLink(t *testing.T, p *person) {
	at := p.upload(t, "POST", sendLink, uploadForm(t, map[string]string{"key": "k", "expires_in": "900"})).want(t, 303).header.Get("Location")
	p.post(t, strings.TrimSuffix(at, "progress")+"link", url.Values{"expires_in": {"900"}}).want(t, 303)
}

// Staff send a link, replace it, and finish for a customer who asks for them before consenting.
func TestSendLink(t *testing.T) {
	t.Parallel()
	n := appliancetest.NodeOf(t)
	home := n.TestTenant(t, "specimens")
	p := newUser(t, n, home, "Otto", access.Operator)
	p.get(t, newVerification).want(t, 200).has(t, sendLink)
	p.get(t, sendLink).want(t, 200).has(t, "Create link")
	start := func(birth string) *appliancetest.Body {
		return uploadForm(t, map[string]string{"key": "k", "reference": "<K-1>", "expires_in": "900", "expected.birth_date": birth})
	}
	p.upload(t, "POST", sendLink, start("yesterday")).want(t, 400).has(t, "error-expected.birth_date", "&lt;K-1&gt;")
	at := p.upload(t, "POST", sendLink, start("")).want(t, 303).header.Get("Location")
	if again := p.upload(t, "POST", sendLink, start("")).want(t, 303).header.Get("Location"); again != at {
		t.Errorf("sent twice, the form leads to %s and %s", at, again)
	}
	link := func() string { return find(t, p.get(t, at).want(t, 200).page, `id="link">([^<]+)`) }
	first := link()
	if page := newUser(t, n, home, "Rita", access.Reviewer).get(t, at).want(t, 200).page; strings.Contains(page, "/capture/") {
		t.Error("a reviewer sees the link")
	}
	p.post(t, strings.TrimSuffix(at, "progress")+"link", url.Values{"expires_in": {"7200"}}).want(t, 303)
	if link() == first {
		t.Error("the new link is the old one")
	}

	redeemLink(t, n, link())("staff")
	p.get(t, "/console/sessions").want(t, 200).has(t, "Asks for staff")
	p.get(t, at).want(t, 200).has(t, "The customer asks for staff", `id="live"`, "Finish at the counter")
	good := string(appliancetest.Outcome(t, "approved"))
	form := p.get(t, at+"?upload=1").want(t, 200).has(t, "has not consented").form(t, "/progress").
		with("document_front", good, "selfie", good, "consent.text_version", "built-in-1")
	refused := p.submit(t, form).want(t, 400).has(t, `id="error-consent"`)
	p.submit(t, refused.form(t, "/progress").with("consent", "given")).want(t, 303)
	home.Key(t, access.Reviewer).Do(t, "GET", "/v1/sessions/"+find(t, at, `(ses_\w+)`)+"?wait=30s", nil).Want(t, 200)
	p.get(t, at).want(t, 200).has(t, `id="result"`)
}

// The page follows the customer without a reload by hand.
func TestSendLinkInBrowser(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	n := startBrowserNode(t)
	p := newUser(t, n, n.TestTenant(t, "specimens"), "Otto", access.Operator)
	b := openTab(t, n, p)
	b.goTo(sendLink)
	b.waitAndAudit("capture-new", `document.querySelector("[name=expires_in]")`)
	b.click("#verification button")
	b.waitAndAudit("capture-link", `document.querySelector(".qr")`)
	b.goTo(evaluate[string](b, `location.pathname`)) // the check has stopped the refreshing
	b.waitFor(`document.getElementById("link")`)
	step := redeemLink(t, n, evaluate[string](b, `document.getElementById("link").textContent`))
	b.waitFor(`document.querySelector(".qr")?.checkVisibility() === false`)
	step("decline")
	b.waitFor(`document.getElementById("live").innerText.includes("has declined")`)

	evaluate[bool](b, `!!(performance.now = ((now) => () => now() + 6 * 60_000)(performance.now.bind(performance)))`)
	b.waitFor(`document.getElementById("status").innerText.includes("has stopped updating")`)
	step("staff")
	b.click("#resume")
	b.waitAndAudit("capture-staff", `document.getElementById("live")?.innerText.includes("asks for staff") && !document.getElementById("resume")`)
	b.click("#finish")
	b.waitAndAudit("capture-counter", `document.getElementById("retake")`)
	b.goTo("/console")
	b.waitAndAudit("waiting", `document.getElementById("live").innerText.includes("Asks for staff")`)
}
