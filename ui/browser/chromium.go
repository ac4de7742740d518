package browser

import (
	"context"
	"crypto/x509"

	"github.com/chromedp/cdproto/page"
	"github.com/chromedp/chromedp"
)

type chromiumTab struct {
	tab  context.Context // chromedp keeps its connection in a context
	stop func()
}

func startChromium(trusted *x509.Certificate) (Tab, error) {
	tab, stop, err := StartChromium(trusted)
	if err != nil {
		return nil, err
	}
	return &chromiumTab{tab, stop}, nil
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
