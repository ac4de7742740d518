package console_test

import (
	"net/url"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"gatehouse/appliance"
	staffing "gatehouse/appliance/account/staff"
	"gatehouse/appliance/appliancetest"
	"gatehouse/appliance/web/console"
)

const demoMark = `id="demo"`

func TestDemo(t *testing.T) {
	t.Parallel()
	n := appliancetest.Start(t, appliancetest.Config(func(c *appliance.Config) { c.Demo = true }))
	link := strings.TrimPrefix(n.DemoLink(), "https://"+n.Address())
	p := newVisitor(t, n)
	secret := formValue(t, p.get(t, link).want(t, 200).page, staffing.DemoPath, "secret")
	for _, path := range []string{"/console/sign-in", staffing.DemoPath, "/console/nothing"} {
		page := p.get(t, path).page
		assert.NotContains(t, page, secret, "%s gives the secret away, or is not marked", path)
		assert.Contains(t, page, demoMark, "%s gives the secret away, or is not marked", path)
	}
	p.post(t, staffing.DemoPath, nil).want(t, 404)
	p.post(t, staffing.DemoPath, url.Values{"secret": {secret + "x"}}).want(t, 404)
	for _, site := range []string{"cross-site", "same-site"} {
		p.post(t, staffing.DemoPath, url.Values{"secret": {secret}}, "Sec-Fetch-Site: "+site).want(t, 403)
	}
	if len(p.cookie) > 0 {
		t.Fatalf("signed in without the form: %v", p.cookie)
	}

	p.post(t, staffing.DemoPath, url.Values{"secret": {secret}}).want(t, 303)
	n.Clock.Advance(staffing.StepUpTTL + time.Minute)
	for _, r := range console.Routes() {
		if r.Method != "GET" || isPublic(r) || strings.Contains(r.Path, "{") {
			continue
		}
		// A page may need a query or a state that this node lacks, but never another role or a confirmation.
		a := p.get(t, r.Path)
		assert.NotEqual(t, 401, a.code, "%s: code: %s", r.Operation, a.page)
		assert.NotEqual(t, 403, a.code, "%s: code: %s", r.Operation, a.page)
		assert.Less(t, a.code, 500, "%s: code: %s", r.Operation, a.page)
		assert.NotContains(t, a.header.Get("Location"), "sign-in", r.Operation)
		if strings.HasPrefix(a.header.Get("Content-Type"), "text/html") {
			assert.Contains(t, a.page, demoMark, r.Operation)
		}
	}
	if page := p.post(t, "/console/staff", url.Values{"name": {"Ben"}, "role": {"reviewer"}}).want(t, 200).page; !strings.Contains(page, staffing.LinkPath) {
		t.Errorf("an action that needs a confirmation:\n%s", page)
	}

	if page := p.get(t, "/console/staff").want(t, 200).page; strings.Count(page, ">active</span>") != 2 {
		t.Errorf("the two accounts of the demo are not active:\n%s", page)
	}

	back := p.post(t, "/console/sign-out", nil).want(t, 303).header.Get("Location")
	p.get(t, "/console/queue").want(t, 303)
	p.post(t, staffing.DemoPath, url.Values{"secret": {formValue(t, p.get(t, back).want(t, 200).page, staffing.DemoPath, "secret")}}).want(t, 303)
	p.get(t, "/console/queue").want(t, 200)
}

func TestOrdinaryNodeIsNoDemo(t *testing.T) {
	t.Parallel()
	p := newVisitor(t, appliancetest.NodeOf(t))
	p.post(t, staffing.DemoPath, url.Values{"secret": {""}}).want(t, 404)
	if page := p.get(t, staffing.DemoPath).want(t, 404).page; strings.Contains(page, demoMark) {
		t.Errorf("marked as a demo:\n%s", page)
	}
}
