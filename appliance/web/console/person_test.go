package console_test

import (
	"bytes"
	"html"
	"io"
	"maps"
	"net/http"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/pquerna/otp/totp"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/appliancetest"
	"gatehouse/appliance/base/access"
	"gatehouse/store/testwait"
)

const password = "three brown horses at dawn"

// person is a staff member whose browser runs no scripts, the baseline for all users.
type person struct {
	name   string
	node   *appliancetest.Node
	http   *http.Client
	cookie []*http.Cookie
	key    string // of the authenticator
	tenant string
}

// totpPeriod is how long an authenticator shows a code.
const totpPeriod = 30 * time.Second

// response is the response to a person's request.
type response struct {
	code   int
	header http.Header
	page   string
}

// newVisitor returns a visitor who is not signed in.
func newVisitor(t testing.TB, n *appliancetest.Node) *person {
	return &person{node: n, http: n.Dial(t, nil)}
}

// newUser invites a person through the API, follows the link and sets a password.
func newUser(t testing.TB, n *appliancetest.Node, of *appliancetest.Tenant, name string, roles ...access.Role) *person {
	t.Helper()
	user, link := of.Invite(t, name, roles...)
	p := newVisitor(t, n)
	p.name, p.tenant = name, of.ID
	if page := p.get(t, link).want(t, 200).page; !strings.Contains(page, html.EscapeString(name)) {
		t.Fatalf("the invitation is not for %q:\n%s", name, page)
	}
	p.post(t, link, nil).want(t, 303)
	p.setPassword(t, "p"+strings.ToLower(user[20:]))
	return p
}

// setPassword sets a login name, a password and an authenticator.
func (p *person) setPassword(t testing.TB, login string) {
	t.Helper()
	page := p.get(t, "/console/account").want(t, 200).page
	p.key = find(t, page, `<p><code>([A-Z2-7]{32})</code></p>`)
	a := p.post(t, "/console/account/password", url.Values{"login": {login}, "password": {password},
		"ticket": {formValue(t, page, "/console/account/password", "ticket")}, "code": {p.totpCode(t)}}).want(t, 200)
	if n := len(regexp.MustCompile(`<li><code>`).FindAllString(a.page, -1)); n != 8 {
		t.Fatalf("%d recovery codes:\n%s", n, a.page)
	}
}

// Somebody who has scanned the key and then chosen too short a password must not need to scan again.
func TestRefusedPasswordKeepsTheAuthenticator(t *testing.T) {
	t.Parallel()
	n := appliancetest.NodeOf(t)
	p := newUser(t, n, n.Home, "Reviewer", access.Reviewer)
	const form, shownKey = "/console/account/password", `<p><code>([A-Z2-7]{32})</code></p>`
	send := func(page, password string, status int) string {
		return p.post(t, form, url.Values{"password": {password}, "ticket": {formValue(t, page, form, "ticket")}, "code": {p.totpCode(t)}}).want(t, status).page
	}
	page := p.get(t, "/console/account").want(t, 200).page
	p.key = find(t, page, shownKey)
	if page = send(page, "short", 400); find(t, page, shownKey) != p.key {
		t.Error("the refused form shows another key")
	}
	if strings.Contains(send(page, password, 200), p.key) {
		t.Error("the key is still shown when it is active")
	}
}

func (p *person) totpCode(t testing.TB) string {
	t.Helper()
	code, err := totp.GenerateCode(p.key, p.node.Clock.Now())
	require.NoError(t, err)
	return code
}

func find(t testing.TB, page, pattern string) string {
	t.Helper()
	m := regexp.MustCompile(pattern).FindStringSubmatch(page)
	if m == nil {
		t.Fatalf("no %s in\n%s", pattern, page)
	}
	return html.UnescapeString(m[1])
}

// formValue returns a field of the form with the given action.
func formValue(t testing.TB, page, action, name string) string {
	t.Helper()
	_, form, found := strings.Cut(page, `action="`+action+`"`)
	if !found {
		t.Fatalf("no form goes to %s in\n%s", action, page)
	}
	form, _, _ = strings.Cut(form, "</form>")
	return find(t, form, `name="`+regexp.QuoteMeta(name)+`" value="([^"]*)"`)
}

func (p *person) get(t testing.TB, path string, headers ...string) *response {
	t.Helper()
	return p.send(t, "GET", path, nil, headers...)
}

