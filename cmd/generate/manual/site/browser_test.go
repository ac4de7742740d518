package site_test

import (
	"net/http"
	"os"
	"strings"
	"testing"
	"testing/fstest"

	"gatehouse/appliance/base/manual"
	"gatehouse/engine/enginetest"
	"gatehouse/store/testtier"
	"gatehouse/ui/browser/tabtest"
)

func TestMain(m *testing.M) { tabtest.Main(m) }

// SHOTS=DIR saves screenshots.
func TestInBrowser(t *testing.T) {
	testtier.Full(t)
	built := fstest.MapFS{}
	for name, content := range buildReal(t).Files {
		built[name] = &fstest.MapFile{Data: content}
	}
	pages, err := manual.NewServer(built)
	if err != nil {
		t.Fatal(err)
	}
	origin := tabtest.Serve(t, pages.Beside(http.NotFoundHandler()))
	folder := t.TempDir()
	if err := os.CopyFS(folder, built); err != nil {
		t.Fatal(err)
	}
	b := tabtest.Open(t)

	for _, root := range []string{origin, "file://" + folder} {
		b.Go(root + "/manual/operations/backup.html")
		b.Click(".menu-button")
		b.See(".nav input")
		b.Shot("menu")
		b.Run(`document.querySelector(".nav input").value = "No majority"; document.querySelector(".nav form").requestSubmit()`)
		b.Click("#results li:first-child a")
		b.Until(`location.href.endsWith("/manual/runbook.html#no-majority") && document.querySelector("h2:target")`)

		for former, today := range map[string]string{
			"operations/hsm.html":               "operations/keys.html#use-an-hsm",
			"operations/hsm.html#wrong-pins":    "operations/keys.html#wrong-pins",
			"release-notes.html#if-you-run-020": "operations/upgrade.html#from-a-release-before-070",
			"runbook.html#all-servers-are-lost": "runbook.html#the-site-is-lost",
		} {
			b.Go(root + "/manual/" + former)
			b.Until(`location.href.endsWith("/manual/` + today + `")`)
		}

		b.Go(root + "/manual/operations/tenants.html")
		b.Run(`void (navigator.clipboard.writeText = async (text) => { window.copied = text })`)
		b.Click(".code button")
		b.Until(`document.querySelector(".code button").textContent === "Copied" && /^gatehouse tenant quota .*percent 40$/.test(window.copied)`)
	}
	b.Go(origin + "/manual/search.html?q=%3Cimg+src%3Dx%3E+(%5B")
	b.Until(`document.getElementById("count").textContent.startsWith("No section")`)
	b.Go(origin + "/manual/search.html?q=%22disk+full%22")
	b.See("#results li")

	for name, page := range map[string]string{"index": "index", "page": "operations/backup", "search": "search",
		"settings": "reference/settings", "diagram": "evaluate/architecture"} {
		b.Go(origin + "/manual/" + page + ".html?q=disk+full")
		audit(t, b, name)
	}
}

// audit checks the open page with axe-core, and that it is no wider than the window.
func audit(t *testing.T, b *tabtest.Tab, name string) {
	t.Helper()
	tabtest.Ask[bool](b, string(enginetest.Asset(t, "axe.min.js"))+";true")
	for _, look := range []struct {
		name          string
		width, height int64
	}{{"desktop-dark", 1440, 900}, {"phone-light", 320, 740}} {
		_, scheme, _ := strings.Cut(look.name, "-")
		b.Resize(look.width, look.height)
		b.Prefer("prefers-color-scheme", scheme)
		b.Shot(name + "-" + look.name)
		for _, fault := range tabtest.Ask[[]string](b, `axe.run(document, {preload: false, resultTypes: ["violations"],
			runOnly: ["wcag2a", "wcag2aa", "wcag21a", "wcag21aa", "wcag22aa", "best-practice"]})
			.then((r) => r.violations.flatMap((v) => v.nodes.map((n) => v.id + ": " + n.html + n.failureSummary)))`) {
			t.Errorf("%s, %s: accessibility fault: %s", name, look.name, fault)
		}
		if tabtest.Ask[bool](b, `document.documentElement.scrollWidth > document.documentElement.clientWidth`) {
			t.Errorf("%s, %s: the page scrolls sideways", name, look.name)
		}
	}
}
