package staff_test

import (
	"bufio"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"errors"
	"io"
	"net"
	"net/http"
	"net/http/cookiejar"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/account/staff"
	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/problem"
	"gatehouse/store/command"
	"gatehouse/store/testtier"
)

// idp is a local identity provider.
type idp struct{ Issuer, Authority string }

// provide starts a provider that redirects browsers to origin.
func provide(t testing.TB, origin string) *idp {
	t.Helper()
	program := filepath.Join(t.TempDir(), "provider")
	build := exec.Command("go", "build", "-o", program, ".")
	build.Dir = "testdata/provider"
	output, err := build.CombinedOutput()
	require.NoError(t, err, "%s", output)
	run := exec.Command(program, origin+staff.ProviderPath)
	run.Stderr = os.Stderr
	in, err := run.StdinPipe()
	must(t, err)
	out, err := run.StdoutPipe()
	must(t, err)
	must(t, run.Start())
	t.Cleanup(func() { in.Close(); _ = run.Wait() })
	line, err := bufio.NewReader(out).ReadBytes('\n')
	must(t, err)
	p := &idp{}
	must(t, json.Unmarshal(line, p))
	return p
}

// leaveGroups takes all groups with a role from the next user who signs in, for that sign-in.
func (p *idp) leaveGroups(t testing.TB) {
	t.Helper()
	answer, err := p.browser(t).Get(p.Issuer + "/leave")
	must(t, err)
	must(t, answer.Body.Close())
}

// browser returns an HTTP client for a user of the provider.
func (p *idp) browser(t testing.TB) *http.Client {
	t.Helper()
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM([]byte(p.Authority))
	jar, err := cookiejar.New(nil)
	must(t, err)
	return &http.Client{Jar: jar, Transport: &http.Transport{TLSClientConfig: &tls.Config{RootCAs: roots}, DisableKeepAlives: true},
		CheckRedirect: func(r *http.Request, _ []*http.Request) error {
			if !strings.HasPrefix(r.URL.String(), p.Issuer) {
				return http.ErrUseLastResponse // back to the console
			}
			return nil
		}}
}

// attemptSignIn signs in at the provider, and returns the callback's query.
func (p *idp) signIn(t testing.TB, location, name string) url.Values {
	t.Helper()
	b := p.browser(t)
	page, err := b.Get(location)
	must(t, err)
	defer page.Body.Close()
	text, err := io.ReadAll(page.Body)
	must(t, err)
	request := regexp.MustCompile(`name="id" value="([^"]+)"`).FindSubmatch(text)
	require.NotNil(t, request, "%s: request: %s", page.Status, text)
	back, err := b.PostForm(p.Issuer+"/login/username", url.Values{"id": {string(request[1])}, "username": {name}, "password": {"verysecure"}})
	must(t, err)
	defer back.Body.Close()
	u, err := back.Location()
	must(t, err)
	return u.Query()
}

func (p *idp) set(t testing.TB, w *world, change func(*staff.ProviderSettings)) *command.Provider {
	t.Helper()
	secret := "a shared secret"
	n := staff.ProviderSettings{Name: "Bank login", Issuer: p.Issuer, Client: "gatehouse", Secret: &secret, Authority: p.Authority,
		Groups: []*command.Group{{Name: "kyc-review", Role: "reviewer"}, {Name: "kyc-compliance", Role: "compliance"}}}
	if change != nil {
		change(&n)
	}
	row, err := w.SetProvider(t.Context(), w.admin(), n)
	must(t, err)
	return row
}

