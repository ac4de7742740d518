// Package browser drives Chromium and Firefox through one small interface, for tests that must pass in both. The
// product must never import it.
package browser

import (
	"context"
	"crypto/x509"
	"fmt"
)

// Tab is the only tab of a browser that has a profile of its own and resolves no names but localhost.
type Tab interface {
	// Preload runs a script before every later page's own.
	Preload(ctx context.Context, script string) error
	// Resize sets the viewport, in CSS pixels.
	Resize(ctx context.Context, width, height int) error
	// Navigate loads a page.
	Navigate(ctx context.Context, url string) error
	// Evaluate returns the value of an expression that yields a string, or a promise of one.
	Evaluate(ctx context.Context, expression string) (string, error)
	// Screenshot returns the viewport as PNG.
	Screenshot(ctx context.Context) ([]byte, error)
	// Close ends the browser.
	Close()
}

// Name names a browser.
type Name string

// These are the browsers that Start knows.
const (
	Chromium Name = "chromium"
	Firefox  Name = "firefox"
)

// Start starts a browser that accepts the certificate. ctx limits only the start.
func Start(ctx context.Context, name Name, trusted *x509.Certificate) (Tab, error) {
	switch name {
	case Chromium:
		return startChromium(trusted)
	case Firefox:
		return startFirefox(ctx)
	}
	return nil, fmt.Errorf("unknown browser %q", name)
}
