// Package console measures the built program's console as a reviewer uses it: in a browser, by keyboard only.
package console

import (
	"bytes"
	"compress/gzip"
	"context"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"runtime"
	"strings"
	"time"

	"github.com/chromedp/chromedp"

	"gatehouse/appliance/api"
	"gatehouse/appliance/client"
	"gatehouse/cmd/eval/figure"
	"gatehouse/cmd/eval/machine"
	"gatehouse/cmd/eval/node"
	"gatehouse/cmd/eval/past"
	"gatehouse/cmd/eval/perception"
	"gatehouse/store/state"
	"gatehouse/ui/browser"
)

// Options configures a run.
type Options struct {
	Program string // the built gatehouse
	Cases   int    // open cases in the long queue; 0 means 100,000
	Quick   bool
}

const usualCases = 100_000

// measurement is one run against one node's console.
type measurement struct {
	*figure.Report
	program string
	data    string
	node    *node.Node
	cases   int
	runs    int
}

func (m *measurement) figures() []figure.Figure {
	return []figure.Figure{
		figure.Goal("console_script_kb", "kB", 1, "<", 10),            // compressed, as a browser might load it
		figure.Goal("console_first_paint_ms", "ms", 0, "<", 500),      // of the queue
		figure.Goal("console_next_case_ms", "ms", 0, "<", 300),        // from the decision until the next case can be read
		figure.Info("console_case_by_keys_ms", "ms", 0),               // a whole case, without the reviewer's thinking time
		figure.Goal(m.long("console_queue_%s_ms"), "ms", 0, "<", 300), // the queue page with that many open cases
	}
}

func (m *measurement) long(name string) string { return fmt.Sprintf(name, figure.Size(m.cases)) }

// Run implements make bench-console.
func Run(ctx context.Context, r *figure.Report, o Options) (err error) {
	m := &measurement{Report: r, program: o.Program, cases: o.Cases, runs: 9}
	if m.cases == 0 {
		m.cases = usualCases
	}
	if o.Quick {
		m.runs = 3
	}
	r.Declare(m.figures()...)
	if filepath.Base(m.program) == m.program {
		m.program = "./" + m.program // a local file, not a command on PATH
	}
	if _, err := os.Stat(m.program); err != nil {
		r.Skip("no-binary")
		return nil
	}
	dir, err := os.MkdirTemp(figure.BuildDir, "console-")
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()
	if m.data, err = filepath.Abs(filepath.Join(dir, "data")); err != nil {
		return err
	}
	fmt.Fprintf(r.Out, "%s, %d cores.\n\n", machine.CPUModel(), runtime.NumCPU())
	if err := m.withNode(ctx, m.keyboardFlow); errors.Is(err, browser.ErrMissing) {
		fmt.Fprintf(r.Out, "%v\n\n", err)
		r.Skip("no-browser")
		return nil
	} else if err != nil {
		return err
	}
	who := past.Owner{Tenant: m.node.Who.Tenant, Client: m.node.Who.Client}
	if _, err := past.Fill(ctx, r.Progress, m.data, who, state.InReview, m.cases); err != nil {
		return err
	}
	if err := m.withNode(ctx, m.queue); err != nil {
		return err
	}
	r.Table(m.table())
	return nil
}

