package gate

import (
	"slices"

	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/barrier"
	"gatehouse/store/keys"
	"gatehouse/store/state"
)

// checkServing refuses all but a few routes while data of an earlier release waits to be finalised, and after a rollback.
func (g *gate) checkServing(route access.Route) error {
	if route.HasTrait(access.Sealed | access.Local) {
		return nil
	}
	if !route.HasTrait(access.WhileOldData) {
		if err := g.Sources.State.View(barrier.CheckCluster); err != nil {
			return err
		}
	}
	if route.HasTrait(access.WhileRolledBack) {
		return nil
	}
	return g.Backup.CheckServing()
}

// checkTenantOpen refuses a request of a tenant that is locked on this node, or whose data is being migrated. The keys would refuse
// most of a locked tenant's too, but some only after a part of the work. A platform administrator works for the cluster, and is
// not refused.
func (g *gate) checkTenantOpen(route access.Route, c access.Caller) error {
	forCluster := slices.Contains(route.Roles, access.PlatformAdmin) && c.HasRole(access.PlatformAdmin)
	if c.Tenant == "" || forCluster {
		return nil
	}
	return g.Sources.State.View(func(v *state.View) error {
		t, err := v.Tenant(c.Tenant)
		if err != nil {
			return nil // the use case reports a tenant that cannot be read
		}

		isLocked := g.Sources.Keys.TenantLocked(t.Id, t.Key)
		switch {
		case isLocked && !route.HasTrait(access.WhileLocked):
			return keys.ErrLocked
		case isLocked, route.HasTrait(access.Sealed | access.Local): // a lock also holds up the migration, and must not delay an erasure
			return nil
		}
		return barrier.CheckTenant(v, t.Id)
	})
}
