package rest_test

import (
	"bytes"
	"crypto/rand"
	"crypto/rsa"
	"crypto/x509"
	"encoding/base32"
	"encoding/base64"
	"encoding/json"
	"encoding/pem"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/go-jose/go-jose/v4"
	"github.com/go-jose/go-jose/v4/jwt"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/appliancetest"
	"gatehouse/appliance/base/access"
)

// wantDenied checks that a credential gets 401 and one auth.deny event with the reason, and that no log repeats it.
func wantDenied(t *testing.T, n *appliancetest.Node, credential, reason string) *appliancetest.Response {
	t.Helper()
	n.Clock.Advance(11 * time.Second) // such denials are recorded once in ten seconds
	request := rand.Text()
	a := n.As(credential).Do(t, "GET", "/v1/sessions", nil, "X-Request-Id: "+request).Want(t, 401).Refused(t, "unauthorized")
	var page struct{ Events []appliancetest.Leaf }
	log := n.Home.Admin.Do(t, "GET", "/v1/audit/events?log=system&from=-50&limit=50", nil).Want(t, 200)
	log.JSON(t, &page)
	events := slices.DeleteFunc(page.Events, func(l appliancetest.Leaf) bool { return l.Req.RequestID != request })
	require.Len(t, events, 1, "events")
	assert.Equal(t, "auth.deny", events[0].Action, "events[0].Action")
	assert.Equal(t, "denied", events[0].Result, "events[0].Result")
	assert.Equal(t, reason, events[0].Reason, "events[0].Reason")
	if strings.Contains(string(a.Body)+string(log.Body)+n.Log(), credential) {
		t.Error("the credential is in the response or in a log")
	}
	a.Body = bytes.ReplaceAll(a.Body, []byte(request), nil)
	return a
}

func TestForgedTokensAreDeniedAndAudited(t *testing.T) {
	t.Parallel()
	n, home := newTenant(t)
	key, err := rsa.GenerateKey(rand.Reader, 2048)
	require.NoError(t, err)
	forger, err1 := rsa.GenerateKey(rand.Reader, 2048)
	keys, err2 := json.Marshal(jose.JSONWebKeySet{Keys: []jose.JSONWebKey{{Key: key.Public()}}})
	public, err3 := x509.MarshalPKIXPublicKey(key.Public())
	require.NoError(t, errors.Join(err1, err2, err3))
	home.Admin.Do(t, "PUT", "/v1/token-issuer", appliancetest.JSON(fmt.Sprintf(
		`{"issuer":"https://login.bank.example","audience":%q,"roles":[{"name":"verify","role":"operator"}],"keys":%q}`, home.ID, keys))).Want(t, 200)
	now := n.Clock.Now()
	sign := func(alg jose.SignatureAlgorithm, key any, changes map[string]any) string {
		signer, err := jose.NewSigner(jose.SigningKey{Algorithm: alg, Key: key}, &jose.SignerOptions{EmbedJWK: key == forger})
		require.NoError(t, err)
		claims := map[string]any{"iss": "https://login.bank.example", "aud": home.ID, "sub": "core", "exp": now.Add(2 * time.Hour).Unix(), "roles": "verify"}
		maps.Copy(claims, changes)
		token, err := jwt.Signed(signer).Claims(claims).Serialize()
		require.NoError(t, err)
		return token
	}
	genuine := sign(jose.RS256, key, nil)
	unsigned := func(alg string) string {
		return base64.RawURLEncoding.EncodeToString([]byte(`{"alg":"`+alg+`"}`)) + "." + strings.Split(genuine, ".")[1] + "."
	}
	for name, token := range map[string]string{
		"none": unsigned("none"), "None": unsigned("None"), "nOnE": unsigned("nOnE"),
		"HS256 with the public key as PEM": sign(jose.HS256, pem.EncodeToMemory(&pem.Block{Type: "PUBLIC KEY", Bytes: public}), nil),
		"HS256 with the public key as DER": sign(jose.HS256, public, nil),
		"its own key in the header":        sign(jose.RS256, forger, nil),
		"expired":                          sign(jose.RS256, key, map[string]any{"exp": now.Unix()}),
		"not valid yet":                    sign(jose.RS256, key, map[string]any{"nbf": now.Add(time.Hour).Unix()}),
		"another audience":                 sign(jose.RS256, key, map[string]any{"aud": "payments"}),
		"another issuer":                   sign(jose.RS256, key, map[string]any{"iss": "https://login.other.example"}),
		"a refresh token":                  sign(jose.RS256, key, map[string]any{"typ": "Refresh"}),
	} {
		t.Run(name, func(t *testing.T) { wantDenied(t, n, token, "invalid_token") })
	}
	n.As(genuine).Do(t, "GET", "/v1/sessions", nil).Want(t, 200)
}

// A key is looked up by its SHA-256, so it makes no difference how much of it is right. The test measures no time.
func TestNearlyRightKeysAreDeniedAlike(t *testing.T) {
	t.Parallel()
	n, home := newTenant(t)
	op := home.Key(t, access.Operator)
	secret := secretOfKey(t, op.Key)
	answers := map[string]bool{}
	for _, at := range []int{0, len(secret) / 2, len(secret) - 1} {
		near := bytes.Clone(secret)
		near[at] ^= 1
		key, _, err := access.NewKey(bytes.NewReader(near)) // with a valid checksum, so that it is looked up
		require.NoError(t, err)
		answers[string(wantDenied(t, n, key, "unknown_credential").Body)] = true
	}
	if len(answers) != 1 {
		t.Errorf("the answers differ: %v", answers)
	}
	mistyped := []byte(op.Key)
	mistyped[20] ^= 1
	wantDenied(t, n, string(mistyped), "unknown_credential")
}

// secretOfKey returns the random bytes from which an API key was made.
func secretOfKey(t *testing.T, key string) []byte {
	t.Helper()
	b, err := base32.NewEncoding("0123456789abcdefghjkmnpqrstvwxyz").WithPadding(base32.NoPadding).DecodeString(strings.TrimPrefix(key, access.Prefix))
	require.NoError(t, err)
	again, _, err := access.NewKey(bytes.NewReader(b))
	require.NoError(t, err, "the bytes give another key")
	require.Equal(t, key, again, "the bytes give another key: again")
	return b[:32]
}
