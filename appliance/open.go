package appliance

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"runtime"

	"golang.org/x/sync/semaphore"
	"golang.org/x/sys/unix"
	"google.golang.org/protobuf/proto"

	"gatehouse/appliance/account/admin"
	"gatehouse/appliance/account/idp"
	"gatehouse/appliance/account/staff"
	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/datadir"
	"gatehouse/appliance/base/egress"
	"gatehouse/appliance/kyc"
	"gatehouse/appliance/kyc/faces"
	"gatehouse/appliance/kyc/policy"
	"gatehouse/appliance/kyc/policy/ruleset"
	"gatehouse/appliance/kyc/screening"
	"gatehouse/appliance/kyc/verification/connector"
	"gatehouse/appliance/kyc/verification/jobs"
	"gatehouse/appliance/kyc/verification/measurement"
	"gatehouse/appliance/kyc/verification/records"
	"gatehouse/appliance/offline"
	"gatehouse/appliance/ops/archiver"
	"gatehouse/appliance/ops/auditlog"
	"gatehouse/appliance/ops/auditlog/forwarding"
	"gatehouse/appliance/ops/health"
	"gatehouse/appliance/ops/keyrotation"
	"gatehouse/appliance/ops/membership"
	"gatehouse/appliance/ops/webhook"
	"gatehouse/appliance/web/capture"
	"gatehouse/appliance/web/gate"
	"gatehouse/appliance/web/rest"
	"gatehouse/cluster"
	"gatehouse/cluster/peer"
	"gatehouse/store/audit"
	"gatehouse/store/audit/trust"
	"gatehouse/store/backup"
	"gatehouse/store/blob"
	"gatehouse/store/command"
	"gatehouse/store/disk"
	"gatehouse/store/id"
	"gatehouse/store/keys"
	"gatehouse/store/state"
	"gatehouse/ui/document"
)

// openKeys reads or creates node.json, opens the key store, and unseals it if a key file is available.
func (n *Node) openKeys() error {
	f, err := datadir.ReadNode(n.Data)
	if err != nil {
		return err
	}
	if f == nil {
		path, err := datadir.KeyFilePath(n.SealFile, n.Data)
		if err == nil {
			err = datadir.CheckNewKeyFile(path)
		}
		if err != nil {
			return err
		}
		now := n.Now()
		f = &datadir.NodeFile{Format: datadir.NodeFormat, Cluster: id.New(id.Cluster, now, n.Rand), Node: id.New(id.Node, now, n.Rand),
			UID: os.Getuid(), SealFile: path, Demo: n.Demo}
		if err := f.Write(n.Data); err != nil {
			return err
		}
	}
	n.proposer.Node, n.cluster, n.joined = f.Node, f.Cluster, f.Joined
	if err := n.updateNodeFile(f); err != nil {
		return err
	}
	if _, err := os.Stat(filepath.Join(n.Data, "seal.json")); errors.Is(err, os.ErrNotExist) {
		return n.createKeys(f)
	}
	if n.seal, err = keys.Open(n.Data, n.cluster); errors.Is(err, os.ErrNotExist) {
		return fmt.Errorf("%w: %w: restore the whole directory from a backup", datadir.ErrData, err)
	} else if err != nil {
		return err
	}
	seal := n.seal.Status()
	if n.SealFile != "" && (seal.Has(keys.File) || !seal.Has(keys.HSM)) {
		if err := n.seal.SetKeyFilePath(n.SealFile); err != nil {
			n.Log.Warn("--seal-file is ignored, because the file does not unseal this node", "error", err)
		}
	}
	if seal.Manual {
		n.Log.Warn("the node stays sealed, because 'gatehouse seal' sealed it", "next", "run 'gatehouse unseal --hsm'")
		return nil
	}
	switch err := n.seal.UnsealFile(); {
	case errors.Is(err, keys.ErrNoSlot) && seal.Has(keys.HSM) && !n.HSM.IsSet():
		n.Log.Warn("the node stays sealed, because it has an HSM slot but no HSM", "next", "start it with --hsm-library, --hsm-token and --hsm-pin-file")
	case errors.Is(err, keys.ErrNoSlot) && seal.Has(keys.HSM):
		n.Log.Info("the node will unseal itself with its HSM once its cluster has a leader")
	case errors.Is(err, keys.ErrNoSlot):
		n.Log.Warn("the node is sealed, because none of its slots is a key file")
	case errors.Is(err, fs.ErrNotExist):
		n.Log.Warn("the node stays sealed", "error", err,
			"next", "run 'gatehouse unseal' with --file, --hsm, --passphrase-file FILE or --share-file FILE; "+
				"if the key file has moved, start the node with --seal-file and the new path")
	case err != nil:
		n.Log.Warn("the node stays sealed", "error", err)
	}
	for _, s := range n.seal.Status().Slots {
		if err := unix.Access(s.Path, unix.W_OK); err != nil && !errors.Is(err, fs.ErrNotExist) && unix.Access(filepath.Dir(s.Path), unix.W_OK) != nil {
			n.Log.Warn("the key file cannot be written, so it will still decrypt old copies of the data after an erasure", "path", s.Path, "error", err,
				"next", "make it writable; for the service, run 'gatehouse install' again")
		}
	}
	return nil
}

