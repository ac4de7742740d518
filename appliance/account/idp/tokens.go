package idp

import (
	"cmp"
	"context"
	"crypto/sha256"
	"crypto/tls"
	"errors"
	"slices"
	"strings"
	"sync"

	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/egress"
	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/base/proposal"
	"gatehouse/store/audit"
	"gatehouse/store/command"
	"gatehouse/store/id"
	"gatehouse/store/state"
)

// TokenConfig holds the dependencies of a Service.
type TokenConfig struct {
	proposal.Backend
	Allow   egress.Networks // from which signing keys may be fetched; if it is empty, Dialer has the default
	Proxies egress.Proxies
	Dialer  egress.Dialer
}

// Tokens authenticates API clients by the OAuth2 access tokens (JWT) of the bank's identity provider. It must never
// trust a key or an address that a token names, or grant platform_admin. It is safe for concurrent use.
type Tokens struct {
	TokenConfig
	mu   sync.Mutex
	keys map[string]*keyCache // by tenant
}

// NewTokens returns a Tokens.
func NewTokens(c TokenConfig) *Tokens {
	return &Tokens{TokenConfig: c, keys: map[string]*keyCache{}}
}

// IsJWT reports whether a bearer credential has the form of a JWT, signed or encrypted. API keys have no dots.
func IsJWT(text string) bool { return strings.Count(text, ".") >= 2 }

// Authenticate identifies a caller by an access token, which was sent over conn. The caller's roles are those
// of this token. Errors: problem Unauthorized, Forbidden, Unavailable.
func (s *Tokens) Authenticate(ctx context.Context, c *access.Caller, text string, conn *tls.ConnectionState) error {
	c.Authn = access.ByToken
	t, err := parseToken(text)
	if err != nil {
		return err
	}
	tenants, err := s.tenantsOf(t)
	if err != nil {
		return err
	}
	var first error
	for _, tenant := range tenants {
		found := *c
		if err = s.accept(ctx, &found, tenant, t, conn); err == nil {
			if err = s.enrol(ctx, &found, t); err == nil {
				*c = found
			}
			return err
		}
		// If a tenant's keys cannot be fetched, a token that gives a role there may be its own, and must not act elsewhere.
		if first = cmp.Or(first, err); errors.Is(err, problem.New(problem.Unavailable, "")) && len(t.roles(tenant.TokenIssuer)) > 0 {
			return err
		}
	}
	return first
}

// accept makes c a caller of the tenant if the tenant's keys have signed the token, and it gives a role there.
func (s *Tokens) accept(ctx context.Context, c *access.Caller, tenant *command.Tenant, t *token, conn *tls.ConnectionState) error {
	cache, err := s.keyCacheOf(tenant)
	if err != nil {
		return err
	}
	if err := cache.verify(ctx, t, s.Now()); err != nil {
		return err
	}
	if err := t.validate(s.Now(), conn); err != nil {
		return err
	}
	issuer := tenant.TokenIssuer
	if c.Roles = t.roles(issuer); len(c.Roles) == 0 {
		return problem.New(problem.Forbidden, "the access token has no value in its claim %q that gives a role", issuer.Claim).
			WithAdvice("assign a role at the identity provider; 'gatehouse client issuer' shows the mapping")
	}
	c.Client, c.Tenant, c.Test = clientID(tenant.Id, t.subject()), tenant.Id, tenant.Test
	return nil
}

// tenantsOf returns the tenants that name the token's issuer and one of its audiences, in the order in which they may
// accept it: real tenants before test tenants, and then the one that has had its audience longest. So no later setting
// can take a token away from a tenant. The token is not verified yet.
func (s *Tokens) tenantsOf(t *token) ([]*command.Tenant, error) {
	all, err := state.Read(s.State, (*state.View).Tenants)
	if err != nil {
		return nil, err
	}
	all = slices.DeleteFunc(all, func(row *command.Tenant) bool { return row.TokenIssuer == nil || row.TokenIssuer.Issuer != t.Issuer })
	if len(all) == 0 {
		return nil, invalid("the access token's issuer %.200q is not accepted", t.Issuer).
			WithAdvice("compare it with 'gatehouse client issuer', character by character")
	}
	all = slices.DeleteFunc(all, func(row *command.Tenant) bool { return !t.Audience.Contains(row.TokenIssuer.Audience) })
	if len(all) == 0 {
		return nil, invalid("the access token is for another audience (%.200q)", strings.Join(t.Audience, " ")).
			WithAdvice("request a token for the audience that 'gatehouse client issuer' shows")
	}
	slices.SortStableFunc(all, func(a, b *command.Tenant) int {
		return cmp.Or(cmp.Compare(a.Test, b.Test), cmp.Compare(state.AudienceClaimedNs(a.TokenIssuer), state.AudienceClaimedNs(b.TokenIssuer)))
	})
	return all, nil
}

// clientID returns the id of a subject's client. It is derived, so every node finds the client without an index.
// The issuer is no part of it, so that a revocation outlasts a change of the issuer's address.
func clientID(tenant, subject string) string {
	return id.FromHash(id.Client, sha256.Sum256([]byte("gatehouse/token-client/1\x00"+tenant+"\x00"+subject)))
}

// enrol refuses a revoked client, applies its limits, and records a new one or a new role before it is used.
func (s *Tokens) enrol(ctx context.Context, c *access.Caller, t *token) error {
	revoked := invalid("the access token's client was revoked").WithAdvice("use another client of the identity provider")
	row, err := state.Read(s.State, func(v *state.View) (*command.Client, error) {
		row, err := v.Client(c.Tenant, c.Client)
		c.SetLimits(row, v.HasSafeDefaults())
		return row, err
	})
	switch {
	case err != nil && !errors.Is(err, state.ErrNotFound):
		return err
	case row.GetRevokedNs() != 0:
		return revoked
	case !slices.ContainsFunc(c.Roles, func(r access.Role) bool { return !slices.Contains(row.GetRoles(), string(r)) }):
		return nil
	}
	row = &command.Client{Id: c.Client, Tenant: c.Tenant, Name: t.clientName(), TokenSubject: t.subject(), CreatedNs: s.Now().UnixNano()}
	for _, r := range c.Roles {
		row.Roles = append(row.Roles, string(r))
	}
	e := proposal.Event(*c, audit.ClientToken, "client", c.Client)
	e.Facts = map[string]string{"roles": strings.Join(row.Roles, " ")}
	a, err := s.Propose(ctx, *c, command.Type_ENROL_TOKEN_CLIENT, &command.EnrolTokenClient{Client: row}, nil, e)
	if state.Refusal(a.GetRefusal()) == state.NoClient {
		return revoked
	}
	return err
}

// invalid returns the problem for a token that is refused.
func invalid(format string, args ...any) *problem.Problem {
	return problem.New(problem.Unauthorized, format, args...).WithAdvice("request a new access token from the identity provider")
}
