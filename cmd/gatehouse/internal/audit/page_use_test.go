package audit_test

import (
	"bytes"
	"net/http"
	"net/http/httptest"
	"os"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"

	cdpbrowser "github.com/chromedp/cdproto/browser"
	"github.com/chromedp/cdproto/target"
	"github.com/chromedp/chromedp"
	"github.com/stretchr/testify/assert"

	"gatehouse/engine/enginetest"
	"gatehouse/store/audit/bundle"
	"gatehouse/store/audit/sample"
	"gatehouse/store/testtier"
	"gatehouse/store/testwait"
	"gatehouse/ui/browser"
	"gatehouse/ui/browser/tabtest"
)

// auditorTab is the verifier page in Chromium. The test fails if the page violates its own policy.
type auditorTab struct {
	*tabtest.Tab
	t *testing.T
}

func (b auditorTab) text(selector string) string {
	return tabtest.Ask[string](b.Tab, "document.querySelector("+strconv.Quote(selector)+").innerText")
}

// verify submits the form with the keyboard, and expects the element to get the focus and the page to show the texts.
func (b auditorTab) verify(focused string, texts ...string) {
	b.t.Helper()
	b.Run(`document.getElementById("nonce").focus()`)
	b.Do(browser.Press("Enter"))
	b.Until(`document.activeElement.id === "` + focused + `"`)
	for _, text := range texts {
		if shown := b.text("main"); !strings.Contains(shown, text) {
			b.t.Fatalf("the page lacks %q:\n%s", text, shown)
		}
	}
}

func (b auditorTab) saved(kind string) []byte {
	return []byte(tabtest.Ask[string](b.Tab, `saved(document.getElementById("save-`+kind+`"))`))
}

// download follows the link with the keyboard, and returns the file that the browser saves.
func (b auditorTab) download(kind, name string) (content []byte) {
	dir := b.t.TempDir()
	own := tabtest.Call(b.Tab, target.GetTargetInfo, target.GetTargetInfoParams{}).TargetInfo.BrowserContextID
	tabtest.Call(b.Tab, cdpbrowser.SetDownloadBehavior, cdpbrowser.SetDownloadBehaviorParams{Behavior: "allow", BrowserContextID: own, DownloadPath: dir})
	b.Run(`document.getElementById("save-` + kind + `").focus()`)
	b.Do(browser.Press("Enter"))
	testwait.Until(b.t, func() bool {
		content, _ = os.ReadFile(dir + "/" + name)
		return len(content) > 0
	}, func() string { return "the browser saves " + name })
	return content
}

// accessible checks the page with axe-core, in the light on a desktop and in the dark on a phone.
func (b auditorTab) accessible(name string) {
	b.t.Helper()
	for _, look := range []struct {
		scheme string
		width  int64
	}{{"dark", 320}, {"light", 1280}} {
		b.Prefer("prefers-color-scheme", look.scheme)
		b.Resize(look.width, 900)
		for _, fault := range tabtest.Ask[[]string](b.Tab, `axe.run(document, {preload: false, resultTypes: ["violations"]}).then((r) =>
			r.violations.flatMap((v) => v.nodes.map((n) => v.id + ": " + n.html + n.failureSummary)))`) {
			b.t.Errorf("%s, %s: accessibility fault: %s", name, look.scheme, fault)
		}
		if tabtest.Ask[bool](b.Tab, `document.documentElement.scrollWidth > document.documentElement.clientWidth`) {
			b.t.Errorf("%s: the page is wider than %d px", name, look.width)
		}
		b.Shot("verifier-" + name + "-" + look.scheme)
	}
}

