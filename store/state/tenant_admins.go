package state

import (
	"slices"

	"gatehouse/store/command"
	"gatehouse/store/state/internal/db"
	"gatehouse/store/state/internal/rule"
	"gatehouse/store/state/table"
)

// TenantAdmin is the role that manages a tenant's credentials. Nobody else can, so a tenant must keep one.
const TenantAdmin = "tenant_admin"

// sinceLastTenantAdmin is the version from which a tenant's last administrator cannot be removed.
const sinceLastTenantAdmin = 6

// keepTenantAdmin makes a change, and refuses it if it removes the tenant's last administrator. That is allowed once
// the tenant's deletion is approved. A request is not enough, because it can be withdrawn.
func (a *applier) keepTenantAdmin(change func() error) error {
	if rule.IsLegacy(a, sinceLastTenantAdmin) {
		return change()
	}
	had, err := a.HasTenantAdmin()
	if err != nil {
		return err
	}
	if err := change(); err != nil || !had {
		return err
	}
	if has, err := a.HasTenantAdmin(); err != nil || has {
		return err
	}
	t, err := a.LoadTenant()
	if err != nil || t.Deletion != nil {
		return err
	}
	return rule.Refuse(LastTenantAdmin)
}

// HasTenantAdmin reports whether the command's tenant has an administrator.
func (a *applier) HasTenantAdmin() (bool, error) {
	t, err := a.LoadTenant()
	if err != nil {
		return false, err
	}
	n, err := countHolders(a, t, TenantAdmin, 1, true)
	return n > 0, err
}

// HasTwoHolders reports whether two credentials or users of a tenant have a role, apart from emergency credentials.
func (v *View) HasTwoHolders(tenant, role string) (bool, error) {
	t, err := v.Tenant(tenant)
	if err != nil {
		return false, err
	}
	n, err := countHolders(v, t, role, 2, false)
	return n == 2, err
}

// countHolders counts those who can act with a role in the whole tenant, up to most. A user who is only invited does
// not count, because the link expires.
func countHolders(r db.Scanner, t *command.Tenant, role string, most int, emergencies bool) (n int, err error) {
	provider, err := db.LoadOptional[command.Provider](r, table.Providers, table.Key(t.Id))
	if err != nil {
		return 0, err
	}
	grants := func(groups []*command.Group) bool {
		return slices.ContainsFunc(groups, func(g *command.Group) bool { return g.Role == role })
	}
	r.Scan(table.Clients, table.TenantPrefix(t.Id), nil, func(k, _ []byte) bool {
		var c *command.Client
		if c, err = db.Load[command.Client](r, table.Clients, k); err == nil && c.RevokedNs == 0 && !c.OwnBranch && slices.Contains(c.Roles, role) &&
			(emergencies || c.EmergencySecretNs == 0) && (c.TokenSubject == "" || grants(t.TokenIssuer.GetRoles())) {
			n++
		}
		return err == nil && n < most
	})
	if n == most || err != nil {
		return n, err
	}
	r.Scan(table.Users, table.TenantPrefix(t.Id), nil, func(k, _ []byte) bool {
		var u *command.User
		if u, err = db.Load[command.User](r, table.Users, k); err == nil && u.DisabledNs == 0 && !u.OwnBranch && slices.Contains(u.Roles, role) &&
			(len(u.Secrets) > 0 && len(u.Link) == 0 || len(u.External) > 0 && grants(provider.GetGroups())) {
			n++
		}
		return err == nil && n < most
	})
	return n, err
}
