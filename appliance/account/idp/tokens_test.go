package idp_test

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/rsa"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"encoding/base64"
	"encoding/json"
	"encoding/pem"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/go-jose/go-jose/v4"
	"github.com/stretchr/testify/assert"

	"gatehouse/appliance/account/idp"
	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/egress"
	"gatehouse/appliance/base/egress/egresstest"
	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/kyc/kyctest"
	"gatehouse/store/command"
)

type claims = map[string]any

// bank is a cluster whose tenant accepts the tokens of an issuer that runs in memory.
type bank struct {
	*kyctest.Cluster
	t       testing.TB
	service *idp.Tokens
	network *egresstest.Network
	server  *httptest.Server
	key     jose.JSONWebKey

	mu        sync.Mutex
	published []jose.JSONWebKey
	down      bool
	requests  []string
}

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

func newKey(id string) jose.JSONWebKey {
	return jose.JSONWebKey{Key: must(ecdsa.GenerateKey(elliptic.P256(), rand.Reader)), KeyID: id}
}

func keySet(keys ...jose.JSONWebKey) string {
	return string(must(json.Marshal(jose.JSONWebKeySet{Keys: append([]jose.JSONWebKey{}, keys...)})))
}

func (b *bank) newService(allow ...netip.Prefix) *idp.Tokens {
	return idp.NewTokens(idp.TokenConfig{Backend: b.Store.Backend,
		Allow: egress.Networks(allow), Dialer: b.network.Dialer()})
}

func newBank(t testing.TB) *bank {
	b := &bank{Cluster: kyctest.New(t), t: t, network: egresstest.New(), key: newKey("first")}
	b.service, b.published = b.newService(netip.MustParsePrefix("127.0.0.0/8")), []jose.JSONWebKey{b.key.Public()}
	b.server = b.network.NewServer(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		b.mu.Lock()
		defer b.mu.Unlock()
		b.requests = append(b.requests, r.URL.Path)
		switch {
		case b.down:
			w.WriteHeader(http.StatusBadGateway)
		case r.URL.Path == "/keys":
			fmt.Fprint(w, keySet(b.published...))
		case r.URL.Path == "/adfs/.well-known/openid-configuration":
			fmt.Fprintf(w, `{"issuer":"https://%s/adfs","access_token_issuer":"http://%[1]s/adfs/services/trust","jwks_uri":"https://%[1]s/keys"}`, r.Host)
		default:
			fmt.Fprintf(w, `{"issuer":"https://%s","jwks_uri":"https://%[1]s/keys"}`, r.Host)
		}
	}))
	b.server.StartTLS()
	b.set(kyctest.Bank, b.settings("api"))
	return b
}

func (b *bank) settings(audience string) *command.TokenIssuer {
	return &command.TokenIssuer{Issuer: b.server.URL, Audience: audience,
		Authority: string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: b.server.Certificate().Raw})),
		Roles:     []*command.Group{{Name: "verify", Role: "operator"}, {Name: "audit", Role: "auditor"}}}
}

func admin(tenant string) access.Caller {
	return access.Caller{Tenant: tenant, Client: "cli_admin", Authn: access.ByKey}
}

func (b *bank) set(tenant string, n *command.TokenIssuer) {
	b.t.Helper()
	if err := b.service.SetIssuer(b.t.Context(), admin(tenant), n); err != nil {
		b.t.Fatal(err)
	}
}

func (b *bank) publish(down bool, keys ...jose.JSONWebKey) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.down, b.published, b.requests = down, keys, nil
}

func (b *bank) asked() []string {
	b.mu.Lock()
	defer b.mu.Unlock()
	return slices.Clone(b.requests)
}

// payload returns valid claims with changes. A nil value removes a claim.
func (b *bank) payload(changes claims) []byte {
	all := claims{"iss": b.server.URL, "aud": "api", "sub": "core", "exp": b.Now().Add(time.Minute).Unix(), "roles": []string{"verify", "other"}}
	maps.Copy(all, changes)
	maps.DeleteFunc(all, func(_ string, v any) bool { return v == nil })
	return must(json.Marshal(all))
}

