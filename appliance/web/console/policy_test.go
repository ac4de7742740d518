package console_test

import (
	"net/url"
	"regexp"
	"strings"
	"testing"

	"github.com/chromedp/cdproto/emulation"
	"github.com/stretchr/testify/assert"

	"gatehouse/appliance/appliancetest"
	"gatehouse/appliance/base/access"
	"gatehouse/store/testtier"
)

// checkPolicies checks that an administrator previews and changes policies, in a tenant where that takes one person.
func checkPolicies(t *testing.T, p *person) {
	for _, c := range []struct{ path, text, wrong, says, shows string }{
		{"/console/rules", "format: 1\nname: bank\nversion: 1\nextends: default\n", "extends: nothing", "a set can only extend default", "bank"},
		{"/console/settings", "format: 1\nthresholds: {match_fmr: 0.001}\n", "colour: 3", "unknown member", " (default)</bdi>"},
	} {
		previewed, beside := "", ""
		send := func(path, text string, code int) *response {
			t.Helper()
			seen := formValue(t, p.get(t, c.path).want(t, 200).page, c.path+"/trial", "revision")
			return p.post(t, c.path+path, url.Values{"document": {text}, "revision": {seen}, "previewed": {previewed}, "beside": {beside}}).want(t, code)
		}
		a := send("/trial", strings.Replace(c.text, "format: 1", "format: 1\n"+c.wrong, 1), 422)
		assert.Contains(t, a.page, c.says, "%s does not say what is wrong", c.path)
		assert.Contains(t, a.page, `href="#line-2"`, "%s does not say what is wrong", c.path)
		assert.Contains(t, a.page, `id="line-2"`, "%s does not say what is wrong", c.path)
		assert.Contains(t, a.page, c.wrong, "%s does not say what is wrong", c.path)
		send("", c.text, 400) // without a preview
		a = send("/trial", c.text, 200)
		assert.Contains(t, a.page, "would have been decided differently", "%s does not say what would change", c.path)
		assert.Contains(t, a.page, ">Publish version 1<", "%s does not say what would change", c.path)
		assert.Contains(t, a.page, c.shows, "%s does not say what would change", c.path)
		previewed, beside = formValue(t, a.page, c.path+"/trial", "previewed"), formValue(t, a.page, c.path+"/trial", "beside")
		page := send("", c.text+"# edited\n", 400).page
		assert.Contains(t, page, "changed since its preview", "%s does not return the edited draft", c.path)
		assert.Contains(t, page, "# edited", "%s does not return the edited draft", c.path)
		send("", strings.ReplaceAll(c.text, "\n", "\r\n"), 303)
		send("/undo", "", 303)
	}
	first, second := p.previewSettings(t, "format: 1\nminimum_age: 21\n"), p.previewSettings(t, "format: 1\n")
	p.follow(t, "/console/settings", first).has(t, "Published.")
	p.post(t, "/console/settings", second).want(t, 409).hasText(t, "The preview is out of date") // somebody was faster
	for _, path := range []string{"/console/rules", "/console/settings"} {
		seen := formValue(t, p.get(t, path).page, path+"/trial", "revision")
		p.post(t, path+"/undo", url.Values{"revision": {seen}}).want(t, map[string]int{"/console/rules": 404, "/console/settings": 303}[path])
	}
}

// previewSettings previews settings, and returns the form that publishes them.
func (p *person) previewSettings(t *testing.T, text string) url.Values {
	t.Helper()
	const trial = "/console/settings/trial"
	page := p.post(t, trial, url.Values{"document": {text}, "revision": {"0"}}).want(t, 200).page
	form := url.Values{"document": {text}}
	for _, name := range []string{"revision", "previewed", "beside"} {
		form.Set(name, formValue(t, page, trial, name))
	}
	return form
}

// checkPolicyApproval checks that a change of a live tenant's settings takes two people, and so does its undo.
func checkPolicyApproval(t *testing.T, p, second *person) {
	const settings, approval = "/console/settings", "/console/settings/approval"
	approve := func() {
		t.Helper()
		change := url.Values{"change": {formValue(t, second.get(t, settings).page, approval, "change")}, "approve": {"yes"}}
		p.post(t, approval, change).want(t, 409)
		second.post(t, approval, change).want(t, 303)
		p.follow(t, approval, change).hasText(t, "no longer awaits approval")
	}

	p.follow(t, settings, p.previewSettings(t, "format: 1\nminimum_age: 21\n")).has(t, "Proposed.")
	approve()
	seen := formValue(t, p.get(t, settings).page, settings+"/trial", "revision")
	p.follow(t, settings+"/undo", url.Values{"revision": {seen}}).has(t, "Proposed.")
	approve()
}

