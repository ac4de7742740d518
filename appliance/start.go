package appliance

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"golang.org/x/sync/semaphore"

	"gatehouse/appliance/account/admin"
	"gatehouse/appliance/account/idp"
	"gatehouse/appliance/account/staff"
	"gatehouse/appliance/base/datadir"
	"gatehouse/appliance/base/egress"
	"gatehouse/appliance/base/manual"
	"gatehouse/appliance/base/proposal"
	"gatehouse/appliance/base/walk"
	"gatehouse/appliance/kyc"
	"gatehouse/appliance/kyc/connector"
	"gatehouse/appliance/kyc/faces"
	"gatehouse/appliance/kyc/measurement"
	"gatehouse/appliance/kyc/packs"
	"gatehouse/appliance/kyc/policy"
	"gatehouse/appliance/kyc/records"
	"gatehouse/appliance/kyc/ruleset"
	"gatehouse/appliance/kyc/screening"
	"gatehouse/appliance/kyc/verification/jobs"
	"gatehouse/appliance/offline"
	"gatehouse/appliance/ops/archiver"
	"gatehouse/appliance/ops/auditlog"
	"gatehouse/appliance/ops/auditlog/forwarding"
	"gatehouse/appliance/ops/finalise"
	"gatehouse/appliance/ops/health"
	"gatehouse/appliance/ops/hsmseal"
	"gatehouse/appliance/ops/keyrotation"
	"gatehouse/appliance/ops/membership"
	"gatehouse/appliance/ops/reporting"
	"gatehouse/appliance/ops/tenantkey"
	"gatehouse/appliance/ops/tenantmove"
	"gatehouse/appliance/ops/tier"
	"gatehouse/appliance/ops/webhook"
	"gatehouse/appliance/web/capture"
	"gatehouse/appliance/web/gate"
	"gatehouse/appliance/web/https"
	"gatehouse/appliance/web/rest"
	"gatehouse/cluster"
	"gatehouse/cluster/peer"
	"gatehouse/cluster/replica"
	"gatehouse/cluster/watch"
	"gatehouse/engine/cgroup"
	"gatehouse/store/audit/trust"
	"gatehouse/store/backup"
	"gatehouse/store/blob"
	"gatehouse/store/disk"
	"gatehouse/store/keys/hsm"
	"gatehouse/store/state"
	"gatehouse/ui/document"
)

// This file is the start of a node, in order from top to bottom. Each component is created after all that it is given.
// One that needs a later component gets a method of Node, which must check n.peersReady or n.open. The background
// work is in tasks.go, and the stop in run.go.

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
	n.replica.Wake() // fetch what the node missed while it was down
	return nil
}

