package console_test

import (
	"net/url"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"gatehouse/appliance/appliancetest"
	"gatehouse/appliance/base/access"
	"gatehouse/store/testtier"
)

// The head of operations reads the overview, narrows it to a branch, enters the tariff and reads the cost.
func TestOverviewAndCost(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	n := startBrowserNode(t)
	home := n.TestTenant(t, "specimens")
	const branch = "Harbour <b>"
	client := home.Key(t, access.Operator)
	home.Admin.Do(t, "PUT", "/v1/clients/"+client.ID+"/branch", appliancetest.JSON(map[string]string{"branch": branch})).Want(t, 200)
	newCase(t, home)
	p := newUser(t, n, home, "Olga Meyer", access.TenantAdmin)
	b := openTab(t, n, p)
	b.goTo("/console")
	b.waitFor(`location.pathname === "/console/overview" && document.querySelector(".figure-table a")`)
	got := evaluate[string](b, `document.querySelector(".range ~ .stats .stat-value").textContent + " in " +
		document.querySelector(".figure-table a").textContent`)
	if got != "1 in "+branch {
		t.Errorf("verifications: %s", got)
	}
	b.screenshot("overview")
	b.click(".twin summary")
	b.audit("overview", displays()...)
	b.click(".figure-table a")
	b.waitFor(`document.querySelector("[name=branch]")?.value === "` + branch + `"`)
	evaluate[string](b, `document.querySelector("[name=zone]").value = "Asia/Kathmandu"`)
	b.click("#range button")
	b.waitFor(`document.querySelector(".meta")?.textContent.includes("Asia/Kathmandu` + branch + `")`)
	p.get(t, evaluate[string](b, `document.getElementById("export").getAttribute("href")`)).want(t, 200).has(t, "+05:45,"+branch)

	b.goTo("/console/reports?view=cost")
	b.click("#tariff")
	b.waitFor(`document.getElementById("prices")`)
	for field, text := range map[string]string{"currency": "chf", "compute_hour": "0,40", "storage_gb_month": "0.05", "storage_months": "60",
		"review_hour": "45", "price_per_check": "1,25"} {
		b.do(sendKeys("#"+field, text))
	}
	b.screenshot("tariff")
	b.audit("tariff", displays()[0], displays()[3])
	b.click("#prices button")
	b.waitFor(`document.getElementById("status")?.textContent === "The tariff was saved." && document.querySelector(".method")`)
	text := b.text()
	assert.Contains(t, text, "1.25 CHF", "the cost report")
	assert.Contains(t, text, "Shares of the cost", "the cost report")
	b.screenshot("cost")
	b.audit("cost", displays()[0], displays()[3])
	b.goTo("/console/reports?view=fraud")
	b.screenshot("fraud")
	b.audit("fraud", displays()[0], displays()[3])
}

func TestReportRangesAndMistakes(t *testing.T) {
	t.Parallel()
	n := appliancetest.NodeOf(t)
	home := n.Tenant(t)
	p := newUser(t, n, home, "Olga Meyer", access.TenantAdmin)
	tokens := regexp.MustCompile(`[\w-]{24,}`) // random, so they can hold any short word
	for _, view := range []string{"", "reasons", "review", "fraud", "availability", "cost"} {
		for _, days := range []string{"1", "365"} {
			page := p.get(t, "/console/reports?view="+view+"&days="+days).want(t, 200).has(t, `aria-current="true"`).page
			if strings.Contains(tokens.ReplaceAllString(page, ""), "NaN") {
				t.Errorf("%s without data:\n%s", view, page)
			}
		}
	}
	p.get(t, "/console/overview").want(t, 200).has(t, "No verifications in this range.").has(t, "There is no tariff yet.")
	p.get(t, "/console/overview?from=2026-03-02&to=2026-03-01").want(t, 400).has(t, `value="2026-03-02" required aria-invalid="true"`)
	p.get(t, "/console/reports?zone=Berlin").want(t, 400).has(t, "Europe/Berlin")
	p.get(t, "/console/reports?view=nothing").want(t, 404)
	branch := newUser(t, n, home, "Bea Meyer", access.Operator)
	page := tokens.ReplaceAllString(branch.get(t, "/console/overview").want(t, 200).has(t, "New verification").page, "")
	assert.NotContains(t, page, "Fraud", "a branch sees suspicions or costs")
	assert.NotContains(t, page, "Cost", "a branch sees suspicions or costs")
	branch.get(t, "/console/reports?view=cost").want(t, 404)

	form := url.Values{"currency": {"EUR"}, "compute_hour": {"0"}, "storage_gb_month": {"0,023"}, "storage_months": {"60"}, "review_hour": {"1,200"}}
	p.post(t, "/console/reports/tariff", form).want(t, 400).has(t, "Review, per hour</a>: 1,200 can be read in two ways").has(t, `value="0,023"`)
	form.Set("review_hour", "1200")
	p.post(t, "/console/reports/tariff", form).want(t, 303)
	newUser(t, n, home, "Ada Meyer", access.Auditor).get(t, "/console/reports/tariff").want(t, 200).has(t, `value="0.023"`).has(t, "readonly")
	newUser(t, n, n.Tenant(t), "Otto Meyer", access.TenantAdmin).get(t, "/console/reports?view=cost").want(t, 200).has(t, "There is no tariff yet.")
}

// An alert from a customer file has the deadline of monitoring. Once that has passed, the overview and the API say so.
func TestOverviewShowsTheBacklog(t *testing.T) {
	t.Parallel()
	const name = "Viktor Drazenovic Kolobanov"
	n := appliancetest.NodeOf(t)
	home := n.Tenant(t)
	configure(t, home, "review: {monitoring_hours: 2}")
	officer := home.Key(t, access.Compliance)
	watch := officer.Do(t, "POST", "/v1/lists", appliancetest.ListForm(t, "watch", "w-1,person,"+name)).Want(t, 201)
	officer.Do(t, "POST", "/v1/lists/watch/activate", appliancetest.JSON(map[string]string{"version": watch.Text(t, "waiting.id")})).Want(t, 200)
	officer.Do(t, "POST", "/v1/screenings/file", appliancetest.CustomersForm(t, "c-1,"+name)).Want(t, 200)
	for _, want := range []bool{false, true} {
		n.Clock.Advance(70 * time.Minute)
		if body := string(officer.Do(t, "GET", "/v1/reports/statistics", nil).Want(t, 200).Body); strings.Contains(body, `"deadline_rate":0`) != want {
			t.Errorf("a missed deadline is expected: %v, in %s", want, body)
		}
	}
	const one, inMenu = `</a></dt><dd class="stat-value"><bdi>1</bdi>`, `Work</span><span class="count">1<`
	p := newUser(t, n, home, "Clara Meyer", access.Compliance)
	p.get(t, "/console/overview").want(t, 200).has(t, `/console/queue">Open cases`+one, `?view=overdue">Overdue cases`+one,
		`?order=oldest">Oldest open case`, `Deadlines met</dt><dd class="stat-value"><bdi>0%`, inMenu)
	for role, hidden := range map[access.Role]string{access.Reviewer: inMenu, access.TenantAdmin: "/console/queue", access.Operator: "Open cases"} {
		if strings.Contains(newUser(t, n, home, "Olga Meyer", role).get(t, "/console/overview").want(t, 200).page, hidden) {
			t.Errorf("the role %s sees %s", role, hidden)
		}
	}
}
