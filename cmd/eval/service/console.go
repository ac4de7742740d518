package service

import (
	"bytes"
	"cmp"
	"compress/gzip"
	"context"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"net/http"
	"path/filepath"
	"regexp"
	"runtime"
	"strings"
	"time"

	"github.com/chromedp/cdproto/network"
	"github.com/chromedp/chromedp"

	"gatehouse/appliance/api"
	"gatehouse/cmd/eval/figure"
	"gatehouse/cmd/eval/past"
	"gatehouse/cmd/eval/rig"
	"gatehouse/store/state"
	"gatehouse/ui/browser"
)

const usualQueue = 100_000

// consoleRun is one run against one node's console.
type consoleRun struct {
	*figure.Report
	node  *rig.Node
	cases int
	runs  int
}

func (m *consoleRun) figures() []figure.Figure {
	return []figure.Figure{
		figure.Goal("console_script_kb", "kB", 1, "<", 10),            // compressed, as a browser might load it
		figure.Goal("console_first_paint_ms", "ms", 0, "<", 500),      // of the queue
		figure.Goal("console_next_case_ms", "ms", 0, "<", 300),        // from the decision until the next case can be read
		figure.Info("console_case_by_keys_ms", "ms", 0),               // a whole case, without the reviewer's thinking time
		figure.Goal(m.long("console_queue_%s_ms"), "ms", 0, "<", 300), // the queue page with that many open cases
	}
}

func (m *consoleRun) long(name string) string { return fmt.Sprintf(name, figure.Size(m.cases)) }

// Console measures the console as a reviewer uses it: in a browser, by keyboard only, and with a long queue.
func Console(ctx context.Context, r *figure.Report, o rig.Options) error {
	m := &consoleRun{Report: r, cases: cmp.Or(o.Rows, usualQueue), runs: o.IfQuick(3, 9)}
	if r.Declare(m.figures()...); o.LacksProgram(r) {
		return nil
	}
	dir, err := r.TempDir()
	if err != nil {
		return err
	}
	data := filepath.Join(dir, "data")
	var who rig.Credentials
	withNode := func(do func(context.Context) error) (err error) {
		if m.node, err = rig.StartNode(ctx, o.Program, data, who); err != nil {
			return err
		}
		who = m.node.Who
		return errors.Join(do(ctx), m.node.Stop())
	}
	if err := withNode(m.keyboardFlow); errors.Is(err, browser.ErrMissing) {
		fmt.Fprintf(r.Out, "%v\n\n", err)
		r.Skip("no-browser")
		return nil
	} else if err != nil {
		return err
	}
	if _, err := past.Fill(ctx, r.Progress, data, past.Owner{Tenant: who.Tenant, Client: who.Client}, state.InReview, m.cases); err != nil {
		return err
	}
	if err := withNode(m.queue); err != nil {
		return err
	}
	r.Table(m.table())
	return nil
}

// table returns the figures of a complete run as a table.
func (m *consoleRun) table() figure.Table {
	t := figure.Table{Title: "A reviewer who works by keyboard", Head: []string{"what", "measured"},
		Note: "Times are medians, in Chromium on the node's machine. The long queue is timed with a plain HTTP client."}
	for _, row := range []struct{ name, figure, format string }{
		{"JavaScript, compressed", "console_script_kb", "%.1f kB"},
		{"first contentful paint of the queue", "console_first_paint_ms", "%.0f ms"},
		{"from a decision until the next case can be read", "console_next_case_ms", "%.0f ms"},
		{"a whole case, without the reviewer's thinking", "console_case_by_keys_ms", "%.0f ms"},
		{"the queue with " + figure.Size(m.cases) + " open cases", m.long("console_queue_%s_ms"), "%.0f ms"},
	} {
		value, _ := m.Value(row.figure)
		t.Add(row.name, fmt.Sprintf(row.format, value))
	}
	return t
}

// reviewer signs a reviewer in by invitation, and returns the client and the session cookie.
func (m *consoleRun) reviewer(ctx context.Context) (*http.Client, *http.Cookie, error) {
	name := "Rita"
	u, err := m.node.Admin.InviteUser(ctx, "", api.UserRequest{Name: &name, Roles: []api.Role{"reviewer"}})
	if err != nil {
		return nil, nil, err
	}
	c := &http.Client{Transport: m.node.Transport(), Timeout: time.Minute,
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }}
	res, err := c.Post(m.node.Address+*u.Link, "application/x-www-form-urlencoded", strings.NewReader("key=eval"))
	if err != nil {
		return nil, nil, err
	}
	defer res.Body.Close()
	for _, one := range res.Cookies() {
		if one.Name == "__Host-gh" {
			return c, one, nil
		}
	}
	return nil, nil, fmt.Errorf("the invitation was answered with status %d", res.StatusCode)
}