// openKYC creates the services that verify customers.
func (n *Node) openKYC() error {
	rules, err := ruleset.Default()
	if err != nil {
		return err
	}
	n.webhooks = webhook.New(webhook.Config{Backend: n.backend,
		IsLeader:       func() bool { return n.isEventSender() && n.isServing() },
		LeaderAttempts: n.fetchLeaderAttempts, Allow: n.WebhookNetworks, Authority: n.WebhookAuthority, Dialer: n.EgressDialer})
	n.policies, err = policy.New(policy.Config{Backend: n.backend, Models: n.models, Webhooks: n.webhooks, OffersTestWallet: n.Demo && n.acceptsSpecimens()})
	if err != nil {
		return err
	}
	workers, queue := n.jobLimits()
	n.sizing.Store(&membership.Sizing{Current: n.capacity(), Configured: n.capacity()})
	n.jobs, err = jobs.New(jobs.Config{Dir: filepath.Join(n.Data, "jobs"), Workers: workers, Limit: queue, ShedLoad: n.Queue == 0, CPU: cpuTime})
	if err != nil {
		return err
	}
	n.tenantKeys = tenantkey.New(tenantkey.Config{Backend: n.backend, HSM: n.hsm, Peers: n.rpc, Name: n.directory.Name, Locked: n.dropPlaintext,
		Every: n.TenantKeyEvery, Unlocked: func(string) {
			n.faces.Wake()
			n.screening.Wake()
		}})
	folder := filepath.Join(n.Data, "gallery")
	if err := disk.MkdirAll(folder); err != nil {
		return err
	}
	n.faces = faces.NewManager(faces.ManagerConfig{State: n.state, Keys: n.seal, Dir: folder, HasSpace: n.hasSpace,
		Spaces: faces.SpacesOf(n.models), FPIR: n.policies.FPIR, Log: n.Log, Rand: n.Rand,
		Fatal: n.fail, Loaded: n.jobs.Resume, AwaitUnlock: n.tenantKeys.AwaitUnlock, IsBusy: n.isHalfBusy})
	evidenceBytes, _ := records.MemoryLimits(packs.TotalMemory())
	n.records = &records.Store{Backend: n.backend, Blobs: n.blobs, Copies: n.replica, Memory: semaphore.NewWeighted(evidenceBytes), Walks: n.walks}
	n.screening = screening.New(screening.Config{
		Backend:  n.backend,
		Blobs:    n.blobs,
		Copies:   n.replica,
		Policies: n.policies,
		Results:  n.records,
		Leading:  n.raft.IsLeader,
		Walks:    n.walks,
		Peers:    n.rpc,
	})
	n.connectors = connector.New(connector.Config{Store: n.records,
		Sender: egress.Sender{Allow: n.WebhookNetworks, Authority: n.WebhookAuthority, Dialer: n.EgressDialer},
		IsCopy: func() bool { return n.state.IsCopy() }})
	n.verifier = measurement.New(n.engine, rules, n.Now)
	if n.acceptsSpecimens() {
		n.Log.Warn("specimens are accepted as identities")
		n.verifier = n.verifier.WithSpecimenWaiver()
	}
	n.rollout = n.newRollout()
	n.kyc, n.pipeline = kyc.New(n.kycConfig())
	n.anomalies = n.newAnomalyMonitor()
	return nil
}

func (n *Node) kycConfig() kyc.Config {
	_, memoBytes := records.MemoryLimits(packs.TotalMemory())
	return kyc.Config{Store: n.records, Engine: n.engine, Models: n.models, Verifier: n.verifier, Policies: n.policies, Peers: n.rpc, MemoBytes: memoBytes,
		Galleries: n.faces, Screening: n.screening, Jobs: n.jobs, Rollout: n.rollout, Nodes: kycNodes{n.members, n}, Metrics: n.metrics,
		Attempts: n.Attempts, Connectors: n.connectors, PackStatuses: n.packStatuses, CaptureURL: n.linkBase(), Fatal: n.fail,
		PrecheckTimeout: n.PrecheckTimeout}
}

