package appliance

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"gatehouse/appliance/base/datadir"
	"gatehouse/appliance/base/manual"
	"gatehouse/appliance/base/proposal"
	"gatehouse/appliance/base/walk"
	"gatehouse/appliance/kyc/records"
	"gatehouse/appliance/ops/archiver"
	"gatehouse/appliance/ops/auditlog"
	"gatehouse/appliance/ops/health"
	"gatehouse/appliance/ops/hsmseal"
	"gatehouse/appliance/ops/keyrotation"
	"gatehouse/appliance/ops/membership"
	"gatehouse/appliance/web/gate"
	"gatehouse/appliance/web/https"
	"gatehouse/cluster"
	"gatehouse/cluster/peer"
	"gatehouse/cluster/replica"
	"gatehouse/cluster/watch"
	"gatehouse/store/blob"
	"gatehouse/store/disk"
	"gatehouse/store/keys/hsm"
	"gatehouse/store/state"
)

// This file is the start of a node, in order from top to bottom. Each component is created after all that it is given.
// One that needs a later component gets a method of Node, which must check n.peersReady or n.open. The services
// are in start_services.go, the background work in tasks.go, and the stop in run.go.

// Open opens the stored data, joins the cluster, loads the models and listens. On failure it closes whatever
// it has opened. A node that has to wait for other members finishes its start in Run.
func (n *Node) Open(ctx context.Context) (err error) {
	defer func() {
		if err != nil {
			err = errors.Join(err, n.Close())
		}
	}()
	repair := func() error { return n.repairState(ctx) }
	// The ports are bound before the slow steps, so that a port conflict is reported at once.
	for _, step := range []func() error{n.lockDirectory, n.checkNotFenced, n.openKeys, repair, n.listen, n.openPeers, n.openStores} {
		if err := step(); err != nil {
			return err
		}
	}
	n.walks = walk.New(walk.Config{BusyCores: n.busyCores, Now: n.Now, Log: n.Log})
	n.replica = replica.New(replica.Config{
		Blobs:          n.blobs,
		Peers:          &peerClient{n, peer.Blob},
		Log:            n.Log,
		WalkReferenced: n.forEachBlob,
		IsReferenced:   func(name string) bool { return records.IsReferenced(n.state, name) },
		CopyTargets:    n.copyTargets,
		Stop:           n.fail,
		Repaired:       n.recordBlobRepaired,
		Lost:           n.recordBlobMissing,
		Backup:         n.fetchFromBackup,
		Tier:           n.fetchFromTier,
		RunCopy:        n.runPictureCopy,
		IsServing:      n.isClusterVerifying,
		ScrubFile:      filepath.Join(n.Data, "scrub.json"),
	})
	n.walks.Add(n.scrubJobs, health.NewSweeper(n.state, n.blobs, n.fail).Jobs)
	n.fences = &archiver.FenceWatch{Cluster: n.cluster, Node: n.proposer.Node, State: n.state, Keys: n.seal, Every: n.BackupEvery}
	// Raft waits about a second before an election and the models take half a second to load, so do both in
	// parallel.
	go func() { n.loaded <- n.openModels(ctx) }()
	if err := n.joinCluster(ctx); err != nil {
		return errors.Join(err, <-n.loaded)
	}
	if err := n.prepareListeners(); err != nil {
		return errors.Join(err, <-n.loaded)
	}
	if n.raft.IsLeader() { // single-node cluster
		return n.stopIfFenced(n.finishOpen(ctx))
	}
	if err := n.renewCertificate(); err != nil {
		return errors.Join(err, <-n.loaded)
	}
	return nil
}

// lockDirectory checks the settings, and takes the data directory for this process.
func (n *Node) lockDirectory() (err error) {
	if err := datadir.Harden(); err != nil { // must run before any key is in memory
		return err
	}
	if _, err := os.Lstat(filepath.Join(n.Data, "node.json")); errors.Is(err, os.ErrNotExist) && !datadir.IsStandby(n.Data) {
		if err := n.checkMayFound(); err != nil { // first, because the key file's refusal has other advice
			return err
		}
	}
	if _, refusals := n.validate(); len(refusals) > 0 {
		return refusals[0]
	}
	if err := disk.MkdirAll(n.Data); err != nil {
		return err
	}
	if n.lock, err = disk.Lock(filepath.Join(n.Data, "lock")); err != nil {
		return datadir.ExplainPermissionError(n.Data, err)
	}
	return nil
}