func sign(alg jose.SignatureAlgorithm, key any, header map[jose.HeaderKey]any, payload []byte) string {
	signer := must(jose.NewSigner(jose.SigningKey{Algorithm: alg, Key: key}, &jose.SignerOptions{ExtraHeaders: header}))
	return must(must(signer.Sign(payload)).CompactSerialize())
}

func (b *bank) token(changes claims) string { return sign(jose.ES256, b.key, nil, b.payload(changes)) }

func (b *bank) accepts(token string) (c access.Caller) {
	b.t.Helper()
	if err := b.service.Authenticate(b.t.Context(), &c, token, nil); err != nil {
		b.t.Fatal(err)
	}
	return c
}

func (b *bank) refuses(token string, kind problem.Kind, says string) {
	b.t.Helper()
	var c access.Caller
	wantProblem(b.t, b.service.Authenticate(b.t.Context(), &c, token, nil), kind, says)
	if c.Client != "" || len(c.Roles) > 0 {
		b.t.Errorf("a refused token has made the caller %+v", c)
	}
}

func wantProblem(t testing.TB, err error, kind problem.Kind, says string) {
	t.Helper()
	if p := (*problem.Problem)(nil); !errors.As(err, &p) || p.Kind != kind || !strings.Contains(p.Detail, says) {
		t.Errorf("got %v, want %s with %q", err, kind, says)
	}
}

func TestEachTokenDecidesItsRoles(t *testing.T) {
	b := newBank(t)
	both := b.accepts(b.token(claims{"roles": []string{"audit", "verify"}, "aud": []string{"account", "api"}}))
	one := b.accepts(b.token(claims{"typ": "Bearer", "nonce": "x"}))
	if len(both.Roles) != 2 || !slices.Equal(one.Roles, []access.Role{access.Operator}) || one.Client != both.Client || one.Tenant != kyctest.Bank {
		t.Errorf("%+v, then %+v", both, one)
	}
	if other := b.accepts(b.token(claims{"sub": nil, "appid": "teller"})); other.Client == one.Client {
		t.Error("two subjects share a client")
	}
	b.refuses(b.token(claims{"roles": "not verify"}), problem.Forbidden, `claim "roles"`)
	for claim, has := range map[string]claims{
		"scope":                         {"scope": "openid audit"},
		"resource_access.kyc.api.roles": {"resource_access": claims{"kyc.api": claims{"roles": []any{7, "audit"}}}},
		"https://bank.example/roles":    {"https://bank.example/roles": "audit"},
	} {
		n := b.settings("api")
		n.Claim = claim
		b.set(kyctest.Bank, n)
		if c := b.accepts(b.token(has)); !slices.Equal(c.Roles, []access.Role{access.Auditor}) {
			t.Errorf("%s gives %v", claim, c.Roles)
		}
	}
}

func TestInvalidClaimsAreRefused(t *testing.T) {
	b := newBank(t)
	for _, c := range []struct {
		changes claims
		says    string
	}{
		{claims{"exp": b.Now().Unix()}, "expired at"}, {claims{"exp": nil}, "no expiry"}, {claims{"exp": "never"}, "malformed"},
		{claims{"nbf": b.Now().Add(2 * time.Minute).Unix()}, "not valid yet"}, {claims{"iat": b.Now().Add(time.Hour).Unix()}, "not valid yet"},
		{claims{"aud": "payments"}, "another audience"}, {claims{"aud": nil}, "another audience"},
		{claims{"iss": b.server.URL + "/"}, "issuer"}, {claims{"iss": nil}, "issuer"},
		{claims{"typ": "Refresh"}, "not an access token"}, {claims{"at_hash": "x"}, "not an access token"}, {claims{"token_use": "id"}, "not an access token"},
		{claims{"nonce": "x"}, "not an access token"},
		{claims{"sub": nil}, "subject"}, {claims{"sub": "a\nb"}, "subject"}, {claims{"cnf": claims{"jkt": "x"}}, "bound to a key"},
	} {
		b.refuses(b.token(c.changes), problem.Unauthorized, c.says)
	}
	b.refuses(sign(jose.ES256, b.key, map[jose.HeaderKey]any{"typ": "logout+jwt"}, b.payload(nil)), problem.Unauthorized, "not an access token")
	b.refuses(sign(jose.ES256, b.key, nil, append([]byte(`{"sub":"other",`), b.payload(nil)[1:]...)), problem.Unauthorized, "malformed")
	b.accepts(b.token(claims{"nbf": b.Now().Add(30 * time.Second).Unix()}))
}