// fillSetting replaces the value of a text input, as typing does.
func (b *tab) fillSetting(name, text string) {
	b.t.Helper()
	evaluate[*string](b, `void (document.querySelector('[name="`+name+`"]').value = "")`)
	b.do(sendKeys(`[name="`+name+`"]`, text))
}

// submitAndWait clicks a button that loads a page, and waits until a script is true in that page.
func (b *tab) submitAndWait(button, script string) {
	b.t.Helper()
	evaluate[bool](b, `document.body.classList.toggle("sent", true)`)
	b.click(button)
	b.waitFor(`!document.body.classList.contains("sent") && (` + script + `)`)
}

// Two administrators change settings at the same time, and approve each other's changes.
func TestSettingsForm(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	n := startBrowserNode(t)
	home := n.Tenant(t)
	verifyEvidence(t, home, "K-1")
	ben, anna := newUser(t, n, home, "Ben Meyer", access.Compliance), newUser(t, n, home, "Anna Meyer", access.TenantAdmin)
	const byAPI = `# agreed in March
format: 1
thresholds: {search_fpir: 0.00123456789012345}
documents: [{type: visa}, {type: passport, issuers: [DEU]}, {type: passport, issuers: [UTO, AUT]}]
review: {reasons: {match: {priority: 0}, match.doubtful: {priority: 2, second_person: true}}}
screening: {required: [un, eu], unavailable_after_days: 0}
webhooks: []
branding: {texts: {de: {document.expired: "Bitte \"gültig\" & neu"}}}
`
	stored := func() string { return home.Admin.Do(t, "GET", "/v1/settings", nil).Want(t, 200).Text(t, "document") }
	publish := func(text string) {
		home.Approve(t, home.Admin.Do(t, "POST", "/v1/settings", appliancetest.JSON(map[string]string{"document": text})))
	}
	publish(byAPI)
	auditor := newUser(t, n, home, "Aud Meyer", access.Auditor)
	n.Clock.Stop(t) // the sign-ins must stay recent, however slow the browser is
	b := openTab(t, n, anna)
	b.goTo("/console/settings")
	b.submitAndWait("#preview", `document.querySelector("#tried")?.innerText.includes("No changes.") && !document.querySelector("#publish")`)

	b.fillSetting("thresholds.match_fmr.0.0", "7")
	b.fillSetting("minimum_age.0.0", "21")
	b.submitAndWait("#preview", `document.getElementById("thresholds.match_fmr.hint").innerText.includes("Face match must be")`)
	b.screenshot("settings error")
	b.fillSetting("thresholds.match_fmr.0.0", "0.01")
	b.submitAndWait("#preview", `document.querySelector("#tried")?.innerText.includes("18 years (default)")`)
	b.screenshot("settings preview")
	b.audit("settings preview", displays()...)

	// What was not previewed is not published: neither an edited draft, nor one that another version has overtaken.
	b.fillSetting("minimum_age.0.0", "25")
	b.waitFor(`document.querySelector("#publish").disabled && !document.querySelector("#stale").hidden`)
	evaluate[bool](b, `document.querySelector("#publish").disabled = false`)
	b.submitAndWait("#publish", `document.querySelector("#trouble")?.innerText.includes("changed since its preview")`)
	b.submitAndWait("#preview", `document.querySelector("#publish")`)
	publish(byAPI + "statistics: {keep_days: 400}\n")
	b.submitAndWait("#publish", `document.querySelector("#trouble")?.innerText.includes("has changed since you opened it")`)
	b.submitAndWait("#preview", `document.querySelectorAll("#tried .changes > div").length === 2`)
	b.submitAndWait("#publish", `document.getElementById("status").textContent.startsWith("Proposed.")`)
	approveAll(t, home.Colleague(t))
	b.goTo("/console/settings")
	for _, part := range []string{"# agreed in March", "0.00123456789012345", "[UTO, AUT]", "priority: 0", "[un, eu]", "unavailable_after_days: 0",
		"webhooks: []", "gültig", "keep_days: 400", "minimum_age: 25", "match_fmr: 0.0001"} {
		if text := stored(); !strings.Contains(text, part) {
			t.Errorf("%s is missing from\n%s", part, text)
		}
	}

	// Rows are added and removed without scripts, too. The change now waits for Ben.
	call(b, emulation.SetScriptExecutionDisabled, emulation.SetScriptExecutionDisabledParams{Value: true})
	b.click(`.fold:has([id="review.reasons"]) > summary`)
	b.click(`[name="review.reasons.0.remove"]`)
	b.click(`[id="review.reasons"] summary`)
	b.fillSetting("review.reasons.2.0", "selfie")
	b.click(`[name="review.reasons.2.2"][value=on]`)
	b.submitAndWait("#preview", `document.querySelector("#publish")?.innerText.includes("for approval")`)
	b.submitAndWait("#publish", `document.getElementById("status").textContent.startsWith("Proposed.")`)
	home.Admin.Do(t, "PUT", "/v1/retention", appliancetest.JSON(`{"pictures":24,"templates":24,"results":60}`)).Want(t, 200)
	if page := anna.get(t, "/console/approvals").want(t, 200).has(t, "Your request").page; strings.Contains(page, `name="approve" value="yes"`) {
		t.Errorf("Anna is offered to approve her own request:\n%s", page)
	}
	auditor.get(t, "/console/approvals").want(t, 200).has(t, "Your roles cannot approve it.")
	if page := auditor.get(t, "/console/approvals").want(t, 200).has(t, "Settings: version 4").page; strings.Contains(page, "settings/approval") {
		t.Errorf("an auditor is offered to decide:\n%s", page)
	}
	newUser(t, n, n.Tenant(t), "stranger", access.Compliance).get(t, "/console/approvals").want(t, 200).has(t, "No pending approvals.")
	b = openTab(t, n, ben)
	b.goTo("/console/approvals")
	// The retention periods do not count, because their proposer has just invited Ben, when nobody could approve that.
	b.waitFor(`document.querySelector("#tab-Approvals .badge").textContent.startsWith("1") && document.body.innerText.includes("selfie, Second review on")`)
	b.screenshot("approvals")
	b.audit("approvals", displays()...)
	b.submitAndWait(`[action="/console/settings/approval"] .primary`, `document.querySelectorAll(".approvals > li").length === 1`)
	b.submitAndWait(`[action="/console/retention/withdraw"] button`, `document.getElementById("question")`)
	b.submitAndWait("#question .danger", `document.body.innerText.includes("No pending approvals.")`)
	text := stored()
	assert.Contains(t, text, "selfie:", "after the approval")
	assert.NotContains(t, text, "priority: 0", "after the approval")

	// An error in the rules leads to its line.
	b.goTo("/console/rules")
	b.submitAndWait("#preview", `document.querySelector("#tried")?.innerText.includes("No changes.")`)
	evaluate[string](b, `((e) => e.value = e.value.replace('failed("subject.reference")', "agee < 18"))(document.querySelector("#document"))`)
	b.submitAndWait("#preview", `document.querySelector("#trouble")?.innerText.includes('did you mean "age"?')`)
	b.click("[data-line]")
	b.waitFor(`((e) => e.value.slice(e.selectionStart, e.selectionEnd).trim() === "when: agee < 18")(document.activeElement)`)
	b.screenshot("rules error")
	b.audit("rules error", displays()[:2]...)
}

func TestSettingsFoldAllButTheFirstChoices(t *testing.T) {
	t.Parallel()
	n := appliancetest.NodeOf(t)
	p := newUser(t, n, n.Home, "Anna", access.TenantAdmin)
	unfolded := func(a *response) string {
		return strings.Join(regexp.MustCompile(`(?s)id="section-\d+" open>.*?</fieldset></details>`).FindAllString(a.page, -1), "")
	}
	assert.Equal(t, 7, strings.Count(unfolded(p.get(t, "/console/settings")), `<div class="setting `), "settings in view")
	for days, code := range map[string]int{"many": 422, "400": 200} {
		form := url.Values{"revision": {"0"}, "base": {"0"}, "statistics.keep_days": {"1"}, "statistics.keep_days.0.0": {days}}
		assert.Contains(t, unfolded(p.post(t, "/console/settings/trial", form).want(t, code)), "Keep statistics", "in view after typing %s", days)
	}
}
