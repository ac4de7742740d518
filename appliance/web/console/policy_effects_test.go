package console_test

import (
	"net/url"
	"strings"
	"testing"

	"gatehouse/appliance/appliancetest"
	"gatehouse/appliance/base/access"
)

// The pages say what a change of the settings does to webhooks, and what became of each proposal.
func TestSettingsEffects(t *testing.T) {
	t.Parallel()
	const hooks, settings = integrations + "/webhooks", "/console/settings"
	n := appliancetest.Start(t, allowLoopback())
	n.Clock.Stop(t) // the sign-in must stay recent
	p := newUser(t, n, n.Home, "Anna Meyer", access.TenantAdmin)
	address, _ := loopbackService(t)
	submit := func(text string) *appliancetest.Response {
		return n.Home.Admin.Do(t, "POST", "/v1/settings", appliancetest.JSON(object{"document": text})).Refused(t, "awaits-approval")
	}
	switches := func(a *response, path, to string) {
		t.Helper()
		if got := find(t, a.page, `(?s)Webhook `+address+path+`</bdi>.*?switched (on|off)`); got != to {
			t.Errorf("%s is switched %s, want %s", path, got, to)
		}
	}
	add := func(pairs ...string) *response { return p.post(t, hooks, confirmedForm(pairs...)) }
	addApproved := func(pairs ...string) {
		add(pairs...).want(t, 202).hasText(t, "Save the signing secret now", "whsec_")
		approveAll(t, n.Home.Colleague(t))
	}
	pageOf := func(path string) string { return find(t, p.get(t, hooks).page, `href="([^"]+)"><bdi>`+address+path) }

	addApproved("url", address+"/own")
	p.get(t, pageOf("/own")).want(t, 200).hasText(t, "nothing is sent to this address")
	add("url", address+"/own").want(t, 409).hasText(t, "already exists", `name="duplicate"`)
	addApproved("url", address+"/own", "duplicate", "yes")
	fixed := "format: 1\nwebhooks: [{url: '" + address + "/fixed'}]\n"
	preview := p.post(t, settings+"/trial", url.Values{"document": {fixed}, "revision": {"0"}}).want(t, 200)
	switches(preview, "/own", "off")
	switches(preview, "/fixed", "on")
	n.Home.Approve(t, submit(fixed))

	p.get(t, hooks).hasText(t, "The settings control the list")
	at := pageOf("/fixed")
	if strings.Contains(p.get(t, at).hasText(t, "adds it again").page, "nothing is sent") {
		t.Error("the form promises what the settings will undo")
	}
	p.post(t, at+"/delete", confirmedForm()).want(t, 202)
	approveAll(t, n.Home.Colleague(t))
	addApproved("url", address+"/later")
	p.get(t, pageOf("/later")).want(t, 200).hasText(t, "The settings control the list")
	submit(fixed + "minimum_age: 21\n")
	for _, path := range []string{hooks, "/console/approvals"} {
		switches(p.get(t, path), "/fixed", "on")
		switches(p.get(t, path), "/later", "off")
	}

	answerForm := func(approve string) url.Values {
		return url.Values{"change": {formValue(t, p.get(t, settings).page, settings+"/approval", "change")}, "approve": {approve}}
	}
	late := answerForm("yes")
	submit(fixed + "minimum_age: 22\n")
	to := p.post(t, settings+"/approval", late).want(t, 303).header.Get("Location")
	p.get(t, to).want(t, 200).hasText(t, "<h1>Approvals", "Version 2 of the settings was replaced by version 3")
	p.post(t, settings+"/approval", answerForm("no")).want(t, 303)
	submit(fixed + "minimum_age: 23\n")
	page := p.get(t, settings).page
	for version, want := range map[string]string{"1": "Active", "2": "Replaced by version 3", "3": "Rejected", "4": "Pending"} {
		if got := find(t, page, `>Version `+version+`</a>.*?class="badge[^>]*>([^<]+)<`); got != want {
			t.Errorf("version %s is %q, want %q", version, got, want)
		}
	}

	p.post(t, settings+"/trial", url.Values{
		"revision":                 {"0"},
		"minimum_age":              {"1"},
		"minimum_age.0.0":          {"many"},
		"documents":                {"0"},
		"thresholds.match_fmr":     {"1"},
		"thresholds.match_fmr.0.0": {"7"},
	}).want(t, 422).
		hasText(t, "has 3 errors", "Accepted documents:</a>", `"many" is not a whole number<`, "Face match must be")
}

// A tenant's own reason has one label on all pages: its rule's text, or else its code.
func TestOwnReasonLabel(t *testing.T) {
	t.Parallel()
	n := appliancetest.NodeOf(t)
	home := n.TestTenant(t, "specimens")
	p := newUser(t, n, home, "Anna Meyer", access.Compliance)
	const set = "format: 1\nname: bank\nversion: 1\nextends: default\n"
	activate := func(text string) {
		home.Admin.Do(t, "POST", "/v1/rules", appliancetest.JSON(object{"document": text})).Want(t, 200)
	}
	shows := func(label string) {
		t.Helper()
		for _, path := range []string{"/console/overview", "/console/reports?view=reasons", "/console/queue"} {
			p.get(t, path).want(t, 200).hasText(t, label)
		}
	}
	activate(set + "rules: [{id: x, when: 'age > 0', outcome: review, reason: bank.too_narrow, text: a narrow margin}]\n")
	newCase(t, home)
	shows("a narrow margin")
	activate(set)
	shows("a narrow margin") // its cases outlive the rule
}
