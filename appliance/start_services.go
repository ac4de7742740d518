package appliance

import (
	"context"
	"path/filepath"

	"golang.org/x/sync/semaphore"

	"gatehouse/appliance/account/admin"
	"gatehouse/appliance/account/idp"
	"gatehouse/appliance/account/staff"
	"gatehouse/appliance/base/egress"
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
	"gatehouse/appliance/web/rest"
	"gatehouse/cluster/watch"
	"gatehouse/engine/cgroup"
	"gatehouse/store/audit/trust"
	"gatehouse/store/backup"
	"gatehouse/store/disk"
	"gatehouse/ui/document"
)

// This file creates the services of a node that has caught up with its cluster, in the order in which finishOpen opens them.

// openKYC creates the services that verify customers.
func (n *Node) openKYC() error {
	rules, err := ruleset.Default()
	if err != nil {
		return err
	}
	n.webhooks = webhook.New(webhook.Config{
		Backend:        n.backend,
		IsLeader:       func() bool { return n.isEventSender() && n.isServing() },
		LeaderAttempts: n.fetchLeaderAttempts,
		Allow:          n.WebhookNetworks,
		Authority:      n.WebhookAuthority,
		Dialer:         n.EgressDialer,
	})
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
	n.tenantKeys = tenantkey.New(tenantkey.Config{
		Backend: n.backend,
		HSM:     n.hsm,
		Peers:   n.rpc,
		Name:    n.directory.Name,
		Locked:  n.dropPlaintext,
		Every:   n.TenantKeyEvery,
		Unlocked: func(string) {
			n.faces.Wake()
			n.screening.Wake()
		},
	})
	folder := filepath.Join(n.Data, "gallery")
	if err := disk.MkdirAll(folder); err != nil {
		return err
	}
	n.faces = faces.NewManager(faces.ManagerConfig{
		State:       n.state,
		Keys:        n.seal,
		Dir:         folder,
		HasSpace:    n.hasSpace,
		Spaces:      faces.SpacesOf(n.models),
		FPIR:        n.policies.FPIR,
		Log:         n.Log,
		Rand:        n.Rand,
		Fatal:       n.fail,
		Loaded:      n.jobs.Resume,
		AwaitUnlock: n.tenantKeys.AwaitUnlock,
		IsBusy:      n.isHalfBusy,
	})
	evidenceBytes, _ := records.MemoryLimits(packs.TotalMemory())
	n.records = &records.Store{Backend: n.backend, Blobs: n.blobs, Copies: n.replica, Memory: semaphore.NewWeighted(evidenceBytes), Walks: n.walks}
	n.records.HasSpace = n.hasSpace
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
	return kyc.Config{
		Store:           n.records,
		Engine:          n.engine,
		Models:          n.models,
		Verifier:        n.verifier,
		Policies:        n.policies,
		Peers:           n.rpc,
		MemoBytes:       memoBytes,
		Galleries:       n.faces,
		Screening:       n.screening,
		Jobs:            n.jobs,
		Rollout:         n.rollout,
		Nodes:           kycNodes{n.members, n},
		Metrics:         n.metrics,
		Attempts:        n.Attempts,
		Connectors:      n.connectors,
		PackStatuses:    n.packStatuses,
		CaptureURL:      n.linkBase(),
		Fatal:           n.fail,
		PrecheckTimeout: n.PrecheckTimeout,
	}
}

