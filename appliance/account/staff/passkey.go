package staff

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"net/netip"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/go-webauthn/webauthn/protocol"
	"github.com/go-webauthn/webauthn/webauthn"

	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/base/proposal"
	"gatehouse/store/audit"
	"gatehouse/store/command"
	"gatehouse/store/id"
	"gatehouse/store/state"
)

// maxPasskeys is the limit per user, enough for several devices.
const maxPasskeys = 16

// passkey is the stored form of a passkey.
type passkey struct {
	Name       string              `json:"name"`
	Host       string              `json:"host"`
	AddedNs    int64               `json:"added_ns"`
	Credential webauthn.Credential `json:"credential"`
}

// usedChallenge records the hash of a challenge that was already answered.
type usedChallenge struct {
	Sum     []byte `json:"sum"`
	UntilNs int64  `json:"until_ns"`
}

// relyingPartyID returns the host name that an origin's passkeys belong to. It returns "" for an IP address,
// for which browsers create no passkeys.
func relyingPartyID(origin string) string {
	u, err := url.Parse(origin)
	if err != nil || u.Scheme != "https" {
		return ""
	}
	if _, err := netip.ParseAddr(u.Hostname()); err == nil {
		return ""
	}
	return strings.ToLower(u.Hostname())
}

// relyingParty returns the WebAuthn configuration for an origin. User verification (PIN or fingerprint) is
// required, so a passkey alone counts as two factors.
func relyingParty(origin string) (*webauthn.WebAuthn, error) {
	name := relyingPartyID(origin)
	if name == "" {
		return nil, problem.New(problem.BadValue, "passkeys require the console to be opened by a host name, not by an IP address")
	}
	return webauthn.New(&webauthn.Config{RPID: name, RPDisplayName: "Gatehouse", RPOrigins: []string{origin},
		AuthenticatorSelection: protocol.AuthenticatorSelection{ResidentKey: protocol.ResidentKeyRequirementRequired,
			UserVerification: protocol.VerificationRequired}})
}

// webAuthnUser implements webauthn.User for a user's passkeys at one host.
type webAuthnUser struct {
	*userRecord
	host string
}

// WebAuthnID returns the user handle that an authenticator stores. It identifies the row and contains no
// name.
func (h webAuthnUser) WebAuthnID() []byte {
	return []byte(strings.TrimPrefix(h.Tenant, string(id.Tenant)+"_") + strings.TrimPrefix(h.Id, string(id.User)+"_"))
}
func (h webAuthnUser) WebAuthnName() string        { return h.names.displayName() }
func (h webAuthnUser) WebAuthnDisplayName() string { return h.names.displayName() }
func (h webAuthnUser) WebAuthnCredentials() (all []webauthn.Credential) {
	for _, k := range h.secrets.Passkeys {
		if k.Host == h.host {
			all = append(all, k.Credential)
		}
	}
	return all
}

func parseUserHandle(b []byte) (tenant, user string, ok bool) {
	if len(b) != 2*idSuffixLength {
		return "", "", false
	}
	tenant, user = string(id.Tenant)+"_"+string(b[:idSuffixLength]), string(id.User)+"_"+string(b[idSuffixLength:])
	return tenant, user, id.Check(id.Tenant, tenant) == nil && id.Check(id.User, user) == nil
}

// Challenge is a WebAuthn challenge for the browser.
type Challenge struct {
	Options []byte // JSON, for navigator.credentials
	Ticket  string // returned with the response
}

// ChallengeResponse is a browser's response to a Challenge.
type ChallengeResponse struct {
	Ticket   string
	Response []byte // JSON, from navigator.credentials
}

func (s *Service) newChallenge(tenant string, options any, session *webauthn.SessionData) (*Challenge, error) {
	b, err := json.Marshal(options)
	if err != nil {
		return nil, err
	}
	t, err := s.tenant(tenant)
	if err != nil {
		return nil, err
	}
	c := &Challenge{Options: b}
	c.Ticket, err = s.sealTicket(t, ticketPasskey, formTTL, session)
	return c, err
}

