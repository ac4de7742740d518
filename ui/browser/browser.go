// Package browser drives Chromium and Firefox through one small interface, for tests that must pass in both. The
// product must never import it.
package browser

import (
	"context"
)

// Tab has cookies and storage of its own, in a browser that resolves no names but localhost.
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
	// Close closes the tab, and ends a browser that was started for it.
	Close()
}

// Name names a browser.
type Name string

// These are the browsers that the package drives.
const (
	Chromium Name = "chromium"
	Firefox  Name = "firefox"
)
