// Package appliance assembles the components of a node, starts them in order and stops them in reverse order.
//
// It is the only package that knows all components, and it must never do their work.
package appliance

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"
	"time"

	"gatehouse/appliance/account/staff"
	"gatehouse/appliance/base/datadir"
	"gatehouse/appliance/base/egress"
	"gatehouse/appliance/base/proposal"
	"gatehouse/appliance/kyc"
	"gatehouse/appliance/kyc/faces"
	"gatehouse/appliance/kyc/models"
	"gatehouse/appliance/kyc/models/packs"
	"gatehouse/appliance/kyc/policy"
	"gatehouse/appliance/kyc/screening"
	"gatehouse/appliance/kyc/verification"
	"gatehouse/appliance/kyc/verification/connector"
	"gatehouse/appliance/kyc/verification/jobs"
	"gatehouse/appliance/kyc/verification/measurement"
	"gatehouse/appliance/kyc/verification/records"
	"gatehouse/appliance/ops/anomaly"
	"gatehouse/appliance/ops/archiver"
	"gatehouse/appliance/ops/auditlog"
	"gatehouse/appliance/ops/auditlog/forwarding"
	"gatehouse/appliance/ops/health"
	"gatehouse/appliance/ops/hsmseal"
	"gatehouse/appliance/ops/keyrotation"
	"gatehouse/appliance/ops/membership"
	"gatehouse/appliance/ops/tenantkey"
	"gatehouse/appliance/ops/tier"
	"gatehouse/appliance/ops/webhook"
	"gatehouse/appliance/web/gate"
	"gatehouse/appliance/web/https"
	"gatehouse/appliance/web/manualserver"
	"gatehouse/cluster"
	"gatehouse/cluster/peer"
	"gatehouse/cluster/replica"
	"gatehouse/cluster/watch"
	"gatehouse/engine"
	"gatehouse/engine/pack"
	"gatehouse/store/audit"
	"gatehouse/store/blob"
	"gatehouse/store/disk"
	"gatehouse/store/keys"
	"gatehouse/store/keys/hsm"
	"gatehouse/store/state"
	"gatehouse/ui/document"
)

// Config holds the settings of a node.
type Config struct {
	Data    string // data directory
	Listen  string // address of the API
	Console string // address of the console; empty: same as the API
	Names   []string
	Version string
	Capture CaptureConfig
	// Manual is the built manual, whose site the node serves. It may be nil.
	Manual fs.FS
	// Certificate and Key are the bank's TLS files. If empty, the node uses a self-signed certificate.
	Certificate, Key string
	// SealFile is the path of the first slot's key file: where to create it or, on later starts, where it was
	// moved to. By default it is created next to the data directory, so that a copy of the directory does not
	// include it, and later starts use the previous path.
	SealFile string
	// HSM names the token for HSM slots and tenants' keys. The node sets its LoginFile and Counter.
	HSM hsm.Config
	// Engine.Pack is the pack of --models, unless it is the first of Builtin.
	Engine engine.Config
	// GPUs is nil if the process lacks the CUDA libraries, so that no GPU can be added.
	GPUs GPUs
	// CUDAError says why GPUs is nil although a CUDA pack is configured.
	CUDAError error
	// Builtin holds the program's model packs, newest first.
	Builtin []*pack.Pack
	// Memory returns the bytes that are available for another model pack. The default asks the host.
	Memory func() uint64
	// Peer is the host:port at which other nodes reach this one, and PeerListen is the listen address if that
	// differs. Both default to their values at the previous start. Until Peer is set, no node can join.
	Peer, PeerListen string
	// Name is the node's display name. It defaults to the name at the previous start.
	Name string
	// Location holds the node's zone, site and country, each of which may be empty.
	Location audit.Location
	// Queue limits the number of waiting verifications. The default is 32 per worker, or fewer while the
	// queue does not drain (jobs.Pool.ShouldShed).
	Queue int
	// Stall is how long a disk write may take before a leader transfers leadership or exits. The default is 4
	// s.
	Stall time.Duration
	// Reserve is the number of free bytes below which new evidence is refused. The default is 1 GiB.
	Reserve uint64
	// Attempts limits how often one face may be tried with different documents, and sets how long the faces
	// of unapproved applicants are kept for that check.
	Attempts verification.AttemptLimits
	// AcceptSpecimens waives the specimen check for all tenants, for demonstrations and tests.
	AcceptSpecimens bool
	// Demo creates or opens a demo directory, whose console has a sign-in without credentials (checkDemo).
	Demo bool
	// Font returns a built-in font of PDF reports by its file name.
	Font func(name string) ([]byte, error)
	// FontsDir is a folder with fonts for the scripts that the built-in fonts of PDF reports lack.
	FontsDir string
	// SBOM lists the program's components in CycloneDX format, for the evidence of an audit. It may be empty.
	SBOM []byte
	// BackupEvery is the interval at which new log entries are backed up. The default is 10 s.
	BackupEvery time.Duration
	// TenantKeyEvery is the interval at which the tenants' keys in the HSM are checked. The default is a minute.
	TenantKeyEvery time.Duration
	// Renewals is the key rotation schedule.
	Renewals keyrotation.Schedule
	// Forward lists the addresses to which the audit logs are forwarded (forwarding.ParseSink).
	Forward []string
	// WebhookNetworks are the networks that webhooks may be sent to (default: private networks).
	// WebhookAuthority is a CA file that is trusted in addition to the host's CAs.
	WebhookNetworks  egress.Networks
	WebhookAuthority string
	// ProviderNetworks are the networks in which a tenant's identity provider may be (default: private
	// networks).
	ProviderNetworks egress.Networks
	// RaftSlack multiplies the times after which a leader counts as lost. Only tests set it, which share their cores.
	RaftSlack int
	// EgressDialer connects to webhooks, connectors and identity providers. Only tests set it.
	EgressDialer egress.Dialer
	Log          *slog.Logger
	// Tail, if not nil, keeps the latest log lines for support bundles.
	Tail *health.LogTail
	Now  func() time.Time
	Rand io.Reader
}