// BeginPasskeyLogin returns a challenge for signing in or for step-up authentication.
func (s *Service) BeginPasskeyLogin(tenant, origin string) (*Challenge, error) {
	w, err := relyingParty(origin)
	if err != nil {
		return nil, err
	}
	options, session, err := w.BeginDiscoverableLogin()
	if err != nil {
		return nil, err
	}
	return s.newChallenge(tenant, options, session)
}

// assertion is a WebAuthn response that is parsed but not yet verified.
type assertion struct {
	party   *webauthn.WebAuthn
	session webauthn.SessionData
	parsed  *protocol.ParsedCredentialAssertionData
	tenant  string
	user    string
}

func invalidPasskeyError() error {
	return problem.New(problem.WrongSignIn, "the passkey was not accepted").WithAdvice("try again, or sign in in another way")
}

func (s *Service) parseAssertion(origin string, a ChallengeResponse) (*assertion, error) {
	w, err := relyingParty(origin)
	if err != nil {
		return nil, err
	}
	one := &assertion{party: w}
	if !s.openTicket(ticketPasskey, a.Ticket, &one.session) {
		return nil, invalidPasskeyError()
	}
	if one.parsed, err = protocol.ParseCredentialRequestResponseBytes(a.Response); err != nil {
		return nil, invalidPasskeyError()
	}
	var ok bool
	if one.tenant, one.user, ok = parseUserHandle(one.parsed.Response.UserHandle); !ok {
		return nil, invalidPasskeyError()
	}
	return one, nil
}

// verify checks the assertion against the user's passkeys, rejects replays, and updates the signature
// counter.
func (a *assertion) verify(p *userRecord, now time.Time) error {
	sum := sha256.Sum256([]byte(a.session.Challenge))
	p.secrets.Answered = slices.DeleteFunc(p.secrets.Answered, func(old usedChallenge) bool { return old.UntilNs <= now.UnixNano() })
	again := slices.ContainsFunc(p.secrets.Answered, func(old usedChallenge) bool { return string(old.Sum) == string(sum[:]) })
	of := webAuthnUser{p, a.party.Config.RPID}
	_, credential, err := a.party.ValidatePasskeyLogin(func(_, _ []byte) (webauthn.User, error) { return of, nil }, a.session, a.parsed)
	if err != nil || again || p.DisabledNs != 0 || credential.Authenticator.CloneWarning {
		return invalidPasskeyError()
	}
	for i := range p.secrets.Passkeys {
		if k := &p.secrets.Passkeys[i]; k.Host == of.host && string(k.Credential.ID) == string(credential.ID) {
			k.Credential = *credential
		}
	}
	p.secrets.Answered = append(p.secrets.Answered, usedChallenge{sum[:], now.Add(formTTL).UnixNano()})
	return nil
}

// SignInPasskey signs in the owner of a passkey. Error: problem WrongSignIn.
func (s *Service) SignInPasskey(ctx context.Context, from Visitor, a ChallengeResponse) (*SignInResult, error) {
	address := "address " + from.Address
	if _, err := s.backoff.beginAttempt(s.Now(), address, addressPolicy()); err != nil {
		return nil, err
	}
	one, err := s.parseAssertion(from.Origin, a)
	if err != nil {
		return nil, err
	}
	var in *SignInResult
	as := from.Caller
	as.Client, as.Tenant, as.Authn = one.user, one.tenant, access.ByPasskey
	_, err = s.updateUser(ctx, &as, one.tenant, one.user, func(p *userRecord) (*userUpdate, error) {
		if err := one.verify(p, s.Now()); err != nil {
			return nil, err
		}
		save := &command.SaveUser{}
		var err error
		in, err = s.newLogin(p, save, access.ByPasskey, true)
		return newUserUpdate(save, proposal.Event(as, audit.AuthSignin, "user", p.Id)), err
	})
	switch {
	case errors.Is(err, proposal.Refusal(state.NoUser)):
		return nil, invalidPasskeyError()
	case errors.Is(err, invalidPasskeyError()):
		from.Tenant = one.tenant
		s.recordDenial(ctx, from.Caller, one.user, "passkey")
		return nil, err
	case err != nil:
		return nil, err
	}
	s.backoff.recordSuccess(s.Now(), address, false)
	return in, nil
}

