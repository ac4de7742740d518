package appliance

import (
	"context"
	"errors"
	"fmt"
	"math"
	"net"
	"net/http"
	"path/filepath"
	"time"

	"gatehouse/appliance/base/datadir"
	"gatehouse/appliance/kyc/screening"
	"gatehouse/appliance/kyc/standing"
	"gatehouse/appliance/kyc/verification/counter"
	"gatehouse/appliance/kyc/verification/session"
	"gatehouse/appliance/ops/archiver"
	"gatehouse/appliance/ops/auditlog"
	"gatehouse/appliance/ops/auditlog/forwarding"
	"gatehouse/appliance/ops/health"
	"gatehouse/appliance/ops/hsmseal"
	"gatehouse/appliance/ops/membership"
	"gatehouse/appliance/ops/tenantkey"
	"gatehouse/appliance/ops/webhook"
	"gatehouse/cluster"
	"gatehouse/cluster/peer"
	"gatehouse/cluster/pki"
)

// handOverTimeout limits how long a stopping node waits for a new leader.
const handOverTimeout = 2 * time.Second

// eventTimeout limits the time to record an audit event in the background.
const eventTimeout = 10 * time.Second

// openPeers opens the node's identity and member directory, and its peer port if it has a peer address.
func (n *Node) openPeers() (err error) {
	dir := filepath.Join(n.Data, "peer")
	if n.identity, err = membership.OpenIdentity(dir); err != nil {
		return err
	}
	if n.directory, err = membership.OpenDirectory(dir, n.Log); err != nil {
		return err
	}
	lost, err := cluster.ReadLostNodes(filepath.Join(n.Data, "raft"))
	if err != nil {
		return err
	}
	if err := n.directory.MarkLost(lost); err != nil {
		return err
	}
	if n.Peer == "" {
		if len(n.directory.Others(n.proposer.Node)) > 0 {
			return fmt.Errorf("%w: the node belongs to a cluster and needs --peer HOST:PORT, the address at which the others connect to it", datadir.ErrData)
		}
		return nil
	}
	listen := n.PeerListen
	if listen == "" {
		listen = n.Peer
	}
	l, err := net.Listen("tcp", listen)
	if err != nil {
		return fmt.Errorf("cannot listen on the peer port: %w", err)
	}
	n.peerListener = l
	n.port = peer.New(peer.Config{Listener: l, Cluster: n.cluster, Node: n.proposer.Node, Identity: n.directory.TLSIdentity(n.identity),
		Directory: n.directory, Log: n.Log, Now: n.Now, Sealed: n.seal.Sealed})
	return nil
}

