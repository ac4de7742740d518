package console

import (
	"context"
	"fmt"
	"net/http"
	"time"

	"github.com/chromedp/cdproto/network"
	"github.com/chromedp/chromedp"

	"gatehouse/cmd/eval/figure"
	"gatehouse/ui/browser"
)

// browserTab is the tab in which the console is open.
type browserTab struct {
	context.Context
	server string
}

func (b *browserTab) signIn(c *http.Cookie) error {
	yes := true
	if err := chromedp.Do(b); err != nil {
		return err
	}
	_, err := chromedp.Call(b, network.SetCookie,
		network.SetCookieParams{Name: c.Name, Value: c.Value, URL: b.server, Path: "/", Secure: &yes, HTTPOnly: &yes, SameSite: network.CookieSameSiteStrict})
	return err
}

// waitFor waits until a script's condition holds in the page.
func (b *browserTab) waitFor(script string) error {
	for end := time.Now().Add(time.Minute); time.Now().Before(end); time.Sleep(time.Millisecond) {
		if holds, err := chromedp.Run(b, chromedp.Evaluate[bool]("!!("+script+")")); err == nil && holds {
			return nil
		}
	}
	return fmt.Errorf("the console does not get so far: %s", script)
}

// paint measures the queue's first paint, by the browser's own clock.
func (m *measurement) paint(b *browserTab) error {
	var took []float64
	for range m.runs {
		if err := chromedp.Do(b, chromedp.Navigate(b.server+"/console/queue")); err != nil {
			return err
		}
		const painted = `performance.getEntriesByName("first-contentful-paint")`
		if err := b.waitFor(painted + ".length"); err != nil {
			return err
		}
		ms, err := chromedp.Run(b, chromedp.Evaluate[float64](painted+"[0].startTime"))
		if err != nil {
			return err
		}
		took = append(took, ms)
	}
	m.Measure("console_first_paint_ms", figure.Median(took))
	return nil
}

// decide decides cases by keyboard only: approve, pick the third reason, go to the next case.
func (m *measurement) decide(b *browserTab) error {
	var whole, next []float64
	const ready = `location.pathname.startsWith("/console/cases/cas_") && document.querySelector(".decide") && [...document.images].every((i) => ` +
		`i.complete && i.naturalWidth > 0)`
	if err := chromedp.Do(b, browser.Press("Enter")); err != nil {
		return err
	}
	if err := b.waitFor(ready); err != nil {
		return err
	}
	for range m.runs {
		at, err := chromedp.Run(b, chromedp.Evaluate[string](`location.pathname`))
		if err != nil {
			return err
		}
		begin := time.Now()
		if err := chromedp.Do(b, browser.Press("a", "g", "3")); err != nil {
			return err
		}
		decided := time.Now()
		if err := chromedp.Do(b, browser.Press("Ctrl+Enter")); err != nil {
			return err
		}
		if err := b.waitFor(`location.pathname !== "` + at + `" && document.querySelector(".decide")`); err != nil {
			return err
		}
		next = append(next, milliseconds(time.Since(decided)))
		if err := b.waitFor(ready); err != nil {
			return err
		}
		whole = append(whole, milliseconds(time.Since(begin)))
	}
	m.Measure("console_next_case_ms", figure.Median(next))
	m.Measure("console_case_by_keys_ms", figure.Median(whole))
	return nil
}
