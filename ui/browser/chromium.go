package browser

import (
	"context"

	"github.com/chromedp/cdproto/emulation"
	"github.com/chromedp/cdproto/page"
	"github.com/chromedp/chromedp"
)

type chromiumTab struct {
	tab  context.Context // chromedp keeps its connection in a context
	stop func()
}

// OpenChromiumTab opens a tab in a browser that StartChromium has returned.
func OpenChromiumTab(browser context.Context) (Tab, error) {
	tab, stop, err := NewTabContext(browser)
	if err != nil {
		return nil, err
	}
	return &chromiumTab{tab, stop}, nil
}

// NewTabContext opens a tab with cookies and storage of its own, and returns its context for chromedp. The tab keeps
// the focus while others are opened.
func NewTabContext(browser context.Context) (tab context.Context, stop func(), err error) {
	tab, stop = chromedp.NewContext(browser, chromedp.WithNewBrowserContext())
	if _, err := chromedp.Call(tab, emulation.SetFocusEmulationEnabled, emulation.SetFocusEmulationEnabledParams{Enabled: true}); err != nil {
		stop()
		return nil, nil, err
	}
	return tab, stop, nil
}

// until returns the tab's context, which ends with ctx.
func (c *chromiumTab) until(ctx context.Context) (context.Context, func()) {
	tab, cancel := context.WithCancel(c.tab)
	stop := context.AfterFunc(ctx, cancel)
	return tab, func() { stop(); cancel() }
}

func (c *chromiumTab) Preload(ctx context.Context, script string) error {
	ctx, done := c.until(ctx)
	defer done()
	_, err := chromedp.Call(ctx, page.AddScriptToEvaluateOnNewDocument, page.AddScriptToEvaluateOnNewDocumentParams{Source: script})
	return err
}

func (c *chromiumTab) Resize(ctx context.Context, width, height int) error {
	ctx, done := c.until(ctx)
	defer done()
	return chromedp.Do(ctx, chromedp.EmulateViewport(int64(width), int64(height)))
}

func (c *chromiumTab) Navigate(ctx context.Context, url string) error {
	ctx, done := c.until(ctx)
	defer done()
	return chromedp.Do(ctx, chromedp.Navigate(url))
}

func (c *chromiumTab) Evaluate(ctx context.Context, expression string) (string, error) {
	ctx, done := c.until(ctx)
	defer done()
	return chromedp.Run(ctx, chromedp.Evaluate[string](expression, chromedp.EvalAwaitPromise))
}

func (c *chromiumTab) Screenshot(ctx context.Context) ([]byte, error) {
	ctx, done := c.until(ctx)
	defer done()
	return chromedp.Run(ctx, chromedp.CaptureScreenshot())
}

func (c *chromiumTab) Close() { c.stop() }
