package staff

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"os"
	"slices"
	"sync"
	"time"

	"github.com/coreos/go-oidc/v3/oidc"
	"golang.org/x/oauth2"
	"google.golang.org/protobuf/proto"

	"gatehouse/appliance/account/idp"
	"gatehouse/appliance/base/egress"
	"gatehouse/appliance/base/problem"
	"gatehouse/store/command"
	"gatehouse/store/keys"
	"gatehouse/store/state"
)

const (
	// discoveryTTL is how long a provider's discovery document is cached.
	discoveryTTL = time.Hour
)

// maxProviderRequests limits concurrent requests to providers, which may hang. Further sign-ins are refused.
const maxProviderRequests = 32

// providerCache caches discovered identity providers by tenant.
type providerCache struct {
	asking chan struct{}
	mu     sync.Mutex
	all    map[string]*provider
}

// acquire reserves a slot for a provider request, or fails if none is free.
func (p *providerCache) acquire() (done func(), err error) {
	select {
	case p.asking <- struct{}{}:
		return func() { <-p.asking }, nil
	default:
		busy := problem.New(problem.Overloaded, "too many people are signing in")
		busy.After = time.Second
		return nil, busy
	}
}

// DropTenant forgets the decrypted secret of a locked tenant's identity provider.
func (s *Service) DropTenant(tenant string) {
	s.providers.mu.Lock()
	defer s.providers.mu.Unlock()
	delete(s.providers.all, tenant)
}

// provider is an OpenID Connect provider after discovery.
type provider struct {
	tenant *command.Tenant
	row    *command.Provider
	secret string
	*oidc.Provider
	transport *idp.Transport
	asked     time.Time
}

// discoverProvider returns a tenant's identity provider. Discovery runs only when someone signs in. Errors:
// problem NotFound, ProviderFailed.
func (s *Service) discoverProvider(ctx context.Context, tenant string) (*provider, error) {
	t, err := s.tenant(tenant)
	if err != nil {
		return nil, err
	}
	row, err := state.Read(s.State, func(v *state.View) (*command.Provider, error) { return v.Provider(t.Id) })
	if errors.Is(err, state.ErrNotFound) {
		return nil, problem.New(problem.NotFound, "this organisation has no identity provider").WithAdvice("sign in with a password or a passkey")
	}
	if err != nil {
		return nil, err
	}
	s.providers.mu.Lock()
	one := s.providers.all[t.Id]
	s.providers.mu.Unlock()
	if one != nil && proto.Equal(one.row, row) && s.Now().Sub(one.asked) < discoveryTTL {
		return one, nil
	}
	if one, err = s.newProvider(t, row); err != nil {
		return nil, err
	}
	if one.Provider, err = oidc.NewProvider(one.transport.ClientContext(ctx), row.Issuer); err != nil {
		return nil, one.explainError(err)
	}
	s.providers.mu.Lock()
	defer s.providers.mu.Unlock()
	if s.providers.all == nil {
		s.providers.all = map[string]*provider{}
	}
	s.providers.all[t.Id] = one
	return one, nil
}

// newProvider returns a provider that is ready for discovery.
func (s *Service) newProvider(t *command.Tenant, row *command.Provider) (one *provider, err error) {
	one = &provider{tenant: t, row: row, asked: s.Now()}
	if len(row.Secret) > 0 {
		k, err := s.Keys.Tenant(t.Id, t.Key)
		if err != nil {
			return nil, err
		}
		b, err := k.Open(providerPlace(t.Id), row.Secret)
		if err != nil {
			return nil, err
		}
		one.secret = string(b)
	}
	one.transport, err = idp.NewTransport(s.Allow, s.Proxies, s.Dialer, row.Authority, s.Now)
	return one, err
}

// blindIndexes returns the indexes of a person and of their session at the provider. That of an empty name is nil.
func (p *provider) blindIndexes(key *keys.Tenant, subject, sid string) (user, session []byte, err error) {
	if subject != "" {
		user, err = key.BlindIndex(externalIndex, []byte(p.row.Issuer+"\x00"+subject))
	}
	if sid != "" && err == nil {
		session, err = key.BlindIndex(externalIndex, []byte("\x00"+p.row.Issuer+"\x00"+sid)) // no issuer begins with a zero byte
	}
	return user, session, err
}

func providerPlace(tenant string) keys.FieldLocation {
	return keys.FieldLocation{Table: "providers", Field: "secret", Row: tenant, Version: 1}
}

// scopes returns the configured scopes, or else those that most providers accept.
func (p *provider) scopes() []string {
	if len(p.row.Scopes) > 0 {
		return p.row.Scopes
	}
	scopes := []string{oidc.ScopeOpenID, "profile", "email"}
	var says struct {
		Scopes []string `json:"scopes_supported"`
	}
	// Some providers return groups only with this scope; others reject unknown scopes.
	if p.Claims(&says) == nil && slices.Contains(says.Scopes, "groups") {
		scopes = append(scopes, "groups")
	}
	return scopes
}

func (p *provider) oauthConfig(back string) *oauth2.Config {
	return &oauth2.Config{ClientID: p.row.Client, ClientSecret: p.secret, Endpoint: p.Endpoint(), RedirectURL: back, Scopes: p.scopes()}
}

