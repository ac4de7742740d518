package console_test

import (
	"context"
	"os"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/chromedp/cdproto/cdp"
	"github.com/chromedp/cdproto/emulation"
	"github.com/chromedp/cdproto/log"
	"github.com/chromedp/cdproto/network"
	"github.com/chromedp/cdproto/page"
	"github.com/chromedp/cdproto/runtime"
	"github.com/chromedp/chromedp"

	"gatehouse/appliance/appliancetest"
	"gatehouse/engine/enginetest"
	"gatehouse/ui/browser"
	"gatehouse/ui/browser/tabtest"
)

// browsers maps a node to its browser, which trusts only the certificate that it was started with.
var browsers sync.Map

func browserOf(t testing.TB, n *appliancetest.Node) context.Context {
	t.Helper()
	if running, ok := browsers.Load(n); ok {
		return running.(context.Context)
	}
	ctx := tabtest.Browser(t, n.Certificate(t),
		chromedp.Flag("use-fake-device-for-media-stream", "device-count=2"), chromedp.Flag("use-fake-ui-for-media-stream", true))
	browsers.Store(n, ctx)
	t.Cleanup(func() { browsers.Delete(n) })
	return ctx
}

// tab is a browser tab, signed in or not.
type tab struct {
	t   testing.TB
	ctx context.Context
	at  string // the console's address

	mu       sync.Mutex
	troubles []string // errors that the browser reported
	forgiven []string // parts of the errors that the test causes on purpose
}

// patience is the browser timeout. Only a hung browser reaches it, even beside other tests.
const patience = 10 * time.Minute

func open(t testing.TB, n *appliancetest.Node, p *person) *tab {
	t.Helper()
	ctx, cancel := chromedp.NewContext(browserOf(t, n), chromedp.WithNewBrowserContext())
	b := &tab{t: t, ctx: ctx, at: "https://localhost" + n.Address()[strings.LastIndexByte(n.Address(), ':'):]}
	t.Cleanup(func() {
		cancel()
		b.mu.Lock()
		defer b.mu.Unlock()
		for _, what := range b.troubles {
			if !slices.ContainsFunc(b.forgiven, func(part string) bool { return strings.Contains(what, part) }) {
				t.Error("the browser says: " + what)
			}
		}
	})
	if err := chromedp.Do(ctx); err != nil { // the tab lives as long as the context of its first action
		t.Fatal(err)
	}
	if err := chromedp.Listen(ctx, b.recordErrors); err != nil {
		t.Fatal(err)
	}
	b.as(looks()[0]) // in a narrower window the navigation is behind a button
	if p != nil {
		for _, c := range p.cookie {
			call(b, network.SetCookie, network.SetCookieParams{Name: c.Name, Value: c.Value, URL: b.at, Path: "/",
				Secure: yes(), HTTPOnly: yes(), SameSite: network.CookieSameSiteStrict})
		}
	}
	return b
}

func yes() *bool { v := true; return &v }

// recordErrors records a page's exceptions and CSP violations.
func (b *tab) recordErrors(e any) {
	what := ""
	switch e := e.(type) {
	case *runtime.EventExceptionThrown:
		what = e.ExceptionDetails.Text
		if e.ExceptionDetails.Exception != nil {
			what += " " + e.ExceptionDetails.Exception.Description
		}
	case *log.EventEntryAdded:
		if e.Entry.Level == log.EntryLevelError && !strings.Contains(e.Entry.Text, "the server responded with a status of 4") {
			what = e.Entry.Text + " " + e.Entry.URL
		}
	}
	if what != "" {
		b.mu.Lock()
		defer b.mu.Unlock()
		b.troubles = append(b.troubles, what)
	}
}

// run runs an action with the browser timeout.
func run[T any](b *tab, a chromedp.Action[T]) (T, error) {
	ctx, cancel := context.WithTimeout(b.ctx, patience)
	defer cancel()
	return chromedp.Run(ctx, a)
}

func (b *tab) do(steps ...chromedp.Action[chromedp.Void]) {
	b.t.Helper()
	if _, err := run(b, chromedp.Steps(steps...)); err != nil {
		b.t.Fatalf("%v, at\n%s", err, b.text())
	}
}

func call[P, R any](b *tab, cmd cdp.Command[P, R], params P) R {
	b.t.Helper()
	r, err := chromedp.Call(b.ctx, cmd, params)
	if err != nil {
		b.t.Fatal(err)
	}
	return r
}

// ask evaluates a script in the page.
func ask[T any](b *tab, script string) T {
	b.t.Helper()
	v, err := run(b, chromedp.Evaluate[T](script, chromedp.EvalAwaitPromise))
	if err != nil {
		b.t.Fatalf("%s: %v", script, err)
	}
	return v
}

func (b *tab) text() string {
	ctx, cancel := context.WithTimeout(b.ctx, 5*time.Second)
	defer cancel()
	text, err := chromedp.Run(ctx, chromedp.Evaluate[string](`location.pathname + "\n" + document.title + "\n" + document.body.innerText`))
	if err != nil {
		return err.Error()
	}
	return text
}

func (b *tab) goTo(path string) {
	b.t.Helper()
	b.do(chromedp.Navigate(b.at + path))
}

// click clicks the first element that matches a selector.
func (b *tab) click(selector string) {
	b.t.Helper()
	b.do(chromedp.Click(chromedp.CSS(selector)))
}

func sendKeys(selector, text string) chromedp.Action[chromedp.Void] {
	return chromedp.SendKeys(chromedp.CSS(selector), text)
}

