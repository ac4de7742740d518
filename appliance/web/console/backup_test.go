package console_test

import (
	"net/url"
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"gatehouse/appliance/appliancetest"
	"gatehouse/appliance/base/access"
	"gatehouse/store/testtier"
)

// An administrator sets up, runs, repairs, rekeys and stops a backup without a terminal.
func TestBackups(t *testing.T) {
	t.Parallel()
	const at = "/console/backups"
	data, keys := t.TempDir()+"/data", t.TempDir()
	require.NoError(t, os.Mkdir(data, 0o700))
	n := appliancetest.Start(t)
	p := newUser(t, n, n.Home, "Olga Meyer", access.PlatformAdmin)
	n.Clock.Stop(t) // the sign-in must stay recent
	p.get(t, at).want(t, 200).has(t, "No backup is configured")
	secret := find(t, p.post(t, at+"/new-secret", nil).want(t, 200).page, `id="secret"><code>([^<]+)`)
	refused := p.post(t, at+"/setup", url.Values{"target": {data}, "keys": {data}, "secret": {secret}}).want(t, 400).has(t, `value="`+data+`"`)
	if strings.Contains(refused.page, secret) {
		t.Error("a refused form shows the secret again")
	}
	p.post(t, at+"/setup", url.Values{"target": {data}, "keys": {keys}, "secret": {secret}}).want(t, 303)
	p.waitForText(t, at, "Up to date")
	p.post(t, at+"/run", nil).want(t, 303)
	p.get(t, at+"/archives").want(t, 200).has(t, "Any time from")
	next := find(t, p.post(t, at+"/new-secret", nil).want(t, 200).page, `id="secret"><code>([^<]+)`)
	p.post(t, at+"/secret", url.Values{"secret": {"mistyped"}}).want(t, 400)
	p.post(t, at+"/secret", url.Values{"secret": {next}}).want(t, 303)
	if page := newUser(t, n, n.Tenant(t), "Max", access.Monitor).get(t, at).want(t, 200).has(t, "A backup is enabled").page; strings.Contains(page, data) {
		t.Error("another tenant sees the destination")
	}

	require.NoError(t, os.Rename(data, data+"-unmounted"))
	p.post(t, at+"/run", nil).want(t, 303)
	p.waitForText(t, at, "Failing")
	p.post(t, at+"/disable", nil).want(t, 400)
	p.post(t, at+"/disable", url.Values{"which": {formValue(t, p.get(t, at).page, at+"/disable", "which")}}).want(t, 303)
	p.get(t, at).want(t, 200).has(t, "No backup is configured")
	if strings.Contains(n.Log(), secret) {
		t.Error("the node's log has the secret")
	}
}

// The forms of a backup work in a browser, and its pages are accessible.
func TestBackupsInBrowser(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	const at = "/console/backups"
	data, keys := t.TempDir(), t.TempDir()
	n := startBrowserNode(t)
	p := newUser(t, n, n.Home, "Olga Meyer", access.PlatformAdmin)
	n.Clock.Stop(t) // the sign-in must stay recent, however slow the browser is
	b := openTab(t, n, p)
	b.goTo(at)
	b.waitAndAudit("no backup", `document.body.innerText.includes("No backup is configured")`)
	b.click("[action$=new-secret] button")
	b.waitAndAudit("recovery secret", `document.getElementById("secret")`)
	secret := evaluate[string](b, `document.getElementById("secret").textContent`)
	b.click(".task a.primary")
	b.waitAndAudit("backup set-up", `document.getElementById("setup")`)
	b.do(sendKeys("[name=target]", data), sendKeys("[name=keys]", keys), sendKeys("[name=secret]", secret))
	b.click("#setup button")
	b.waitFor(`document.getElementById("stop")`)
	p.waitForText(t, at, "Up to date")
	b.goTo(at + "/archives")
	b.waitAndAudit("restore points", `document.body.innerText.includes("Any time from")`)

	require.NoError(t, os.Rename(data, data+"-unmounted"), "take the destination away")
	p.post(t, at+"/run", nil).want(t, 303)
	p.waitForText(t, at, "Failing")
	b.goTo(at)
	b.waitAndAudit("backups", `document.getElementById("stop")`)
	b.click("#stop [name=which]")
	b.click("#stop button")
	b.waitFor(`document.body.innerText.includes("No backup is configured")`)
}
