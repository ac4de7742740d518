// Package appliance assembles the components of a node, starts them in order and stops them in reverse order.
//
// It is the only package that knows all components, and it must never do their work.
package appliance

import (
	"cmp"
	"context"
	"crypto/rand"
	"fmt"
	"io"
	"path/filepath"
	"sync"
	"sync/atomic"
	"time"

	"gatehouse/appliance/account/admin"
	"gatehouse/appliance/account/staff"
	"gatehouse/appliance/base/clock"
	"gatehouse/appliance/base/datadir"
	"gatehouse/appliance/base/proposal"
	"gatehouse/appliance/base/walk"
	"gatehouse/appliance/kyc"
	"gatehouse/appliance/kyc/connector"
	"gatehouse/appliance/kyc/faces"
	"gatehouse/appliance/kyc/measurement"
	"gatehouse/appliance/kyc/models"
	"gatehouse/appliance/kyc/packs"
	"gatehouse/appliance/kyc/policy"
	"gatehouse/appliance/kyc/records"
	"gatehouse/appliance/kyc/screening"
	"gatehouse/appliance/kyc/verification"
	"gatehouse/appliance/kyc/verification/jobs"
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
	"gatehouse/cluster"
	"gatehouse/cluster/peer"
	"gatehouse/cluster/replica"
	"gatehouse/cluster/watch"
	"gatehouse/engine"
	"gatehouse/store/blob"
	"gatehouse/store/keys"
	"gatehouse/store/keys/hsm"
	"gatehouse/store/state"
)

// Node is one running appliance.
type Node struct {
	Config
	clock    *clock.Clock // the source of Now
	proposer *proposal.Proposer
	backend  proposal.Backend
	rpc      *peerClient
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
	walks       *walk.Scheduler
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
	staff       *staff.Service
	admin       *admin.Service
	goLive      *health.GoLive
	metrics     *health.Metrics
	cert        *https.Certificate
	api         *https.Server
	console     *https.Server // nil if the console shares the API's listener
	capture     captureFront
	joined      bool
	firstKey    string      // the path at which the key file was made
	open        atomic.Bool // set once the services are open
	peersReady  atomic.Bool // set once the peer components exist; Raft may apply entries earlier
	loaded      chan error  // result of loading the models

	resizing sync.Mutex // serialises changes of capacity
	sizing   atomic.Pointer[membership.Sizing]

	checksums    *health.ChecksumUpgrade
	peerListener io.Closer
	damage       error  // why Open must repair the state; see Successor
	awaitTasks   func() // waits for the work that Run has left after an error
	keepUnsealed bool   // a successor has the keys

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
	return newNode(c, clock.New(c.Now)), nil
}

// newNode returns a node with a checked configuration.
func newNode(c Config, clusterTime *clock.Clock) *Node {
	c.Now = clusterTime.Now
	n := &Node{Config: c, clock: clusterTime, wakeups: newWakeups(), loaded: make(chan error, 1), proposer: &proposal.Proposer{Now: c.Now, Rand: c.Rand},
		fatal: make(chan error, 1), metrics: health.NewMetrics(c.Version)}
	n.proposer.Location, n.rpc = c.Location, &peerClient{n, peer.RPC}
	n.EgressDialer.OnlyNamed = n.reachesOnlyNamedNetworks
	if c.Demo {
		n.demoSecret = rand.Text()
	}
	n.started = c.Now()
	n.stopping, n.beginStop = context.WithCancel(context.Background())
	return n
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

// Sealed reports whether the node is waiting to be unsealed.
func (n *Node) Sealed() bool { return n.seal.Sealed() }

// fail reports a fatal error, which makes Run return and the process exit.
func (n *Node) fail(err error) {
	select {
	case n.fatal <- err:
	default:
	}
}
