package appliance

import (
	"gatehouse/appliance/ops/tenantkey"
	"gatehouse/cluster/peer"
	"gatehouse/cluster/watch"
)

func (n *Node) newTenantKeys() *tenantkey.Manager {
	return tenantkey.New(tenantkey.Config{Proposer: n.proposer, Cluster: n.raft, State: n.state, Keys: n.seal, HSM: n.hsm,
		Peers: &peerClient{n, peer.RPC}, Name: n.directory.Name, Locked: n.dropPlaintext, Every: n.TenantKeyEvery, Log: n.Log,
		Unlocked: func(string) {
			n.faces.Wake()
			n.screening.Wake()
		}})
}

// dropPlaintext removes everything that this node has decrypted for a tenant from its memory.
func (n *Node) dropPlaintext(tenant string) {
	n.faces.DropTenant(tenant)
	n.screening.DropTenant(tenant)
	n.kyc.Subjects.Directory.DropTenant(tenant)
	n.kyc.Trust.DropTenant(tenant)
	n.policies.DropTenant(tenant)
	n.staff.DropTenant(tenant)
}

func (n *Node) updateTenantKeyAlarms() {
	locked, unchecked := n.tenantKeys.Alarms()
	n.watchdog.SetAlarm(watch.TenantLocked, locked != "", locked)
	n.watchdog.SetAlarm(watch.TenantKeyUnchecked, unchecked != "", unchecked)
}