// servePeers registers the handlers of the peer port.
func (n *Node) servePeers() {
	mux, join := http.NewServeMux(), http.NewServeMux()
	n.raft.RegisterHandlers(mux)
	n.raft.RegisterProbes(mux)
	n.distributor.Handle(mux)
	n.members.Handle(mux)
	n.members.HandleJoin(join)
	mux.Handle("GET "+health.ChecksumsPath, n.checksums)
	mux.Handle("GET "+hsmseal.RejectedPath, hsmseal.ServeRejected(n.hsmLoginFile()))
	// These services do not exist until the node is open, so the handlers look them up for each request.
	leading := func() bool { return n.open.Load() && n.raft.IsLeader() }
	mux.Handle("GET "+forwarding.PositionsPath, requireReady(leading, "this node does not forward audit events",
		func(w http.ResponseWriter, r *http.Request) { n.forwarder.ServePositions(w, r) }))
	mux.Handle("GET "+webhook.AttemptsPath+"{webhook}", requireReady(leading, "this node does not deliver webhooks",
		func(w http.ResponseWriter, r *http.Request) { n.webhooks.ServeAttempts(w, r) }))
	mux.Handle("POST "+tenantkey.ProbePath, requireReady(n.open.Load, "this node is not ready",
		func(w http.ResponseWriter, r *http.Request) { n.tenantKeys.ServeProbe(w, r) }))
	mux.Handle("POST "+tenantkey.StatusPath, requireReady(n.open.Load, "this node is not ready",
		func(w http.ResponseWriter, r *http.Request) { n.tenantKeys.ServeStatus(w, r) }))
	mux.Handle("POST "+auditlog.CosignPath, requireReady(n.open.Load, "this node is not ready",
		func(w http.ResponseWriter, r *http.Request) { n.auditLog.ServeCosign(w, r) }))
	mux.Handle("POST "+archiver.ProbePath, requireReady(n.open.Load, "this node is not ready",
		func(w http.ResponseWriter, r *http.Request) { n.archive.ServeProbe(w, r) }))
	mux.Handle("POST "+screening.SharePath, requireReady(n.open.Load, "this node is not ready",
		func(w http.ResponseWriter, r *http.Request) { n.screening.ServeShare(w, r) }))
	arrivals := requireReady(n.open.Load, "this node is not ready", func(w http.ResponseWriter, r *http.Request) { n.kyc.Sessions.ServeArrival(w, r) })
	mux.Handle("POST "+session.HolderPath, arrivals)
	mux.Handle("POST "+session.CheckPath, arrivals)
	mux.Handle("POST "+counter.SyncPath, requireReady(n.open.Load, "this node is not ready",
		func(w http.ResponseWriter, r *http.Request) { n.kyc.Counter.ServeSync(w, r) }))
	n.port.Serve(peer.RPC, mux)
	files := http.NewServeMux()
	files.Handle("/blobs/", n.replica.Handler())
	files.HandleFunc("GET "+auditlog.SegmentsPath+"{log}/{segment}", n.segments.ServeSegment)
	files.HandleFunc("GET "+cluster.StatePath, n.raft.ServeState)
	n.port.Serve(peer.Blob, files)
	n.port.Serve(peer.Join, join)
	renewal := http.NewServeMux()
	n.members.HandleRenewal(renewal)
	n.port.Serve(peer.Renewal, renewal)
}

// requireReady returns a handler that responds with 503 and the reason while ready is false.
func requireReady(ready func() bool, reason string, next http.HandlerFunc) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		if !ready() {
			http.Error(w, reason, http.StatusServiceUnavailable)
			return
		}
		next(w, r)
	}
}

// fetchLeaderAttempts fetches a webhook's recent delivery attempts from the leader.
func (n *Node) fetchLeaderAttempts(ctx context.Context, id string) ([]webhook.Attempt, error) {
	return webhook.FetchAttempts(ctx, n.rpc, n.raft.Status().Leader, id)
}

// syncForwardPositions fetches the audit log forwarding positions from the leader. It does nothing on the
// leader itself.
func (n *Node) syncForwardPositions(ctx context.Context) {
	leader := n.raft.Status().Leader
	if leader == "" || leader == n.proposer.Node || !n.forwarder.HasSinks() {
		return
	}
	if err := n.forwarder.FollowLeader(ctx, n.rpc, leader); err != nil {
		n.Log.Debug("the progress of audit log forwarding is unknown", "error", err)
	}
}

// raftLeader adds a Leader method to a cluster.Node.
type raftLeader struct{ *cluster.Node }

func (l raftLeader) Leader() string { return l.Status().Leader }

// peerClient sends requests to other nodes over one ALPN channel.
type peerClient struct {
	n    *Node
	name peer.Channel
}

func (p *peerClient) Others() []string { return p.n.directory.Others(p.n.proposer.Node) }

func (p *peerClient) Do(node string, r *http.Request) (*http.Response, error) {
	if p.n.port == nil {
		return nil, errors.New("the node has no peer port")
	}
	return p.n.port.Do(p.name, node, r)
}

// localReport returns the status that the node reports to the other members.
func (n *Node) localReport() membership.Report {
	free, _ := n.disk.Space()
	r := membership.Report{Free: free, Full: n.disk.Full(), Missing: -1, Starting: !n.open.Load()}
	if s := n.replica.Stats(); s.Counted || s.Missing > 0 {
		r.Missing, r.CopyTime = s.Missing, n.pictureCopyTime()
	}
	if n.open.Load() {
		r.Migrations = n.describeMigrations()
		s := n.jobs.Stats()
		r.Waiting, r.Running, r.Service, r.Sizing = s.Waiting+s.Batch, s.Running, s.Service, n.sizing.Load()
		r.Packs = n.models.Status()
		canMeasure := !n.seal.Sealed() && n.distributor.HasCurrentRing() && r.Packs.Active.Loaded
		if canMeasure && n.isFinalised() {
			r.Workers = s.Workers
		}
	}
	if address, chain := n.advertisedAPI(); address != "" {
		if r.API, r.APICertificate = address, chain[0]; len(chain) > 1 {
			r.APIIssuer = chain[len(chain)-1]
		}
	}
	r.Setup = n.describeSetup()
	n.addWatchdogReport(&r)
	return r
}