// openOperations creates the audit log, the staff's accounts, and the services that keep the data and its keys safe.
func (n *Node) openOperations() (err error) {
	audited := filepath.Join(n.Data, "audit")
	if err := disk.MkdirAll(audited); err != nil {
		return err
	}
	n.staff = staff.New(staff.Config{Backend: n.backend, Allow: n.ProviderNetworks, Proxies: n.ProviderProxies, Dialer: n.EgressDialer,
		DemoSecret: n.demoSecret})
	n.auditLog, err = auditlog.Open(auditlog.Config{Backend: n.backend, Dir: audited, KeyRotator: n.distributor, IsLeader: n.raft.IsLeader,
		Witness: func() (*trust.Witness, error) { return n.identity.Witness(n.proposer.Node) }, Others: n.rpc, Tick: n.anchorLogs, Version: n.Version,
		ActorName: n.staff.ActorName})
	if err != nil {
		return err
	}
	n.archive = archiver.New(archiver.Config{Proposer: n.proposer, Cluster: n.cluster, State: n.state, Keys: n.seal, Blobs: n.blobs, Raft: n.raft,
		Voters: n.voters, Checkpoint: n.auditLog.Checkpoint, Peers: n.rpc, Name: n.directory.Name, Dir: filepath.Join(n.Data, "backup"),
		Every: n.BackupEvery, Log: n.Log, HasSpace: n.hasSpace,
		Drill: func(ctx context.Context, a *backup.Archive, k *backup.KeyArchive, branch uint64, dir string) (map[string]string, error) {
			return offline.NodeDrill(ctx, n.seal, a, k, branch, dir)
		}})
	n.tier = tier.New(tier.Config{
		Proposer:  n.proposer,
		Cluster:   n.cluster,
		Data:      n.Data,
		State:     n.state,
		Keys:      n.seal,
		Blobs:     n.blobs,
		Backups:   n.archive,
		CatchUp:   n.raft.Read,
		HasSpace:  n.hasSpace,
		Stop:      n.fail,
		Every:     tierStepFactor * n.BackupEvery,
		Log:       n.Log,
		Walks:     n.walks,
		IsServing: n.isClusterVerifying,
	})
	n.walks.Add(n.tier.Jobs)
	n.archive.Tier = n.tier // each repairs its pictures from the other
	n.keyRotator = keyrotation.NewRotator(keyrotation.Rotator{Distributor: n.distributor, Schedule: n.Renewals, CompactLog: n.raft.Compact,
		ReplicatedIndex: n.minPeerApplied, Signers: keyrotation.SigningKeys{AuditLog: n.auditLog, Members: n.members, State: n.state}})

	forward := forwarding.Config{Dir: filepath.Join(n.Data, "forward"), Logs: n.auditLog, IsLeader: n.isEventSender, Node: n.proposer.Node,
		Version: n.Version, Log: n.Log, Now: n.Now}
	if forward.Sinks, err = forwarding.ParseSinks(n.Forward); err != nil {
		return err
	}
	if n.state.IsCopy() {
		n.Log.Warn("this cluster is a copy from a trial restore: it sends no webhooks and forwards no audit events")
		forward.Sinks = nil
	}
	n.forwarder, err = forwarding.New(forward)
	return err
}

