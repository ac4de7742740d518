package console_test

import (
	"crypto"
	"crypto/rand"
	"crypto/rsa"
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"html"
	"maps"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	staffing "gatehouse/appliance/account/staff"
	"gatehouse/appliance/appliancetest"
	"gatehouse/store/testtier"
)

type object = map[string]any

// mockProvider starts an identity provider that signs everybody in at once, with the claims that issue returns
// for the authorisation request. Like Keycloak, it lists the scope groups and refuses it. Like AD FS, it has only
// the subject in UserInfo. It keeps no state: the code is the ID token.
func mockProvider(t *testing.T, issue func(request url.Values) object) (issuer string) {
	key, err := rsa.GenerateKey(rand.Reader, 2048)
	require.NoError(t, err)
	mux := http.NewServeMux()
	server := httptest.NewServer(mux)
	t.Cleanup(server.Close)
	issuer = server.URL
	encode := base64.RawURLEncoding.EncodeToString
	serve := func(path string, body func(*http.Request) object) {
		mux.HandleFunc(path, func(w http.ResponseWriter, r *http.Request) {
			w.Header().Set("Content-Type", "application/json")
			_ = json.NewEncoder(w).Encode(body(r))
		})
	}
	serve("/.well-known/openid-configuration", func(*http.Request) object {
		return object{"issuer": issuer, "authorization_endpoint": issuer + "/authorize", "token_endpoint": issuer + "/token",
			"jwks_uri": issuer + "/keys", "userinfo_endpoint": issuer + "/userinfo", "scopes_supported": []string{"openid", "groups"}}
	})
	serve("/keys", func(*http.Request) object {
		return object{"keys": []object{{"kty": "RSA", "n": encode(key.N.Bytes()), "e": "AQAB"}}}
	})
	serve("/userinfo", func(*http.Request) object { return object{"sub": "anna"} })
	serve("/token", func(r *http.Request) object {
		if _, secret, _ := r.BasicAuth(); secret+r.FormValue("client_secret") == "wrong" {
			return object{"error": "invalid_client"}
		}
		if !strings.Contains(r.FormValue("code"), ".") {
			return object{"error": "invalid_grant"}
		}
		return object{"access_token": "opaque", "token_type": "Bearer", "id_token": r.FormValue("code")}
	})
	mux.HandleFunc("/authorize", func(w http.ResponseWriter, r *http.Request) {
		q := r.URL.Query()
		claims := object{"iss": issuer, "aud": q.Get("client_id"), "sub": "anna", "nonce": q.Get("nonce"), "exp": time.Now().Add(time.Hour).Unix()}
		maps.Copy(claims, issue(q))
		payload, _ := json.Marshal(claims)
		signed := encode([]byte(`{"alg":"RS256"}`)) + "." + encode(payload)
		sum := sha256.Sum256([]byte(signed))
		signature, _ := rsa.SignPKCS1v15(nil, key, crypto.SHA256, sum[:]) // the node refuses a missing one
		back := url.Values{"state": {q.Get("state")}, "code": {signed + "." + encode(signature)}}
		if strings.Contains(q.Get("scope"), "groups") {
			back = url.Values{"state": {q.Get("state")}, "error": {"invalid_scope"}}
		}
		if q.Get("response_mode") != "form_post" {
			http.Redirect(w, r, q.Get("redirect_uri")+"?"+back.Encode(), http.StatusFound)
			return
		}
		fmt.Fprintf(w, `<!doctype html><link rel="icon" href="data:,"><form method="post" action="%s">`, html.EscapeString(q.Get("redirect_uri")))
		for name := range back {
			fmt.Fprintf(w, `<input type="hidden" name="%s" value="%s">`, name, html.EscapeString(back.Get(name)))
		}
		fmt.Fprint(w, `<button id="return">Continue</button></form>`)
	})
	return issuer
}

// signInAtProvider starts a sign-in and returns the path to which the provider redirects.
func (p *person) signInAtProvider(t *testing.T, query string) string {
	t.Helper()
	browser := &http.Client{CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }}
	a, err := browser.Get(p.get(t, "/console/sign-in/provider"+query).want(t, 303).header.Get("Location"))
	require.NoError(t, err)
	defer a.Body.Close()
	back, err := a.Location()
	require.NoError(t, err)
	return back.RequestURI()
}

