package state

import (
	"slices"

	"gatehouse/store/command"
)

// TenantAdmin is the role that manages a tenant's credentials. Nobody else can, so a tenant must keep one.
const TenantAdmin = "tenant_admin"

// sinceLastTenantAdmin is the version from which a tenant's last administrator cannot be removed.
const sinceLastTenantAdmin = 6

// keepTenantAdmin makes a change, and refuses it if it removes the tenant's last administrator. That is allowed once
// the tenant's deletion is approved. A request is not enough, because it can be withdrawn.
func (a *applier) keepTenantAdmin(change func() error) error {
	if !a.isVersionActive(sinceLastTenantAdmin) {
		return change()
	}
	had, err := a.hasTenantAdmin()
	if err != nil {
		return err
	}
	if err := change(); err != nil || !had {
		return err
	}
	if has, err := a.hasTenantAdmin(); err != nil || has {
		return err
	}
	t, err := a.loadTenant()
	if err != nil || t.Deletion != nil {
		return err
	}
	return refuse(LastTenantAdmin)
}

// hasTenantAdmin reports whether somebody can act as an administrator of the command's tenant. A user who is only
// invited does not count, because the link expires.
func (a *applier) hasTenantAdmin() (found bool, err error) {
	t, err := a.loadTenant()
	if err != nil {
		return false, err
	}
	provider, err := loadOptional[command.Provider](a, providers, key(a.Tenant))
	if err != nil {
		return false, err
	}
	grants := func(groups []*command.Group) bool {
		return slices.ContainsFunc(groups, func(g *command.Group) bool { return g.Role == TenantAdmin })
	}
	a.scan(clients, tenantPrefix(a.Tenant), nil, func(k, _ []byte) bool {
		var c *command.Client
		if c, err = load[command.Client](a, clients, k); err == nil && c.RevokedNs == 0 && !c.OwnBranch && slices.Contains(c.Roles, TenantAdmin) {
			found = c.TokenSubject == "" || grants(t.TokenIssuer.GetRoles())
		}
		return err == nil && !found
	})
	if found || err != nil {
		return found, err
	}
	a.scan(users, tenantPrefix(a.Tenant), nil, func(k, _ []byte) bool {
		var u *command.User
		if u, err = load[command.User](a, users, k); err == nil && u.DisabledNs == 0 && !u.OwnBranch && slices.Contains(u.Roles, TenantAdmin) {
			found = len(u.Secrets) > 0 && len(u.Link) == 0 || len(u.External) > 0 && grants(provider.GetGroups())
		}
		return err == nil && !found
	})
	return found, err
}
