package appliance

import "gatehouse/appliance/ops/tenantexport"

func (n *Node) newTenantExports() *tenantexport.Service {
	return tenantexport.New(tenantexport.Config{Proposer: n.proposer, Cluster: n.raft, State: n.state, Keys: n.seal, AuditLog: n.auditLog,
		Blobs: n.replica, Dir: n.Data, HasSpace: n.hasSpace, Version: n.Version, Log: n.Log})
}