// table returns the figures of a complete run as a table.
func (m *measurement) table() figure.Table {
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

// withNode starts a node, calls do, and stops the node.
func (m *measurement) withNode(ctx context.Context, do func(context.Context) error) (err error) {
	who := node.Credentials{}
	if m.node != nil {
		who = m.node.Who
	}
	if m.node, err = node.Start(ctx, m.program, runtime.NumCPU(), m.data, who); err != nil {
		return err
	}
	if err := do(ctx); err != nil {
		return errors.Join(err, m.node.Kill())
	}
	return m.node.Stop()
}

// reviewer signs a reviewer in by invitation, and returns the client and the session cookie.
func (m *measurement) reviewer(ctx context.Context) (*http.Client, *http.Cookie, error) {
	admin, err := client.New(client.Config{Server: m.node.Server, CA: m.node.CA, Key: m.node.Who.Admin})
	if err != nil {
		return nil, nil, err
	}
	name := "Rita"
	u, err := admin.InviteUser(ctx, "", api.UserRequest{Name: &name, Roles: []api.Role{"reviewer"}})
	if err != nil {
		return nil, nil, err
	}
	c := &http.Client{Transport: m.node.Transport(), Timeout: node.StartTime,
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }}
	res, err := c.Post(m.node.Server+*u.Link, "application/x-www-form-urlencoded", strings.NewReader("key=eval"))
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
func (m *measurement) queue(ctx context.Context) error {
	c, cookie, err := m.reviewer(ctx)
	if err != nil {
		return err
	}
	var took []float64
	for range 20 * m.runs {
		begin := time.Now()
		page, err := get(ctx, c, m.node.Server+"/console/queue", cookie)
		if err != nil {
			return err
		}
		took = append(took, milliseconds(time.Since(begin)))
		if !bytes.Contains(bytes.ReplaceAll(page, []byte(","), nil), fmt.Appendf(nil, ">%d unassigned", m.cases)) {
			return fmt.Errorf("the queue does not have %d cases: %.2000s", m.cases, page)
		}
	}
	m.Measure(m.long("console_queue_%s_ms"), figure.Median(took))
	return nil
}

func get(ctx context.Context, c *http.Client, url string, cookie *http.Cookie) ([]byte, error) {
	r, err := http.NewRequestWithContext(ctx, http.MethodGet, url, nil)
	if err != nil {
		return nil, err
	}
	r.AddCookie(&http.Cookie{Name: cookie.Name, Value: cookie.Value})
	res, err := c.Do(r)
	if err != nil {
		return nil, err
	}
	defer res.Body.Close()
	b, err := io.ReadAll(res.Body)
	if err == nil && res.StatusCode != http.StatusOK {
		err = fmt.Errorf("%s answered %d", url, res.StatusCode)
	}
	return b, err
}

func milliseconds(d time.Duration) float64 { return float64(d) / float64(time.Millisecond) }

// keyboardFlow measures a reviewer's work: opening the queue, and deciding one case after another.
func (m *measurement) keyboardFlow(ctx context.Context) error {
	block, _ := pem.Decode(m.node.CA)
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
	b := &browserTab{tab, m.node.Server}
	if err := b.signIn(cookie); err != nil {
		return err
	}
	if err := m.paint(b); err != nil {
		return err
	}
	return m.decide(b)
}

// createDuplicates creates cases for review by verifying one face under many names.
func (m *measurement) createDuplicates(ctx context.Context, cases int) error {
	e, err := perception.Open(runtime.NumCPU())
	if err != nil {
		return err
	}
	defer e.Close()
	in, err := perception.MakeInputs(ctx, e)
	if err != nil {
		return err
	}
	branch, err := m.node.Caller()
	if err != nil {
		return err
	}
	for n := range cases + 1 { // the first is approved
		person := fmt.Sprintf("customer %d", n)
		front, err := client.NewPicture(bytes.NewReader(in.Evidence.Document), int64(len(in.Evidence.Document)))
		if err != nil {
			return err
		}
		selfie, err := client.NewPicture(bytes.NewReader(in.Evidence.Selfie), int64(len(in.Evidence.Selfie)))
		if err != nil {
			return err
		}
		x, err := branch.Verify(ctx, "", 30*time.Second,
			client.Verification{DocumentFront: front, Selfie: selfie, Session: api.SessionRequest{Kind: api.SessionKindIdentity, SubjectRef: &person,
				Consent: api.Consent{TextVersion: "2026-03", GivenAt: time.Now().UTC().Truncate(time.Second), Channel: api.ConsentChannelBranch}}})
		if err != nil {
			return err
		}
		for err == nil && (x.State == api.SessionStateSubmitted || x.State == api.SessionStateProcessing) { // keep waiting if the machine is busy
			x, err = branch.Session(ctx, x.Id, 30*time.Second)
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
func (m *measurement) script(ctx context.Context, c *http.Client, cookie *http.Cookie) error {
	page, err := get(ctx, c, m.node.Server+"/console/queue", cookie)
	if err != nil {
		return err
	}
	path := regexp.MustCompile(`<script [^>]*src="([^"]+)"`).FindSubmatch(page)
	if path == nil {
		return errors.New("the queue has no script")
	}
	script, err := get(ctx, c, m.node.Server+string(path[1]), cookie)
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
