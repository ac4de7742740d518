package appliance

import (
	"context"

	"gatehouse/store/command"
	"gatehouse/store/state"
)

// canVerify reports whether the cluster can take verifications: it has a leader, and a node that can process them.
func (n *Node) canVerify() bool {
	if !n.open.Load() || n.raft.Status().Leader == "" {
		return false
	}
	if r := n.localReport(); r.CanVerify() && n.stopping.Err() == nil {
		if loaded, _ := n.faces.Ready(); loaded {
			return true
		}
	}
	for _, node := range n.directory.Others(n.proposer.Node) {
		if r, up := n.members.LastReport(node); up && r.CanVerify() {
			return true
		}
	}
	return false
}

// probeReport returns the payload with which the leader records the availability.
func (n *Node) probeReport(ctx context.Context) *command.Tick {
	var recorded int64
	if err := n.state.View(func(v *state.View) error { recorded = v.ProbedUntil(); return nil }); err != nil {
		return &command.Tick{} // the state reports its own errors
	}
	return &command.Tick{Probe: n.uptime.Report(ctx, recorded)}
}
