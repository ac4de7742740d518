package state

import (
	"cmp"
	"errors"
	"slices"

	"gatehouse/store/command"
	"gatehouse/store/state/internal/db"
	"gatehouse/store/state/internal/rule"
	"gatehouse/store/state/table"
)

// sinceAudienceClaims is the version from which new keys or roles leave the time of a tenant's claim to its audience as it is.
const sinceAudienceClaims = 6

// AudienceClaimedNs returns since when a tenant has accepted this issuer and audience. The earlier claim wins a token
// that is for the audiences of two tenants.
func AudienceClaimedNs(i *command.TokenIssuer) int64 { return cmp.Or(i.ClaimedNs, i.CreatedNs) }

func (a *applier) setTokenIssuer(p *command.SetTokenIssuer) error {
	return a.keepTenantAdmin(func() error { return a.storeTokenIssuer(p.Issuer) })
}

// storeTokenIssuer replaces or removes the issuer whose access tokens the tenant accepts. Issuer and audience
// select the tenant of a token, so no two tenants may share both.
func (a *applier) storeTokenIssuer(next *command.TokenIssuer) error {
	t, err := a.LoadTenant()
	if err != nil {
		return err
	}
	if next != nil {
		if err := a.checkTokenIssuer(next); err != nil {
			return err
		}
		if by := a.actorAsIssuer(); by != nil {
			t.TokenIssuerSetBy = appendIssuer(t.TokenIssuerSetBy, by)
		}
		if old := t.TokenIssuer; !rule.IsLegacy(a, sinceAudienceClaims) {
			next.ClaimedNs = a.MonotonicTime()
			if old.GetIssuer() == next.Issuer && old.Audience == next.Audience {
				next.ClaimedNs = AudienceClaimedNs(old)
			}
		}
	}
	t.TokenIssuer, a.Answer.Id = next, a.Tenant
	return a.Store(table.Tenants, table.Key(a.Tenant), t)
}

func (a *applier) checkTokenIssuer(next *command.TokenIssuer) (err error) {
	if next.Issuer == "" || next.Audience == "" || slices.ContainsFunc(next.Roles, func(g *command.Group) bool { return g.Role == PlatformAdmin }) {
		return rule.Refuse(Malformed)
	}
	a.Scan(table.Tenants, nil, nil, func(k, _ []byte) bool {
		var other *command.Tenant
		if other, err = db.Load[command.Tenant](a, table.Tenants, k); err != nil {
			return false
		}
		if o := other.TokenIssuer; other.Id != a.Tenant && o.GetIssuer() == next.Issuer && o.GetAudience() == next.Audience {
			err = rule.Refuse(Exists)
		}
		return err == nil
	})
	return err
}

// enrolTokenClient gives a token's subject a client, so that it can be audited, listed and revoked like any
// other. The row collects every role that the subject's tokens have had. It grants none of them.
func (a *applier) enrolTokenClient(p *command.EnrolTokenClient) error {
	seen := p.Client
	if seen.GetTokenSubject() == "" || len(seen.Key)+len(seen.Certificate) > 0 || slices.Contains(seen.Roles, PlatformAdmin) {
		return rule.Refuse(Malformed)
	}
	c, err := db.Load[command.Client](a, table.Clients, table.Key(a.Tenant, seen.Id))
	switch {
	case errors.Is(err, ErrNotFound):
		return a.CreateClient(a.Tenant, seen)
	case err != nil:
		return err
	case c.RevokedNs != 0 || c.TokenSubject != seen.TokenSubject:
		return rule.Refuse(NoClient)
	}
	a.Answer.Id = c.Id
	known := len(c.Roles)
	for _, role := range seen.Roles {
		if !slices.Contains(c.Roles, role) {
			c.Roles = append(c.Roles, role)
		}
	}
	if len(c.Roles) == known {
		a.Events = nil // another request was first
		return nil
	}
	return a.Store(table.Clients, table.Key(a.Tenant, c.Id), c)
}
