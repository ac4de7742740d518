package console_test

import (
	"net/url"
	"os"
	"strings"
	"testing"

	"gatehouse/appliance/appliancetest"
	"gatehouse/appliance/base/access"
	"gatehouse/store/testwait"
)

// An administrator sets up, runs, repairs, rekeys and stops a backup without a terminal.
func TestBackups(t *testing.T) {
	t.Parallel()
	const at = "/console/backups"
	data, keys := t.TempDir()+"/data", t.TempDir()
	if err := os.Mkdir(data, 0o700); err != nil {
		t.Fatal(err)
	}
	n := appliancetest.Start(t)
	p := employ(t, n, n.Home, "Olga Meyer", access.PlatformAdmin)
	n.Clock.Stop(t) // the sign-in must stay recent, however slow the browser is
	b := open(t, n, p)
	b.goTo(at)
	b.reach("no backup", `document.body.innerText.includes("No backup is configured")`)
	b.click("[action$=new-secret] button")
	b.reach("recovery secret", `document.getElementById("secret")`)
	secret := ask[string](b, `document.getElementById("secret").textContent`)
	refused := p.post(t, at+"/setup", url.Values{"target": {data}, "keys": {data}, "secret": {secret}}).want(t, 400).has(t, `value="`+data+`"`)
	if strings.Contains(refused.page, secret) {
		t.Error("a refused form shows the secret again")
	}
	b.click(".task a.primary")
	b.reach("backup set-up", `document.getElementById("setup")`)
	b.do(sendKeys("[name=target]", data), sendKeys("[name=keys]", keys), sendKeys("[name=secret]", secret))
	b.click("#setup button")
	b.until(`document.getElementById("stop")`)
	await := func(text string) {
		testwait.For(t, text, func() bool { return strings.Contains(p.get(t, at).page, text) })
	}
	await("Up to date")
	p.post(t, at+"/run", nil).want(t, 303)
	b.goTo(at + "/archives")
	b.reach("restore points", `document.body.innerText.includes("Any time from")`)
	next := find(t, p.post(t, at+"/new-secret", nil).want(t, 200).page, `id="secret"><code>([^<]+)`)
	p.post(t, at+"/secret", url.Values{"secret": {"mistyped"}}).want(t, 400)
	p.post(t, at+"/secret", url.Values{"secret": {next}}).want(t, 303)
	if page := employ(t, n, n.Tenant(t), "Max", access.Monitor).get(t, at).want(t, 200).has(t, "A backup is enabled").page; strings.Contains(page, data) {
		t.Error("another tenant sees the destination")
	}

	if err := os.Rename(data, data+"-unmounted"); err != nil {
		t.Fatal(err)
	}
	p.post(t, at+"/run", nil).want(t, 303)
	await("Failing")
	b.goTo(at)
	b.reach("backups", `document.getElementById("stop")`)
	p.post(t, at+"/disable", nil).want(t, 400)
	b.click("#stop [name=which]")
	b.click("#stop button")
	b.until(`document.body.innerText.includes("No backup is configured")`)
	if strings.Contains(n.Log(), secret) {
		t.Error("the node's log has the secret")
	}
}
