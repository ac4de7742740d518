package staff_test

import (
	"testing"
	"time"

	"github.com/descope/virtualwebauthn"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/account/staff"
	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/problem"
)

// phone is a software authenticator and its browser.
type phone struct {
	virtualwebauthn.Authenticator
	Party virtualwebauthn.RelyingParty
	Key   virtualwebauthn.Credential
}

func newPhone(origin, host string) *phone {
	return &phone{virtualwebauthn.NewAuthenticator(), virtualwebauthn.RelyingParty{Name: "Gatehouse", ID: host, Origin: origin}, newKey()}
}

// newKey has two coordinates of 32 bytes. The library drops leading zeros, in one key of
// 128; RFC 9053, 7.1.1 forbids that, and such a key is refused.
func newKey() virtualwebauthn.Credential {
	const whole = 77 // the COSE key: 13 bytes of CBOR around them
	for {
		if c := virtualwebauthn.NewCredential(virtualwebauthn.KeyTypeEC2); len(c.Key.AttestationData()) == whole {
			return c
		}
	}
}

// make creates a passkey.
func (p *phone) make(t testing.TB, c *staff.Challenge) staff.ChallengeResponse {
	t.Helper()
	o, err := virtualwebauthn.ParseAttestationOptions(string(c.Options))
	must(t, err)
	p.Options.UserHandle = []byte(o.UserID)
	return staff.ChallengeResponse{Ticket: c.Ticket, Response: []byte(virtualwebauthn.CreateAttestationResponse(p.Party, p.Authenticator, p.Key, *o))}
}

// use signs a challenge with the passkey.
func (p *phone) use(t testing.TB, c *staff.Challenge) staff.ChallengeResponse {
	t.Helper()
	o, err := virtualwebauthn.ParseAssertionOptions(string(c.Options))
	must(t, err)
	p.Key.Counter++
	return staff.ChallengeResponse{Ticket: c.Ticket, Response: []byte(virtualwebauthn.CreateAssertionResponse(p.Party, p.Authenticator, p.Key, *o))}
}

func (w *world) ask() *staff.Challenge {
	w.t.Helper()
	c, err := w.BeginPasskeyLogin("", w.visitor().Origin)
	must(w.t, err)
	return c
}

// A passkey alone is enough to sign in, and each challenge is valid once.
func TestPasskeyAlone(t *testing.T) {
	w := found(t)
	u := w.invite("Анна Мейер", access.TenantAdmin)
	in, err := w.AcceptInvitation(t.Context(), w.visitor(), u.Link)
	must(t, err)
	c := &colleague{w: w, id: u.Id, in: in}
	v, l := c.from()
	mine := newPhone(v.Origin, "idv.bank.test")
	asked, err := w.BeginPasskeyRegistration(v.Caller, v.Origin)
	must(t, err)
	made := mine.make(t, asked)
	c.in, err = w.AddPasskey(t.Context(), v, l, "telephone", made)
	must(t, err)
	v, l = c.from()
	assert.True(t, v.HasRole(access.TenantAdmin), "HasRole: %+v", v.Caller)
	assert.Equal(t, access.ByPasskey, v.Authn, "Authn")
	_, err = w.AddPasskey(t.Context(), v, l, "telephone", made)
	refused(t, err, problem.Exists)

	answer := mine.use(t, w.ask())
	in, err = w.SignInPasskey(t.Context(), w.visitor(), answer)
	must(t, err)
	who, login, err := w.Authenticate(in.Cookie)
	require.NoError(t, err)
	assert.Equal(t, u.Id, who.Client, "who.Client")
	assert.True(t, login.HasRecentStepUp(w.clock()), "HasRecentStepUp: %+v", login)
	_, err = w.SignInPasskey(t.Context(), w.visitor(), answer)
	refused(t, err, problem.WrongSignIn)
	w.pass(10 * time.Minute)
	must(t, w.ConfirmPasskey(t.Context(), v, l, mine.use(t, w.ask())))
	if _, l = c.from(); !l.HasRecentStepUp(w.clock()) {
		t.Error("it is not confirmed")
	}

	for name, do := range map[string]func() staff.ChallengeResponse{
		"a copied authenticator": func() staff.ChallengeResponse { mine.Key.Counter = 1; return mine.use(t, w.ask()) },
		"an old challenge":       func() staff.ChallengeResponse { c := w.ask(); w.pass(time.Hour); return mine.use(t, c) },
		"another challenge":      func() staff.ChallengeResponse { a := mine.use(t, w.ask()); a.Ticket = w.ask().Ticket; return a },
		"a stranger's key": func() staff.ChallengeResponse {
			other := newPhone(v.Origin, "idv.bank.test")
			other.Options.UserHandle = mine.Options.UserHandle
			return other.use(t, w.ask())
		},
		"another site": func() staff.ChallengeResponse {
			other := *mine
			other.Party.Origin = "https://evil.test"
			return other.use(t, w.ask())
		},
		"no PIN": func() staff.ChallengeResponse {
			other := *mine
			other.Options.UserNotVerified = true
			return other.use(t, w.ask())
		},
		"no answer": func() staff.ChallengeResponse {
			return staff.ChallengeResponse{Ticket: w.ask().Ticket, Response: []byte(`{"id":"\u0000"}`)}
		},
	} {
		mine.Key.Counter += 10
		_, err := w.SignInPasskey(t.Context(), w.visitor(), do())
		assert.ErrorIs(t, err, problem.New(problem.WrongSignIn, ""), name)
	}
	w.pass(-time.Hour)
	c.in, err = w.SignInPasskey(t.Context(), w.visitor(), mine.use(t, w.ask()))
	must(t, err)
	v, l = c.from()
	a, err := w.Account(v.Caller)
	must(t, err)
	_, err = w.RemovePasskey(t.Context(), v, l, a.Passkeys[0].ID)
	refused(t, err, problem.LastOne)
	c.password = "a password too"
	c.set("anna")
	v, l = c.from()
	_, err = w.RemovePasskey(t.Context(), v, l, a.Passkeys[0].ID)
	must(t, err)
	_, err = w.SignInPasskey(t.Context(), w.visitor(), mine.use(t, w.ask()))
	refused(t, err, problem.WrongSignIn)
}

// Browsers make no passkeys for addresses.
func TestPasskeysNeedAHostName(t *testing.T) {
	w := found(t)
	for origin, works := range map[string]bool{"https://idv.bank.test:8443": true, "https://localhost:8443": true,
		"https://127.0.0.1:8443": false, "https://[::1]:8443": false, "http://idv.bank.test": false, "": false} {
		e, err := w.SignInOptions("", origin)
		must(t, err)
		_, err = w.BeginPasskeyLogin("", origin)
		assert.Equal(t, works, e.Passkeys, "%s: Passkeys", origin)
		assert.Equal(t, works, err == nil, "%s: whether BeginPasskeyLogin succeeds: %v", origin, err)
	}
}