// Through a real provider and back.
func TestSignInByProvider(t *testing.T) {
	testtier.Full(t)
	w := found(t)
	v := w.visitor()
	p := provide(t, v.Origin)
	_, err := w.BeginProviderSignIn(t.Context(), "", v.Origin, staff.PromptIfNeeded)
	refused(t, err, problem.NotFound)
	row := p.set(t, w, nil)
	if strings.Contains(string(row.Secret), "shared") {
		t.Error("the secret is in the clear")
	}
	e, err := w.SignInOptions("", v.Origin)
	require.NoError(t, err)
	assert.Equal(t, "Bank login", e.Provider, "Provider")
	there := func(name string) (*staff.ProviderRedirect, url.Values) {
		t.Helper()
		d, err := w.BeginProviderSignIn(t.Context(), "", v.Origin, staff.PromptIfNeeded)
		must(t, err)
		return d, p.signIn(t, d.Location, name)
	}
	d, query := there("test-user@127.0.0.1")
	in, err := w.FinishProviderSignIn(t.Context(), v, d.Cookie, query)
	must(t, err)
	who, l, err := w.Authenticate(in.Cookie)
	require.NoError(t, err)
	assert.Equal(t, []access.Role{access.Reviewer, access.Compliance}, who.Roles, "who.Roles")
	assert.Equal(t, access.ByProvider, who.Authn, "who.Authn")
	assert.True(t, l.HasRecentStepUp(w.clock()), "HasRecentStepUp: %+v", l)
	if name := w.Name(w.tenant, who.Client); name != "Test User" {
		t.Errorf("called %q", name)
	}
	_, err = w.FinishProviderSignIn(t.Context(), v, d.Cookie, query) // the code again
	refused(t, err, problem.ProviderFailed)
	_, query = there("test-user@127.0.0.1")
	_, err = w.FinishProviderSignIn(t.Context(), v, d.Cookie, query) // another browser's callback
	refused(t, err, problem.WrongSignIn)
	_, err = w.FinishProviderSignIn(t.Context(), v, "", query)
	refused(t, err, problem.WrongSignIn)

	d, query = there("test-user2")
	_, err = w.FinishProviderSignIn(t.Context(), v, d.Cookie, query)
	refused(t, err, problem.Forbidden) // in no group that has a role
	d, err = w.BeginProviderSignIn(t.Context(), "", v.Origin, staff.PromptStepUp)
	must(t, err)
	in2, err := w.FinishProviderSignIn(t.Context(), v, d.Cookie, p.signIn(t, d.Location, "test-user@127.0.0.1"))
	must(t, err)
	same, _, err := w.Authenticate(in2.Cookie)
	require.NoError(t, err)
	assert.Equal(t, who.Client, same.Client, "same.Client")
	from := v
	from.Caller = who
	_, _, err = w.SetPassword(t.Context(), from, l, staff.PasswordChange{Login: "x", Password: "around the provider"})
	refused(t, err, problem.Forbidden)
	_, err = w.ChangeRoles(t.Context(), w.admin(), who.Client, []access.Role{access.Auditor})
	refused(t, err, problem.Exists)

	// A user who leaves a group loses its role in every browser.
	p.set(t, w, func(n *staff.ProviderSettings) { n.Groups = n.Groups[1:]; n.Secret = nil })
	_, _, err = w.Authenticate(in2.Cookie)
	refused(t, err, problem.SignedOut)
	d, query = there("test-user@127.0.0.1")
	in, err = w.FinishProviderSignIn(t.Context(), v, d.Cookie, query)
	must(t, err)
	who, _, err = w.Authenticate(in.Cookie)
	require.NoError(t, err)
	assert.Equal(t, []access.Role{access.Compliance}, who.Roles, "who.Roles")
	// Whoever is left without a role loses the logins too. A role comes back with the next sign-in.
	p.leaveGroups(t)
	d, query = there("test-user@127.0.0.1")
	_, err = w.FinishProviderSignIn(t.Context(), v, d.Cookie, query)
	refused(t, err, problem.Forbidden)
	_, _, err = w.Authenticate(in.Cookie)
	refused(t, err, problem.SignedOut)
	// Clock skew of minutes is tolerated unless the authentication time matters. A resulting refusal is
	// explained.
	for _, c := range []struct {
		off         time.Duration
		again, told bool
	}{{-30 * time.Minute, false, false}, {-30 * time.Minute, true, false}, {30 * time.Minute, false, false},
		{30 * time.Minute, true, true}, {24 * time.Hour, false, true}} {
		w.pass(c.off)
		d, err := w.BeginProviderSignIn(t.Context(), "", v.Origin, map[bool]staff.Prompt{true: staff.PromptStepUp}[c.again])
		must(t, err)
		_, err = w.FinishProviderSignIn(t.Context(), v, d.Cookie, p.signIn(t, d.Location, "test-user@127.0.0.1"))
		w.pass(-c.off)
		var told *problem.Problem
		if c.told != (errors.As(err, &told) && strings.Contains(told.Detail, "clocks")) || !c.told && err != nil {
			t.Errorf("off by %v, again %v: %v", c.off, c.again, err)
		}
	}
	_, err = w.Disable(t.Context(), w.admin(), who.Client)
	must(t, err)
	d, query = there("test-user@127.0.0.1")
	_, err = w.FinishProviderSignIn(t.Context(), v, d.Cookie, query)
	refused(t, err, problem.Forbidden)
	if strings.Contains(w.log.String(), "Test User") {
		t.Error("a name is in the log")
	}
	_, err = w.RemoveProvider(t.Context(), w.admin())
	must(t, err)
	_, err = w.FinishProviderSignIn(t.Context(), v, d.Cookie, query)
	refused(t, err, problem.NotFound)
}

