package appliance

import (
	"context"

	"gatehouse/appliance/ops/anomaly"
	"gatehouse/cluster/watch"
	"gatehouse/store/command"
	"gatehouse/store/state"
)

// canVerify reports whether the cluster can take verifications: it has a leader, and a node that can process them.
func (n *Node) canVerify() bool {
	if !n.open.Load() || n.raft.Status().Leader == "" || !n.isServing() {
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
	recorded, err := state.Read(n.state, func(v *state.View) (int64, error) { return v.ProbedUntil(), nil })
	if err != nil {
		return &command.Tick{} // the state reports its own errors
	}
	return &command.Tick{Probe: n.uptime.Report(ctx, recorded)}
}

// checkAnomalies updates the anomaly alarms. A node without a leader gets no new figures, and would see a drop.
func (n *Node) checkAnomalies(context.Context) {
	if n.raft.Status().Leader == "" {
		return
	}
	if err := n.anomalies.Check(); err != nil {
		n.Log.Warn("cannot check for anomalies", "error", err)
	}
}

// clusterWorkers returns the number of workers on all nodes that can verify.
func (n *Node) clusterWorkers() (workers int) {
	if r := n.localReport(); r.CanVerify() {
		workers = r.Workers
	}
	for _, node := range n.directory.Others(n.proposer.Node) {
		if r, up := n.members.LastReport(node); up && r.CanVerify() {
			workers += r.Workers
		}
	}
	return workers
}

// newAnomalyMonitor returns the node's monitor. Every node finds the same alarms, so only the leader logs them.
func (n *Node) newAnomalyMonitor() *anomaly.Monitor {
	return anomaly.New(anomaly.Config{Counters: n.kyc.Statistics, Workers: n.clusterWorkers, Now: n.Now,
		Tenants: func() ([]*command.Tenant, error) {
			return state.Read(n.state, (*state.View).Tenants)
		},
		OnAlarm: func(a watch.Alarm) {
			if n.raft.IsLeader() {
				n.alarms.Add(a)
			}
		}})
}
