package appliance

import (
	"context"
	"time"

	"gatehouse/appliance/base/task"
	"gatehouse/appliance/kyc/verification"
	"gatehouse/appliance/kyc/verification/session"
	"gatehouse/appliance/offline"
	"gatehouse/appliance/ops/anomaly"
	"gatehouse/appliance/ops/auditlog"
	"gatehouse/appliance/ops/auditlog/forwarding"
	"gatehouse/appliance/ops/health"
	"gatehouse/engine/cgroup"
)

// This file lists all background work of a node, in three groups that Run starts and stops at different
// times. A loop marked "acts on the leader" runs on every node and checks for leadership itself, because it
// is also woken by events or has work to do on a follower.

// coreTasks returns the work that starts at once, before the node has found its cluster, and stops last.
func (n *Node) coreTasks() []task.Task {
	inspector := health.Inspector{State: n.state, Started: n.startupDone, Replaced: n.wakeups.inspect, Log: n.Log}
	tasks := []task.Task{
		task.Critical("raft", n.raft.Run),
		task.Loop("disk space", func(ctx context.Context) {
			n.disk.Run(ctx, func(err error) { n.Log.Error("the free disk space is unknown", "error", err) })
		}),
		task.Critical("disk probe", n.probe.Run),
		task.Critical("state inspection", inspector.Run),
		task.Periodic("repair alarm", task.Schedule{On: task.EveryNode, First: time.Nanosecond, Every: time.Minute}, n.reportRepair),
		task.Critical("fence", n.fences.Run),
		task.Loop("watchdog", n.watchdog.Run),
		task.Loop("health checks", n.runHealthChecks),
		task.Loop("time", func(ctx context.Context) { n.members.KeepTime(ctx, func() { task.Signal(n.wakeups.tick) }) }),
		task.Loop("membership", n.members.Run),
		task.Loop("key distribution", n.distributor.Run),
		task.Loop("blob replication", n.replica.Run),
		task.Loop("background jobs", n.walks.Run),
	}
	if n.port != nil {
		tasks = append(tasks, task.Critical("peer listener", func(context.Context) error { return n.port.Run() }))
	}
	if n.Peers.IsSet() {
		tasks = append(tasks, task.Critical("removal", n.members.WatchRemoval))
	}
	for _, server := range n.httpServers() {
		tasks = append(tasks, task.Critical("https listener", func(context.Context) error { return server.Serve() }))
	}
	return tasks
}

// workerTasks returns the tasks that start when the services are open. They stop first, before the node
// transfers its jobs and leadership to another node.
func (n *Node) workerTasks() []task.Task {
	tasks := task.Once(n.isFinalised,
		task.Loop("verifications", func(ctx context.Context) { n.jobs.Run(ctx, n.pipeline) }),
		task.Loop("shadow and canary", n.rollout.Run), // the rollback acts on the leader
		task.Loop("repeated verifications", n.rollout.RunRepeats),
		task.Loop("webhook delivery", n.webhooks.Run), // acts on the leader
	)
	return append(tasks, task.Loop("alarm log", n.alarms.Run))
}