func TestForgedSignaturesAreRefused(t *testing.T) {
	b := newBank(t)
	issuer := jose.JSONWebKey{Key: must(rsa.GenerateKey(rand.Reader, 2048)), KeyID: "rsa"}
	b.publish(false, issuer.Public())
	b.accepts(sign(jose.RS256, issuer, nil, b.payload(nil)))
	encode := base64.RawURLEncoding.EncodeToString
	for _, alg := range []string{"none", "None", "nOnE"} {
		b.refuses(encode([]byte(`{"alg":"`+alg+`"}`))+"."+encode(b.payload(nil))+".", problem.Unauthorized, "algorithm")
	}
	public := pem.EncodeToMemory(&pem.Block{Type: "PUBLIC KEY", Bytes: must(x509.MarshalPKIXPublicKey(issuer.Public().Key))})
	b.refuses(sign(jose.HS256, public, nil, b.payload(nil)), problem.Unauthorized, "algorithm")

	b.Advance(time.Minute)
	own := newKey("own")
	for range 20 { // the addresses are the test's own issuer, which would record a request
		b.refuses(sign(jose.ES256, own, map[jose.HeaderKey]any{"jku": b.server.URL + "/forged", "x5u": b.server.URL + "/forged", "jwk": own.Public()},
			b.payload(nil)), problem.Unauthorized, "not signed with a key of its issuer")
	}
	if asked := b.asked(); !slices.Equal(asked, []string{"/keys", "/keys"}) {
		t.Errorf("the issuer was asked for %v", asked)
	}
}

func TestKeysFollowTheIssuer(t *testing.T) {
	b := newBank(t)
	b.accepts(b.token(nil))
	first := b.key
	b.key = newKey("second")
	b.publish(false, first.Public(), b.key.Public())
	b.Advance(10 * time.Second)
	b.accepts(b.token(nil))

	b.publish(false, b.key.Public())
	b.Advance(10 * time.Minute)
	b.refuses(sign(jose.ES256, first, nil, b.payload(nil)), problem.Unauthorized, "not signed")

	b.publish(true)
	b.Advance(23 * time.Hour)
	b.accepts(b.token(nil))
	b.Advance(time.Hour)
	b.refuses(b.token(nil), problem.Unavailable, "cannot fetch")
	b.publish(false, b.key.Public())
	b.Advance(10 * time.Second)
	b.accepts(b.token(nil))

	b.publish(false)
	b.Advance(10 * time.Minute)
	b.refuses(b.token(nil), problem.Unauthorized, "not signed")
}

func TestPastOutageDoesNotKeepAWithdrawnKey(t *testing.T) {
	b := newBank(t)
	b.accepts(b.token(nil))
	b.publish(true)
	b.Advance(time.Hour)
	b.accepts(b.token(nil))
	next := newKey("next")
	b.publish(false, next.Public())
	b.Advance(time.Hour)
	b.refuses(b.token(nil), problem.Unauthorized, "not signed")
}

func TestAudienceSelectsTheTenant(t *testing.T) {
	b := newBank(t)
	wantProblem(t, b.service.SetIssuer(t.Context(), admin(kyctest.OtherBank), b.settings("api")), problem.Exists, "another tenant")
	own, n := newKey(""), b.settings("other")
	n.Keys = keySet(own.Public())
	b.set(kyctest.OtherBank, n)
	c := b.accepts(sign(jose.ES256, own, nil, b.payload(claims{"aud": "other"})))
	assert.Equal(t, kyctest.OtherBank, c.Tenant, "Tenant")
	b.refuses(sign(jose.ES256, own, nil, b.payload(nil)), problem.Unauthorized, "not signed")
}

