package journey_test

import (
	"context"
	"crypto/x509"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"gatehouse/store/testwait"
	"gatehouse/ui/browser"
)

// tab is a browser whose errors fail the test.
type tab struct {
	browser.Tab
	t *testing.T
}

func startBrowser(t *testing.T, name browser.Name, trusted *x509.Certificate) *tab {
	t.Helper()
	b := &tab{t: t}
	b.must(func(ctx context.Context) (err error) {
		b.Tab, err = browser.Start(ctx, name, trusted)
		return err
	})
	t.Cleanup(b.Close)
	return b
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

// ask returns the value of an expression, on a page that is not about to be left.
func ask[T any](b *tab, expression string) (v T) {
	b.t.Helper()
	b.must(func(ctx context.Context) error { return b.evaluate(ctx, expression, &v) })
	return v
}

// until evaluates an expression on a loaded page until it is true, also across navigations.
func (b *tab) until(expression string) {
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
		return fmt.Sprintf("%s (%v), at\n%s", expression, err, ask[string](b, `[document.body.innerText, sessionStorage.log,
			JSON.stringify({ready: document.readyState, isHidden: document.hidden, isLeaving: document.isLeaving})].join("\n")`))
	})
}

// shoot saves a screenshot if SHOTS names a directory.
func (b *tab) shoot(name string) {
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

// stored returns an item of sessionStorage, also while the page is being left.
func (b *tab) stored(key string) (value string) {
	b.t.Helper()
	testwait.For(b.t, "the page's "+key, func() bool {
		ctx, cancel := context.WithTimeout(context.Background(), testwait.Timeout)
		defer cancel()
		return b.evaluate(ctx, fmt.Sprintf(`sessionStorage.getItem(%q) ?? ""`, key), &value) == nil
	})
	return value
}