// serviceTasks returns the work that starts when the services are open, and stops with coreTasks.
func (n *Node) serviceTasks() []task.Task {
	tasks := []task.Task{
		task.Loop("model packs", n.models.Run),
		task.Loop("HSM slots", n.hsmSlots.Run),
		task.Periodic("API certificate", task.Schedule{On: task.EveryNode, Every: renewEvery}, n.keepCertificate),
		task.Periodic("key files", task.Schedule{On: task.EveryNode, Every: healthCheckInterval}, n.checkKeyFiles),
		task.Loop("emergency access", func(ctx context.Context) { offline.ServeEmergency(ctx, n.Data, n.Log, n.issueEmergency) }),
		task.Loop("tenant keys", n.tenantKeys.Run),
		task.Loop("galleries", n.faces.Run),
		task.Periodic("memos", task.Schedule{On: task.EveryNode, Every: time.Second}, func(context.Context) { n.pipeline.Memos().Sweep() }),
		task.Loop("audit segments", n.auditLog.Run),
		task.Loop("backup", n.archive.Run),
		task.Periodic("blocked workers", task.Schedule{On: task.EveryNode, Every: time.Second}, func(context.Context) { n.blockWorkers() }),
		task.Critical("audit forwarding", n.forwarder.Run), // acts on the leader
		task.Loop("applied entries", n.runFollowUps),
		task.Periodic("member marker", task.Schedule{On: task.EveryNode, First: time.Nanosecond, Every: time.Second}, n.markMember),
	}
	tasks = append(tasks, task.Once(n.isFinalised, n.finalisedTasks()...)...)
	if n.port == nil {
		return tasks
	}
	return append(tasks,
		task.Periodic("forwarding positions", task.Schedule{On: task.EveryNode, Every: forwarding.FollowEvery}, n.syncForwardPositions),
		task.Periodic("cosigning", task.Schedule{On: task.Leader, Every: auditlog.CosignEvery, First: auditlog.FirstCosign}, n.auditLog.Cosigner()),
		task.Loop("received snapshots", n.runSnapshotFollowUps),
	)
}

// finalisedTasks returns the service tasks that read customers' data or change the state, and so wait while the data is too old.
func (n *Node) finalisedTasks() []task.Task {
	return []task.Task{
		task.Loop("HNSW indexes", n.faces.RunIndexes),
		task.Loop("customer index", n.kyc.Subjects.Directory.Run),
		task.Loop("due reviews", n.kyc.Subjects.Announcer(n.raft.IsLeader).Run),                       // acts on the leader
		task.Loop("findings", func(ctx context.Context) { n.kyc.Standing.Run(ctx, n.raft.IsLeader) }), // acts on the leader
		task.Loop("screening", n.screening.Run),                                                       // rescreening acts on the leader
		task.Loop("clock", n.runMaintenance),                                                          // acts on the leader
		task.Periodic("expiring sessions", task.Schedule{On: task.Leader, Every: session.CheckExpiringEvery}, n.kyc.Sessions.CheckExpiring),
		task.Periodic("waiting sessions", task.Schedule{On: task.Leader, Every: verification.ResumeEvery}, n.pipeline.KeepResuming),
		task.Periodic("simulated reviews", task.Schedule{On: task.Leader, Every: reviewEvery}, n.runTestReviews),
		task.Periodic("availability probe", task.Schedule{On: task.EveryNode, Every: health.ProbeEvery}, n.uptime.Sample),
		task.Periodic("anomalies", task.Schedule{On: task.EveryNode, Every: anomaly.CheckEvery}, n.checkAnomalies),
		task.Periodic("checksums", task.Schedule{On: task.EveryNode, Every: time.Second}, n.checksums.Advance), // acts on the leader
		task.Periodic("going live", task.Schedule{On: task.Leader, Every: goLiveEvery}, n.recordLiveTenants),
		task.Loop("staff", n.staff.Run),
		task.Loop("storage tier", func(ctx context.Context) { n.tier.Run(ctx, n.isServingLeader) }), // acts on the leader
		task.Loop("key rotation", n.keyRotator.Run),                                                 // acts on the leader
	}
}

// isHalfBusy reports whether verifications occupy at least half of the workers, or of the cores if those are fewer.
func (n *Node) isHalfBusy() bool {
	s := n.jobs.Stats()
	return 2*s.Running >= min(s.Workers, cgroup.Cores())
}

// busyCores returns how many cores the running verifications can use. Each measures its document and its selfie at once.
func (n *Node) busyCores() int {
	if !n.open.Load() {
		return 0
	}
	return 2 * n.jobs.Stats().Running
}

// startupDone reports whether the node has finished starting.
func (n *Node) startupDone() bool {
	if !n.open.Load() {
		return false
	}
	ready, _ := n.faces.Ready()
	return ready || n.seal.Sealed()
}