// A token for two tenants' audiences goes to the one whose keys have signed it. If both have those keys, it goes to the
// one that had its audience first, whatever either changes later.
func TestAnotherTenantCannotTakeAToken(t *testing.T) {
	b := newBank(t)
	both := claims{"aud": []string{"other", "api"}}
	belongsTo := func(token, tenant string) {
		t.Helper()
		if c := b.accepts(token); c.Tenant != tenant {
			t.Errorf("the token is of %s, want %s", c.Tenant, tenant)
		}
	}
	b.Advance(time.Second)
	own, n := newKey(""), b.settings("other")
	n.Keys = keySet(own.Public())
	b.set(kyctest.OtherBank, n)
	belongsTo(b.token(both), kyctest.Bank)
	belongsTo(sign(jose.ES256, own, nil, b.payload(both)), kyctest.OtherBank)

	b.set(kyctest.OtherBank, b.settings("other"))
	b.Advance(time.Second)
	b.set(kyctest.Bank, b.settings("api"))
	belongsTo(b.token(both), kyctest.Bank)
}

func TestRevocationEndsValidTokens(t *testing.T) {
	b := newBank(t)
	b.Do(command.Type_REVOKE_CLIENT, kyctest.Bank, &command.RevokeClient{Client: b.accepts(b.token(nil)).Client})
	b.refuses(b.token(nil), problem.Unauthorized, "revoked")
	other := b.token(claims{"sub": "teller"})
	b.accepts(other)
	if err := b.service.RemoveIssuer(t.Context(), admin(kyctest.Bank)); err != nil {
		t.Fatal(err)
	}
	b.refuses(other, problem.Unauthorized, "is not accepted")

	moved := b.settings("api")
	moved.Issuer, moved.Keys = "https://moved.bank.example", keySet(b.key.Public())
	b.set(kyctest.Bank, moved)
	b.refuses(b.token(claims{"iss": moved.Issuer}), problem.Unauthorized, "revoked")
}

func TestTokenBoundToACertificate(t *testing.T) {
	b := newBank(t)
	sum := sha256.Sum256([]byte("ours"))
	token := b.token(claims{"cnf": claims{"x5t#S256": base64.RawURLEncoding.EncodeToString(sum[:])}})
	for certificate, works := range map[string]bool{"ours": true, "theirs": false} {
		conn := &tls.ConnectionState{PeerCertificates: []*x509.Certificate{{Raw: []byte(certificate)}}}
		err := b.service.Authenticate(t.Context(), &access.Caller{}, token, conn)
		assert.Equal(t, works, err == nil, "%s: whether Authenticate succeeds: %v", certificate, err)
	}
}

func TestBadSettingsAreRefused(t *testing.T) {
	b := newBank(t)
	for says, change := range map[string]func(*command.TokenIssuer){
		"must begin with https":   func(n *command.TokenIssuer) { n.Issuer = "http://login.bank.example" },
		"issuer must have":        func(n *command.TokenIssuer) { n.Issuer, n.Keys = "two words", keySet(b.key.Public()) },
		"keys_url must begin":     func(n *command.TokenIssuer) { n.KeysUrl = "http://login.bank.example/keys" },
		"calls itself":            func(n *command.TokenIssuer) { n.Issuer += "/" },
		"does not trust":          func(n *command.TokenIssuer) { n.Authority = "" },
		"audience must":           func(n *command.TokenIssuer) { n.Audience = "two words" },
		"platform_admin":          func(n *command.TokenIssuer) { n.Roles[0].Role = "platform_admin" },
		"private or secret":       func(n *command.TokenIssuer) { n.Keys = keySet(b.key) },
		"no signing key":          func(n *command.TokenIssuer) { n.Keys = keySet() },
		"not a JSON Web Key Set":  func(n *command.TokenIssuer) { n.KeysUrl = n.Issuer + "/other" },
		"either keys or keys_url": func(n *command.TokenIssuer) { n.Keys, n.KeysUrl = "{}", n.Issuer },
	} {
		n := b.settings("next")
		change(n)
		wantProblem(t, b.service.SetIssuer(t.Context(), admin(kyctest.Bank), n), problem.BadValue, says)
	}
	b.accepts(b.token(nil))
	elsewhere := b.newService(netip.MustParsePrefix("10.0.0.0/8"))
	wantProblem(t, elsewhere.SetIssuer(t.Context(), admin(kyctest.Bank), b.settings("api")), problem.BadValue, "--provider-allow")

}