// openOperations creates the audit log, the staff's accounts, and the services that keep the data and its keys safe.
func (n *Node) openOperations() (err error) {
	audited := filepath.Join(n.Data, "audit")
	if err := disk.MkdirAll(audited); err != nil {
		return err
	}
	n.staff = staff.New(staff.Config{
		Backend:    n.backend,
		Allow:      n.ProviderNetworks,
		Proxies:    n.ProviderProxies,
		Dialer:     n.EgressDialer,
		DemoSecret: n.demoSecret,
	})
	n.auditLog, err = auditlog.Open(auditlog.Config{
		Backend:    n.backend,
		Dir:        audited,
		KeyRotator: n.distributor,
		IsLeader:   n.raft.IsLeader,
		Witness:    func() (*trust.Witness, error) { return n.identity.Witness(n.proposer.Node) },
		Others:     n.rpc,
		Tick:       n.anchorLogs,
		Version:    n.Version,
		ActorName:  n.staff.ActorName,
	})
	if err != nil {
		return err
	}
	n.archive = archiver.New(archiver.Config{
		Proposer:   n.proposer,
		Cluster:    n.cluster,
		State:      n.state,
		Keys:       n.seal,
		Blobs:      n.blobs,
		Raft:       n.raft,
		Voters:     n.voters,
		Checkpoint: n.auditLog.Checkpoint,
		Peers:      n.rpc,
		Name:       n.directory.Name,
		Dir:        filepath.Join(n.Data, "backup"),
		Every:      n.BackupEvery,
		Log:        n.Log,
		HasSpace:   n.hasSpace,
		Drill: func(ctx context.Context, a *backup.Archive, k *backup.KeyArchive, branch uint64, dir string) (map[string]string, error) {
			return offline.NodeDrill(ctx, n.seal, a, k, branch, dir)
		},
	})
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
	n.keyRotator = keyrotation.NewRotator(keyrotation.Rotator{
		Distributor:     n.distributor,
		Schedule:        n.Renewals,
		CompactLog:      n.raft.Compact,
		ReplicatedIndex: n.minPeerApplied,
		Signers:         keyrotation.SigningKeys{AuditLog: n.auditLog, Members: n.members, State: n.state},
	})

	forward := forwarding.Config{
		Dir:      filepath.Join(n.Data, "forward"),
		Logs:     n.auditLog,
		IsLeader: n.isEventSender,
		Node:     n.proposer.Node,
		Version:  n.Version,
		Log:      n.Log,
		Now:      n.Now,
	}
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
	exports := tenantmove.NewExporter(tenantmove.ExporterConfig{
		Backend:  n.backend,
		AuditLog: n.auditLog,
		Blobs:    n.replica,
		Dir:      n.Data,
		HasSpace: n.hasSpace,
		Version:  n.Version,
	})
	finaliser := &finalise.Service{
		Backend:  n.backend,
		Members:  n.members,
		GoLive:   n.goLive,
		AuditLog: n.auditLog,
		Policies: n.policies,
		Standing: n.kyc.Standing,
	}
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
	n.hsmSlots = hsmseal.New(hsmseal.Config{
		Counter:  hsmseal.Counter{Backend: n.backend, Peers: n.rpc},
		Keys:     n.seal,
		Settings: n.HSM,
		Client:   n.hsm,
		Unseal:   n.admin.AutoUnseal,
		Enforce:  n.admin.EnforceSealPolicy,
		Alarm:    func(problem string) { n.setAlarm(watch.HSMFailing, problem) },
		Fatal:    n.fail,
		Log:      n.Log,
	})
	tokens := idp.NewTokens(idp.TokenConfig{Backend: n.backend, Allow: n.ProviderNetworks, Proxies: n.ProviderProxies, Dialer: n.EgressDialer})
	fonts := document.NewFonts(n.Font, n.FontsDir)
	for _, err := range fonts.Problems() {
		n.Log.Warn("PDF reports will lack a font of --fonts-dir", "error", err)
	}
	reports := reporting.New(reporting.Config{
		Store:        n.records,
		Customers:    n.kyc.Subjects,
		Reviews:      n.kyc.Reviews,
		Screening:    n.screening,
		AuditLog:     n.auditLog,
		Pictures:     n.kyc.Sessions,
		BlockReasons: n.kyc.Faces,
		Names:        n.staff,
		Fonts:        fonts,
		Version:      n.Version,
		Installation: reporting.Installation{
			Policies:     n.policies,
			Staff:        n.staff,
			Backup:       n.archive,
			Keys:         n.keyRotator,
			NodeSettings: n.auditedSettings,
			SBOM:         n.SBOM,
		},
	})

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
