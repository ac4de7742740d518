package console_test

import (
	"crypto/rand"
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

// newDuplicateCase verifies a face that is on file under another name, and returns the id of the resulting case.
func newDuplicateCase(t testing.TB, of *appliancetest.Tenant) string {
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
	n := startBrowserNode(t)
	home := n.Tenant(t)
	first, second := newDuplicateCase(t, home), newDuplicateCase(t, home)
	p := newUser(t, n, home, "Rita Meyer", access.Reviewer)
	b := openTab(t, n, p)
	b.goTo("/console")
	b.waitFor(`location.pathname === "/console/queue"`)
	b.screenshot("queue")
	b.press("Enter")
	b.waitFor(`location.pathname.startsWith("/console/cases/cas_")`)
	b.fitsOnScreen("duplicate", ".pairs")
	at := evaluate[string](b, `location.pathname`)
	if !strings.HasSuffix(at, first) {
		t.Errorf("the most urgent case is %s, not %s", at, first)
	}
	b.press("x")
	b.waitFor(`((of) => of[0].offsetLeft > of[1].offsetLeft)(document.querySelectorAll(".pair-0 figure"))`)
	b.press("t", "u", "i", "f")
	b.waitFor(`((of) => of.rotate === "270deg" && of.filter === "invert(1)")(getComputedStyle(document.querySelector(".grid > .pictures img")))`)
	b.waitFor(`document.querySelector(".grid > .pictures").offsetWidth > 1200`)
	b.press("Escape", "=")
	b.waitFor(`((of) => of.scrollLeft > 0 && of.scrollWidth > 1.9 * of.clientWidth && of.clientWidth < 1200)(document.querySelector(".viewer:focus"))`)
	b.screenshot("turned")
	b.press("a", "a", "Ctrl+Enter")
	b.waitFor(`location.pathname.endsWith("` + second + `")`)
	if said := evaluate[string](b, `document.getElementById("status").textContent + scrollY`); said != "Case …"+first[len(first)-8:]+" was approved.0" {
		t.Errorf("it says %q", said)
	}
	evaluate[string](b, `document.getElementById("outcome").value = "not_established"`) // a rejection for fraud would reopen the first, who has the same face
	b.press("Ctrl+Enter")
	b.waitFor(`location.pathname === "/console/queue"`)
	for one, want := range map[string]string{first: "approved", second: "rejected"} {
		if got := home.Key(t, access.Reviewer).Do(t, "GET", "/v1/sessions/"+id.WithKind(id.Session, one), nil).Text(t, "state"); got != want {
			t.Errorf("%s is %s, want %s", one, got, want)
		}
	}
}

// verifySpecimen submits a test tenant's specimen of an outcome, and returns the decided session. No model runs.
func verifySpecimen(t testing.TB, of *appliancetest.Tenant, reference, outcome string) *appliancetest.Response {
	t.Helper()
	picture := appliancetest.Outcome(t, outcome)
	form := appliancetest.VerificationFormOf(t, reference, picture, picture)
	return of.Key(t, access.Operator).Do(t, "POST", "/v1/verifications?wait=30s", form).Want(t, 200)
}

// verifyEvidence verifies the same real pictures each time, as a live tenant needs. So every call after the first opens a case.
func verifyEvidence(t testing.TB, of *appliancetest.Tenant, reference string) *appliancetest.Response {
	t.Helper()
	e := appliancetest.Evidence(t)
	form := appliancetest.VerificationFormOf(t, reference, e.Document, e.Selfie)
	return of.Key(t, access.Operator).Do(t, "POST", "/v1/verifications?wait=30s", form).Want(t, 200)
}

// newCase submits a test tenant's specimen that needs review, and returns the case's id.
func newCase(t testing.TB, of *appliancetest.Tenant) string {
	t.Helper()
	a := verifySpecimen(t, of, rand.Text(), "review")
	require.Equal(t, "review", a.Text(t, "state"), "state of the specimen's session")
	return id.WithKind(id.Case, a.Text(t, "id"))
}

// A blocklist match is shown beside its entry and needs two reviewers. The first is not asked again.
func TestBlockedFace(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	n := appliancetest.NodeOf(t)
	home := n.Tenant(t)
	newDuplicateCase(t, home)
	home.Key(t, access.Compliance).Do(t, "POST", "/v1/blocklist", appliancetest.Form(t, appliancetest.Part{Name: "reason", Bytes: []byte("tried stolen cards")},
		appliancetest.Part{Name: "face", Kind: "image/jpeg", Bytes: appliancetest.Evidence(t).Selfie})).Want(t, 201)
	at := "/console/cases/" + newDuplicateCase(t, home)
	p := newUser(t, n, home, "Rita Meyer", access.Compliance)
	n.Clock.Advance(12 * totpPeriod) // the case alone lets her see the others
	p.post(t, at+"/claim", nil).want(t, 303)
	page := p.get(t, at).want(t, 200).page
	assert.Contains(t, page, "On the blocklist", "the entry is not beside the face")
	assert.Contains(t, page, "tried stolen cards", "the entry is not beside the face")
	_, customer, _ := strings.Cut(page, "<h2>Open finding") // the entry has reached the customer on file
	p.get(t, find(t, customer, `src="(/console/sessions/[^"]+)"`), "Sec-Fetch-Dest: image").want(t, 200)
	p.post(t, at+"/decide", url.Values{"outcome": {"blocklisted"}}).want(t, 303)
	page = p.get(t, at).want(t, 200).page
	assert.Contains(t, page, "You have decided this case", "who has voted is asked again")
	assert.NotContains(t, page, at+"/claim", "who has voted is asked again")
}

// A case that shows two customers side by side is accessible.
func TestDuplicateCaseAccessible(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	n := startBrowserNode(t)
	home := n.Tenant(t)
	at := "/console/cases/" + newDuplicateCase(t, home)
	p := newUser(t, n, home, "Rita Meyer", access.Reviewer)
	p.post(t, at+"/claim", nil).want(t, 303)
	b := openTab(t, n, p)
	b.goTo(at)
	b.audit("case", displays()...)
}
