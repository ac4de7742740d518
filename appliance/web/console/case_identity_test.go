package console_test

import (
	"net/url"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"gatehouse/appliance/appliancetest"
	"gatehouse/appliance/base/access"
	"gatehouse/store/testtier"
)

// A reviewer enters the identity of an unscreened case with plain forms, and can then approve it.
func TestEnterIdentity(t *testing.T) {
	t.Parallel()
	n := appliancetest.NodeOf(t)
	home := n.TestTenant(t, "specimens")
	officer := home.Key(t, access.Compliance)
	version := officer.Do(t, "POST", "/v1/lists", appliancetest.ListForm(t, "watch", "w-1,person,Emeka Zoltowska")).Want(t, 201).Text(t, "waiting.id")
	officer.Do(t, "POST", "/v1/lists/watch/activate", appliancetest.JSON(map[string]string{"version": version})).Want(t, 200)
	p := newUser(t, n, home, "Rita Meyer", access.Reviewer)
	claimUnread := func() string {
		at := "/console/cases/" + home.Key(t, access.Operator).UnreadCase(t)
		p.post(t, at+"/claim", nil).want(t, 303)
		return at
	}
	has := func(page string, texts ...string) {
		t.Helper()
		for _, text := range texts {
			if !strings.Contains(page, text) {
				t.Errorf("the page lacks %q: %s", text, page)
			}
		}
	}
	typed := func(name, birth string) url.Values {
		return url.Values{"name": {name}, "birth_date": {birth}, "document_number": {"L898902C3"}, "note": {"half a thought"}}
	}
	approval := url.Values{"outcome": {"confirmed"}}

	at := claimUnread()
	has(p.get(t, "/console/queue").want(t, 200).page, "Not screened")
	has(p.get(t, at).want(t, 200).page, "Not screened.", "<details open>")
	has(p.post(t, at+"/decide", approval).want(t, 409).page, "The customer was not screened")
	has(p.post(t, at+"/identity", typed("Anna <b>Eriksson", "12/08/1974")).want(t, 400).page, `value="Anna &lt;b&gt;Eriksson"`, "date of birth must be",
		"half a thought</textarea>")
	has(p.submit(t, p.get(t, at).form(t, "/identity").with("name", "Anna <b>Eriksson", "birth_date", "12.08.1974", "document_number", "L898902C3",
		"note", "half a thought")).want(t, 200).page, "half a thought</textarea>")
	page := p.get(t, at).want(t, 200).page
	has(page, "<bdi>Anna &lt;b&gt;Eriksson</bdi>, born 12 Aug 1974", "typed by <bdi>Rita Meyer</bdi>")
	if strings.Contains(page, "Not screened.") {
		t.Errorf("the case is still marked as not screened: %s", page)
	}
	p.post(t, at+"/decide", approval).want(t, 303)

	at = claimUnread()
	p.post(t, at+"/identity", typed("Emeka Zoltowska", "1974")).want(t, 303)
	carl := newUser(t, n, home, "Carl Compliance", access.Compliance)
	carl.post(t, at+"/claim", nil).want(t, 303)
	has(carl.get(t, at).want(t, 200).page, "w-1", "typed by <bdi>Rita Meyer</bdi>", at+"/hits", "half a thought</blockquote>")
}

// The browser sends the decision's note along with the identity, so that it is still there afterwards.
func TestIdentityKeepsTheNote(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	n := startBrowserNode(t)
	home := n.TestTenant(t, "specimens")
	at, p := "/console/cases/"+newCase(t, home), newUser(t, n, home, "Rita Meyer", access.Reviewer)
	p.post(t, at+"/claim", nil).want(t, 303)
	b := openTab(t, n, p)
	b.goTo(at)
	b.waitFor(`document.readyState === "complete" && document.getElementById("note")`)
	evaluate[bool](b, `(document.getElementById("note").value = "half a thought", document.getElementById("birth").value = "26.05.1993",
		document.querySelector(".identity button").click(), true)`)
	b.waitFor(`document.body?.textContent.includes("born 26 May 1993") && document.getElementById("note")?.value === "half a thought"`)
}

// uncertainCase returns the path of a case whose document has only uncertain values.
func uncertainCase(t *testing.T, branch *appliancetest.Client) string {
	form := appliancetest.VerificationFormOf(t, "K-1", appliancetest.Outcome(t, "document.unknown_layout"), appliancetest.Outcome(t, "approved"))
	return "/console/cases/" + branch.Decided(t, branch.Do(t, "POST", "/v1/verifications?wait=30s", form)).Text(t, "case")
}

func TestUncertainValuesAreOfferedButNotFilledIn(t *testing.T) {
	t.Parallel()
	n := appliancetest.NodeOf(t)
	home := n.TestTenant(t, "specimens")
	at, p := uncertainCase(t, home.Key(t, access.Operator)), newUser(t, n, home, "Rita Meyer", access.Reviewer)
	p.post(t, at+"/claim", nil).want(t, 303)
	page := p.get(t, at).want(t, 200).page
	for text, want := range map[string]int{
		"Uncertain</span>":                4,
		"data-fills=":                     3,
		`name="name" value=""`:            1,
		`name="birth_date" value=""`:      1,
		`name="document_number" value=""`: 1,
	} {
		assert.Equal(t, want, strings.Count(page, text), "how often the page has %s", text)
	}
}

func TestUncertainValuesAreAcceptedByKeyboard(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	n := startBrowserNode(t)
	home := n.TestTenant(t, "specimens")
	at, p := uncertainCase(t, home.Key(t, access.Operator)), newUser(t, n, home, "Rita Meyer", access.Reviewer)
	p.post(t, at+"/claim", nil).want(t, 303)
	b := openTab(t, n, p)
	b.goTo(at)
	b.waitFor(`document.readyState === "complete" && document.querySelector("[data-fills]")`)
	evaluate[bool](b, `(document.querySelector("[data-fills]").focus(), true)`)
	b.press("\r", "\t", "\r", "\t", "\r")
	b.waitFor(`[...document.querySelectorAll("[data-fills]")].every((e) => document.getElementById(e.dataset.fills).value === e.value)`)
	b.audit("uncertain values", displays()...)
	b.screenshot("uncertain values")
	b.click(".identity button")
	b.waitFor(`document.body?.textContent.includes("typed by Rita Meyer")`)
}
