package console_test

import (
	"html"
	"net/url"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"gatehouse/appliance/appliancetest"
	"gatehouse/appliance/base/access"
	"gatehouse/store/id"
	"gatehouse/store/testtier"
	"gatehouse/store/testwait"
)

// Reviewers find their cases in the queue, hand one over with a note, and cannot use the blocklist.
func TestQueueAndAssignment(t *testing.T) {
	t.Parallel()
	n := appliancetest.NodeOf(t)
	home := n.TestTenant(t, "specimens")
	first, second := newCase(t, home), newCase(t, home)
	anna, ben := newUser(t, n, home, "Anna", access.Reviewer), newUser(t, n, home, "Ben <b>", access.Reviewer)
	newUser(t, n, home, "Auditor", access.Auditor)
	listed := func(p *person, query string, want ...string) string {
		t.Helper()
		page := p.get(t, "/console/queue?"+query).want(t, 200).page
		var got []string
		for _, m := range regexp.MustCompile(`href="/console/cases/(cas_\w+)" data-row`).FindAllStringSubmatch(page, -1) {
			got = append(got, m[1])
		}
		assert.Equal(t, want, got, "%s lists %v, want %v", query, got, want)
		return page
	}
	page := listed(anna, "", first, second)
	assert.NotContains(t, page, "Name not read", "the queue")
	assert.Contains(t, page, `Unassigned <span class="badge ">2<`, "the queue")
	shown := 0
	for _, l := range home.Leaves(t) {
		if l.Action == "access.names" {
			shown++
		}
	}
	if shown != 1 {
		t.Errorf("one view of the queue left %d events", shown)
	}

	at := "/console/cases/" + first
	anna.post(t, at+"/claim", nil).want(t, 303)
	page = anna.get(t, at).want(t, 200).page
	assert.NotContains(t, page, "Auditor", "the case offers too much")
	assert.NotContains(t, page, `name="blocklist"`, "the case offers too much")
	to := find(t, page, `value="(usr_\w+)">Ben &lt;b&gt;`)
	anna.post(t, at+"/notes", url.Values{"note": {" "}}).want(t, 400)
	if a := anna.post(t, at+"/assign", url.Values{"assignee": {"usr_gone"}, "note": {"kept"}}).want(t, 400); !strings.Contains(a.page, "kept</textarea>") {
		t.Errorf("the note is lost: %s", a.page)
	}
	handover := url.Values{"assignee": {to}, "note": {"you know <i>her</i>"}, "key": {"once"}}
	anna.post(t, at+"/assign", handover).want(t, 303)
	anna.post(t, at+"/assign", handover).want(t, 303)
	listed(ben, "view=mine", first)
	listed(anna, "view=mine")
	listed(anna, "view=unassigned", second)
	listed(anna, "assignee="+to, first)
	listed(anna, "priority=1")
	listed(anna, "reason=Possible+duplicate")
	listed(anna, "order=oldest&from=5000", first, second)
	anna.get(t, "/console/queue?priority=high").want(t, 400)
	anna.get(t, "/console/queue?desk=compliance").want(t, 403)
	if next := anna.post(t, "/console/cases/next", nil).want(t, 303).header.Get("Location"); !strings.HasSuffix(next, second) {
		t.Errorf("Anna gets %s, which is Ben's", next)
	}
	if page := ben.get(t, at).want(t, 200).page; strings.Count(page, "you know &lt;i&gt;her") != 1 {
		t.Errorf("the note is not there once: %s", page)
	}
	officer := home.Key(t, access.Compliance)
	a := officer.Do(t, "GET", "/v1/cases/"+first, nil, "Purpose: review").Want(t, 200)
	assert.Equal(t, to, a.Text(t, "assigned_to"), "the API: assigned_to")
	assert.Contains(t, string(a.Body), `"steps":[]`, "the API")
	assert.Contains(t, string(a.Body), "you know", "the API")

	ben.post(t, at+"/claim", nil).want(t, 303)
	ben.post(t, at+"/decide", url.Values{"outcome": {"again"}, "again.selfie": {"liveness.doubtful"}}).want(t, 303)
	anna.post(t, "/console/cases/"+second+"/decide", url.Values{"outcome": {"not_live"}, "blocklist": {"on"}}).want(t, 403)
	listed(anna, "", second)
	if page := ben.post(t, at+"/claim", nil).want(t, 409).page; !strings.Contains(page, "<strong>The case is waiting for new pictures") {
		t.Errorf("the refusal does not name the state: %s", page)
	}
	if a := officer.Do(t, "GET", "/v1/blocklist", nil).Want(t, 200); strings.Contains(string(a.Body), "blk_") {
		t.Errorf("a reviewer has blocked a face: %s", a.Body)
	}
}

