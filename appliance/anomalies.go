package appliance

import (
	"context"

	"gatehouse/appliance/ops/anomaly"
	"gatehouse/cluster/watch"
	"gatehouse/store/command"
	"gatehouse/store/state"
)

// newAnomalyMonitor returns the node's monitor. Every node finds the same alarms, so only the leader logs them.
func (n *Node) newAnomalyMonitor() *anomaly.Monitor {
	return anomaly.New(anomaly.Config{Counters: n.kyc.Statistics, Workers: n.clusterWorkers, Now: n.Now,
		Tenants: func() (all []*command.Tenant, err error) {
			err = n.state.View(func(v *state.View) (err error) { all, err = v.Tenants(); return err })
			return all, err
		},
		OnAlarm: func(a watch.Alarm) {
			if n.raft.IsLeader() {
				n.alarms.Add(a)
			}
		}})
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
