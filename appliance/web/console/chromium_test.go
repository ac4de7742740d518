package console_test

import (
	"context"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/chromedp/cdproto/cdp"
	"github.com/chromedp/cdproto/emulation"
	"github.com/chromedp/cdproto/log"
	"github.com/chromedp/cdproto/network"
	"github.com/chromedp/cdproto/page"
	"github.com/chromedp/cdproto/runtime"
	"github.com/chromedp/chromedp"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance"
	"gatehouse/appliance/appliancetest"
	"gatehouse/engine/enginetest"
	"gatehouse/store/testwait"
	"gatehouse/ui/browser"
	"gatehouse/ui/browser/tabtest"
)

func TestMain(m *testing.M) {
	tabtest.Main(m, chromedp.Flag("use-fake-device-for-media-stream", "device-count=2"), chromedp.Flag("use-fake-ui-for-media-stream", true))
}

// startBrowserNode starts a node whose certificate the browser trusts.
func startBrowserNode(t testing.TB, options ...appliancetest.Option) *appliancetest.Node {
	t.Helper()
	trusted := appliancetest.Config(func(c *appliance.Config) { c.Certificate, c.Key = tabtest.CertificateFiles(t) })
	return appliancetest.Start(t, append(options, trusted)...)
}

// tab is a browser tab, signed in or not.
type tab struct {
	t      testing.TB
	ctx    context.Context
	origin string
	asked  atomic.Int32 // how often a page has asked before it was left

	mu      sync.Mutex
	errors  []string // errors that the browser reported
	ignored []string // parts of the errors that the test causes on purpose
}

// openTab opens a tab on a node from startBrowserNode. It is signed in as p, unless p is nil.
func openTab(t testing.TB, n *appliancetest.Node, p *person) *tab {
	t.Helper()
	ctx := tabtest.Context(t)
	b := &tab{t: t, ctx: ctx, origin: "https://localhost" + n.Address()[strings.LastIndexByte(n.Address(), ':'):]}
	t.Cleanup(func() {
		b.mu.Lock()
		defer b.mu.Unlock()
		for _, what := range b.errors {
			assert.True(t, slices.ContainsFunc(b.ignored, func(part string) bool { return strings.Contains(what, part) }),
				"want a match in ignored: %v", "the browser says: "+what)
		}
	})
	require.NoError(t, chromedp.Listen(ctx, b.recordErrors))
	b.setDisplay(displays()[0]) // in a narrower window the navigation is behind a button
	if p != nil {
		for _, c := range p.cookie {
			call(b, network.SetCookie, network.SetCookieParams{Name: c.Name, Value: c.Value, URL: b.origin, Path: "/",
				Secure: new(true), HTTPOnly: new(true), SameSite: network.CookieSameSiteStrict})
		}
	}
	return b
}

// recordErrors records a page's exceptions and CSP violations, and agrees to leave it.
func (b *tab) recordErrors(e any) {
	what := ""
	switch e := e.(type) {
	case *runtime.EventExceptionThrown:
		what = e.ExceptionDetails.Text
		if e.ExceptionDetails.Exception != nil {
			what += " " + e.ExceptionDetails.Exception.Description
		}
	case *page.EventJavascriptDialogOpening: // the page asks before unsent input is left
		b.asked.Add(1)
		go func() {
			_, _ = chromedp.Call(b.ctx, page.HandleJavaScriptDialog, page.HandleJavaScriptDialogParams{Accept: true}) // fails only if the tab is closed
		}()
	case *log.EventEntryAdded:
		if e.Entry.Level == log.EntryLevelError && !strings.Contains(e.Entry.Text, "the server responded with a status of 4") {
			what = e.Entry.Text + " " + e.Entry.URL
		}
	}
	if what != "" {
		b.mu.Lock()
		defer b.mu.Unlock()
		b.errors = append(b.errors, what)
	}
}

// run runs an action with the browser timeout.
func run[T any](b *tab, a chromedp.Action[T]) (T, error) {
	ctx, cancel := context.WithTimeout(b.ctx, testwait.Timeout)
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
	require.NoError(b.t, err)
	return r
}

// evaluate evaluates a script in the page.
func evaluate[T any](b *tab, script string) T {
	b.t.Helper()
	v, err := run(b, chromedp.Evaluate[T](script, chromedp.EvalAwaitPromise))
	require.NoError(b.t, err, script)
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
	b.do(chromedp.Navigate(b.origin + path))
}

// click clicks the first element that matches a selector.
func (b *tab) click(selector string) {
	b.t.Helper()
	b.do(chromedp.Click(chromedp.CSS(selector)))
}

func sendKeys(selector, text string) chromedp.Action[chromedp.Void] {
	return chromedp.SendKeys(chromedp.CSS(selector), text)
}

// ignoreError ignores browser errors that the test caused on purpose, including those that are reported late.
func (b *tab) ignoreError(what string) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.ignored = append(b.ignored, what)
}

// press presses keys in order.
func (b *tab) press(keys ...string) {
	b.t.Helper()
	b.do(browser.Press(keys...))
}

// waitFor waits until a script is true in the page, also across navigations.
func (b *tab) waitFor(script string) {
	b.t.Helper()
	testwait.Until(b.t, func() bool {
		holds, err := run(b, chromedp.Evaluate[bool](`document.readyState === "complete" && !!(`+script+")"))
		return err == nil && holds
	}, func() string { return script + ", at\n" + b.text() })
}

// display describes a user's display settings.
type display struct {
	name   string
	width  int64
	scale  float64
	dark   bool
	rtl    bool
	rules  string // axe rules that these settings can break; empty means all
	height int64
}