// openAPI creates the services that only requests use, and lets the listeners serve them.
func (n *Node) openAPI() error {
	sources := health.Sources{
		Node:           n.raft,
		State:          n.state,
		Keys:           n.seal,
		Jobs:           n.jobs,
		Disk:           n.disk,
		Faces:          n.faces,
		Lists:          n.screening,
		Forward:        n.forwarder,
		Webhooks:       n.webhooks,
		Connectors:     n.connectors,
		Members:        n.members,
		Copies:         n.replica,
		Backup:         n.archive,
		Devices:        n.engine.Devices,
		Models:         n.models,
		HasCurrentRing: n.distributor.HasCurrentRing,
		Expiry:         n.cert.Expiry,
		Tier:           n.tier,
		CheckServing:   n.checkServing,
		Walks:          n.walks,
		Alarms:         n.watchdog.Alarms,
		Anomalies:      n.anomalies,
		CPUs:           func() int { return min(n.engine.Workers(), cgroup.Cores()) },
		Support:        &health.SupportInfo{Started: n.started, Settings: n.supportSettings(), Log: n.Tail},
	}
	n.metrics.RegisterSources(sources)
	n.blockWorkers()
	n.jobs.Pause() // until the galleries are loaded
	if !n.seal.Sealed() {
		n.faces.Load()
	}

	n.goLive = &health.GoLive{
		Sources:      sources,
		Proposer:     n.proposer,
		Policies:     n.policies,
		Data:         n.Data,
		FirstKeyFile: n.firstKey,
		Waived:       n.Waivers.Conditions,
		Now:          n.Now,
	}
	imports, err := tenantmove.OpenImporter(tenantmove.ImporterConfig{
		Backend:       n.backend,
		Dir:           filepath.Join(n.Data, "import"),
		Distributor:   n.distributor,
		Blobs:         n.replica,
		Tick:          n.anchorLogs,
		Builtins:      n.models.Builtins,
		TemplateSpace: n.templateSpace,
		Admit:         n.goLive.AdmitImport,
	})
	if err != nil {
		return err
	}
	exports := tenantmove.NewExporter(tenantmove.ExporterConfig{Backend: n.backend, AuditLog: n.auditLog, Blobs: n.replica, Dir: n.Data,
		HasSpace: n.hasSpace, Version: n.Version})
	finaliser := &finalise.Service{Backend: n.backend, Members: n.members, GoLive: n.goLive, AuditLog: n.auditLog, Policies: n.policies}
	n.admin = admin.New(admin.Config{
		Backend:       n.backend,
		HSM:           n.hsm,
		Name:          n.Name,
		Finalise:      finaliser.Finalise,
		MayNeedShares: n.members.MayNeedShares,
		Data:          n.Data,
		Distributor:   n.distributor,
		Opened:        n.onUnsealed,
		Closing:       n.jobs.Pause,
		Closed:        n.onSealed,
	})
	n.hsmSlots = hsmseal.New(hsmseal.Config{Counter: hsmseal.Counter{Backend: n.backend, Peers: n.rpc}, Keys: n.seal, Settings: n.HSM, Client: n.hsm,
		Unseal: n.admin.AutoUnseal, Enforce: n.admin.EnforceSealPolicy,
		Alarm: func(problem string) { n.setAlarm(watch.HSMFailing, problem) }, Fatal: n.fail, Log: n.Log})
	tokens := idp.NewTokens(idp.TokenConfig{Backend: n.backend, Allow: n.ProviderNetworks, Proxies: n.ProviderProxies, Dialer: n.EgressDialer})
	fonts := document.NewFonts(n.Font, n.FontsDir)
	for _, err := range fonts.Problems() {
		n.Log.Warn("PDF reports will lack a font of --fonts-dir", "error", err)
	}
	reports := reporting.New(reporting.Config{Store: n.records, Customers: n.kyc.Subjects, Reviews: n.kyc.Reviews, Screening: n.screening, AuditLog: n.auditLog,
		Pictures: n.kyc.Sessions, BlockReasons: n.kyc.Faces, Names: n.staff, Fonts: fonts, Version: n.Version,
		Installation: reporting.Installation{Policies: n.policies, Staff: n.staff, Backup: n.archive, Keys: n.keyRotator,
			NodeSettings: n.auditedSettings, SBOM: n.SBOM}})

	n.kyc.Approvals.Settlers = n.settlers()
	n.kyc.Approvals.UserName = n.staff.NameInRow
	handlers, err := gate.New(gate.Config{Endpoint: n.apiEndpoint, Rate: requestRate, Concurrent: maxConcurrentRequests, Config: rest.Config{
		Version:          n.Version,
		Services:         n.kyc,
		AcceptSpecimens:  n.acceptsSpecimens(),
		AuditLog:         n.auditLog,
		Webhooks:         n.webhooks,
		Staff:            n.staff,
		Backup:           n.archive,
		Members:          n.members,
		Keys:             n.keyRotator,
		Engine:           n.engine,
		Sources:          sources,
		Metrics:          n.metrics,
		Log:              n.Log,
		Now:              n.Now,
		TenantKeys:       n.tenantKeys,
		Tier:             n.tier,
		Admin:            n.admin,
		HSM:              n.hsmSlots,
		Tokens:           tokens,
		Reporting:        reports,
		CaptureEndpoint:  n.captureEndpoint,
		Imports:          imports,
		TenantExports:    exports,
		GoLive:           n.goLive,
		Finaliser:        finaliser,
		Manual:           n.Manual,
		Proposer:         n.proposer,
		Stopping:         n.stopping,
		Fatal:            n.fail,
		MaxStandaloneOps: func() int { return 4 * n.engine.Workers() },
	}})
	if err != nil {
		return err
	}
	n.capture.handler.Open(capture.Services{Tickets: n.kyc.Capture, Challenges: n.kyc.Challenges, Sources: sources})
	if n.console == nil {
		n.apiHandler.Open(handlers.Both)
		return nil
	}
	n.apiHandler.Open(handlers.API)
	n.consoleHandler.Open(handlers.Console)
	return nil
}

// tierStepFactor makes the storage tier's step a minute at the backup's usual interval, and as much shorter in tests.
const tierStepFactor = 6

const (
	// These are the request limits per credential. A branch system with a hundred counters stays below them.
	// A verification takes 0.8 s of CPU, so a node completes far fewer verifications per second.
	requestRate           = 200
	maxConcurrentRequests = 256
)
