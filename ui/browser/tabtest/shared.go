package tabtest

import (
	"context"
	"sync"
	"testing"

	"github.com/chromedp/chromedp"
	"github.com/stretchr/testify/require"

	"gatehouse/store/testwait"
	"gatehouse/ui/browser"
)

// startOnce returns the test binary's Chromium, and starts it on first use. Main sets it.
var startOnce func() (context.Context, error)

// Main runs a package's tests, and then ends the Chromium that they share, if any has opened a tab. Call it from
// TestMain. If the test binary crashes, the kernel kills the browser.
func Main(m *testing.M, options ...chromedp.ExecAllocatorOption) {
	for _, name := range []string{
		// The tabs of parallel tests must not be slowed down as if they were in the background.
		"disable-background-timer-throttling", "disable-backgrounding-occluded-windows", "disable-renderer-backgrounding",
		// These features cost CPU time, and no test uses them.
		"disable-back-forward-cache", "disable-smooth-scrolling", "disable-software-rasterizer", "disable-hang-monitor",
	} {
		options = append(options, chromedp.Flag(name, true))
	}
	var stop func()
	startOnce = sync.OnceValues(func() (chromium context.Context, err error) {
		trusted, err := certificate()
		if err != nil {
			return nil, err
		}
		chromium, stop, err = browser.StartChromium(trusted.Leaf, options...)
		return chromium, err
	})
	m.Run()
	if stop != nil {
		stop()
	}
}

func sharedChromium(t testing.TB) context.Context {
	t.Helper()
	require.NotNil(t, startOnce, "the package's TestMain must call tabtest.Main")
	chromium, err := startOnce()
	require.NoError(t, err, "start Chromium")
	return chromium
}

// Context opens a tab with cookies and storage of its own until the test ends, and returns its context for chromedp.
func Context(t testing.TB) context.Context {
	t.Helper()
	tab, stop, err := browser.NewTabContext(sharedChromium(t))
	require.NoError(t, err, "open a tab")
	t.Cleanup(stop)
	return tab
}

// OpenIn opens a tab in the shared Chromium, or in a Firefox of its own, until the test ends. Unlike Open, it does not
// watch for errors in the page.
func OpenIn(t testing.TB, name browser.Name) (tab browser.Tab) {
	t.Helper()
	var err error
	if name == browser.Firefox {
		ctx, cancel := context.WithTimeout(t.Context(), testwait.Timeout)
		defer cancel()
		tab, err = browser.StartFirefox(ctx)
	} else {
		tab, err = browser.OpenChromiumTab(sharedChromium(t))
	}
	require.NoError(t, err, "open a tab in %s", name)
	t.Cleanup(tab.Close)
	return tab
}