// updateNodeFile saves the current user, peer addresses and name. Settings that were not given keep their
// values from the previous start.
func (n *Node) updateNodeFile(f *datadir.NodeFile) error {
	before := *f
	f.UID = os.Getuid()
	for _, v := range []struct{ given, kept *string }{{&n.Peer, &f.Peer}, {&n.PeerListen, &f.PeerListen}, {&n.Name, &f.Name}} {
		if *v.given == "" {
			*v.given = *v.kept
		}
		*v.kept = *v.given
	}
	if *f == before {
		return nil
	}
	return f.Write(n.Data)
}

// createKeys creates the keys of a new node. Keys left by an interrupted first start protect no data, and are
// moved aside.
func (n *Node) createKeys(f *datadir.NodeFile) (err error) {
	// These files are created after the keys. If one exists, the directory was restored without its keys.
	for _, name := range []string{"raft", "state.db", "audit", "blobs", "jobs", "tls"} {
		if _, err := os.Stat(filepath.Join(n.Data, name)); err == nil {
			return fmt.Errorf("%w: seal.json is missing but %s exists: restore the whole directory from a backup", datadir.ErrData, name)
		}
	}
	for _, left := range []string{filepath.Join(n.Data, "keyring"), f.SealFile} {
		// Rename rather than delete, so that a wrong guess cannot destroy a key.
		if err := os.Rename(left, left+".left"); err != nil && !errors.Is(err, os.ErrNotExist) {
			return err
		}
	}
	path := f.SealFile
	if n.SealFile != "" { // the flag applies until a key file exists
		if path, err = filepath.Abs(n.SealFile); err != nil {
			return err
		}
	}
	if err := datadir.CheckNewKeyFile(path); err != nil {
		return err
	}
	if path != f.SealFile {
		f.SealFile = path
		if err := f.Write(n.Data); err != nil {
			return err
		}
	}
	n.seal, err = keys.Create(n.Data, n.cluster, n.Rand, func(s *keys.Store) error {
		_, err := s.AddKeyFile(f.SealFile)
		return err
	})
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

func (n *Node) openRaft(ctx context.Context) (err error) {
	dir, start := filepath.Join(n.Data, "raft"), cluster.Bootstrap
	if n.joined {
		start = cluster.Join
	}
	n.raft, err = cluster.Open(ctx, cluster.Config{Dir: dir, Cluster: n.cluster, ID: n.proposer.Node, State: n.state, Log: n.Log, Port: n.port,
		Address: n.Peer, OnAddress: n.directory.ObserveAddress, AppliedBy: n.memberAppliedIndex, Slack: n.RaftSlack,
		Committed: n.metrics.ObserveCommit, Applied: n.onApplied, Replaced: n.onStateReplaced}, start)
	n.proposer.Cluster = n.raft
	return err
}

func (n *Node) openServices() error {
	rules, err := ruleset.Default()
	if err != nil {
		return err
	}
	n.webhooks = webhook.New(webhook.Config{Proposer: n.proposer, Cluster: n.raft, State: n.state, Keys: n.seal,
		IsLeader: n.isEventSender, LeaderAttempts: n.fetchLeaderAttempts,
		Allow: n.WebhookNetworks, Authority: n.WebhookAuthority, Dialer: n.EgressDialer, Log: n.Log})
	if n.policies, err = policy.New(policy.Config{Proposer: n.proposer, Cluster: n.raft, State: n.state, Keys: n.seal,
		Models: n.models, Webhooks: n.webhooks}); err != nil {
		return err
	}
	workers, queue := n.jobLimits()
	n.sizing.Store(&membership.Sizing{Current: n.capacity(), Configured: n.capacity()})
	n.jobs, err = jobs.New(jobs.Config{Dir: filepath.Join(n.Data, "jobs"), Workers: workers, Limit: queue, ShedLoad: n.Queue == 0, CPU: cpuTime})
	if err != nil {
		return err
	}
	folder := filepath.Join(n.Data, "gallery")
	if err := disk.MkdirAll(folder); err != nil {
		return err
	}
	n.tenantKeys = n.newTenantKeys()
	n.faces = faces.NewManager(faces.ManagerConfig{State: n.state, Keys: n.seal, Dir: folder, HasSpace: n.hasSpace,
		Spaces: faces.SpacesOf(n.models), FPIR: n.policies.FPIR, Log: n.Log, Rand: n.Rand,
		Fatal: n.fail, Loaded: n.jobs.Resume, AwaitUnlock: n.tenantKeys.AwaitUnlock})
	n.records = &records.Store{Proposer: n.proposer, Cluster: n.raft, State: n.state, Keys: n.seal, Blobs: n.blobs, Copies: n.replica, Log: n.Log,
		Memory: semaphore.NewWeighted(records.MaxEvidence())}
	n.screening = screening.New(screening.Config{Proposer: n.proposer, Cluster: n.raft, State: n.state, Keys: n.seal,
		Blobs: n.blobs, Copies: n.replica, Log: n.Log,
		Policies: n.policies, Results: n.records, Leading: n.raft.IsLeader})
	n.connectors = connector.New(connector.Config{Store: n.records,
		Sender: egress.Sender{Allow: n.WebhookNetworks, Authority: n.WebhookAuthority, Dialer: n.EgressDialer},
		IsCopy: func() bool { return archiver.IsCopy(n.state) }})
	n.verifier = measurement.New(n.engine, rules, n.Now)
	if n.AcceptSpecimens {
		n.Log.Warn("specimens are accepted as identities; never run with --accept-specimens in production")
		n.verifier = n.verifier.WithSpecimenWaiver()
	}
	n.fonts = document.NewFonts(n.Font, n.FontsDir)
	for _, err := range n.fonts.Problems() {
		n.Log.Warn("PDF reports will lack a font of --fonts-dir", "error", err)
	}
	n.rollout = n.newRollout()
	n.kyc, n.pipeline = kyc.New(n.kycConfig())
	n.anomalies = n.newAnomalyMonitor()
	audited := filepath.Join(n.Data, "audit")
	if err := disk.MkdirAll(audited); err != nil {
		return err
	}
	n.auditLog, err = auditlog.Open(auditlog.Config{Proposer: n.proposer, Dir: audited, Cluster: n.raft, State: n.state,
		Keys: n.seal, KeyRotator: n.distributor, IsLeader: n.raft.IsLeader,
		Witness: func() (*trust.Witness, error) { return n.identity.Witness(n.proposer.Node) }, Others: &peerClient{n, peer.RPC},
		Tick: n.anchorLogs, Log: n.Log, Version: n.Version})
	if err != nil {
		return err
	}
	n.staff = staff.New(staff.Config{Proposer: n.proposer, Cluster: n.raft, State: n.state, Keys: n.seal, Log: n.Log, Allow: n.ProviderNetworks,
		Dialer: n.EgressDialer, DemoSecret: n.demoSecret})
	n.archive = archiver.New(archiver.Config{Proposer: n.proposer, Cluster: n.cluster, State: n.state, Keys: n.seal,
		Blobs: n.blobs, Raft: n.raft, Voters: n.voters, Checkpoint: n.auditLog.Checkpoint,
		Peers: &peerClient{n, peer.RPC}, Name: n.directory.Name, Dir: filepath.Join(n.Data, "backup"), Every: n.BackupEvery,
		Log: n.Log, HasSpace: n.hasSpace, Drill: n.runRestoreDrill})
	n.openTier()
	n.keyRotator = keyrotation.NewRotator(keyrotation.Rotator{Distributor: n.distributor, Schedule: n.Renewals, CompactLog: n.raft.Compact,
		ReplicatedIndex: n.minPeerApplied,
		Signers:         keyrotation.SigningKeys{AuditLog: n.auditLog, Members: n.members, State: n.state}})
	return n.openForwarder()
}

// runRestoreDrill runs the archiver's periodic restore test with this node's keys.
func (n *Node) runRestoreDrill(ctx context.Context, a *backup.Archive, k *backup.KeyArchive, branch uint64, dir string) (map[string]string, error) {
	return offline.NodeDrill(ctx, n.seal, a, k, branch, dir)
}

func (n *Node) kycConfig() kyc.Config {
	return kyc.Config{Store: n.records, Engine: n.engine, Models: n.models, Verifier: n.verifier, Policies: n.policies, Galleries: n.faces,
		Screening: n.screening, Jobs: n.jobs, Rollout: n.rollout, Nodes: kycNodes{n}, Metrics: n.metrics, Attempts: n.Attempts,
		Connectors: n.connectors, PackStatuses: n.packStatuses, CaptureURL: n.linkBase(), Fatal: n.fail}
}

// kycNodes implements kyc.Nodes with the node's view of the cluster.
type kycNodes struct{ n *Node }

func (k kycNodes) Assign() string                              { return k.n.pickNode() }
func (k kycNodes) AssignOther() string                         { return k.n.pickOtherNode() }
func (k kycNodes) PictureLimits() ([]string, int64)            { return k.n.pictureLimits() }
func (k kycNodes) ProcessDue(ctx context.Context) (int, error) { return k.n.processDueWork(ctx) }

// hasSpace reports whether bytes fit on the data disk without using its reserve.
func (n *Node) hasSpace(bytes uint64) bool {
	free, _ := n.disk.Space()
	return free > bytes+n.Reserve
}

// openForwarder creates the audit log forwarder, which loads the position of each sink.
func (n *Node) openForwarder() (err error) {
	c := forwarding.Config{Dir: filepath.Join(n.Data, "forward"), Logs: n.auditLog, IsLeader: n.isEventSender, Node: n.proposer.Node,
		Version: n.Version, Log: n.Log, Now: n.Now}
	if c.Sinks, err = forwarding.ParseSinks(n.Forward); err != nil {
		return err
	}
	if archiver.IsCopy(n.state) {
		n.Log.Warn("this cluster is a copy from a trial restore: it sends no webhooks and forwards no audit events")
		c.Sinks = nil
	}
	n.forwarder, err = forwarding.New(c)
	return err
}

// isEventSender reports whether this node sends webhooks and audit events for its cluster. A copy from a trial
// restore never does, because its receivers are production's.
func (n *Node) isEventSender() bool { return n.raft.IsLeader() && !archiver.IsCopy(n.state) }

// proposeAsNode proposes a command on behalf of the node itself. Its events go to the cluster's own audit
// log.
func (n *Node) proposeAsNode(ctx context.Context, t command.Type, payload proto.Message, events ...*command.Event) error {
	_, err := n.proposer.Propose(ctx, access.Caller{}, t, payload, nil, events...)
	return err
}

// bootstrap initialises a new cluster, and creates a setup code if the cluster has not been set up yet.
func (n *Node) bootstrap(ctx context.Context) error {
	founded, setUp := true, false
	err := n.state.View(func(v *state.View) error {
		f, err := v.BootstrapRecord()
		switch {
		case errors.Is(err, state.ErrNotFound):
			founded = false
			return nil
		case err != nil:
			return err
		case f.Cluster != n.cluster:
			return fmt.Errorf("%w: the state belongs to cluster %s, but node.json belongs to %s", datadir.ErrData, f.Cluster, n.cluster)
		case n.Demo && !f.Demo: // node.json was edited
			return n.notDemoError()
		}
		if active := v.Version(); active > command.Version {
			return fmt.Errorf("%w: the cluster uses version %d of the commands, this program supports up to %d: install %s",
				command.ErrUnknown, active, command.Version, membership.RequiredRelease(v, active))
		}
		setUp = v.IsSetUp()
		return nil
	})
	if err != nil {
		return err
	}
	if setUp || n.joined || len(n.directory.Others(n.proposer.Node)) > 0 {
		return n.registerFirstMember(ctx)
	}
	code, hash, err := access.NewCode(n.Rand)
	if err != nil {
		return err
	}
	n.setupCode = code
	if founded {
		err = n.proposeAsNode(ctx, command.Type_RENEW_CODE, &command.RenewCode{SetupCode: hash[:]},
			&command.Event{Action: string(audit.KeyCreate), ObjectType: "setup_code", Result: string(audit.OK)})
	} else {
		found := &command.Found{Cluster: n.cluster, Node: n.proposer.Node, SetupCode: hash[:], Version: command.Version,
			Pack: n.models.Founding(), Demo: n.Demo}
		err = n.proposeAsNode(ctx, command.Type_FOUND, found,
			&command.Event{Action: string(audit.ClusterFound), ObjectType: "cluster", ObjectId: n.cluster, Result: string(audit.OK)})
	}
	if err != nil {
		return err
	}
	return n.registerFirstMember(ctx)
}

// registerFirstMember makes a standalone leader the first member of its cluster, if it has a peer port.
func (n *Node) registerFirstMember(ctx context.Context) error {
	if !n.raft.IsLeader() {
		return nil
	}
	return n.members.Bootstrap(ctx)
}

// announceStart announces the node, records its start in the audit log, and resumes its jobs.
func (n *Node) announceStart(ctx context.Context) error {
	if err := n.members.Announce(ctx); err != nil {
		return err
	}
	started := &command.Event{Action: string(audit.NodeStart), ObjectType: "node", ObjectId: n.proposer.Node,
		Result: string(audit.OK), Facts: map[string]string{"version": n.Version, "settings_sha256": n.settingsDigest()}}
	events := []*command.Event{started}
	for _, p := range n.models.Loaded() {
		events = append(events, loadEvent(p))
	}
	if err := n.proposeAsNode(ctx, command.Type_RECORD, nil, events...); err != nil {
		return err
	}
	return n.pipeline.Resume(ctx)
}

// onUnsealed loads what needs keys.
func (n *Node) onUnsealed() {
	n.faces.Load()
	n.screening.Open()
}

// onSealed drops all plaintext from memory.
func (n *Node) onSealed() {
	n.faces.Drop()
	n.screening.Drop()
	n.kyc.Subjects.Directory.Drop()
	n.jobs.Pause() // a gallery may have finished loading meanwhile
}

func (n *Node) openAPI() error {
	sources := health.Sources{Node: n.raft, State: n.state, Keys: n.seal, Jobs: n.jobs, Disk: n.disk, Faces: n.faces, Lists: n.screening, Forward: n.forwarder,
		Webhooks: n.webhooks, Connectors: n.connectors, Members: n.members, Copies: n.replica, Backup: n.archive, Devices: n.engine.Devices,
		Models: n.models, HasCurrentRing: n.distributor.HasCurrentRing, Expiry: n.cert.Expiry,
		Alarms: n.watchdog.Alarms, Anomalies: n.anomalies, CPUs: func() int { return min(n.engine.Workers(), runtime.NumCPU()) },
		Tier:    n.tier,
		Support: &health.SupportInfo{Started: n.started, Settings: n.supportSettings(), Log: n.Tail}}
	n.metrics.RegisterSources(sources)
	hasPack, _ := n.models.Ready()
	n.jobs.SetBlocked(!hasPack)
	n.jobs.Pause() // until the galleries are loaded
	if !n.seal.Sealed() {
		n.faces.Load()
	}
	imports, err := n.openImports()
	if err != nil {
		return err
	}
	administration := admin.New(admin.Config{Proposer: n.proposer, Cluster: n.raft, State: n.state, Keys: n.seal, HSM: n.hsm, Name: n.Name,
		Distributor: n.distributor, Opened: n.onUnsealed, Closing: n.jobs.Pause, Closed: n.onSealed})
	n.openHSMSlots(administration)
	handlers, err := gate.New(gate.Config{Endpoint: n.apiEndpoint, Rate: requestRate, Concurrent: maxConcurrentRequests, Config: rest.Config{
		Version: n.Version, Services: n.kyc, AcceptSpecimens: n.AcceptSpecimens, AuditLog: n.auditLog, Webhooks: n.webhooks, Staff: n.staff,
		Backup: n.archive, Members: n.members, Keys: n.keyRotator, Engine: n.engine, Sources: sources, Metrics: n.metrics, Log: n.Log, Now: n.Now,
		TenantKeys: n.tenantKeys,
		Tier:       n.tier,
		Admin:      administration, HSM: n.hsmSlots,
		Tokens:    idp.NewTokens(idp.TokenConfig{Proposer: n.proposer, State: n.state, Log: n.Log, Allow: n.ProviderNetworks, Dialer: n.EgressDialer}),
		Reporting: n.newReports(), CaptureEndpoint: n.captureEndpoint,
		Imports: imports, TenantExports: n.newTenantExports(),
		Proposer: n.proposer, Stopping: n.stopping, Fatal: n.fail, MaxStandaloneOps: func() int { return 4 * n.engine.Workers() },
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

const (
	// These are the request limits per credential. A branch system with a hundred counters stays below them.
	// A verification takes 0.8 s of CPU, so a node completes far fewer verifications per second.
	requestRate           = 200
	maxConcurrentRequests = 256
)
