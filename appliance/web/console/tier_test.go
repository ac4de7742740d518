package console_test

import (
	"net/url"
	"strings"
	"testing"

	"gatehouse/appliance/appliancetest"
	"gatehouse/appliance/base/access"
)

// An administrator sets up and disables the storage tier without a terminal.
func TestStorageTier(t *testing.T) {
	t.Parallel()
	const at = "/console/backups/tier"
	n, dir := appliancetest.Start(t), t.TempDir()
	p := newUser(t, n, n.Home, "Olga Meyer", access.PlatformAdmin)
	n.Clock.Stop(t) // the sign-in must stay recent
	p.get(t, "/console/backups").want(t, 200).has(t, `href="`+at+`"`)
	p.get(t, at).want(t, 200).has(t, "There is no storage tier")
	refused := p.post(t, at, url.Values{"target": {dir}, "after_days": {"soon"}, "secret_key": {"hush-hush"}}).want(t, 400).has(t, `value="`+dir+`"`)
	if strings.Contains(refused.page, "hush-hush") {
		t.Error("a refused form shows the secret again")
	}
	p.post(t, at, url.Values{"target": {dir}, "after_days": {"30"}}).want(t, 303)
	p.get(t, at).want(t, 200).has(t, "no backup is enabled")
	if page := newUser(t, n, n.Tenant(t), "Max", access.Monitor).get(t, at).want(t, 200).has(t, "A storage tier is enabled").page; strings.Contains(page, dir) {
		t.Error("another tenant sees the destination")
	}
	p.send(t, "POST", at+"/disable", nil).want(t, 200).has(t, "Stop using this destination?")
	p.post(t, at+"/disable", url.Values{"confirm": {"yes"}}).want(t, 303)
	p.get(t, at).want(t, 200).has(t, "There is no storage tier")
}