// providerSetter starts a provider, and returns a function that configures it in the node with the given settings.
func providerSetter(t *testing.T, n *appliancetest.Node) func(*testing.T, object) *appliancetest.Response {
	// The client ID chooses the provider's behaviour.
	issuer := mockProvider(t, func(q url.Values) object {
		if q.Get("client_id") == "adfs" && q.Get("response_mode") == "form_post" && q.Get("scope") == "openid allatclaims" {
			return object{"groups": "kyc", "upn": "anna@bank.example"}
		}
		return map[string]object{
			"keycloak":  {"groups": []string{"other", "kyc"}},
			"overage":   {"_claim_names": object{"groups": "src1"}, "_claim_sources": object{"src1": object{"endpoint": "/graph"}}, "roles": []string{"kyc"}},
			"hasgroups": {"hasgroups": true},
		}[q.Get("client_id")]
	})
	return func(t *testing.T, settings object) *appliancetest.Response {
		settings["issuer"], settings["groups"] = issuer, []object{{"name": "kyc", "role": "reviewer"}}
		return n.Home.Admin.Do(t, "PUT", "/v1/provider", appliancetest.JSON(settings))
	}
}

func TestProviders(t *testing.T) {
	t.Parallel()
	n := appliancetest.Start(t, allowLoopback())
	set := providerSetter(t, n)
	profile := []string{"profile"}
	for _, c := range []struct {
		settings    object
		query, want string
	}{
		{object{"client": "keycloak"}, "", "refused one of the scopes openid profile email groups"},
		{object{"client": "keycloak", "scopes": profile}, "", "You are signed in"},
		{object{"client": "keycloak", "scopes": profile}, "?again=yes", "add the claim auth_time"},
		{object{"client": "adfs", "scopes": []string{"allatclaims"}}, "", `sent no claim "groups"`},
		{object{"client": "overage", "scopes": profile}, "", "group overage"},
		{object{"client": "hasgroups", "scopes": profile}, "", "group overage"},
		{object{"client": "overage", "scopes": profile, "claim": "roles"}, "", "You are signed in"},
	} {
		set(t, c.settings).Want(t, 200)
		p := newVisitor(t, n)
		if page := html.UnescapeString(p.get(t, p.signInAtProvider(t, c.query)).page); !strings.Contains(page, c.want) {
			t.Errorf("%v: want %q in\n%s", c.settings, c.want, page)
		}
	}
	for _, scope := range []string{"a b", "profile,email", `"a"`, "é"} {
		set(t, object{"client": "x", "scopes": []string{scope}}).Refused(t, "bad-value")
	}

	t.Run("a form with another browser's response", func(t *testing.T) {
		set(t, object{"client": "keycloak", "scopes": profile}).Want(t, 200)
		theirs, err := url.Parse(newVisitor(t, n).signInAtProvider(t, ""))
		require.NoError(t, err)
		p := newVisitor(t, n)
		p.signInAtProvider(t, "")
		relayed := p.post(t, staffing.ProviderPath, theirs.Query(), "Sec-Fetch-Site: cross-site").want(t, 303)
		assert.Contains(t, p.get(t, relayed.header.Get("Location")).page, "not started in this browser")
		p.get(t, "/console/queue").want(t, 303)
		p.post(t, staffing.ProviderPath, url.Values{"code": {strings.Repeat("x", 7000)}}).want(t, 400)
	})
}

// Only a browser applies SameSite. The console is at localhost and the provider at 127.0.0.1, which is another site.
func TestProviderPostsAForm(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	n := startBrowserNode(t, allowLoopback())
	set := providerSetter(t, n)
	a := set(t, object{"client": "adfs", "scopes": []string{"allatclaims", "openid"}, "form_post": true}).Want(t, 200)
	assert.Equal(t, "true", a.Text(t, "form_post"), "form_post")
	assert.Contains(t, string(a.Body), "allatclaims")
	b := openTab(t, n, nil)
	b.goTo("/console/sign-in/provider")
	b.click("#return")
	b.waitFor(`location.pathname === "/console/queue" && document.body.textContent.includes("anna@bank.example")`)
}