// exchangeCode exchanges an authorisation code for the user's subject and claims.
func (p *provider) exchangeCode(ctx context.Context, now func() time.Time, b authRequest, code string) (subject string, of *claims, err error) {
	ctx = p.transport.ClientContext(ctx)
	config := p.oauthConfig(b.Back)
	tokens, err := config.Exchange(ctx, code, oauth2.VerifierOption(b.Verifier))
	if err != nil {
		return "", nil, p.explainError(err)
	}
	text, _ := tokens.Extra("id_token").(string)
	token, err := p.Verifier(&oidc.Config{ClientID: p.row.Client, Now: now}).Verify(ctx, text)
	if err != nil {
		return "", nil, p.explainError(err)
	}
	if token.Nonce != b.Nonce {
		return "", nil, p.explainError(errors.New("the ID token was issued for another browser (nonce mismatch)"))
	}
	of = &claims{}
	if err := of.read(token); err != nil {
		return "", nil, p.explainError(err)
	}
	if !b.Again.IsZero() && of.AuthTime == 0 && !b.Anew {
		return "", nil, problem.New(problem.ProviderFailed, "%s did not say when you signed in (auth_time)", p.row.Name).
			WithAdvice("ask your administrator to add the claim auth_time to the ID token")
	}
	if !b.Again.IsZero() && of.AuthTime != 0 && time.Unix(of.AuthTime, 0).Before(b.Again.Add(-skewAllowed)) {
		return "", nil, p.explainError(errors.New("the provider did not ask for a password again (auth_time)"))
	}
	if of.hasOverage(p.row.Claim) { // UserInfo does not have the groups either, and is on another host
		return "", nil, problem.New(problem.ProviderFailed, "%s left your groups out, because you are in too many (group overage; Entra ID sends at most 200)",
			p.row.Name).WithAdvice("ask your administrator to have it send only the groups assigned to the application, or to use app roles")
	}
	if of.all[p.row.Claim] == nil && p.UserInfoEndpoint() != "" { // some providers return the claim only from UserInfo
		info, err := p.UserInfo(ctx, oauth2.StaticTokenSource(tokens))
		if err != nil { // AD FS may refuse the token, and Entra ID's endpoint is seldom reachable: the missing claim is the cause
			return "", nil, problem.New(problem.ProviderFailed, "%s sent no claim %q in the ID token, and UserInfo failed: %s", p.row.Name, p.row.Claim,
				p.explainError(err).Detail).WithCause(err).WithAdvice(missingClaimAdvice)
		}
		if info.Subject != token.Subject { // OpenID Connect Core 1.0, 5.3.2
			return "", nil, p.explainError(errors.New("the ID token and the UserInfo response name different subjects"))
		}
		if err := of.read(info); err != nil {
			return "", nil, p.explainError(err)
		}
	}
	return token.Subject, of, nil
}

// missingClaimAdvice names both causes of a missing groups claim, because a provider may omit an empty list.
const missingClaimAdvice = "ask your administrator: either you are in no group, or the provider is not set up to send the groups in this claim"

// skewAllowed is the tolerated difference between two synchronised clocks.
const skewAllowed = time.Minute

// explainError converts a provider error to a message for the user who is signing in and for their
// administrator.
func (p *provider) explainError(err error) *problem.Problem {
	bad := problem.New(problem.ProviderFailed, "%s could not sign you in: %v", p.row.Name, err).WithCause(err)
	var untrusted *tls.CertificateVerificationError
	var name *net.DNSError
	var answer *oauth2.RetrieveError
	var expired *oidc.TokenExpiredError
	switch off := p.transport.Skew(); {
	case errors.Is(err, egress.ErrForbidden):
		bad.Detail = fmt.Sprintf("the node may not connect to %s", p.row.Name)
		bad.Next = idp.ForbiddenAdvice
	case errors.As(err, &untrusted):
		bad.Detail = fmt.Sprintf("the node does not trust the certificate of %s: %v", p.row.Name, untrusted.Err)
		bad.Next = "if the bank's own CA issued the certificate, add the CA with 'gatehouse user provider set --authority'"
	case errors.As(err, &name):
		bad.Detail = fmt.Sprintf("the node cannot resolve the host name of %s", p.row.Name)
	case errors.Is(err, context.DeadlineExceeded), errors.Is(err, os.ErrDeadlineExceeded):
		bad.Detail = fmt.Sprintf("%s did not answer within %v", p.row.Name, idp.Timeout)
	case off.Abs() > skewAllowed && !errors.As(err, &answer):
		bad.Detail = fmt.Sprintf("the clocks of this node and of %s differ by %v", p.row.Name, off.Abs().Round(time.Second))
		bad.Next = "correct the clock that is wrong, and sign in again"
	case errors.As(err, &expired):
		bad.Detail = fmt.Sprintf("the ID token of %s expired at %s", p.row.Name, expired.Expiry.UTC().Format(time.RFC3339))
		bad.Next = "sign in again; if it happens again, ask your administrator to check the clocks and the lifetime of ID tokens"
	case errors.As(err, &answer): // the body may contain details that a page should not show
		return p.refusal(answer.ErrorCode)
	}
	return bad
}
