package staff_test

import (
	"crypto/rand"
	"crypto/rsa"
	"crypto/x509"
	"encoding/base64"
	"encoding/json"
	"encoding/pem"
	"maps"
	"net/http"
	"net/http/httptest"
	"net/url"
	"slices"
	"testing"
	"time"

	"github.com/go-jose/go-jose/v4"

	"gatehouse/appliance/account/staff"
	"gatehouse/appliance/base/egress/egresstest"
	"gatehouse/appliance/base/problem"
)

// echoingProvider starts an identity provider that returns the authorisation code as the ID token.
func echoingProvider(t *testing.T, network *egresstest.Network, key *rsa.PrivateKey) *httptest.Server {
	server := network.NewServer(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		var body any
		switch issuer := "https://" + r.Host; r.URL.Path {
		case "/.well-known/openid-configuration":
			body = map[string]any{"issuer": issuer, "authorization_endpoint": issuer + "/auth", "token_endpoint": issuer + "/token",
				"jwks_uri": issuer + "/keys", "id_token_signing_alg_values_supported": []string{"RS256", "HS256", "none"}}
		case "/token":
			body = map[string]string{"access_token": "x", "token_type": "Bearer", "id_token": r.FormValue("code")}
		case "/keys":
			body = jose.JSONWebKeySet{Keys: []jose.JSONWebKey{{Key: key.Public()}}}
		}
		w.Header().Set("Content-Type", "application/json")
		if err := json.NewEncoder(w).Encode(body); err != nil {
			t.Error(err)
		}
	}))
	server.StartTLS()
	return server
}

// A forged or misdirected ID token signs nobody in and is audited, even if the provider advertises weak algorithms.
// The injected resolver and dialer record every attempt, and the provider runs in memory.
func TestForgedIDTokensAreRefused(t *testing.T) {
	w, network := found(t), egresstest.New()
	key, err := rsa.GenerateKey(rand.Reader, 2048)
	must(t, err)
	forger, err := rsa.GenerateKey(rand.Reader, 2048)
	must(t, err)
	server := echoingProvider(t, network, key)
	w.Dialer = network.Dialer()
	(&idp{Issuer: server.URL, Authority: string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw}))}).set(t, w, nil)
	public, err := x509.MarshalPKIXPublicKey(key.Public())
	must(t, err)

	type encoder func(payload []byte) string
	signed := func(alg jose.SignatureAlgorithm, key any, header map[jose.HeaderKey]any) encoder {
		return func(payload []byte) string {
			signer, err := jose.NewSigner(jose.SigningKey{Algorithm: alg, Key: key}, &jose.SignerOptions{ExtraHeaders: header})
			must(t, err)
			token, err := signer.Sign(payload)
			must(t, err)
			text, err := token.CompactSerialize()
			must(t, err)
			return text
		}
	}
	unsigned := func(alg string) encoder {
		encode := base64.RawURLEncoding.EncodeToString
		return func(payload []byte) string { return encode([]byte(`{"alg":"`+alg+`"}`)) + "." + encode(payload) + "." }
	}
	signIn := func(encode encoder, changes map[string]any) error {
		d, err := w.BeginProviderSignIn(t.Context(), "", w.visitor().Origin, staff.PromptIfNeeded)
		must(t, err)
		asked, err := url.Parse(d.Location)
		must(t, err)
		claims := map[string]any{"iss": server.URL, "aud": "gatehouse", "sub": "anna", "exp": w.clock().Add(time.Hour).Unix(),
			"nonce": asked.Query().Get("nonce"), "groups": []string{"kyc-review"}}
		maps.Copy(claims, changes)
		payload, err := json.Marshal(claims)
		must(t, err)
		_, err = w.FinishProviderSignIn(t.Context(), w.visitor(), d.Cookie, url.Values{"state": asked.Query()["state"], "code": {encode(payload)}})
		return err
	}

	genuine := signed(jose.RS256, key, nil)
	must(t, signIn(genuine, nil))
	for name, c := range map[string]struct {
		encode  encoder
		changes map[string]any
	}{
		"none": {encode: unsigned("none")}, "None": {encode: unsigned("None")}, "nOnE": {encode: unsigned("nOnE")},
		"HS256 with the public key": {encode: signed(jose.HS256, pem.EncodeToMemory(&pem.Block{Type: "PUBLIC KEY", Bytes: public}), nil)},
		"jku":                       {encode: signed(jose.RS256, forger, map[jose.HeaderKey]any{"jku": "https://elsewhere.invalid/keys"})},
		"x5u":                       {encode: signed(jose.RS256, forger, map[jose.HeaderKey]any{"x5u": "https://elsewhere.invalid/keys"})},
		"jwk":                       {encode: signed(jose.RS256, forger, map[jose.HeaderKey]any{"jwk": jose.JSONWebKey{Key: forger.Public()}})},
		"expired":                   {genuine, map[string]any{"exp": w.clock().Add(-time.Second).Unix()}},
		"not valid yet":             {genuine, map[string]any{"nbf": w.clock().Add(10 * time.Minute).Unix()}},
		"another audience":          {genuine, map[string]any{"aud": "payments"}},
		"another issuer":            {genuine, map[string]any{"iss": "https://elsewhere.invalid"}},
		"another sign-in":           {genuine, map[string]any{"nonce": "x"}},
		"an access token":           {genuine, map[string]any{"nonce": nil}},
	} {
		t.Run(name, func(t *testing.T) {
			before := len(w.leaves(0))
			refused(t, signIn(c.encode, c.changes), problem.ProviderFailed)
			if got := w.eventsFrom(before); !slices.Equal(got, []string{"auth.deny provider "}) {
				t.Errorf("the log has %q", got)
			}
		})
	}
	if len(network.Lookups()) > 0 || !slices.Equal(slices.Compact(network.Attempts()), []string{server.Listener.Addr().String()}) {
		t.Errorf("lookups %v, connections %v", network.Lookups(), network.Attempts())
	}
}
