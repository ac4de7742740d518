package staff_test

import (
	"crypto/rand"
	"crypto/rsa"
	"encoding/json"
	"encoding/pem"
	"errors"
	"maps"
	"net/url"
	"strconv"
	"testing"
	"time"

	"github.com/go-jose/go-jose/v4"
	"github.com/stretchr/testify/assert"

	"gatehouse/appliance/account/staff"
	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/egress/egresstest"
	"gatehouse/appliance/base/problem"
)

// signOnWorld is a tenant whose identity provider says whatever a test signs.
type signOnWorld struct {
	*world
	t      *testing.T
	issuer string
	key    *rsa.PrivateKey
}

func newSignOnWorld(t *testing.T) *signOnWorld {
	w, network := found(t), egresstest.New()
	key, err := rsa.GenerateKey(rand.Reader, 2048)
	must(t, err)
	server := echoingProvider(t, network, key)
	w.Dialer = network.Dialer()
	(&idp{Issuer: server.URL, Authority: string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw}))}).set(t, w, nil)
	return &signOnWorld{w, t, server.URL, key}
}

func (w *signOnWorld) token(own map[string]any) string {
	all := map[string]any{"iss": w.issuer, "aud": "gatehouse", "sub": "anna", "iat": w.clock().Unix(), "exp": w.clock().Add(time.Minute).Unix()}
	maps.Copy(all, own)
	payload, err := json.Marshal(all)
	must(w.t, err)
	signer, err := jose.NewSigner(jose.SigningKey{Algorithm: jose.RS256, Key: w.key}, nil)
	must(w.t, err)
	signed, err := signer.Sign(payload)
	must(w.t, err)
	text, err := signed.CompactSerialize()
	must(w.t, err)
	return text
}

// signIn signs in with the provider's session sid, which began at the given time.
func (w *signOnWorld) signIn(prompt staff.Prompt, sid string, began time.Time) (cookie string, err error) {
	d, err := w.BeginProviderSignIn(w.t.Context(), "", w.visitor().Origin, prompt)
	must(w.t, err)
	to, err := url.Parse(d.Location)
	must(w.t, err)
	if asks := to.Query().Get("prompt") == "login"; asks != (prompt != staff.PromptIfNeeded) {
		w.t.Errorf("prompt %d leads to %s", prompt, to)
	}
	claims := map[string]any{"nonce": to.Query().Get("nonce"), "groups": []string{"kyc-review"}, "sid": sid, "auth_time": began.Unix()}
	if maxAge, err := strconv.ParseInt(to.Query().Get("max_age"), 10, 64); err == nil { // as Entra ID does
		claims["exp"] = began.Unix() + maxAge
	}
	code := w.token(claims)
	in, err := w.FinishProviderSignIn(w.t.Context(), w.visitor(), d.Cookie, url.Values{"state": {to.Query().Get("state")}, "code": {code}})
	if err != nil {
		return "", err
	}
	return in.Cookie, nil
}

func TestSignOutEndsSingleSignOn(t *testing.T) {
	w := newSignOnWorld(t)
	morning := w.clock()
	cookie, err := w.signIn(staff.PromptIfNeeded, "a", morning)
	must(t, err)
	who, login, err := w.Authenticate(cookie)
	must(t, err)
	w.pass(5 * time.Minute)
	must(t, w.SignOut(t.Context(), who, login))
	w.pass(5 * time.Minute)
	if _, err := w.signIn(staff.PromptIfNeeded, "a", morning); !errors.As(err, &staff.SignedOutError{}) {
		t.Errorf("the session from before the sign-out: %v", err)
	}
	_, err = w.signIn(staff.PromptAfterSignOut, "a", morning)
	refused(t, err, problem.ProviderFailed)
	for _, prompt := range []staff.Prompt{staff.PromptAfterSignOut, staff.PromptIfNeeded} {
		_, err = w.signIn(prompt, "b", w.clock())
		must(t, err)
	}
}

func TestPromptNeedsANewPasswordWhateverTheMaxAge(t *testing.T) {
	w := newSignOnWorld(t)
	for _, prompt := range []staff.Prompt{staff.PromptAfterSignOut, staff.PromptStepUp} {
		_, err := w.signIn(prompt, "a", w.clock().Add(-2*time.Second))
		assert.NoError(t, err, "prompt %d, with a new password", prompt)
		_, err = w.signIn(prompt, "a", w.clock().Add(-2*time.Minute))
		assert.ErrorContains(t, err, "did not ask for a password again", "prompt %d, with an old password within max_age", prompt)
	}
}

func TestBackChannelLogout(t *testing.T) {
	w := newSignOnWorld(t)
	cookies := map[string]string{}
	for _, sid := range []string{"a", "b", "c"} {
		cookie, err := w.signIn(staff.PromptIfNeeded, sid, w.clock())
		must(t, err)
		cookies[sid] = cookie
	}
	logOut := func(own map[string]any, left string) error {
		t.Helper()
		claims := map[string]any{"events": map[string]any{"http://schemas.openid.net/event/backchannel-logout": map[string]any{}}}
		maps.Copy(claims, own)
		refusal := w.EndProviderLogins(t.Context(), access.Caller{Authn: access.ByNothing}, w.tenant, w.token(claims))
		got := ""
		for _, sid := range []string{"a", "b", "c"} {
			if _, _, err := w.Authenticate(cookies[sid]); err == nil {
				got += sid
			}
		}
		if got != left {
			t.Errorf("after %v, %q are signed in, want %q", own, got, left)
		}
		return refusal
	}
	for _, wrong := range []map[string]any{{"events": nil}, {"nonce": "n"}, {"aud": "other"}, {"sub": ""}, {"iat": w.clock().Add(-time.Hour).Unix()}} {
		refused(t, logOut(wrong, "abc"), problem.BadValue)
	}
	must(t, logOut(map[string]any{"sub": "unknown"}, "abc"))
	must(t, logOut(map[string]any{"sid": "a"}, "bc"))
	must(t, logOut(map[string]any{"sid": "b", "sub": ""}, "c"))
	must(t, logOut(nil, ""))
}