// Reviewers search and filter the queue, and find a case again after its decision. A refresh is audited only for new names.
func TestQueueSearchAndDecided(t *testing.T) {
	t.Parallel()
	n := appliancetest.NodeOf(t)
	home := n.TestTenant(t, "specimens")
	first := newCase(t, home)
	anna := newUser(t, n, home, "Anna", access.Reviewer)
	rows := regexp.MustCompile(`href="/console/cases/(cas_\w+)" data-row`)
	want := func(a *response, cases ...string) string {
		t.Helper()
		var got []string
		for _, m := range rows.FindAllStringSubmatch(a.want(t, 200).page, -1) {
			got = append(got, m[1])
		}
		assert.Equal(t, cases, got, "result")
		return a.page
	}
	audited := func(events int) {
		t.Helper()
		if got := appliancetest.Counts(home.Leaves(t))["access.names"]; got != events {
			t.Errorf("%d events, want %d", got, events)
		}
	}
	const refresh = "Gatehouse-Refresh: 1"
	want(anna.get(t, "/console/queue", refresh), first)
	want(anna.get(t, "/console/queue", refresh), first)
	audited(1)
	want(anna.get(t, "/console/queue"), first)
	audited(2)
	sender := home.Key(t, access.Operator)
	home.Admin.Do(t, "PUT", "/v1/clients/"+sender.ID+"/branch", appliancetest.JSON(`{"branch":"Old Town"}`)).Want(t, 200)
	second := newCase(t, home)
	want(anna.get(t, "/console/queue", refresh), first, second)
	audited(3)

	name := find(t, want(anna.get(t, "/console/queue?branch=Old+Town"), second), `data-row><bdi>([^<]+)`)
	want(anna.get(t, "/console/queue?branch=(none)"), first)
	to := anna.post(t, "/console/queue", url.Values{"text": {" "}, "priority": {"2"}}).want(t, 303).header.Get("Location")
	if to != "/console/queue?priority=2" {
		t.Errorf("the filters lead to %s", to)
	}
	testwait.For(t, "the search index is built", func() bool {
		return !strings.Contains(anna.post(t, "/console/queue", url.Values{"text": {name}}).page, "still being built")
	})
	page := want(anna.post(t, "/console/queue", url.Values{"text": {strings.ToLower(html.UnescapeString(name))}, "branch": {"Old Town"}}), second)
	want(anna.post(t, "/console/queue", url.Values{"text": {find(t, page, `class="sub"><bdi>([^<]+)</bdi> · `)}}), second)
	if page := want(anna.post(t, "/console/queue", url.Values{"text": {"<nobody>"}})); !strings.Contains(page, `value="&lt;nobody&gt;"`) {
		t.Errorf("the search text is lost: %s", page)
	}
	anna.post(t, "/console/queue", url.Values{"text": {strings.Repeat("a", 300)}}).want(t, 400)

	want(anna.get(t, "/console/queue?view=decided"))
	for _, of := range []string{second, first} {
		anna.post(t, "/console/cases/"+of+"/claim", nil).want(t, 303)
		anna.post(t, "/console/cases/"+of+"/decide", url.Values{"outcome": {"not_live"}}).want(t, 303)
	}
	want(anna.get(t, "/console/queue"))
	want(anna.get(t, "/console/queue?view=decided"), first, second)
	want(newUser(t, n, n.Tenant(t), "Stranger", access.Reviewer).get(t, "/console/queue?view=decided"))
}

// The search of the decided cases works in a browser, and keeps its text out of the address.
func TestDecidedCasesInBrowser(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	n := startBrowserNode(t)
	home := n.TestTenant(t, "specimens")
	first, second := newCase(t, home), newCase(t, home)
	anna := newUser(t, n, home, "Anna", access.Reviewer)
	for _, of := range []string{first, second} {
		anna.post(t, "/console/cases/"+of+"/claim", nil).want(t, 303)
		anna.post(t, "/console/cases/"+of+"/decide", url.Values{"outcome": {"not_live"}}).want(t, 303)
	}
	testwait.For(t, "the search index is built", func() bool {
		return !strings.Contains(anna.post(t, "/console/queue", url.Values{"text": {"anna"}}).page, "still being built")
	})
	b := openTab(t, n, anna)
	b.goTo("/console/queue?view=decided")
	b.screenshot("queue-decided")
	b.audit("queue-decided", displays()[0], displays()[3])
	evaluate[bool](b, `(document.getElementById("queue-search").value = "`+first[len(first)-8:]+`", document.getElementById("apply").click(), true)`)
	b.waitFor(`document.querySelectorAll("[data-row]").length == 1 && !location.search`)
}

