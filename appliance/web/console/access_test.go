package console_test

import (
	"crypto/rand"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/appliancetest"
	"gatehouse/appliance/base/access"
	"gatehouse/appliance/web/console"
	"gatehouse/store/id"
)

// unknownIDs returns ids that do not exist, by route parameter.
func unknownIDs() map[string]string {
	now := time.Now()
	session := id.New(id.Session, now, rand.Reader)
	return map[string]string{"session": session, "case": id.WithKind(id.Case, session), "subject": id.New(id.Subject, now, rand.Reader),
		"user":   id.New(id.User, now, rand.Reader),
		"client": id.New(id.Client, now, rand.Reader), "webhook": id.New(id.Webhook, now, rand.Reader),
		"entry":   id.New(id.Block, now, rand.Reader),
		"picture": "selfie", "seq": "0", "list": "nothing", "link": "nothing", "attachment": "nothing", "asset": "nothing.js"}
}

// requestRoute requests a route as a console page would.
func (p *person) requestRoute(t testing.TB, r access.Route, ids map[string]string) *response {
	t.Helper()
	path := r.Path
	for name, value := range ids {
		path = strings.Replace(path, "{"+name+"}", value, 1)
	}
	switch r.Operation {
	case "openPicture":
		return p.get(t, path+"?purpose=review", "Sec-Fetch-Dest: image")
	case "openCustomer", "downloadAttachment":
		return p.get(t, path+"?purpose=review")
	case "addAttachment":
		return p.upload(t, "POST", path, uploadForm(t, map[string]string{"key": "k", "purpose": "review", "title": "x", "file": "%PDF-1.7"}))
	}
	if r.Method == "GET" {
		return p.get(t, path)
	}
	return p.post(t, path, url.Values{
		"role":      {"reviewer"},
		"outcome":   {"escalate"},
		"after":     {"x"},
		"reason":    {"error"},
		"rationale": {"x"},
		"purpose":   {"legal"},
		"confirm":   {"yes"},
		"step":      {"propose"},
	})
}

// isPublic reports whether a route needs no login.
func isPublic(r access.Route) bool { return len(r.Roles) == 0 && !r.HasTrait(access.Own) }

func TestNobodySignedIn(t *testing.T) {
	t.Parallel()
	n := appliancetest.NodeOf(t)
	open := 0
	for _, r := range console.Routes() {
		a := newVisitor(t, n).requestRoute(t, r, unknownIDs())
		anonymous := strings.HasPrefix(a.header.Get("Location"), "/console/sign-in?next=")
		switch {
		case isPublic(r):
			open++
			require.False(t, anonymous, "anonymous")
			if a.code == 401 {
				assert.Regexp(t, `^sign`, r.Operation)
			}
		case r.Method == "GET" && (a.code != 303 || !anonymous), r.Method == "POST" && a.code != 401:
			t.Errorf("%s without a login: %d %s", r.Operation, a.code, a.page)
		}
	}
	if open != 15 {
		t.Errorf("%d routes are open to everybody", open)
	}
	// The API rejects the cookie, and the console rejects an API key.
	p := newUser(t, n, n.Home, "Anna", access.Reviewer)
	p.get(t, "/v1/sessions").want(t, 401)
	if a := newVisitor(t, n).get(t, "/console/queue", "Authorization: Bearer "+n.Home.Key(t, access.Reviewer).Key); a.code != 303 {
		t.Errorf("with an API key: %d", a.code)
	}
}

func TestWrongRole(t *testing.T) {
	t.Parallel()
	n := appliancetest.NodeOf(t)
	employed := map[string]*person{}
	for _, r := range console.Routes() {
		others := slices.DeleteFunc(access.Roles(), func(role access.Role) bool { return slices.Contains(r.Roles, role) })
		if len(r.Roles) == 0 || len(others) == 0 {
			continue
		}
		var names []string
		for _, o := range others {
			names = append(names, string(o))
		}
		as := strings.Join(names, " ")
		if employed[as] == nil {
			employed[as] = newUser(t, n, n.Home, as, others...)
		}
		if a := employed[as].requestRoute(t, r, unknownIDs()); a.code != 403 {
			t.Errorf("%s as %s: %d", r.Operation, as, a.code)
		}
	}
}

