package capture_test

import (
	"net/http/cookiejar"
	"regexp"
	"strings"
	"testing"

	"gatehouse/appliance/appliancetest"
	"gatehouse/appliance/base/access"
)

// link is a session of a test tenant, and what the branch knows of it.
type link struct {
	node              *appliancetest.Node
	branch            *appliancetest.Client
	session, url, key string
}

func newLink(t *testing.T, n *appliancetest.Node) *link {
	t.Helper()
	return newLinkFrom(t, n, n.TestTenant(t, "specimens").Key(t, access.Operator))
}

func newLinkFrom(t testing.TB, n *appliancetest.Node, branch *appliancetest.Client) *link {
	t.Helper()
	a := branch.Do(t, "POST", "/v1/sessions", appliancetest.JSON(`{"kind":"identity","capture":{}}`)).Want(t, 201)
	return &link{n, branch, a.Text(t, "id"), a.Text(t, "capture_link.url"), a.Text(t, "capture_link.encryption_key")}
}

func (l *link) path() string { return "/capture/session/" + l.session }

func (l *link) ticket() string { return l.url[strings.LastIndex(l.url, "/")+1:] }

func newDevice(t testing.TB, n *appliancetest.Node) *appliancetest.Device {
	t.Helper()
	t.Cleanup(func() {
		if t.Failed() { // a device is not told the cause
			t.Log(regexp.MustCompile(`.*"ERROR".*`).FindAllString(n.Log(), -1))
		}
	})
	return &appliancetest.Device{HTTP: n.Dial(t, nil), Origin: "https://" + n.Appliance().CaptureAddress()}
}

// newBrowser returns a device that keeps cookies and follows redirects.
func newBrowser(t testing.TB, n *appliancetest.Node) *appliancetest.Device {
	t.Helper()
	jar, err := cookiejar.New(nil)
	if err != nil {
		t.Fatal(err)
	}
	d := newDevice(t, n)
	d.HTTP.Jar, d.HTTP.CheckRedirect = jar, nil
	return d
}

// consentInApp returns an app that has redeemed the link and consented.
func (l *link) consentInApp(t *testing.T) *appliancetest.Device {
	t.Helper()
	app := newDevice(t, l.node)
	a := app.Do(t, "POST", l.url, appliancetest.JSON(`{}`)).Want(t, 200)
	app.Token = a.Text(t, "token")
	app.Do(t, "POST", l.path()+"/consent", appliancetest.JSON(map[string]any{"agree": true, "version": a.Text(t, "state.consent.version")})).Want(t, 200)
	return app
}

// uploadPictures returns an app that has sent all pictures.
func (l *link) uploadPictures(t *testing.T) *appliancetest.Device {
	t.Helper()
	app := l.consentInApp(t)
	for _, slot := range []string{"document_front", "document_back", "selfie"} {
		app.Do(t, "PUT", l.path()+"/evidence/"+slot, jpegBody(goodPicture(t))).Want(t, 200)
	}
	return app
}

// waitForState waits for the session's decision, and returns its state.
func (l *link) waitForState(t testing.TB) string {
	t.Helper()
	a := l.branch.Decided(t, l.branch.Do(t, "GET", "/v1/sessions/"+l.session, nil))
	return a.Text(t, "state")
}

func goodPicture(t *testing.T) []byte { return appliancetest.Outcome(t, "approved") }

func jpegBody(b []byte) *appliancetest.Body { return &appliancetest.Body{Kind: "image/jpeg", Bytes: b} }

func formBody(text string) *appliancetest.Body {
	return &appliancetest.Body{Kind: "application/x-www-form-urlencoded", Bytes: []byte(text)}
}

func fileBody(t *testing.T, b []byte) *appliancetest.Body {
	return appliancetest.Form(t, appliancetest.Part{Name: "file", Kind: "application/octet-stream", Bytes: b})
}

// find returns the first group of a pattern in a page.
func find(t testing.TB, a *appliancetest.Response, pattern string) string {
	t.Helper()
	m := regexp.MustCompile(pattern).FindSubmatch(a.Body)
	if m == nil {
		t.Fatalf("the response %d lacks %s: %.2000s", a.Status, pattern, a.Body)
	}
	return string(m[1])
}

func wantPage(t testing.TB, a *appliancetest.Response, status int, state string) *appliancetest.Response {
	t.Helper()
	if got := find(t, a, `data-state="(\w+)"`); got != state || a.Status != status {
		t.Fatalf("page %s with status %d, want %s with %d", got, a.Status, state, status)
	}
	return a
}

func wantCode(t *testing.T, a *appliancetest.Response, status int, code string) {
	t.Helper()
	if a.Status != status || a.Text(t, "code") != code {
		t.Errorf("%d %s, want %d %s", a.Status, a.Body, status, code)
	}
}
