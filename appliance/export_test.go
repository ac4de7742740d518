package appliance

import (
	"context"
	"net"

	"gatehouse/appliance/account/staff"
	"gatehouse/appliance/base/proposal"
	"gatehouse/appliance/kyc"
	"gatehouse/appliance/kyc/records"
	"gatehouse/appliance/kyc/verification"
	"gatehouse/appliance/kyc/verification/jobs"
	"gatehouse/appliance/ops/archiver"
	"gatehouse/appliance/ops/membership"
)

// WrapListener wraps the listener of an opened node.
func (n *Node) WrapListener(by func(net.Listener) net.Listener) { n.api.Wrap(by) }

// KYC returns the node's services.
func (n *Node) KYC() kyc.Services { return n.kyc }

// KYCConfig returns the parts of the node's services, from which a test can build others.
func (n *Node) KYCConfig() kyc.Config { return n.kycConfig() }

// Records returns the store that the node's services share.
func (n *Node) Records() *records.Store { return n.records }

// Pipeline returns the node's worker.
func (n *Node) Pipeline() *verification.Pipeline { return n.pipeline }

// Staff returns the node's staff service.
func (n *Node) Staff() *staff.Service { return n.staff }

// Jobs is the node's pool.
func (n *Node) Jobs() *jobs.Pool { return n.jobs }

// AdvanceClock advances the state's clock, as the minute tick does.
func (n *Node) AdvanceClock(ctx context.Context) error { return n.advanceClock(ctx) }

// WrapCluster wraps the cluster that receives the node's proposals. Call it before the node runs.
func (n *Node) WrapCluster(by func(proposal.Cluster) proposal.Cluster) {
	n.proposer.Cluster = by(n.proposer.Cluster)
}

// Report returns the status that the node sends to its peers.
func (n *Node) Report() membership.Report { return n.localReport() }

// Backup returns the node's backup status.
func (n *Node) Backup() archiver.Status { return n.archive.Status()[0] }

// Applied is the newest entry in the node's state.
func (n *Node) Applied() uint64 { index, _ := n.state.Applied(); return index }

// CheckDemo checks the settings of a demo in a new directory.
func (c *Config) CheckDemo() error { return c.checkDemo(nil) }

// CommitState writes the applied entries to the state's file.
func (n *Node) CommitState() error { return n.state.Commit() }
