package appliance

import "gatehouse/appliance/ops/tenantmove"

func (n *Node) newTenantExports() *tenantmove.Exporter {
	return tenantmove.NewExporter(tenantmove.ExporterConfig{Proposer: n.proposer, Cluster: n.raft, State: n.state, Keys: n.seal, AuditLog: n.auditLog,
		Blobs: n.replica, Dir: n.Data, HasSpace: n.hasSpace, Version: n.Version, Log: n.Log})
}