// listen binds the ports of the API, the console and the capture page, and measures the
// free disk space.
func (n *Node) listen() (err error) {
	n.cert, _ = n.apiCertificate() // validate has read it; a new one needs the state
	if names := n.MissingNames(); len(names) > 0 {
		n.Log.Warn("clients cannot connect by these names, because the node's certificate does not include them", "names", names,
			"next", "switch to the cluster's CA, which adds new names by itself: see 'gatehouse help cluster ca'")
	}
	if n.api, err = https.Listen(n.Listen); err != nil {
		return err
	}
	if n.Console != "" {
		if n.console, err = https.Listen(n.Console); err != nil {
			return err
		}
	}
	if err := n.listenForCaptures(); err != nil {
		return err
	}
	n.disk, err = health.NewDiskMonitor(n.Data, n.Reserve)
	return err
}

// openStores opens the blob store and the state. The Raft log and the state belong together: a
// missing one is not recreated, unless the first start was interrupted between creating the two.
func (n *Node) openStores() (err error) {
	path, dir := filepath.Join(n.Data, "state.db"), filepath.Join(n.Data, "raft")
	missing := func(name string) error {
		return fmt.Errorf("%w: %s is missing: restore the whole directory from a backup", datadir.ErrData, name)
	}
	if cluster.IsHalfRecovered(dir) {
		return fmt.Errorf("%w: a recovery was interrupted shortly before its end: run 'gatehouse data recover --data %s' to complete it",
			datadir.ErrData, n.Data)
	}
	_, noState := os.Stat(path)
	hasLog := cluster.HasLog(dir)
	_, begun := os.Stat(filepath.Join(n.Data, "audit")) // created after the first entry
	if noState != nil && (hasLog || begun == nil) {
		return missing(path)
	}
	if n.blobs, err = blob.Open(n.Data, blob.Config{ReserveBytes: n.Reserve}); err != nil {
		return err
	}
	if _, err := n.blobs.Clean(); err != nil {
		return err
	}
	if n.state, err = state.OpenLazy(path, true); err != nil {
		return err
	}
	if index, _ := n.state.Applied(); !hasLog && (index > 0 || begun == nil) {
		return missing(filepath.Join(dir, "log"))
	}
	return nil
}

// joinCluster starts Raft, and creates the components that talk to other nodes or watch this one.
func (n *Node) joinCluster(ctx context.Context) (err error) {
	start := cluster.Bootstrap
	if n.joined {
		start = cluster.Join
	}
	n.raft, err = cluster.Open(ctx, cluster.Config{Dir: filepath.Join(n.Data, "raft"), Cluster: n.cluster, ID: n.proposer.Node, State: n.state,
		Log: n.Log, Port: n.port, Address: n.Peer, OnAddress: n.directory.ObserveAddress, AppliedBy: n.memberAppliedIndex, Slack: n.RaftSlack,
		Committed: n.metrics.ObserveCommit, Applied: n.onApplied, Replaced: n.onStateReplaced, Admit: n.checkCommandTime}, start)
	if err != nil {
		return err
	}
	n.proposer.Cluster = servingGuard{n.raft, n}
	n.backend = proposal.Backend{Proposer: n.proposer, Cluster: n.raft, State: n.state, Keys: n.seal, Log: n.Log}

	n.distributor = keyrotation.New(keyrotation.Config{Proposer: n.proposer, Keys: n.seal, State: n.state, Raft: raftLeader{n.raft},
		Members: n.rpc, CopyTargets: n.copyTargets, HSMToken: n.HSM.Token, Stop: n.fail, Log: n.Log})
	n.members = membership.New(membership.Config{
		Proposer:        n.proposer,
		Cluster:         n.cluster,
		Release:         n.Version,
		Address:         n.Peer,
		Name:            n.Name,
		Peers:           n.Peers,
		Raft:            n.raft,
		State:           n.state,
		Keys:            n.seal,
		Port:            n.port,
		Identity:        n.identity,
		Directory:       n.directory,
		Local:           n.localReport,
		OnLost:          n.reassignJobs,
		ResizeLocal:     n.resize,
		CountLastCopies: n.replica.CountLastCopies,
		Clock:           n.clock,
		Log:             n.Log,
	})
	n.segments = &auditlog.Transfer{State: n.state, Peers: &peerClient{n, peer.Blob}, Log: n.Log}
	n.checksums = &health.ChecksumUpgrade{Backend: n.backend, Peers: n.rpc, Voters: n.voters, Leading: n.raft.IsLeader,
		Done: func() { n.archive.RequestCopy() }}
	n.peersReady.Store(true)
	n.directory.UpdateFromState(n.state)
	if n.port != nil {
		n.servePeers()
	}

	n.alarms = health.NewAlarmLog(n.proposer, n.Log)
	n.uptime = &health.Probe{Up: n.canVerify, Now: n.Now}
	n.probe = watch.NewDiskProbe(n.Data)
	n.watchdog = watch.New(watch.Config{
		Stall: n.Stall, Stalled: n.stallDuration, Latency: n.probe.Latency, Leading: n.raft.IsLeader, Voters: func() int { return len(n.voters()) },
		Peers: n.countPeers, FastPeers: func() int { return n.members.CountFastDisks(n.reachableVoters()) },
		Successor: n.pickSuccessor, Transfer: n.transferLeadership, Probe: n.raft.ProbeLeadership, Resign: n.resign,
		Full: n.disk.Full, Skew: n.describeSkew, Snapshots: n.raft.CheckSnapshots, Due: n.raft.SnapshotBacklog, Fatal: n.fail, OnAlarm: n.alarms.Add,
	})

	if c := n.HSM; c.IsSet() { // after Raft, which counts the logins
		c.LoginFile, c.Counter = n.hsmLoginFile(), hsmseal.Counter{Backend: n.backend, Peers: n.rpc}
		n.hsm, err = hsm.New(c)
	}
	return errors.Join(n.resumeClock(), n.members.CheckMember(), n.checkQuarantine(), err)
}