// Another tenant's objects appear not to exist.
func TestOtherTenant(t *testing.T) {
	t.Parallel()
	n := appliancetest.NodeOf(t)
	home := n.TestTenant(t, "specimens")
	theirs := unknownIDs()
	theirs["case"] = newCase(t, home)
	theirs["session"] = id.WithKind(id.Session, theirs["case"])
	theirs["subject"] = home.Key(t, access.Reviewer).Do(t, "GET", "/v1/sessions/"+theirs["session"], nil).Text(t, "subject")
	theirs["user"] = home.Admin.Do(t, "POST", "/v1/users", appliancetest.JSON(`{"name":"Ada","roles":["reviewer"]}`)).Want(t, 201).Text(t, "id")
	theirs["client"] = home.Admin.ID
	theirs["webhook"] = home.Admin.Do(t, "POST", "/v1/webhooks", appliancetest.JSON(`{"url":"https://localhost/"}`)).Want(t, 201).Text(t, "id")
	theirs["entry"] = home.Key(t, access.Compliance).Do(t, "POST", "/v1/blocklist", uploadForm(t, map[string]string{
		"session": theirs["session"], "reason": "x"})).
		Want(t, 201).Text(t, "id")
	stranger := newUser(t, n, n.Tenant(t), "stranger", access.Roles()[1:]...)
	random := regexp.MustCompile(`req_[0-9a-z]+|(nonce|value)="[^"]*"|(ses|cas|sub|usr)_[0-9a-z]{26}`) // and the keys of forms
	tried := 0
	for _, r := range console.Routes() {
		if !strings.Contains(r.Path, "{") || isPublic(r) || r.Operation == "openProof" { // a log is always the visitor's own
			continue
		}
		tried++
		a, b := stranger.requestRoute(t, r, theirs), stranger.requestRoute(t, r, unknownIDs())
		assert.Equal(t, 404, a.code, "%s: code: %s", r.Operation, a.page)
		assert.Equal(t, 404, b.code, "%s: code: %s", r.Operation, b.page)
		assert.Equal(t, random.ReplaceAllString(b.page, ""), random.ReplaceAllString(a.page, ""), "%s: ReplaceAllString", r.Operation)
	}
	if tried < 11 {
		t.Errorf("only %d routes name an object", tried)
	}
	if page := stranger.get(t, "/console/sessions").want(t, 200).page; strings.Contains(page, theirs["session"]) {
		t.Error("the list has another tenant's session")
	}
	stranger.get(t, "/console/audit?log=system").want(t, 403)
}

// Cross-site form posts and picture requests are refused.
func TestOtherSite(t *testing.T) {
	t.Parallel()
	n := appliancetest.NodeOf(t)
	home := n.TestTenant(t, "specimens")
	at := newCase(t, home)
	p := newUser(t, n, home, "Anna", access.Reviewer)
	p.post(t, "/console/cases/"+at+"/claim", nil, "Sec-Fetch-Site: cross-site").want(t, 403)
	p.post(t, "/console/cases/"+at+"/claim", nil, "Sec-Fetch-Site: same-site").want(t, 403)
	picture := "/console/sessions/" + id.WithKind(id.Session, at) + "/pictures/selfie"
	for name, headers := range map[string][]string{
		"another site": {"Sec-Fetch-Dest: image", "Sec-Fetch-Site: cross-site"}, "a window": {"Sec-Fetch-Dest: document"},
		"a script": {"Sec-Fetch-Dest: empty"}, "a program": nil,
	} {
		if a := p.get(t, picture+"?purpose=review", headers...); a.code != 403 {
			t.Errorf("a picture for %s: %d", name, a.code)
		}
	}
	p.get(t, picture, "Sec-Fetch-Dest: image").want(t, 400) // without a purpose
	a := p.get(t, picture+"?purpose=review", "Sec-Fetch-Dest: image").want(t, 200)
	h := a.header
	assert.Equal(t, "image/jpeg", h.Get("Content-Type"), "the picture's headers: Content-Type")
	assert.Equal(t, "no-store", h.Get("Cache-Control"), "the picture's headers: Cache-Control")
	assert.Contains(t, h.Get("Content-Security-Policy"), "sandbox", "the picture's headers")
	assert.Equal(t, "same-origin", h.Get("Cross-Origin-Resource-Policy"), "the picture's headers: Cross-Origin-Resource-Policy")
	sent := string(appliancetest.Outcome(t, "review"))
	assert.NotEqual(t, sent, a.page, "the picture is the bytes that were uploaded: page")
	assert.NotContains(t, a.page, sent[:200], "the picture is the bytes that were uploaded")
	p.post(t, "/console/sign-out", nil).want(t, 303)
	p.get(t, picture+"?purpose=review", "Sec-Fetch-Dest: image").want(t, 303)
}