// forgive ignores browser errors that the test caused on purpose, including those that are reported late.
func (b *tab) forgive(what string) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.forgiven = append(b.forgiven, what)
}

// press presses keys in order.
func (b *tab) press(keys ...string) {
	b.t.Helper()
	b.do(browser.Press(keys...))
}

// until waits until a script is true in the page, also across navigations.
func (b *tab) until(script string) {
	b.t.Helper()
	for end := time.Now().Add(patience); ; {
		holds, err := run(b, chromedp.Evaluate[bool](`document.readyState === "complete" && !!(`+script+")"))
		if err == nil && holds {
			return
		}
		if time.Now().After(end) {
			b.t.Fatalf("%s does not hold: %v, at\n%s", script, err, b.text())
		}
		time.Sleep(20 * time.Millisecond)
	}
}

// look describes a user's display settings.
type look struct {
	name   string
	width  int64
	scale  float64
	dark   bool
	rtl    bool
	rules  string // axe rules that these settings can break; empty means all
	height int64
}

func looks() []look {
	return []look{
		{name: "light", width: 1280, height: 900, scale: 1},
		{name: "dark", width: 1280, height: 900, scale: 1, dark: true, rules: "color-contrast"},
		{name: "200 %", width: 640, height: 450, scale: 2, rules: "target-size,scrollable-region-focusable"},
		{name: "320 px", width: 320, height: 640, scale: 1, rules: "target-size,scrollable-region-focusable"},
		{name: "right to left", width: 1280, height: 900, scale: 1, rtl: true, rules: "target-size"},
	}
}

func (b *tab) as(l look) {
	b.t.Helper()
	b.do(chromedp.EmulateViewport(l.width, l.height, chromedp.EmulateScale(l.scale)))
	scheme := "light"
	if l.dark {
		scheme = "dark"
	}
	call(b, emulation.SetEmulatedMedia, emulation.SetEmulatedMediaParams{Features: []*emulation.MediaFeature{{Name: "prefers-color-scheme", Value: scheme}}})
	ask[*string](b, `void (document.documentElement.dir = "`+map[bool]string{true: "rtl", false: "ltr"}[l.rtl]+`")`)
}

// stopRefreshing keeps a live page as it is. It puts a copy in place of the live part, so that the page also discards
// a refresh that is under way.
func (b *tab) stopRefreshing() {
	b.t.Helper()
	ask[*string](b, `void document.querySelectorAll("#live").forEach((e) => { e.dataset.every = "Infinity"; e.replaceWith(e.cloneNode(true)) })`)
}

// accessible checks the page with axe-core, in an isolated JavaScript world. That takes seconds, and is left to
// 'make test-full'.
func (b *tab) accessible(name string, all ...look) {
	b.t.Helper()
	b.stopRefreshing() // axe would measure elements that have left the page
	if testing.Short() {
		return
	}
	frame := call(b, page.GetFrameTree, cdp.Empty{}).FrameTree.Frame.ID
	world := call(b, page.CreateIsolatedWorld, page.CreateIsolatedWorldParams{FrameID: frame, WorldName: "axe"}).ExecutionContextID
	there := func(p *runtime.EvaluateParams) { p.ContextID = world }
	b.do(chromedp.Evaluate[chromedp.Void](string(enginetest.Asset(b.t, "axe.min.js"))+";0", there))
	for _, l := range all {
		b.as(l)
		only := `{runOnly: ["wcag2a", "wcag2aa", "wcag21a", "wcag21aa", "wcag22aa", "best-practice"]}`
		if l.rules != "" {
			only = `{runOnly: {type: "rule", values: "` + l.rules + `".split(",")}}`
		}
		found, err := run(b, chromedp.Evaluate[[]string](`axe.run(document, `+only+
			`).then((r) => r.violations.map((v) => v.id + ": " + v.help + " " + v.nodes.map((n) => n.html + " " + n.failureSummary).join("\n")))`,
			there, chromedp.EvalAwaitPromise))
		if err != nil {
			b.t.Fatalf("%s, %s: %v", name, l.name, err)
		}
		for _, f := range found {
			b.t.Errorf("%s, %s: %s", name, l.name, f)
		}
		if wide := ask[int](b, `document.documentElement.scrollWidth - document.documentElement.clientWidth`); wide > 0 {
			b.t.Errorf("%s, %s: the page is %d px too wide: %s", name, l.name, wide,
				ask[string](b,
					`[...document.querySelectorAll("body *")].filter((e) => !e.closest(".scroll") && (e.getBoundingClientRect().right > innerWidth `+
						`+ 1 || e.getBoundingClientRect().left < -1)).map((e) => e.outerHTML.slice(0, 200)).slice(0, 5).join("\n")`))
		}
	}
	b.as(looks()[0])
}

// shot saves screenshots of the page on a phone, in the dark and in the light, if SHOTS names a directory.
func (b *tab) shot(name string) {
	dir := os.Getenv("SHOTS")
	if dir == "" {
		return
	}
	b.t.Helper()
	for _, l := range []look{{name: " phone", width: 390}, {name: " dark", width: 1440, dark: true}, {width: 1440}} {
		l.height, l.scale = 900, 1
		b.as(l)
		png, err := run(b, chromedp.FullScreenshot(100))
		if err == nil {
			err = os.WriteFile(dir+"/"+strings.ReplaceAll(name+l.name, " ", "-")+".png", png, 0o644)
		}
		if err != nil {
			b.t.Fatal(err)
		}
	}
}