// Node is one running appliance.
type Node struct {
	Config
	proposer *proposal.Proposer
	cluster  string

	lock        io.Closer
	seal        *keys.Store
	hsm         *hsm.Client // nil if the node has no HSM
	hsmSlots    *hsmseal.Manager
	state       *state.State
	blobs       *blob.Store
	raft        *cluster.Node
	port        *peer.Port // nil if the node has no peer address
	identity    *membership.Identity
	directory   *membership.Directory
	members     *membership.Service
	distributor *keyrotation.Distributor
	keyRotator  *keyrotation.Rotator
	tenantKeys  *tenantkey.Manager
	replica     *replica.Replica
	wakeups     *wakeups
	alarms      *health.AlarmLog
	engine      *engine.Engine // has no pack; it decodes pictures and lends its runtime
	models      *packs.Registry
	disk        *health.DiskMonitor
	probe       *watch.DiskProbe
	watchdog    *watch.Watchdog
	uptime      *health.Probe
	anomalies   *anomaly.Monitor
	jobs        *jobs.Pool
	faces       *faces.Manager
	policies    *policy.Manager
	rollout     *models.Monitor
	records     *records.Store
	verifier    *measurement.Verifier
	kyc         kyc.Services
	pipeline    *verification.Pipeline
	screening   *screening.Service
	segments    *auditlog.Transfer
	auditLog    *auditlog.Service
	forwarder   *forwarding.Forwarder
	marked      atomic.Bool // markMember has done its work
	archive     *archiver.Archiver
	fences      *archiver.FenceWatch
	tier        *tier.Service
	webhooks    *webhook.Notifier
	connectors  *connector.Service
	fonts       *document.Fonts
	staff       *staff.Service
	metrics     *health.Metrics
	cert        *https.Certificate
	api         *https.Server
	console     *https.Server // nil if the console shares the API's listener
	capture     captureFront
	joined      bool
	open        atomic.Bool // set once the services are open
	peersReady  atomic.Bool // set once the peer components exist; Raft may apply entries earlier
	loaded      chan error  // result of loading the models

	resizing sync.Mutex // serialises changes of capacity
	sizing   atomic.Pointer[membership.Sizing]

	apiHandler, consoleHandler *gate.StartupHandler

	fatal      chan error
	stopping   context.Context // done when the node begins to stop
	beginStop  context.CancelFunc
	setupCode  string
	demoSecret string // of the demo's link; new at every start
	started    time.Time
}

// New checks the configuration. Open starts the node.
func New(c Config) (*Node, error) {
	if c.Data == "" || c.Listen == "" {
		return nil, fmt.Errorf("%w: a data directory and a listen address are required", datadir.ErrData)
	}
	if (c.Certificate == "") != (c.Key == "") {
		return nil, fmt.Errorf("%w: both the certificate and its key are required", https.ErrCertificate)
	}
	if err := c.Location.Check(); err != nil {
		return nil, err
	}
	dir, err := filepath.Abs(c.Data)
	if err != nil {
		return nil, err
	}
	c.Data = dir
	if c.Reserve == 0 {
		c.Reserve = 1 << 30
	}
	if c.Now == nil {
		c.Now = time.Now
	}
	if c.Rand == nil {
		c.Rand = rand.Reader
	}
	n := &Node{Config: c, wakeups: newWakeups(), loaded: make(chan error, 1), proposer: &proposal.Proposer{Now: c.Now, Rand: c.Rand},
		fatal: make(chan error, 1), metrics: health.NewMetrics(c.Version)}
	n.proposer.Location = c.Location
	if c.Demo {
		n.demoSecret = rand.Text()
	}
	n.started = c.Now()
	n.stopping, n.beginStop = context.WithCancel(context.Background())
	return n, nil
}