func displays() []display {
	return []display{
		{name: "light", width: 1280, height: 900, scale: 1},
		{name: "dark", width: 1280, height: 900, scale: 1, dark: true, rules: "color-contrast"},
		{name: "200 %", width: 640, height: 450, scale: 2, rules: "target-size,scrollable-region-focusable"},
		{name: "320 px", width: 320, height: 640, scale: 1, rules: "target-size,scrollable-region-focusable"},
		{name: "right to left", width: 1280, height: 900, scale: 1, rtl: true, rules: "target-size"},
	}
}

func (b *tab) setDisplay(l display) {
	b.t.Helper()
	b.do(chromedp.EmulateViewport(l.width, l.height, chromedp.EmulateScale(l.scale)))
	scheme := "light"
	if l.dark {
		scheme = "dark"
	}
	call(b, emulation.SetEmulatedMedia, emulation.SetEmulatedMediaParams{Features: []*emulation.MediaFeature{{Name: "prefers-color-scheme", Value: scheme}}})
	evaluate[*string](b, `void (document.documentElement.dir = "`+map[bool]string{true: "rtl", false: "ltr"}[l.rtl]+`")`)
}

// stopRefreshing keeps a live page as it is. It puts a copy in place of the live part, so that the page also discards
// a refresh that is under way.
func (b *tab) stopRefreshing() {
	b.t.Helper()
	evaluate[*string](b, `void document.querySelectorAll("#live").forEach((e) => { e.dataset.every = "Infinity"; e.replaceWith(e.cloneNode(true)) })`)
}

// audit checks the page with axe-core, in an isolated JavaScript world. That takes seconds, so only tests of the
// full tier do it.
func (b *tab) audit(name string, all ...display) {
	b.t.Helper()
	b.stopRefreshing() // axe would measure elements that have left the page
	frame := call(b, page.GetFrameTree, cdp.Empty{}).FrameTree.Frame.ID
	world := call(b, page.CreateIsolatedWorld, page.CreateIsolatedWorldParams{FrameID: frame, WorldName: "axe"}).ExecutionContextID
	there := func(p *runtime.EvaluateParams) { p.ContextID = world }
	b.do(chromedp.Evaluate[chromedp.Void](string(enginetest.Asset(b.t, "axe.min.js"))+";0", there))
	for _, l := range all {
		b.setDisplay(l)
		only := `{resultTypes: ["violations"], runOnly: ["wcag2a", "wcag2aa", "wcag21a", "wcag21aa", "wcag22aa", "best-practice"]}`
		if l.rules != "" {
			only = `{resultTypes: ["violations"], runOnly: {type: "rule", values: "` + l.rules + `".split(",")}}`
		}
		found, err := run(b, chromedp.Evaluate[[]string](`axe.run(document, `+only+
			`).then((r) => r.violations.map((v) => v.id + ": " + v.help + " " + v.nodes.map((n) => n.html + " " + n.failureSummary).join("\n")))`,
			there, chromedp.EvalAwaitPromise))
		require.NoError(b.t, err, "%s, %s", name, l.name)
		for _, f := range found {
			b.t.Errorf("%s, %s: accessibility fault: %s", name, l.name, f)
		}
		if l.width >= 1280 {
			cut := evaluate[[]string](b, `[...document.querySelectorAll("main .scroll:has(table)")].filter((e) => e.scrollWidth > e.clientWidth + 1)
				.map((e) => e.ariaLabel + ": " + e.scrollWidth + " px in " + e.clientWidth)`)
			assert.Empty(b.t, cut, "%s, %s: the tables that do not fit", name, l.name)
		}
		if wide := evaluate[int](b, `document.documentElement.scrollWidth - document.documentElement.clientWidth`); wide > 0 {
			b.t.Errorf("%s, %s: the page is %d px too wide: %s", name, l.name, wide,
				evaluate[string](b,
					`[...document.querySelectorAll("body *")].filter((e) => !e.closest(".scroll") && (e.getBoundingClientRect().right > innerWidth `+
						`+ 1 || e.getBoundingClientRect().left < -1)).map((e) => e.outerHTML.slice(0, 200)).slice(0, 5).join("\n")`))
		}
	}
	b.setDisplay(displays()[0])
}

// screenshot saves screenshots of the page on a phone, in the dark and in the light, if SHOTS names a directory.
func (b *tab) screenshot(name string) {
	dir := os.Getenv("SHOTS")
	if dir == "" {
		return
	}
	b.t.Helper()
	for _, l := range []display{{name: " phone", width: 390}, {name: " dark", width: 1440, dark: true}, {width: 1440}} {
		l.height, l.scale = 900, 1
		b.setDisplay(l)
		png, err := run(b, chromedp.FullScreenshot(100))
		if err == nil {
			err = os.WriteFile(dir+"/"+strings.ReplaceAll(name+l.name, " ", "-")+".png", png, 0o644)
		}
		require.NoError(b.t, err)
	}
}

// chooseFile puts a file into a file field, and waits for its preview. That moves all below it, so an earlier click could miss.
func (b *tab) chooseFile(field string, data []byte) {
	b.t.Helper()
	path := filepath.Join(b.t.TempDir(), "picture.jpg")
	require.NoError(b.t, os.WriteFile(path, data, 0o600))
	b.do(chromedp.SetUploadFiles(chromedp.CSS("[name="+field+"]"), []string{path}))
	b.waitFor(`!document.querySelector("[name=` + field + `] ~ [data-camera] .remove")?.hidden`)
}

// waitAndAudit waits for a page, and checks that it is accessible.
func (b *tab) waitAndAudit(page, condition string) {
	b.t.Helper()
	b.waitFor(condition)
	b.screenshot(page)
	b.audit(page, displays()[0], displays()[3])
}