// Compliance rejects a case and blocks its face in one step. The decided case shows its outcome, and its evidence for a purpose.
func TestRejectAndBlock(t *testing.T) {
	t.Parallel()
	n := appliancetest.NodeOf(t)
	home := n.TestTenant(t, "specimens")
	of := newCase(t, home)
	at, p := "/console/cases/"+of, newUser(t, n, home, "Carla", access.Compliance)
	p.post(t, at+"/blocklist", url.Values{"note": {"too early"}}).want(t, 409)
	p.post(t, at+"/claim", nil).want(t, 303)
	form := url.Values{"outcome": {"several_identities"}, "blocklist": {"on"}, "then": {"stop"}, "key": {"once"}}
	p.post(t, at+"/decide", form).want(t, 303)
	to := p.post(t, at+"/decide", form).want(t, 303).header.Get("Location")
	if page := p.get(t, to).want(t, 200).page; !strings.Contains(page, of[len(of)-8:]+" was rejected, and the face is on the blocklist") {
		t.Errorf("the queue does not say what was done: %s", page)
	}
	if a := home.Key(t, access.Compliance).Do(t, "GET", "/v1/blocklist", nil).Want(t, 200); strings.Count(string(a.Body), id.WithKind(id.Session, of)) != 1 {
		t.Errorf("the blocklist: %s", a.Body)
	}
	page := p.get(t, at).want(t, 200).page
	assert.Contains(t, page, "<h2>Carla rejected: The person has tried", "the decided case")
	assert.NotContains(t, page, "<img", "the decided case")
	p.get(t, find(t, p.get(t, at+"?purpose=review").want(t, 200).page, `src="(/console/sessions/[^"]+)"`), "Sec-Fetch-Dest: image").want(t, 200)
	p.post(t, at+"/blocklist", url.Values{"note": {"a second reason"}}).want(t, 303)
	n.Clock.Advance(12 * totpPeriod)
	p.get(t, at+"?purpose=review").want(t, 403)
}

// An ordinary doubt and a screening alert each fit on one screen with their decision, and everybody can use them.
func TestCaseOnOneScreen(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	n := startBrowserNode(t)
	home := n.TestTenant(t, "specimens")
	officer, p := home.Key(t, access.Compliance), newUser(t, n, home, "Carla Meyer", access.Compliance)
	doubt, alert := newCase(t, home), home.Key(t, access.Operator).UnreadCase(t)
	version := officer.Do(t, "POST", "/v1/lists", appliancetest.ListForm(t, "watch", "w-1,person,Emeka Zoltowska")).Want(t, 201).Text(t, "waiting.id")
	officer.Do(t, "POST", "/v1/lists/watch/activate", appliancetest.JSON(map[string]string{"version": version})).Want(t, 200)
	officer.AwaitRescreening(t, "watch")
	p.post(t, "/console/cases/"+alert+"/claim", nil).want(t, 303)
	p.post(t, "/console/cases/"+alert+"/identity", url.Values{"name": {"Emeka Zoltowska"}, "birth_date": {"1974"},
		"document_number": {"L898902C3"}}).want(t, 303)
	b := openTab(t, n, p)
	for _, c := range []struct{ name, id, evidence string }{{"doubt", doubt, ".question"}, {"alert", alert, ".judge"}} {
		p.post(t, "/console/cases/"+c.id+"/claim", nil).want(t, 303)
		b.goTo("/console/cases/" + c.id)
		b.fitsOnScreen(c.name, c.evidence)
		b.audit(c.name, displays()[0], displays()[3])
	}
	b.goTo("/console/queue")
	b.fitsOnScreen("queue", ".cases")
}

// fitsOnScreen checks that an element and the main button can be seen at 1440 × 900 without scrolling.
func (b *tab) fitsOnScreen(name, selector string) {
	b.t.Helper()
	b.waitFor(`[...document.images].every((i) => i.complete && i.naturalWidth > 0)`)
	b.screenshot(name)
	b.setDisplay(display{width: 1440, height: 900, scale: 1})
	for _, one := range []string{selector, ".primary"} {
		if end := evaluate[float64](b, `document.querySelector("main `+one+`").getBoundingClientRect().bottom + scrollY`); end > 900 {
			b.t.Errorf("%s: %s ends at %.0f px", name, one, end)
		}
	}
}