// Open opens the stored data, joins the cluster, loads the models and listens. On failure it closes whatever
// it has opened.
func (n *Node) Open(ctx context.Context) (err error) {
	defer func() {
		if err != nil {
			err = errors.Join(err, n.Close())
		}
	}()
	if err := datadir.Harden(); err != nil { // must run before any key is in memory
		return err
	}
	if _, err := os.Lstat(filepath.Join(n.Data, "node.json")); errors.Is(err, os.ErrNotExist) && !datadir.IsStandby(n.Data) {
		if err := datadir.CheckNeverMember(n.Data, n.SealFile); err != nil { // first, because the key file's refusal has other advice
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
	if err := n.checkNotFenced(); err != nil {
		return err
	}
	if err := n.openKeys(); err != nil {
		return err
	}
	if n.cert, err = https.OpenCertificate(n.certificateConfig()); err != nil {
		return err
	}
	if names := n.MissingNames(); len(names) > 0 {
		n.Log.Warn("clients cannot connect by these names, because the node's certificate does not include them", "names", names,
			"next", "delete "+n.cert.File()+" and restart the node to have a new one made, which every client must then trust in place of this one")
	}
	// Bind the ports before the slow steps, so that a port conflict is reported at once.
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
	if n.disk, err = health.NewDiskMonitor(n.Data, n.Reserve); err != nil {
		return err
	}
	if err := n.openPeers(); err != nil {
		return err
	}
	if err := n.openStores(); err != nil {
		return err
	}
	n.openReplica()
	n.fences = &archiver.FenceWatch{Cluster: n.cluster, Node: n.proposer.Node, State: n.state, Keys: n.seal, Every: n.BackupEvery}
	// Raft waits about a second before an election and the models take half a second to load, so do both in
	// parallel.
	go func() { n.loaded <- n.openModels(ctx) }()
	if err := n.openRaft(ctx); err != nil {
		return errors.Join(err, <-n.loaded)
	}
	n.openMembers()
	if err := errors.Join(n.members.CheckMember(), n.openWatchdog(), n.openHSM()); err != nil {
		return errors.Join(err, <-n.loaded)
	}
	pages, err := manualserver.New(n.Manual)
	if err != nil {
		return errors.Join(err, <-n.loaded)
	}
	n.apiHandler = gate.NewStartupHandler(n.members.ExclusionProblem, n.members.UnreachablePeers)
	n.api.Prepare(n.prepareCaptures(pages.Beside(n.apiHandler)), n.cert.TLSConfig(true), n.Log)
	if n.console != nil {
		n.consoleHandler = gate.NewStartupHandler(n.members.ExclusionProblem, n.members.UnreachablePeers)
		n.console.Prepare(pages.Beside(n.consoleHandler), n.cert.TLSConfig(false), n.Log)
	}
	if n.raft.IsLeader() { // single-node cluster
		return n.stopIfFenced(n.finishOpen(ctx))
	}
	return nil
}

// finishOpen opens the services once the node has caught up with the committed log.
func (n *Node) finishOpen(ctx context.Context) error {
	if err := errors.Join(n.raft.WaitReady(ctx), <-n.loaded); err != nil {
		return err
	}
	if err := n.fences.Check(ctx); err != nil { // before the first request is served
		return err
	}
	if err := n.retryWithLeader(ctx, n.bootstrap); err != nil {
		return err
	}
	if err := n.models.LoadPresent(ctx); err != nil { // the packs may have changed while the node was down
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
	if err := n.openServices(); err != nil {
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
	n.open.Store(true)
	n.replica.Wake() // fetch what the node missed while it was down
	return nil
}

// retryWithLeader runs a startup step. If the leader is lost meanwhile, it waits for a new one and repeats
// the step, which may record an event twice.
func (n *Node) retryWithLeader(ctx context.Context, step func(context.Context) error) error {
	for {
		err := step(ctx)
		if n.port == nil || !errors.Is(err, cluster.ErrUnavailable) {
			return err
		}
		n.Log.Info("waiting for a leader", "error", err)
		if err := n.raft.WaitReady(ctx); err != nil {
			return err
		}
	}
}

// SetupCode returns the one-time setup code, or "" if the node is already set up.
func (n *Node) SetupCode() string { return n.setupCode }

// Address returns the API's address for clients on this server.
func (n *Node) Address() string { return n.api.Address() }

// ConsoleAddress returns the console's address for browsers on this server.
func (n *Node) ConsoleAddress() string {
	return cmp.Or(n.console, n.api).Address()
}

// ListensOnAll reports whether the API listens on all addresses of this server.
func (n *Node) ListensOnAll() bool { return n.api.ListensOnAll() }

// Fingerprint returns the SHA-256 of the API's certificate.
func (n *Node) Fingerprint() string { return n.cert.Fingerprint() }

// CertificateFile returns the path of the certificate that clients pin.
func (n *Node) CertificateFile() string { return n.cert.File() }

// MissingNames returns the configured names that the node's self-signed certificate does not include.
func (n *Node) MissingNames() []string { return n.cert.MissingNames(n.certificateConfig()) }

// Sealed reports whether the node is waiting to be unsealed.
func (n *Node) Sealed() bool { return n.seal.Sealed() }

// fail reports a fatal error, which makes Run return and the process exit.
func (n *Node) fail(err error) {
	select {
	case n.fatal <- err:
	default:
	}
}
