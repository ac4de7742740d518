package gate

import (
	"slices"

	"gatehouse/appliance/base/access"
	"gatehouse/store/keys"
	"gatehouse/store/state"
)

// operationsWhileLocked returns what a locked tenant can still do: find and erase people, meet its obligations of
// retention, read its audit log and withdraw access. None of it decrypts personal data.
func operationsWhileLocked() []string {
	return []string{
		"listSessions", "eraseSubject", "getErasureCertificate", "setRelationship",
		"listHolds", "getHold", "setHold", "clearHold",
		"getRetention", "setRetention", "approveRetention", "withdrawRetention", "undoRetention", "previewRetention",
		"getCheckpoint", "getAuditKey", "listAuditEvents", "getAuditProof", "getConsistencyProof", "searchAudit", "exportAudit", "cosignAudit",
		"getAuditPolicy", "listClients", "revokeClient", "getUsage",
	}
}

// checkUnlocked refuses a request of a tenant that is locked on this node. The keys would refuse most of them too, but
// some only after a part of the work. The routes that run or watch the cluster are not the tenant's, and stay open.
func (g *gate) checkUnlocked(route access.Route, c access.Caller) error {
	forCluster := slices.Contains(route.Roles, access.PlatformAdmin) && (c.HasRole(access.PlatformAdmin) || c.HasRole(access.Monitor))
	if c.Tenant == "" || len(route.Roles) == 0 || forCluster || route.HasTrait(access.Local) {
		return nil
	}
	return g.Sources.State.View(func(v *state.View) error {
		t, err := v.Tenant(c.Tenant)
		if err == nil && g.Sources.Keys.TenantLocked(t.Id, t.Key) && !slices.Contains(operationsWhileLocked(), route.Operation) {
			return keys.ErrLocked
		}
		return nil // the use case reports a tenant that cannot be read
	})
}