// queue measures the node's response time for the queue page with many open cases.
func (m *consoleRun) queue(ctx context.Context) error {
	c, cookie, err := m.reviewer(ctx)
	if err != nil {
		return err
	}
	// The keyboard flow leaves one case claimed, which counts too once the claim has lapsed.
	count := regexp.MustCompile(fmt.Sprintf(">(%d|%d) unassigned", m.cases, m.cases+1))
	var took []float64
	for range 20 * m.runs {
		begin := time.Now()
		page, err := getPage(ctx, c, m.node.Address+"/console/queue", cookie)
		if err != nil {
			return err
		}
		took = append(took, rig.Milliseconds(time.Since(begin)))
		if !count.Match(bytes.ReplaceAll(page, []byte(","), nil)) {
			return fmt.Errorf("the queue does not have %d cases: %.2000s", m.cases, page)
		}
	}
	m.Measure(m.long("console_queue_%s_ms"), figure.Median(took))
	return nil
}

// keyboardFlow measures a reviewer's work: opening the queue, and deciding one case after another.
func (m *consoleRun) keyboardFlow(ctx context.Context) error {
	block, _ := pem.Decode(m.node.Certificate)
	if block == nil {
		return errors.New("the node's certificate is no PEM")
	}
	trusted, err := x509.ParseCertificate(block.Bytes)
	if err != nil {
		return err
	}
	browser, stop, err := browser.StartChromium(trusted)
	if err != nil {
		return err
	}
	defer stop()
	if err := m.createDuplicates(ctx, m.runs+1); err != nil {
		return err
	}
	c, cookie, err := m.reviewer(ctx)
	if err == nil {
		err = m.script(ctx, c, cookie)
	}
	if err != nil {
		return err
	}
	tab, end := chromedp.NewContext(browser)
	defer end()
	b := &browserTab{tab, m.node.Address}
	if err := b.signIn(cookie); err != nil {
		return err
	}
	if err := m.paint(b); err != nil {
		return err
	}
	return m.decide(b)
}

// createDuplicates creates cases for review by verifying one face under many names.
func (m *consoleRun) createDuplicates(ctx context.Context, cases int) error {
	e, err := rig.OpenEngine(runtime.NumCPU())
	if err != nil {
		return err
	}
	defer e.Close()
	in, err := rig.MakeInputs(ctx, e)
	if err != nil {
		return err
	}
	for n := range cases + 1 { // the first is approved
		x, err := m.node.Verify(ctx, fmt.Sprint("customer ", n), in.Evidence)
		for err == nil && (x.State == api.SessionStateSubmitted || x.State == api.SessionStateProcessing) { // keep waiting if the machine is busy
			x, err = m.node.Branch.Session(ctx, x.Id, rig.DecisionWait)
		}
		if err != nil {
			return err
		}
		if n > 0 && string(x.State) != state.InReview {
			return fmt.Errorf("a face under another name is %s, not in review", x.State)
		}
	}
	return nil
}

// script measures the compressed size of the script that a browser loads.
func (m *consoleRun) script(ctx context.Context, c *http.Client, cookie *http.Cookie) error {
	page, err := getPage(ctx, c, m.node.Address+"/console/queue", cookie)
	if err != nil {
		return err
	}
	path := regexp.MustCompile(`<script [^>]*src="([^"]+)"`).FindSubmatch(page)
	if path == nil {
		return errors.New("the queue has no script")
	}
	script, err := getPage(ctx, c, m.node.Address+string(path[1]), cookie)
	if err != nil {
		return err
	}
	var b bytes.Buffer
	z := gzip.NewWriter(&b)
	if _, err := z.Write(script); err != nil {
		return err
	}
	if err := z.Close(); err != nil {
		return err
	}
	m.Measure("console_script_kb", float64(b.Len())/1000)
	return nil
}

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
func (m *consoleRun) paint(b *browserTab) error {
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

// decide decides cases by keyboard only: answer up to three questions for the applicant, and go to the next case.
func (m *consoleRun) decide(b *browserTab) error {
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
		if err := chromedp.Do(b, browser.Press("a", "a", "a")); err != nil {
			return err
		}
		decided := time.Now()
		if err := chromedp.Do(b, browser.Press("Ctrl+Enter")); err != nil {
			return err
		}
		if err := b.waitFor(`location.pathname !== "` + at + `" && document.querySelector(".decide")`); err != nil {
			return err
		}
		next = append(next, rig.Milliseconds(time.Since(decided)))
		if err := b.waitFor(ready); err != nil {
			return err
		}
		whole = append(whole, rig.Milliseconds(time.Since(begin)))
	}
	m.Measure("console_next_case_ms", figure.Median(next))
	m.Measure("console_case_by_keys_ms", figure.Median(whole))
	return nil
}

func getPage(ctx context.Context, c *http.Client, url string, cookie *http.Cookie) ([]byte, error) {
	return rig.Fetch(ctx, c, http.MethodGet, url, http.Header{"Cookie": {cookie.Name + "=" + cookie.Value}}, nil)
}