// post posts a form, adding a key if it has none, as a page would. It says yes if the console asks first.
func (p *person) post(t testing.TB, path string, form url.Values, headers ...string) *response {
	t.Helper()
	if form == nil {
		form = url.Values{}
	}
	if !form.Has("key") {
		form.Set("key", t.Name()+time.Now().String())
	}
	if !form.Has("seen") {
		form.Set("seen", "none") // as from a page that shows no object
	}
	a := p.send(t, "POST", path, form, headers...)
	if a.asksFirst() {
		form = maps.Clone(form)
		form.Set("confirm", "yes")
		return p.send(t, "POST", path, form, headers...)
	}
	return a
}

func (a *response) asksFirst() bool { return strings.Contains(a.page, `id="question"`) }

func (p *person) send(t testing.TB, method, path string, form url.Values, headers ...string) *response {
	t.Helper()
	body := &appliancetest.Body{Bytes: []byte(form.Encode())}
	if form != nil {
		body.Kind = "application/x-www-form-urlencoded"
	}
	return p.upload(t, method, path, body, headers...)
}

func (p *person) upload(t testing.TB, method, path string, body *appliancetest.Body, headers ...string) *response {
	t.Helper()
	content := body.Bytes
	_, boundary, isMultipart := strings.Cut(body.Kind, "boundary=")
	if isMultipart && !regexp.MustCompile(`name="(seen|form\.page)"`).Match(content) { // made up, as post does it
		content = append([]byte("--"+boundary+"\r\nContent-Disposition: form-data; name=\"seen\"\r\n\r\nnone\r\n"), content...)
	}
	r, err := http.NewRequestWithContext(t.Context(), method, "https://"+p.node.Address()+path, bytes.NewReader(content))
	require.NoError(t, err)
	if body.Kind != "" {
		r.Header.Set("Content-Type", body.Kind)
	}
	r.Header.Set("Sec-Fetch-Site", "same-origin")
	for _, h := range headers {
		name, value, _ := strings.Cut(h, ": ")
		r.Header.Set(name, value)
	}
	for _, c := range p.cookie {
		r.AddCookie(c)
	}
	res, err := p.http.Do(r)
	require.NoError(t, err)
	defer res.Body.Close()
	b, err := io.ReadAll(res.Body)
	require.NoError(t, err)
	for _, c := range res.Cookies() {
		assert.True(t, c.Secure, "Secure: %s", path)
		assert.True(t, c.HttpOnly, "HttpOnly")
		assert.Equal(t, "/", c.Path, "Path")
		assert.Empty(t, c.Domain, "Domain")
		p.cookie = slices.DeleteFunc(p.cookie, func(old *http.Cookie) bool { return old.Name == c.Name })
		if c.MaxAge >= 0 {
			p.cookie = append(p.cookie, &http.Cookie{Name: c.Name, Value: c.Value})
		}
	}
	return &response{res.StatusCode, res.Header, string(b)}
}

func (a *response) want(t testing.TB, code int) *response {
	t.Helper()
	if a.code != code {
		t.Fatalf("%d, want %d: %s\n%s", a.code, code, a.header.Get("Location"), a.page)
	}
	return a
}

// has checks that the HTML contains each of the texts.
func (a *response) has(t testing.TB, texts ...string) *response {
	t.Helper()
	for _, text := range texts {
		if !strings.Contains(a.page, text) {
			t.Errorf("the page lacks %q: %s", text, a.page)
		}
	}
	return a
}

// lacks checks that the HTML contains none of the texts.
func (a *response) lacks(t testing.TB, texts ...string) *response {
	t.Helper()
	for _, text := range texts {
		if strings.Contains(a.page, text) {
			t.Errorf("the page has %q: %s", text, a.page)
		}
	}
	return a
}

// hasText checks that the unescaped HTML contains each of the texts.
func (a *response) hasText(t testing.TB, texts ...string) *response {
	t.Helper()
	for _, text := range texts {
		if !strings.Contains(html.UnescapeString(a.page), text) {
			t.Fatalf("no %q in\n%s", text, a.page)
		}
	}
	return a
}

// waitForText reloads a page until it contains the text.
func (p *person) waitForText(t testing.TB, path, text string) {
	t.Helper()
	testwait.For(t, path+" shows "+text, func() bool { return strings.Contains(p.get(t, path).page, text) })
}