func TestIssuerOfADFS(t *testing.T) {
	b := newBank(t)
	name := "http://" + b.server.Listener.Addr().String() + "/adfs/services/trust"
	for how, change := range map[string]func(*command.TokenIssuer){
		"name":     func(*command.TokenIssuer) {},
		"address":  func(n *command.TokenIssuer) { n.Issuer = b.server.URL + "/adfs" },
		"keys":     func(n *command.TokenIssuer) { n.Keys = keySet(b.key.Public()) },
		"keys-url": func(n *command.TokenIssuer) { n.KeysUrl = b.server.URL + "/keys" },
	} {
		n := b.settings(how)
		n.Issuer = name
		change(n)
		b.set(kyctest.Bank, n)
		b.accepts(b.token(claims{"iss": name, "aud": how, "sub": nil, "appid": "teller"}))
		b.refuses(b.token(claims{"iss": b.server.URL + "/adfs", "aud": how}), problem.Unauthorized, "issuer") // that of its ID tokens
	}
	n := b.settings("api")
	n.Issuer, n.Keys = "urn:bank:sts", keySet(b.key.Public())
	b.set(kyctest.Bank, n)
	b.accepts(b.token(claims{"iss": "urn:bank:sts"}))
}

func TestOnlyNamedHostsGoThroughTheProxy(t *testing.T) {
	b := newBank(t)
	var refuse atomic.Bool
	proxy := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Method != http.MethodConnect || r.Host != "example.com:443" { // the name in the test server's certificate
			t.Errorf("the proxy was asked for %s %s", r.Method, r.Host)
		}
		if refuse.Load() {
			w.WriteHeader(http.StatusProxyAuthRequired)
			return
		}
		near, _, err := http.NewResponseController(w).Hijack()
		if err != nil {
			t.Error(err)
			return
		}
		defer near.Close()
		far := b.network.Dialer().InMemory(netip.MustParseAddrPort(b.server.Listener.Addr().String()))
		defer far.Close()
		fmt.Fprint(near, "HTTP/1.1 200 OK\r\n\r\n")
		go io.Copy(far, near)
		io.Copy(near, far)
	}))
	defer proxy.Close()
	b.network.Admit(proxy.Listener.Addr().String())
	b.network.Resolve("example.com", "192.0.2.1")
	b.network.Resolve("other.example.com", "192.0.2.1")
	b.service = b.newService(netip.MustParsePrefix("10.0.0.0/8"))
	if err := b.service.Proxies.Add("Example.com=" + proxy.URL); err != nil {
		t.Fatal(err)
	}
	set := func(issuer string) error {
		n := b.settings("api")
		n.Issuer = issuer
		return b.service.SetIssuer(t.Context(), admin(kyctest.Bank), n)
	}
	if err := set("https://example.com"); err != nil {
		t.Fatal(err)
	}
	b.accepts(b.token(claims{"iss": "https://example.com"}))
	for _, issuer := range []string{"https://other.example.com", "https://example.com:8443", proxy.URL} {
		wantProblem(t, set(issuer), problem.BadValue, "--provider-proxy")
	}
	refuse.Store(true)
	wantProblem(t, set("https://example.com"), problem.BadValue, "answered with status 407")
}

// FuzzToken signs foreign claims, so that they reach every check, and also sends the bytes as a token and as keys.
func FuzzToken(f *testing.F) {
	b := newBank(f)
	n := b.settings("api")
	n.Keys = keySet(b.key.Public())
	b.set(kyctest.Bank, n)
	f.Add(b.payload(claims{"cnf": claims{"x5t#S256": []int{1}}, "azp": "core"}))
	f.Add(b.payload(nil))
	f.Add([]byte(sign(jose.ES256, newKey("own"), nil, b.payload(nil))))
	f.Add([]byte(n.Keys))
	f.Fuzz(func(t *testing.T, text []byte) {
		var c access.Caller
		if b.service.Authenticate(t.Context(), &c, string(text), nil) == nil {
			t.Fatal("an unsigned token was accepted")
		}
		other := &command.TokenIssuer{Issuer: n.Issuer, Audience: "other", Roles: n.Roles, Keys: " " + string(text)}
		for _, err := range []error{b.service.Authenticate(t.Context(), &c, sign(jose.ES256, b.key, nil, text), nil),
			b.service.SetIssuer(t.Context(), admin(kyctest.OtherBank), other)} {
			if p := (*problem.Problem)(nil); err != nil && (!errors.As(err, &p) || p.Kind.Status() >= 500) {
				t.Fatal(err)
			}
		}
	})
}
