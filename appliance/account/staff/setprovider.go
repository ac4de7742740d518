package staff

import (
	"cmp"
	"context"
	"errors"
	"net/url"
	"slices"
	"strings"

	"github.com/coreos/go-oidc/v3/oidc"

	"gatehouse/appliance/account/idp"
	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/base/proposal"
	"gatehouse/store/audit"
	"gatehouse/store/command"
	"gatehouse/store/state"
)

const (
	maxClient = 255 // longer than any provider's client IDs
	maxScopes = 20  // a sign-in needs about four
)

// ProviderSettings holds the settings of a tenant's identity provider.
type ProviderSettings struct {
	Name      string // display name; default: the issuer's host
	Issuer    string
	Client    string
	Secret    *string          // nil keeps the current secret; empty removes it
	Authority string           // CA certificates in PEM; empty: system roots only
	Claim     string           // claim that lists the groups; default: "groups"
	Groups    []*command.Group // maps groups to roles
	Scopes    []string         // requested together with openid; default: see provider.scopes
	FormPost  bool             // asks for response_mode=form_post
}

// Provider returns the identity provider of the caller's tenant. Error: problem NotFound.
func (s *Service) Provider(ctx context.Context, c access.Caller) (row *command.Provider, err error) {
	if err := s.Cluster.Read(ctx); err != nil {
		return nil, err
	}
	row, err = state.Read(s.State, func(v *state.View) (*command.Provider, error) { return v.Provider(c.Tenant) })
	if errors.Is(err, state.ErrNotFound) {
		err = problem.New(problem.NotFound, "no identity provider is set").WithAdvice("set one with 'gatehouse user provider set'")
	}
	return row, err
}

// SetProvider sets the identity provider of the caller's tenant. Users signed in through the previous one are
// signed out.
func (s *Service) SetProvider(ctx context.Context, c access.Caller, n ProviderSettings) (*command.Provider, error) {
	p, err := s.providerRow(c, n)
	if err != nil {
		return nil, err
	}
	if err := s.checkWayBack(ctx, c); err != nil {
		return nil, err
	}
	e := providerChangeEvent(c, "set")
	e.Facts["host"] = issuerHost(p)
	_, err = s.Propose(ctx, c, command.Type_SET_PROVIDER, &command.SetProvider{Provider: p}, nil, e)
	return p, err
}

// issuerHost returns the part of a provider's address that the audit log records.
func issuerHost(p *command.Provider) string {
	u, err := url.Parse(p.Issuer)
	if err != nil {
		return ""
	}
	return u.Host
}

// providerRow validates the settings and builds their row, without storing it.
func (s *Service) providerRow(c access.Caller, n ProviderSettings) (*command.Provider, error) {
	p := &command.Provider{Tenant: c.Tenant, Issuer: n.Issuer, Client: n.Client, Authority: n.Authority, Claim: n.Claim,
		CreatedBy: c.Client, CreatedNs: s.Now().UnixNano()}
	u, err := idp.ParseURL("issuer", n.Issuer)
	if err != nil {
		return nil, err
	}
	if p.Name, err = checkName("name", n.Name); err != nil {
		return nil, err
	}
	if p.Name == "" {
		p.Name = u.Hostname()
	}
	if p.Claim == "" {
		p.Claim = "groups"
	}
	switch {
	case n.Client == "" || len(n.Client) > maxClient || !idp.IsVisibleASCII(n.Client):
		return nil, problem.New(problem.BadValue, "client must have 1 to %d visible ASCII characters", maxClient).WithField("client")
	case len(p.Claim) > maxClient || !idp.IsVisibleASCII(p.Claim):
		return nil, problem.New(problem.BadValue, "claim must have at most %d visible ASCII characters", maxClient).WithField("claim")
	}
	if err := cmp.Or(idp.CheckAuthority(n.Authority), idp.CheckRoles("groups", n.Groups)); err != nil {
		return nil, err
	}
	p.Groups, p.FormPost = n.Groups, n.FormPost
	if p.Scopes, err = checkScopes(n.Scopes); err != nil {
		return nil, err
	}
	p.Secret, err = s.providerSecret(c, n)
	return p, err
}

// checkScopes returns the scopes without duplicates and with openid first, or nil if there are none.
func checkScopes(scopes []string) ([]string, error) {
	if len(scopes) == 0 {
		return nil, nil
	}
	if len(scopes) > maxScopes {
		return nil, problem.New(problem.BadValue, "scopes must list at most %d scopes", maxScopes).WithField("scopes")
	}
	all := []string{oidc.ScopeOpenID}
	for _, scope := range scopes {
		// RFC 6749, 3.3 allows commas too, but here they are a mistyped list.
		if scope == "" || len(scope) > maxClient || !idp.IsVisibleASCII(scope) || strings.ContainsAny(scope, `"\,`) {
			return nil, problem.New(problem.BadValue, "%.40q is not a scope: use 1 to %d visible ASCII characters without quotes, backslashes or commas",
				scope, maxClient).WithField("scopes").WithAdvice("give each scope separately")
		}
		if !slices.Contains(all, scope) {
			all = append(all, scope)
		}
	}
	return all, nil
}

func providerChangeEvent(c access.Caller, how string) *command.Event {
	e := proposal.Event(c, audit.TenantChange, "provider", "")
	e.Facts = map[string]string{"change": "provider " + how}
	return e
}

// providerSecret returns the new secret, encrypted. If none is given, it returns the current one, provided
// that issuer and client are unchanged.
func (s *Service) providerSecret(c access.Caller, n ProviderSettings) ([]byte, error) {
	if n.Secret == nil {
		old, err := state.Read(s.State, func(v *state.View) (*command.Provider, error) { return v.Provider(c.Tenant) })
		if errors.Is(err, state.ErrNotFound) || err == nil && (old.Issuer != n.Issuer || old.Client != n.Client) {
			return nil, nil
		}
		return old.GetSecret(), err
	}
	if *n.Secret == "" {
		return nil, nil
	}
	t, err := s.tenant(c.Tenant)
	if err != nil {
		return nil, err
	}
	k, err := s.Keys.Tenant(t.Id, t.Key)
	if err != nil {
		return nil, err
	}
	return k.Seal(providerPlace(t.Id), []byte(*n.Secret))
}

// RemoveProvider removes the identity provider of the caller's tenant. Its users are signed out and cannot
// sign in until one is set again.
func (s *Service) RemoveProvider(ctx context.Context, c access.Caller) (*command.Provider, error) {
	p, err := s.Provider(ctx, c)
	if err != nil {
		return nil, err
	}
	if err := s.checkWayBack(ctx, c); err != nil {
		return nil, err
	}
	_, err = s.Propose(ctx, c, command.Type_SET_PROVIDER, &command.SetProvider{}, nil, providerChangeEvent(c, "removed"))
	return p, err
}