func TestPageInUse(t *testing.T) {
	testtier.Full(t)
	page := buildPage(t)
	open := func(t *testing.T) auditorTab {
		b := auditorTab{tabtest.Open(t), t}
		b.Go(page)
		tabtest.Ask[bool](b.Tab, keepDownloads+string(enginetest.Asset(t, "axe.min.js"))+";true")
		return b
	}
	t.Run("an engagement", func(t *testing.T) {
		b, dir := open(t), golden+"/recovered"
		if b.text("#version") != release {
			t.Errorf("the page names the version %q", b.text("#version"))
		}
		b.accessible("empty")
		b.verify("bundle", "Choose the bundle")
		b.Choose("#bundle", "seen.ekab", read(t, dir, "seen.ekab"))
		b.verify("trust", "Choose your trust policy")
		b.Choose("#trust", "policy", []byte("garbage"))
		b.verify("trust", "cannot be used as the trust policy")
		b.Choose("#trust", "policy", read(t, dir, "policy"))
		b.verify("headline", "Good: 7 records", "What this proves", "What this does not prove", "Rules, settings and lists in force")
		b.accessible("good")
		state := b.download("state", "seen.state")

		b.Run(`document.getElementById("asking").open = true; ask.first_day.value = "2026-07-01"; ask.last_day.value = "2026-09-30"`)
		b.Click("#write-request")
		b.accessible("asking")
		request, err := sample.ParseRequest(b.download("request", "request.txt"))
		must(t, err)
		secret, err := bundle.ParseSecret(string(b.saved("secret")))
		must(t, err)
		assert.EqualValues(t, 7, request.Events, "the request's checkpoint")
		assert.Equal(t, secret.Recipient().String()+"\n", string(b.saved("recipient")), "the public key")

		b.Choose("#bundle", "next.ekab", read(t, dir, "next.ekab"))
		b.Until(`!document.body.innerText.includes("Good:") && !document.getElementById("report").innerText`)
		b.Choose("#trust", "policy", read(t, dir, "policy-after"))
		b.Choose("#state", "state", state)
		b.verify("headline", "NOT GOOD: code 32", "--accept-loss 6")
		b.accessible("bad")
		if offered := b.text("#downloads"); offered != "Save the verdict" {
			t.Errorf("a bad bundle offers %q", offered)
		}
		b.Run(`document.getElementById("accept-loss").value = "all"`)
		b.verify("accept-loss", "must be the number of events")
		b.accessible("mistake")
		b.Run(`document.getElementById("accept-loss").value = "6"`)
		b.verify("headline", "Good: ")
		if state := b.saved("state"); !bytes.Contains(state, []byte(`"losses"`)) {
			t.Errorf("the state lacks the loss: %s", state)
		}
		b.Click(`button[data-for="state"]`)
		b.Until(`document.getElementById("state").files.length === 0 && document.getElementById("outcome").hidden`)
	})
	t.Run("a dropped file with markup", func(t *testing.T) {
		b := open(t)
		b.Choose("#trust", "policy", read(t, golden, "policy"))
		b.Run(`const dataTransfer = new DataTransfer();
			dataTransfer.items.add(new File(["<img id=injected>".padEnd(512, "\0")], "<b id=injected>.ekab"));
			document.getElementById("bundle-hint").dispatchEvent(new DragEvent("drop", { dataTransfer, bubbles: true, cancelable: true }))`)
		b.verify("headline", "NOT GOOD: code 10", "<img id=injected>", "<b id=injected>.ekab")
		b.Until(`!document.getElementById("injected")`)
	})
	t.Run("cancelled", func(t *testing.T) {
		b := open(t)
		b.Choose("#bundle", "first.ekab", read(t, golden, "first.ekab"))
		b.Choose("#trust", "policy", read(t, golden, "policy"))
		b.verify("headline", "Good: 20 records")
		b.Run(`document.getElementById("verify").click(); await null; await null; document.getElementById("cancel").click()`)
		b.Until(`document.getElementById("status").innerText.startsWith("Cancelled") && document.getElementById("outcome").hidden`)
		b.verify("headline", "Good: 20 records")
		b.Do(chromedp.Reload())
		b.Until(`document.getElementById("bundle").files.length === 0`)
	})
	t.Run("no connection", func(t *testing.T) {
		var requests atomic.Int64
		server := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { requests.Add(1) }))
		defer server.Close()
		tab := tabtest.OpenIn(t, browser.Chromium) // tabtest.Open would report the violations
		must(t, tab.Navigate(t.Context(), page))
		got, err := tab.Evaluate(t.Context(), `(async () => {
			const attempt = 'fetch("`+server.URL+`", { mode: "no-cors" }).then(() => "connected", () => "refused")';
			const worker = new Worker(URL.createObjectURL(new Blob([attempt + ".then(postMessage)"], { type: "text/javascript" })));
			const inWorker = await new Promise((done) => (worker.onmessage = (e) => done(e.data)));
			return inWorker + " " + await fetch("`+server.URL+`", { mode: "no-cors" }).then(() => "connected", () => "refused");
		})()`)
		if err != nil || got != "refused refused" || requests.Load() > 0 {
			t.Errorf("%q, %v, %d requests", got, err, requests.Load())
		}
	})
}
