package console_test

import (
	"html"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"gatehouse/appliance/appliancetest"
	"gatehouse/appliance/base/access"
	"gatehouse/store/testtier"
)

// configure replaces a tenant's settings.
func configure(t *testing.T, home *appliancetest.Tenant, settings string) {
	t.Helper()
	home.Admin.Do(t, "POST", "/v1/settings", appliancetest.JSON(object{"document": "format: 1\n" + settings})).Want(t, 200)
}

// A teller sees the reference and the document's name, but neither the name on file nor what only experts need.
func TestTellerSeesWhomTheyVerified(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	n := appliancetest.NodeOf(t)
	home, e := n.Tenant(t), appliancetest.Evidence(t)
	p := newUser(t, n, home, "Otto", access.Operator)
	user := find(t, string(home.Admin.Do(t, "GET", "/v1/users", nil).Want(t, 200).Body), `(usr_\w+)`)
	admin := newUser(t, n, home, "Olga", access.TenantAdmin)
	admin.post(t, "/console/staff/"+user+"/branch", url.Values{"branch": {"Harbour"}}).want(t, 303)
	n.Clock.Advance(totpPeriod) // the change has signed the teller out
	p.post(t, "/console/sign-in", url.Values{"login": {"p" + user[20:]}, "password": {password}, "code": {p.totpCode(t)}, "tenant": {p.tenant}}).want(t, 303)
	verify := func(query string, form *appliancetest.Body) (result, details string) {
		at := p.upload(t, "POST", newVerification+query, form).want(t, 303).header.Get("Location")
		session := find(t, at, `(ses_\w+)`)
		home.Key(t, access.Reviewer).Do(t, "GET", "/v1/sessions/"+session+"?wait=30s", nil).Want(t, 200)
		return at, "/console/sessions/" + session
	}
	const reference = "Reference <bdi>=K-1 &lt;b&gt;</bdi>"
	result, details := verify("", verificationForm(t, e.Document, e.Selfie, "attended", "yes"))
	name := html.EscapeString(find(t, p.get(t, result).want(t, 200).has(t, reference).page, `<h1><bdi>(.+?)</bdi>`))
	if !slices.ContainsFunc(home.Leaves(t), func(l appliancetest.Leaf) bool { return l.Action == "access.names" }) {
		t.Error("the name was shown without an audit event")
	}
	page := p.get(t, details).want(t, 200).has(t, reference, name, "<dt>Branch</dt><dd><bdi>Harbour").page
	if found := regexp.MustCompile(`[0-9a-f]{64}|nod_\w{20}|<dt>Rules|Decided on|Stage times|FMR |FPIR |false match`).FindString(page); found != "" {
		t.Errorf("the teller sees %q", found)
	}
	newUser(t, n, home, "Rita", access.Reviewer).get(t, details).want(t, 200).has(t, name, "<dt>Rules", "Decided on", "FMR ",
		"Stage times", ">liveness</dt>", ">total</dt>")
	admin.get(t, "/console/overview?branch=Harbour").want(t, 200).has(t, `Verifications</dt><dd class="stat-value"><bdi>1<`)

	again, againDetails := verify("?kind=reauthentication", uploadForm(t, map[string]string{"key": "again", "reference": "=K-1 <b>", "consent": "given",
		"consent.text_version": "1", "consent.channel": "branch", "consent.when": "now", "selfie": string(e.Selfie)}))
	for _, path := range []string{again, againDetails} {
		page := p.get(t, path).want(t, 200).has(t, reference).page
		assert.NotContains(t, page, name, "%s tells whose the reference is", path)
		assert.NotContains(t, page, details, "%s tells whose the reference is", path)
	}
}

func TestConsentVersions(t *testing.T) {
	t.Parallel()
	n := appliancetest.NodeOf(t)
	home, good := n.TestTenant(t, "specimens"), appliancetest.Outcome(t, "approved")
	p, key := newUser(t, n, home, "Otto", access.Operator), home.Key(t, access.Operator)
	p.get(t, newVerification).want(t, 200).has(t, `value="built-in-1"`, "I agree that the pictures", "Ich willige ein", "Another version")
	p.upload(t, "POST", newVerification, verificationForm(t, good, good, "consent.text_version", "", "consent.other_version", "v9")).want(t, 303)

	configure(t, home, `capture: {consent: {en: {version: v2, text: "Yes <b>"}}, other_consent_versions: [paper-7], refuse_unknown_consent: true}`)
	page := p.upload(t, "POST", newVerification, verificationForm(t, good, good)).want(t, 400).
		has(t, `id="error-consent.text_version"`, `value="v2"`, "Yes &lt;b&gt;", `value="paper-7"`).page
	assert.NotContains(t, page, "built-in-1", "the form offers a version that is refused")
	assert.NotContains(t, page, "Another version", "the form offers a version that is refused")
	for version, want := range map[string][2]int{"v2": {201, 200}, "paper-7": {201, 200}, "v999": {400, 400}} {
		consent := `{"text_version":"` + version + `","channel":"web","given_at":"2025-01-01T00:00:00Z"}`
		key.Do(t, "POST", "/v1/sessions", appliancetest.JSON(`{"kind":"identity","consent":`+consent+`}`)).Want(t, want[0])
		linked := key.Do(t, "POST", "/v1/sessions", appliancetest.JSON(`{"kind":"identity","capture":{}}`)).Want(t, 201).Text(t, "id")
		key.Do(t, "POST", "/v1/sessions/"+linked+"/consent", appliancetest.JSON(consent)).Want(t, want[1])
	}
}

