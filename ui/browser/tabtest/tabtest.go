// Package tabtest drives a tab of Chromium in a test. The test fails if the page throws an exception or violates
// its Content-Security-Policy.
//
// The tests of a package share one browser (see Main), which trusts one certificate (see Serve and CertificateFiles).
package tabtest

import (
	"context"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"testing"

	"github.com/chromedp/cdproto/cdp"
	"github.com/chromedp/cdproto/emulation"
	"github.com/chromedp/cdproto/log"
	"github.com/chromedp/cdproto/page"
	"github.com/chromedp/cdproto/runtime"
	"github.com/chromedp/chromedp"
	"github.com/stretchr/testify/require"

	"gatehouse/store/testwait"
)

// Tab is a tab with cookies and storage of its own. Its methods end the test if they fail.
type Tab struct {
	t   testing.TB
	ctx context.Context // chromedp keeps its connection in a context

	mu     sync.Mutex
	errors []string
}

// Open opens a tab of a phone's size.
func Open(t testing.TB) *Tab {
	t.Helper()
	b := &Tab{t: t, ctx: Context(t)}
	t.Cleanup(func() {
		b.mu.Lock()
		defer b.mu.Unlock()
		for _, what := range b.errors {
			t.Error("the browser says: " + what)
		}
	})
	b.Resize(375, 740)
	b.must(chromedp.Listen(b.ctx, b.record))
	return b
}

// record keeps the browser's errors, except those of requests, which tests cause on purpose.
func (b *Tab) record(event any) {
	b.mu.Lock()
	defer b.mu.Unlock()
	switch e := event.(type) {
	case *runtime.EventExceptionThrown:
		what := e.ExceptionDetails.Text
		if e.ExceptionDetails.Exception != nil {
			what += " " + e.ExceptionDetails.Exception.Description
		}
		b.errors = append(b.errors, what)
	case *log.EventEntryAdded:
		if e.Entry.Level == log.EntryLevelError && !strings.HasPrefix(e.Entry.Text, "Failed to load resource") {
			b.errors = append(b.errors, e.Entry.Text+" "+e.Entry.URL)
		}
	}
}

func (b *Tab) must(err error) {
	b.t.Helper()
	require.NoError(b.t, err)
}

// Do runs actions.
func (b *Tab) Do(actions ...chromedp.Action[chromedp.Void]) {
	b.t.Helper()
	b.must(chromedp.Do(b.ctx, actions...))
}

// Call sends a command of the DevTools protocol.
func Call[P, R any](b *Tab, command cdp.Command[P, R], params P) R {
	b.t.Helper()
	result, err := chromedp.Call(b.ctx, command, params)
	b.must(err)
	return result
}

// Ask returns the value of an expression, or of the promise that it yields.
func Ask[T any](b *Tab, expression string) T {
	b.t.Helper()
	value, err := chromedp.Run(b.ctx, chromedp.Evaluate[T](expression, chromedp.EvalAwaitPromise))
	require.NoError(b.t, err, expression)
	return value
}

// Run runs statements in the page.
func (b *Tab) Run(statements string) {
	b.t.Helper()
	Ask[bool](b, "(async () => {"+statements+"; return true })()")
}

// Preload runs a script before every later page's own.
func (b *Tab) Preload(script string) {
	b.t.Helper()
	Call(b, page.AddScriptToEvaluateOnNewDocument, page.AddScriptToEvaluateOnNewDocumentParams{Source: script})
}

// Resize sets the viewport, in CSS pixels.
func (b *Tab) Resize(width, height int64) {
	b.t.Helper()
	b.Do(chromedp.EmulateViewport(width, height))
}

// Prefer sets one media feature, such as prefers-color-scheme, and resets the others.
func (b *Tab) Prefer(feature, value string) {
	b.t.Helper()
	Call(b, emulation.SetEmulatedMedia, emulation.SetEmulatedMediaParams{Features: []*emulation.MediaFeature{{Name: feature, Value: value}}})
}

// Go loads a page.
func (b *Tab) Go(url string) {
	b.t.Helper()
	b.Do(chromedp.Navigate(url))
}

// Until waits until an expression is true, also across navigations.
func (b *Tab) Until(expression string) {
	b.t.Helper()
	testwait.Until(b.t, func() bool {
		holds, err := chromedp.Run(b.ctx, chromedp.Evaluate[bool](`document.readyState === "complete" && !!(`+expression+")"))
		return err == nil && holds
	}, func() string {
		return expression + ", at\n" + Ask[string](b, `location.href + "\n" + document.body.innerText`)
	})
}

// See waits until an element that matches the selector is visible.
func (b *Tab) See(selector string) {
	b.t.Helper()
	b.Until("document.querySelector(" + strconv.Quote(selector) + ")?.checkVisibility()")
}

// Click waits until an element is visible and enabled, and clicks it.
func (b *Tab) Click(selector string) {
	b.t.Helper()
	b.See(selector + ":not([aria-disabled=true])")
	Ask[bool](b, "document.querySelector("+strconv.Quote(selector)+").click(), true")
}

// Choose puts a file with the given name and content into a file input.
func (b *Tab) Choose(selector, name string, content []byte) {
	b.t.Helper()
	path := filepath.Join(b.t.TempDir(), name)
	b.must(os.WriteFile(path, content, 0o600))
	b.Do(chromedp.SetUploadFiles(chromedp.CSS(selector), []string{path}))
}

// Shot saves a screenshot, if the environment variable SHOTS names a directory.
func (b *Tab) Shot(name string) {
	b.t.Helper()
	if dir := os.Getenv("SHOTS"); dir != "" {
		png, err := chromedp.Run(b.ctx, chromedp.CaptureScreenshot())
		b.must(err)
		b.must(os.WriteFile(filepath.Join(dir, name+".png"), png, 0o600))
	}
}
