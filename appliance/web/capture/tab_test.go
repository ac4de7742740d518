package capture_test

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"gatehouse/appliance"
	"gatehouse/appliance/appliancetest"
	"gatehouse/store/testwait"
	"gatehouse/ui/browser"
	"gatehouse/ui/browser/tabtest"
)

func TestMain(m *testing.M) { tabtest.Main(m) }

// startBrowserNode starts a node whose certificate the browser trusts.
func startBrowserNode(t testing.TB, options ...appliancetest.Option) *appliancetest.Node {
	t.Helper()
	trusted := appliancetest.Config(func(c *appliance.Config) { c.Certificate, c.Key = tabtest.CertificateFiles(t) })
	return appliancetest.Start(t, append(options, trusted)...)
}

// tab is a browser tab whose errors fail the test.
type tab struct {
	browser.Tab
	t *testing.T
}

func openTab(t *testing.T, name browser.Name) *tab {
	t.Helper()
	return &tab{tabtest.OpenIn(t, name), t}
}

func (b *tab) must(do func(context.Context) error) {
	b.t.Helper()
	ctx, cancel := context.WithTimeout(context.Background(), testwait.Timeout)
	defer cancel()
	if err := do(ctx); err != nil {
		b.t.Fatal(err)
	}
}

func (b *tab) goTo(url string) {
	b.t.Helper()
	b.must(func(ctx context.Context) error { return b.Navigate(ctx, url) })
}

func (b *tab) evaluate(ctx context.Context, expression string, into any) error {
	text, err := b.Evaluate(ctx, "(async () => JSON.stringify(await ("+expression+") ?? null))()")
	if err != nil {
		return fmt.Errorf("%.200s: %w", expression, err)
	}
	return json.Unmarshal([]byte(text), into)
}

// evaluate returns the value of an expression, on a page that is not about to be left.
func evaluate[T any](b *tab, expression string) (v T) {
	b.t.Helper()
	b.must(func(ctx context.Context) error { return b.evaluate(ctx, expression, &v) })
	return v
}

// waitFor evaluates an expression on a loaded page until it is true, also across navigations.
func (b *tab) waitFor(expression string) {
	b.t.Helper()
	b.poll(`document.readyState === "complete" && (` + expression + ")")
}

// poll is like until, but does not wait for the page.
func (b *tab) poll(expression string) {
	b.t.Helper()
	var err error
	testwait.Until(b.t, func() (holds bool) {
		ctx, cancel := context.WithTimeout(context.Background(), testwait.Timeout)
		defer cancel()
		if err = b.evaluate(ctx, "!!("+expression+")", &holds); !holds {
			time.Sleep(100 * time.Millisecond) // leaves the CPU to the camera
		}
		return holds
	}, func() string {
		return fmt.Sprintf("%s (%v), at\n%s", expression, err, evaluate[string](b, `[document.body.innerText, sessionStorage.log,
			JSON.stringify({ready: document.readyState, isHidden: document.hidden, isLeaving: document.isLeaving})].join("\n")`))
	})
}

// screenshot saves a screenshot if SHOTS names a directory.
func (b *tab) screenshot(name string) {
	b.t.Helper()
	dir := os.Getenv("SHOTS")
	if dir == "" {
		return
	}
	b.must(func(ctx context.Context) error {
		png, err := b.Screenshot(ctx)
		if err != nil {
			return err
		}
		return os.WriteFile(filepath.Join(dir, strings.ReplaceAll(b.t.Name(), "/", "-")+"-"+name+".png"), png, 0o644)
	})
}

// readStorage returns an item of sessionStorage, also while the page is being left.
func (b *tab) readStorage(key string) (value string) {
	b.t.Helper()
	testwait.For(b.t, "the page's "+key, func() bool {
		ctx, cancel := context.WithTimeout(context.Background(), testwait.Timeout)
		defer cancel()
		return b.evaluate(ctx, fmt.Sprintf(`sessionStorage.getItem(%q) ?? ""`, key), &value) == nil
	})
	return value
}