// A teller takes pictures with two cameras, retakes and removes one, and sends the form.
func TestCounterCamera(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	n := startBrowserNode(t)
	p := newUser(t, n, n.Tenant(t), "Otto", access.Operator)
	if policy := p.get(t, "/console/sessions").header.Get("Permissions-Policy"); !strings.Contains(policy, "camera=()") {
		t.Errorf("a page without pictures to take has the policy %q", policy)
	}
	b := openTab(t, n, p)
	const live, track = `!document.getElementById("shutter").disabled`, `document.querySelector("video").srcObject.getTracks()[0]`
	aim := func(field string) (camera string) {
		b.click("[name=" + field + "] ~ .photo .take")
		b.waitFor(live)
		return evaluate[string](b, track+".label")
	}
	shoot := func(field string) {
		evaluate[*string](b, `void (window.track = `+track+`)`)
		b.click("#shutter")
		b.waitFor(`track.readyState === "ended" && document.querySelector("[name=` + field + `] ~ .photo canvas").checkVisibility()`)
	}
	b.goTo(newVerification)
	first := aim("document_front")
	evaluate[bool](b, `((s) => { s.selectedIndex = 1 - s.selectedIndex; return s.dispatchEvent(new Event("change")) })(
		document.querySelector("#camera select"))`)
	b.waitAndAudit("camera", live)
	shoot("document_front")
	if aim("document_back") == first {
		t.Error("the camera for documents is not remembered")
	}
	shoot("document_back")
	b.click("[name=document_back] ~ .photo .remove")
	for range 2 {
		aim("selfie")
		shoot("selfie")
	}
	if got := evaluate[string](b, `[...document.querySelectorAll(".uploads input")].map((e) => e.files[0]?.type).join()`); got != "image/jpeg,,image/jpeg" {
		t.Errorf("the form has the files %q", got)
	}
	for _, choice := range []string{"branch", "now", "built-in-1", "given"} {
		b.click("[value=" + choice + "]")
	}
	b.waitAndAudit("photos", "true")
	b.click("#verification button.large")
	b.waitFor(`document.getElementById("retake")`) // the fake camera shows neither a document nor a face
	aim("selfie")
	shoot("selfie")
}

// Two tenants have the same case, and the list of only one names the applicant.
func TestTellersPagesAreTheSameWithAFinding(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	n := appliancetest.NodeOf(t)
	// The pattern matches ids, keys, versions (which include the ids), times, durations and the trend of one.
	incidental := regexp.MustCompile(`name="(key|seen)" value=".*?"|\w{26,}|…\w{8}|<time.*?</time>|` +
		`(?s:Median time to result.*?</div>)|(?s:Availability.*?</li>)`)
	var pages [2][]string
	for i, listed := range []string{"Utopia Trading", "Viktor Kolobanov"} {
		home := n.TestTenant(t, "specimens")
		officer := home.Key(t, access.Compliance)
		version := officer.Do(t, "POST", "/v1/lists", appliancetest.ListForm(t, "watch", "w-1,person,"+listed)).Want(t, 201).Text(t, "waiting.id")
		officer.Do(t, "POST", "/v1/lists/watch/activate", appliancetest.JSON(object{"version": version})).Want(t, 200)
		officer.AwaitRescreening(t, "watch")
		s := verifySpecimen(t, home, "K-1", "review")
		of, at := "/v1/cases/"+s.Text(t, "case"), "/console/sessions/"+s.Text(t, "id")
		officer.Do(t, "POST", of+"/claim", nil).Want(t, 200)
		identity := appliancetest.JSON(object{"name": "Viktor Kolobanov", "birth_date": "1961-02-03", "document_number": "ZX4471"})
		assert.Equal(t, []string{"review", "compliance"}[i], officer.Do(t, "POST", of+"/identity", identity).Want(t, 200).Text(t, "desk"), "the case's queue")
		n.Clock.Advance(10 * time.Minute) // an alert is now overdue

		teller := newUser(t, n, home, "Otto", access.Operator)
		for _, path := range []string{at, at + "/progress", at + "/correct", "/console/sessions", "/console/overview", "/console/reports?view=reasons"} {
			content := find(t, teller.get(t, path).want(t, 200).page, `(?s)(<h1.*</main>)`)
			pages[i] = append(pages[i], incidental.ReplaceAllString(content, ""))
		}
		teller.get(t, "/console/reports?view=review").want(t, 404)
		teller.post(t, "/console/screening", url.Values{"name": {listed}}).want(t, 403)
	}
	for i := range pages[0] {
		assert.Equal(t, pages[0][i], pages[1][i], "the teller's page %d", i)
	}
}
