package gate

import (
	"slices"

	"gatehouse/appliance/base/access"
	"gatehouse/store/keys"
	"gatehouse/store/state"
)

// checkUnlocked refuses a request of a tenant that is locked on this node. The keys would refuse most of them too, but
// some only after a part of the work. A platform administrator works for the cluster, and is not refused.
func (g *gate) checkUnlocked(route access.Route, c access.Caller) error {
	forCluster := slices.Contains(route.Roles, access.PlatformAdmin) && c.HasRole(access.PlatformAdmin)
	if c.Tenant == "" || forCluster || route.HasTrait(access.WhileLocked) {
		return nil
	}
	return g.Sources.State.View(func(v *state.View) error {
		t, err := v.Tenant(c.Tenant)
		if err == nil && g.Sources.Keys.TenantLocked(t.Id, t.Key) {
			return keys.ErrLocked
		}
		return nil // the use case reports a tenant that cannot be read
	})
}
