package console_test

import (
	"crypto/rand"
	"net/url"
	"os"
	"strings"
	"testing"

	"gatehouse/appliance/appliancetest"
	"gatehouse/appliance/base/access"
	"gatehouse/store/id"
)

// duplicate verifies a face that is on file under another name, and returns the id of the resulting case.
func duplicate(t testing.TB, of *appliancetest.Tenant) string {
	t.Helper()
	branch, p := of.Key(t, access.Operator), appliancetest.Evidence(t)
	verify := func() *appliancetest.Response {
		return branch.Do(t, "POST", "/v1/verifications?wait=30s", appliancetest.VerificationFormOf(t, rand.Text(), p.Document, p.Selfie))
	}
	a := verify()
	if a.Text(t, "state") != "review" { // it was the first
		a = verify()
	}
	if a.Text(t, "state") != "review" {
		t.Fatalf("no review: %s", a.Body)
	}
	return id.WithKind(id.Case, a.Text(t, "id"))
}

// A reviewer needs no mouse: take a case, look, decide, and go on with the next one.
func TestCaseByKeys(t *testing.T) {
	t.Parallel()
	n := appliancetest.NodeOf(t)
	home := n.Tenant(t)
	first, second := duplicate(t, home), duplicate(t, home)
	p := employ(t, n, home, "Rita Meyer", access.Reviewer)
	b := open(t, n, p)
	b.goTo("/console")
	b.until(`location.pathname === "/console/queue"`)
	b.shot("queue")
	b.press("Enter")
	b.until(`location.pathname.startsWith("/console/cases/cas_")`)
	b.fitsOnScreen("duplicate", ".pairs")
	if os.Getenv("QUICK") == "" {
		b.accessible("case", looks()...)
	}
	at := ask[string](b, `location.pathname`)
	if !strings.HasSuffix(at, first) {
		t.Errorf("the most urgent case is %s, not %s", at, first)
	}
	b.press("x")
	b.until(`((of) => of[0].offsetLeft > of[1].offsetLeft)(document.querySelectorAll(".pair-0 figure"))`)
	b.press("t", "u", "i", "f")
	b.until(`((of) => of.rotate === "270deg" && of.filter === "invert(1)")(getComputedStyle(document.querySelector(".viewer img")))`)
	b.until(`document.querySelector(".pictures").offsetWidth > 1200`)
	b.press("Escape", "=")
	b.until(`((of) => of.scrollLeft > 0 && of.scrollWidth > 1.9 * of.clientWidth && of.clientWidth < 1200)(document.querySelector(".viewer"))`)
	b.shot("turned")
	b.press("a", "g", "3", "Ctrl+Enter")
	b.until(`location.pathname.endsWith("` + second + `")`)
	if said := ask[string](b, `document.getElementById("status").textContent + scrollY`); said != "Case …"+first[len(first)-8:]+" was approved.0" {
		t.Errorf("it says %q", said)
	}
	b.press("r", "g", "1", "Ctrl+Enter")
	b.until(`location.pathname === "/console/queue"`)
	for one, want := range map[string]string{first: "approved", second: "rejected"} {
		if got := home.Key(t, access.Reviewer).Do(t, "GET", "/v1/sessions/"+id.WithKind(id.Session, one), nil).Text(t, "state"); got != want {
			t.Errorf("%s is %s, want %s", one, got, want)
		}
	}
}

// specimen submits a test tenant's specimen that needs review, and returns the case's id.
func specimen(t testing.TB, of *appliancetest.Tenant) string {
	t.Helper()
	p := appliancetest.Outcome(t, "review")
	a := of.Key(t, access.Operator).Do(t, "POST", "/v1/verifications?wait=30s", appliancetest.VerificationFormOf(t, rand.Text(), p, p))
	if a.Text(t, "state") != "review" {
		t.Fatalf("no review: %s", a.Body)
	}
	return id.WithKind(id.Case, a.Text(t, "id"))
}

// A blocklist match is shown beside its entry and needs two reviewers. The first is not asked again.
func TestBlockedFace(t *testing.T) {
	t.Parallel()
	n := appliancetest.NodeOf(t)
	home := n.Tenant(t)
	duplicate(t, home)
	home.Key(t, access.Compliance).Do(t, "POST", "/v1/blocklist", appliancetest.Form(t, appliancetest.Part{Name: "reason", Bytes: []byte("tried stolen cards")},
		appliancetest.Part{Name: "face", Kind: "image/jpeg", Bytes: appliancetest.Evidence(t).Selfie})).Want(t, 201)
	at := "/console/cases/" + duplicate(t, home)
	p := employ(t, n, home, "Rita Meyer", access.Compliance)
	n.Clock.Advance(12 * codeTime) // the case alone lets her see the others
	p.post(t, at+"/claim", nil).want(t, 303)
	page := p.get(t, at).want(t, 200).page
	if !strings.Contains(page, "On the blocklist") || !strings.Contains(page, "tried stolen cards") {
		t.Errorf("the entry is not beside the face: %s", page)
	}
	_, customer, _ := strings.Cut(page, "On file as a customer")
	p.get(t, find(t, customer, `src="(/console/sessions/[^"]+)"`), "Sec-Fetch-Dest: image").want(t, 200)
	p.post(t, at+"/decide", url.Values{"decision": {"reject"}, "reject": {"blocklisted"}}).want(t, 303)
	if page := p.get(t, at).want(t, 200).page; !strings.Contains(page, "You have decided this case") || strings.Contains(page, at+"/claim") {
		t.Errorf("who has voted is asked again: %s", page)
	}
}