// prepareListeners gives the listeners their handlers, which serve only probes and the manual until openAPI.
func (n *Node) prepareListeners() error {
	pages, err := manual.NewServer(n.Manual)
	if err != nil {
		return err
	}
	n.apiHandler = gate.NewStartupHandler(n.members.StartProblem, n.members.UnreachablePeers)
	n.api.Prepare(n.prepareCaptures(pages.Beside(n.apiHandler)), n.cert.TLSConfig(true), n.Log)
	if n.console != nil {
		n.consoleHandler = gate.NewStartupHandler(n.members.StartProblem, n.members.UnreachablePeers)
		n.console.Prepare(pages.Beside(n.consoleHandler), n.cert.TLSConfig(false), n.Log)
	}
	return nil
}

// finishOpen opens the services once the node has caught up with the committed log.
func (n *Node) finishOpen(ctx context.Context) error {
	if err := errors.Join(n.raft.WaitReady(ctx), n.awaitTime(ctx), <-n.loaded); err != nil {
		return err
	}
	if err := cmp.Or(n.fences.Check(ctx), n.members.CheckNotRemoved(ctx)); err != nil { // before the first request is served
		return err
	}
	if err := n.retryWithLeader(ctx, n.bootstrap); err != nil {
		return err
	}
	if err := n.loadPacks(ctx); err != nil { // the packs may have changed while the node was down
		return err
	}
	if err := n.distributor.Sync(ctx); err != nil { // retried later; until then the API reports the problem
		n.Log.Warn("this node does not have the current key-ring yet", "error", err)
	}
	if n.port != nil {
		if err := n.segments.Fetch(ctx); err != nil {
			return err
		}
	}
	if err := n.openKYC(); err != nil {
		return err
	}
	if err := n.openOperations(); err != nil {
		return err
	}
	if err := n.retryWithLeader(ctx, n.announceStart); err != nil {
		return err
	}
	if err := n.openAPI(); err != nil {
		return err
	}
	wasSealed := n.seal.Sealed()
	n.unsealAtStart(ctx)
	if wasSealed { // a sealed node cannot verify a fence
		if err := n.fences.Check(ctx); err != nil {
			return err
		}
	}
	if err := n.renewCertificate(); err != nil {
		return err
	}
	n.goLive.LocateKeyFiles(ctx)
	n.open.Store(true)
	n.walks.Add(n.kyc.Subjects.IndexJobs, n.kyc.Standing.Migrations(n.raft.IsLeader), n.kyc.Recompute.Jobs(n.isServingLeader))
	n.walks.Add(n.kyc.Recompute.MeanJobs(n.isServingLeader))
	n.replica.Wake() // fetch what the node missed while it was down
	return nil
}