// A provider's failure is explained, and affects nobody else.
func TestProvidersThatFail(t *testing.T) {
	w := found(t)
	c := w.join("anna", access.Reviewer)
	silent, err := net.Listen("tcp", "127.0.0.1:0")
	must(t, err)
	closed := silent.Addr().String()
	silent.Close()
	for issuer, want := range map[string]string{
		"https://" + closed: "connection refused", "https://127.0.0.2:1": "may not connect",
	} {
		(&idp{Issuer: issuer}).set(t, w, nil)
		_, err := w.BeginProviderSignIn(t.Context(), "", w.visitor().Origin, staff.PromptIfNeeded)
		var p *problem.Problem
		require.ErrorAs(t, err, &p, issuer)
		assert.Equal(t, problem.ProviderFailed, p.Kind, "%s: Kind", issuer)
		assert.Contains(t, p.Detail, want, issuer)
	}
	_, err = c.signIn()
	must(t, err)
}

func TestSettingsThatNoProviderHas(t *testing.T) {
	w := found(t)
	p := &idp{Issuer: "https://login.bank.test/staff"}
	for name, change := range map[string]func(*staff.ProviderSettings){
		"http":            func(n *staff.ProviderSettings) { n.Issuer = "http://login.bank.test" },
		"no host":         func(n *staff.ProviderSettings) { n.Issuer = "https:///x" },
		"a query":         func(n *staff.ProviderSettings) { n.Issuer += "?a=b" },
		"a password":      func(n *staff.ProviderSettings) { n.Issuer = "https://a:b@login.bank.test" },
		"a script":        func(n *staff.ProviderSettings) { n.Issuer = "javascript:alert(1)" },
		"no client":       func(n *staff.ProviderSettings) { n.Client = "" },
		"a line's end":    func(n *staff.ProviderSettings) { n.Client = "a\r\nb" },
		"no groups":       func(n *staff.ProviderSettings) { n.Groups = nil },
		"no such role":    func(n *staff.ProviderSettings) { n.Groups[0].Role = "root" },
		"runs the house":  func(n *staff.ProviderSettings) { n.Groups[0].Role = "platform_admin" },
		"no authority":    func(n *staff.ProviderSettings) { n.Authority = "-----BEGIN" },
		"a name of lines": func(n *staff.ProviderSettings) { n.Name = "a\nb" },
	} {
		n := staff.ProviderSettings{Issuer: p.Issuer, Client: "gatehouse", Groups: []*command.Group{{Name: "a", Role: "reviewer"}}}
		change(&n)
		_, err := w.SetProvider(t.Context(), w.admin(), n)
		assert.ErrorIs(t, err, problem.New(problem.BadValue, ""), name)
	}
	_, err := w.Provider(t.Context(), w.admin())
	refused(t, err, problem.NotFound)
	p.set(t, w, func(n *staff.ProviderSettings) { n.Name = "" })
	row, err := w.Provider(t.Context(), w.admin())
	require.NoError(t, err)
	assert.Equal(t, "login.bank.test", row.Name, "row.Name")
	assert.Equal(t, "groups", row.Claim, "row.Claim")
}