// ConfirmPasskey is like Confirm, but uses a passkey.
func (s *Service) ConfirmPasskey(ctx context.Context, from Visitor, l *Login, a ChallengeResponse) error {
	one, err := s.parseAssertion(from.Origin, a)
	if err != nil {
		return err
	}
	c := from.Caller.Unconditional()
	if one.tenant != c.Tenant || one.user != c.Client {
		return problem.New(problem.WrongSignIn, "this passkey belongs to another account").WithAdvice("use a passkey of the signed-in account")
	}
	_, err = s.updateUser(ctx, &c, c.Tenant, c.Client, func(p *userRecord) (*userUpdate, error) {
		return newUserUpdate(s.stepUpCommand(l), proposal.Event(c, audit.AuthConfirm, "user", c.Client)), one.verify(p, s.Now())
	})
	if errors.Is(err, invalidPasskeyError()) {
		s.recordDenial(ctx, c, c.Client, "passkey")
	}
	return err
}

// BeginPasskeyRegistration begins registering a passkey for the caller.
func (s *Service) BeginPasskeyRegistration(c access.Caller, origin string) (*Challenge, error) {
	w, err := relyingParty(origin)
	if err != nil {
		return nil, err
	}
	p, err := s.currentUser(c)
	if err != nil {
		return nil, err
	}
	if p.names.displayName() == "" { // the authenticator needs a name to display
		p.names.Name = p.organisation
	}
	of := webAuthnUser{p, w.Config.RPID}
	options, session, err := w.BeginRegistration(of, webauthn.WithExclusions(webauthn.Credentials(of.WebAuthnCredentials()).CredentialDescriptors()))
	if err != nil {
		return nil, err
	}
	return s.newChallenge(p.Tenant, options, session)
}

// AddPasskey stores a passkey that the browser has created. It signs out all other browsers and issues a new
// cookie to this one.
func (s *Service) AddPasskey(ctx context.Context, from Visitor, l *Login, name string, a ChallengeResponse) (*SignInResult, error) {
	w, err := relyingParty(from.Origin)
	if err != nil {
		return nil, err
	}
	if name, err = checkName("name", name); err != nil {
		return nil, err
	}
	bad := problem.New(problem.BadValue, "the browser's passkey response is invalid").WithAdvice("try again")
	var session webauthn.SessionData
	if !s.openTicket(ticketPasskey, a.Ticket, &session) {
		return nil, bad
	}
	parsed, err := protocol.ParseCredentialCreationResponseBytes(a.Response)
	if err != nil {
		return nil, bad
	}
	return s.changeCredentials(ctx, from, l, "passkey added", func(p *userRecord) (string, error) {
		of := webAuthnUser{p, w.Config.RPID}
		made, err := w.CreateCredential(of, session, parsed)
		if err != nil || !made.Flags.UserVerified {
			return "", bad
		}
		if slices.ContainsFunc(p.secrets.Passkeys, func(k passkey) bool { return string(k.Credential.ID) == string(made.ID) }) {
			return "", problem.New(problem.Exists, "the account has this passkey already")
		}
		if len(p.secrets.Passkeys) == maxPasskeys {
			return "", problem.New(problem.Exists, "an account can have at most %d passkeys", maxPasskeys).WithAdvice("remove one first")
		}
		made.Attestation = webauthn.CredentialAttestation{} // attestation is not requested or stored
		p.secrets.Passkeys = append(p.secrets.Passkeys, passkey{name, of.host, s.Now().UnixNano(), *made})
		return access.ByPasskey, nil
	})
}
