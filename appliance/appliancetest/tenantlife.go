package appliancetest

import (
	"slices"

	"gatehouse/appliance/base/access"
)

// ChangesTenantLife reports whether a route suspends a tenant or needs two platform administrators. Tests that call
// every route as one person in one tenant leave these out.
func ChangesTenantLife(r access.Route) bool {
	return slices.Contains([]string{"suspendTenant", "resumeTenant", "requestTenantAction", "approveTenantAction"}, r.Operation)
}
