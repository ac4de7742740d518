package state

import (
	"cmp"
	"slices"

	"gatehouse/store/command"
	"gatehouse/store/state/internal/db"
	"gatehouse/store/state/internal/rule"
	"gatehouse/store/state/table"
)

// sinceSafeDefaults is the version from which a cluster is a trial or live, somebody vouches for every selfie, and it
// takes two people to remove a protection.
const sinceSafeDefaults = rule.SinceSafeDefaults

func hasSafeDefaults(r db.Reader) bool {
	return db.MetaUint64(r, table.MetaVersion) >= sinceSafeDefaults
}

// isTrial reports whether the cluster never serves real people.
func isTrial(r db.Reader) bool { return rule.IsTrial(r) }

// isFree reports whether a tenant has no real people, so that every key may vouch and proposals take effect at once.
// Before sinceSafeDefaults, a tenant is neither free nor live.
func isFree(r db.Reader, tenant string) bool {
	if !hasSafeDefaults(r) {
		return false
	}
	if isTrial(r) {
		return true
	}
	t, err := db.LoadShared[command.Tenant](r, table.Tenants, table.Key(tenant))
	return err == nil && t.Test != ""
}

// isLive reports whether the rules for real people apply to a tenant.
func isLive(r db.Reader, tenant string) bool { return hasSafeDefaults(r) && !isFree(r, tenant) }

// HasSafeDefaults reports whether the cluster is finalised to the version that brought the modes.
func (v *View) HasSafeDefaults() bool { return hasSafeDefaults(v) }

// IsTrial reports whether the cluster never serves real people.
func (v *View) IsTrial() bool { return isTrial(v) }

// IsFree reports whether a tenant belongs to a trial or is for tests, and so needs no colleague, backup or list.
func (v *View) IsFree(tenant string) bool { return isFree(v, tenant) }

// IsLive reports whether the rules for real people apply to a tenant.
func (v *View) IsLive(tenant string) bool { return isLive(v, tenant) }

// HasGoneLive reports whether a tenant has met the conditions for its first real person.
func (v *View) HasGoneLive(tenant string) bool {
	t, err := db.LoadShared[command.Tenant](v, table.Tenants, table.Key(tenant))
	return err == nil && t.LiveSinceNs != 0
}

// HasAnyGoneLive reports whether the cluster has met its conditions, which it has if any tenant has.
func (v *View) HasAnyGoneLive() (bool, error) {
	tenants, err := v.Tenants()
	return slices.ContainsFunc(tenants, func(t *command.Tenant) bool { return t.LiveSinceNs != 0 }), err
}

// HasTwoPlatformAdmins reports whether two credentials or users administer the cluster.
func (v *View) HasTwoPlatformAdmins() (bool, error) {
	tenants, err := v.Tenants()
	for _, t := range tenants {
		if n, err := countHolders(v, t, PlatformAdmin, 2, false); n == 2 || err != nil {
			return n == 2, err
		}
	}
	return false, err
}

// HasSolePlatformAppointer reports whether the tenant that runs the cluster has never had a second tenant_admin. The first
// could then appoint platform administrators alone, however many there are.
func (v *View) HasSolePlatformAppointer() (bool, error) {
	tenants, err := v.Tenants()
	if err != nil {
		return false, err
	}
	for _, t := range tenants {
		isPlatform, err1 := isPlatformTenant(v, t.Id)
		n, err2 := countHolders(v, t, TenantAdmin, 2, false)
		if err := cmp.Or(err1, err2); err != nil || isPlatform {
			return n < 2 && !HasHadColleagues(t), err
		}
	}
	return false, nil
}

// IsTrial reports whether the cluster never serves real people. A state that cannot be read reports that elsewhere.
func (s *State) IsTrial() bool {
	trial, err := Read(s, func(v *View) (bool, error) { return v.IsTrial(), nil })
	return err == nil && trial
}

// SinceSafeDefaults is the version that brought the modes.
const SinceSafeDefaults = sinceSafeDefaults