// describeSetup returns how the node is protected and watched.
func (n *Node) describeSetup() *membership.Setup {
	s := &membership.Setup{HSM: n.HSM.IsSet(), Specimens: n.AcceptSpecimens || n.Demo, Starter: n.UsesStarterPack()}
	s.Shared = n.sharedSettings()
	for _, slot := range n.seal.Status().Slots {
		s.Slots = append(s.Slots, slot.Kind)
	}
	if served, err := n.cert.Get(nil); err == nil {
		s.SelfSigned = pki.IsSelfSigned(served.Leaf)
	}
	if n.open.Load() {
		s.KeyBesideData, s.Scraped = n.goLive.Observed()
	}
	return s
}

// UsesStarterPack reports whether the node decides with the starter pack. It is false until the node has started.
func (n *Node) UsesStarterPack() bool {
	if !n.open.Load() {
		return false
	}
	set, err := n.models.Current()
	return err == nil && set.Active.Pack().IsStarter()
}

// minPeerApplied returns the last entry that all other members have applied. An unreachable member may lack
// any entry, so the result is 0 if wait is set; otherwise that member is ignored.
func (n *Node) minPeerApplied(wait bool) uint64 {
	has := uint64(math.MaxUint64)
	for _, node := range n.directory.Others(n.proposer.Node) {
		if told, there := n.members.LastReport(node); there {
			has = min(has, told.Applied)
		} else if wait {
			return 0
		}
	}
	return has
}

// describeMigrations says, by tenant, how far the migrations are that this node runs.
func (n *Node) describeMigrations() map[string]string {
	progress := map[string]string{}
	for _, job := range n.walks.Jobs() {
		switch {
		case job.Kind != standing.MigrationKind:
		case job.Failure != nil:
			progress[job.Tenant] = fmt.Sprintf("%s: %s, and the last try has failed: %.300s", job.Name, job.Progress(), job.Failure)
		default:
			progress[job.Tenant] = job.Name + ": " + job.Progress()
		}
	}
	return progress
}

// reassignJobs moves the jobs of an unreachable node to the remaining nodes.
func (n *Node) reassignJobs(ctx context.Context, node string) {
	if !n.open.Load() {
		return
	}
	if err := n.pipeline.ReassignFrom(ctx, node, n.members.Assign); err != nil && ctx.Err() == nil {
		n.Log.Warn("the jobs of a missing node could not be reassigned", "node", node, "error", err)
	}
}

// handOver moves jobs that have not started to other nodes, and transfers leadership.
func (n *Node) handOver() {
	if n.port == nil || len(n.directory.Others(n.proposer.Node)) == 0 {
		return
	}
	ctx, cancel := context.WithTimeout(context.Background(), handOverTimeout)
	defer cancel()
	if err := n.pipeline.HandOver(ctx, n.members.AssignOther); err != nil {
		n.Log.Warn("waiting jobs could not be given to another node", "error", err)
	}
	if n.raft.IsLeader() {
		if err := n.raft.TransferLeadership(ctx, ""); err != nil && !errors.Is(err, cluster.ErrNotLeader) {
			n.Log.Warn("no other node has become the leader yet", "error", err)
		}
	}
}

// memberAppliedIndex returns the last entry that a member has reported as applied.
func (n *Node) memberAppliedIndex(node string) uint64 {
	if !n.peersReady.Load() {
		return 0
	}
	r, _ := n.members.LastReport(node)
	return r.Applied
}

// isEventSender reports whether this node sends webhooks and audit events for its cluster. A copy from a trial
// restore never does, because its receivers are production's.
func (n *Node) isEventSender() bool { return n.raft.IsLeader() && !n.state.IsCopy() }

// kycNodes implements kyc.Nodes with the node's view of the cluster.
type kycNodes struct {
	*membership.Service
	node *Node
}

func (k kycNodes) ProcessDue(ctx context.Context) (int, error) { return k.node.processDueWork(ctx) }
