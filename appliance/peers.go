package appliance

import (
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"math"
	"net"
	"net/http"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"gatehouse/appliance/base/datadir"
	"gatehouse/appliance/ops/archiver"
	"gatehouse/appliance/ops/auditlog"
	"gatehouse/appliance/ops/auditlog/forwarding"
	"gatehouse/appliance/ops/hsmseal"
	"gatehouse/appliance/ops/keyrotation"
	"gatehouse/appliance/ops/membership"
	"gatehouse/appliance/ops/tenantkey"
	"gatehouse/appliance/ops/webhook"
	"gatehouse/cluster"
	"gatehouse/cluster/peer"
	"gatehouse/cluster/replica"
	"gatehouse/store/audit"
	"gatehouse/store/blob"
	"gatehouse/store/command"
	"gatehouse/store/id"
	"gatehouse/store/state"
)

// handOverTimeout limits how long a stopping node waits for a new leader.
const handOverTimeout = 2 * time.Second

// reconcilePause is the delay between scans for this node's jobs, so that one scan covers many session
// changes.
const reconcilePause = 20 * time.Millisecond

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
	n.port = peer.New(peer.Config{Listener: l, Cluster: n.cluster, Node: n.proposer.Node, Identity: n.directory.TLSIdentity(n.identity),
		Directory: n.directory, Log: n.Log, Now: n.Now})
	return nil
}

func (n *Node) openReplica() {
	n.replica = replica.New(replica.Config{Blobs: n.blobs, Peers: &peerClient{n, peer.Blob}, Log: n.Log, WalkReferenced: n.forEachBlob,
		CopyTargets: n.copyTargets, Stop: n.fail, Repaired: n.recordBlobRepaired, Lost: n.recordBlobMissing, Backup: n.fetchFromBackup,
		Tier: n.fetchFromTier})
}

// copyTargets returns the nodes that must store new pictures and key-rings before they are committed.
func (n *Node) copyTargets() (nodes []string, copies int) {
	return n.directory.CopyTargets(n.proposer.Node)
}

// openMembers creates the components that communicate with other nodes. The Raft log must be open.
func (n *Node) openMembers() {
	n.distributor = keyrotation.New(keyrotation.Config{Proposer: n.proposer, Keys: n.seal, State: n.state, Raft: raftLeader{n.raft},
		Members: &peerClient{n, peer.RPC}, CopyTargets: n.copyTargets, HSMToken: n.HSM.Token, Stop: n.fail, Log: n.Log})
	n.members = membership.New(membership.Config{Proposer: n.proposer, Cluster: n.cluster, Release: n.Version, Address: n.Peer,
		Name: n.Name, Raft: n.raft, State: n.state,
		Keys: n.seal, Port: n.port, Identity: n.identity, Directory: n.directory, Local: n.localReport, OnLost: n.reassignJobs,
		ResizeLocal: n.resize, Log: n.Log})
	n.segments = &auditlog.Transfer{State: n.state, Peers: &peerClient{n, peer.Blob}, Log: n.Log}
	n.peersReady.Store(true)
	n.directory.UpdateFromState(n.state)
	if n.port == nil {
		return
	}
	mux, join := http.NewServeMux(), http.NewServeMux()
	n.raft.RegisterHandlers(mux)
	n.distributor.Handle(mux)
	n.members.Handle(mux)
	n.members.HandleJoin(join)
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
	n.port.Serve(peer.RPC, mux)
	files := http.NewServeMux()
	files.Handle("/blobs/", n.replica.Handler())
	files.HandleFunc("GET "+auditlog.SegmentsPath+"{log}/{segment}", n.segments.ServeSegment)
	n.port.Serve(peer.Blob, files)
	n.port.Serve(peer.Join, join)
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
	return webhook.FetchAttempts(ctx, &peerClient{n, peer.RPC}, n.raft.Status().Leader, id)
}

// syncForwardPositions fetches the audit log forwarding positions from the leader. It does nothing on the
// leader itself.
func (n *Node) syncForwardPositions(ctx context.Context) {
	leader := n.raft.Status().Leader
	if leader == "" || leader == n.proposer.Node || !n.forwarder.HasSinks() {
		return
	}
	if err := n.forwarder.FollowLeader(ctx, &peerClient{n, peer.RPC}, leader); err != nil {
		n.Log.Debug("the progress of audit log forwarding is unknown", "error", err)
	}
}

// fetchFromBackup reads a picture that no node has from the backup. After a restore, all pictures are fetched
// this way.
func (n *Node) fetchFromBackup(ctx context.Context, name string, take func(io.Reader, int64) error) error {
	if !n.open.Load() {
		return errors.New("the node is starting")
	}
	return n.archive.FetchPicture(ctx, name, take)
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

// forEachBlob calls do for each blob that the nodes must keep. It may miss blobs that are added during the
// scan; the replica is notified of those blobs separately.
func (n *Node) forEachBlob(ctx context.Context, do func(string) error) error {
	if err := n.raft.Read(ctx); err != nil {
		return err
	}
	for after := ""; ; {
		names, err := n.state.LocalBlobNames(after, 1000)
		if err != nil || len(names) == 0 {
			return err
		}
		for _, name := range names {
			if err := errors.Join(ctx.Err(), do(name)); err != nil {
				return err
			}
		}
		after = names[len(names)-1]
	}
}

// recordBlobRepaired records in the audit log that a picture's local copy was repaired.
func (n *Node) recordBlobRepaired(name string) { n.recordBlobEvent(audit.EvidenceHeal, audit.OK, name) }

func (n *Node) recordBlobMissing(name string) {
	n.recordBlobEvent(audit.EvidenceQuarantine, audit.Failed, name)
}

func (n *Node) recordBlobEvent(action audit.Action, result audit.Result, name string) {
	ctx, cancel := context.WithTimeout(n.stopping, eventTimeout)
	defer cancel()
	sum, err := hex.DecodeString(name)
	if err == nil {
		err = n.proposeAsNode(ctx, command.Type_RECORD, nil,
			&command.Event{Action: string(action), ObjectType: "blob", ObjectSha256: sum, Result: string(result),
				Facts: map[string]string{"node": n.proposer.Node}})
	}
	if err != nil && ctx.Err() == nil {
		n.Log.Warn("the result of copying a picture could not be recorded in the audit log", "blob", name, "error", err)
	}
}

// localReport returns the status that the node reports to the other members.
func (n *Node) localReport() membership.Report {
	free, _ := n.disk.Space()
	r := membership.Report{Free: free, Full: n.disk.Full(), Missing: -1}
	if s := n.replica.Stats(); !s.LastPass.IsZero() || s.Missing > 0 {
		r.Missing = s.Missing
	}
	if n.open.Load() {
		s := n.jobs.Stats()
		r.Waiting, r.Running, r.Service, r.Sizing = s.Waiting+s.Batch, s.Running, s.Service, n.sizing.Load()
		r.Packs = n.models.Status()
		if !n.seal.Sealed() && n.distributor.HasCurrentRing() && r.Packs.Active.Loaded { // otherwise it cannot decrypt or measure any picture
			r.Workers = s.Workers
		}
	}
	r.API, r.APICertificate = n.advertisedAPI()
	n.addWatchdogReport(&r)
	return r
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

// reassignJobs moves the jobs of an unreachable node to the remaining nodes.
func (n *Node) reassignJobs(ctx context.Context, node string) {
	if !n.open.Load() {
		return
	}
	if err := n.pipeline.ReassignFrom(ctx, node, n.pickNode); err != nil && ctx.Err() == nil {
		n.Log.Warn("the jobs of a missing node could not be reassigned", "node", node, "error", err)
	}
}

// pickNode returns the least busy node that accepts jobs.
func (n *Node) pickNode() string { return n.members.Assign() }

// pickOtherNode returns another node that accepts jobs, if there is one.
func (n *Node) pickOtherNode() string { return n.members.AssignOther() }

// pictureLimits returns the picture formats and the size limit that all members support.
func (n *Node) pictureLimits() ([]string, int64) { return n.members.PictureLimits() }

// wakeups holds the channels that trigger follow-up work for applied entries, outside Raft's goroutine.
type wakeups struct {
	jobs, members, tidy, replaced, inspect, finalised chan struct{}

	mu    sync.Mutex
	blobs []string // blobs that are no longer referenced
}

func newWakeups() *wakeups {
	return &wakeups{jobs: make(chan struct{}, 1), members: make(chan struct{}, 1), tidy: make(chan struct{}, 1),
		replaced: make(chan struct{}, 1), inspect: make(chan struct{}, 1),
		finalised: make(chan struct{}, 1)}
}

func trySignal(c chan struct{}) {
	select {
	case c <- struct{}{}:
	default:
	}
}

// onApplied is called by Raft with the results of applied commands, whichever node proposed them.
func (n *Node) onApplied(answers []*command.Answer) {
	for _, a := range answers {
		if a == nil || a.Refusal != "" {
			continue
		}
		for _, one := range append(slices.Clone(a.Sessions), a.Id) {
			if strings.HasPrefix(one, string(id.Session)+"_") {
				if n.open.Load() {
					n.jobs.NotifyChanged(one)
					n.webhooks.Wake()
				}
				trySignal(n.wakeups.jobs)
			}
		}
		switch kind, _, _ := strings.Cut(a.Id, "_"); {
		case a.Id == state.VersionID:
			trySignal(n.wakeups.finalised)
		case a.Id == state.ModelsID && n.open.Load():
			n.models.Wake()
		case a.Id == state.TierID && n.open.Load():
			n.tier.Wake()
		case a.Id == state.RingID && n.peersReady.Load():
			n.distributor.Wake()
		case kind == string(id.Webhook) && n.open.Load():
			n.webhooks.Wake()
		case kind == string(id.List) && n.open.Load():
			n.screening.Wake()
		case kind == string(id.Node), a.Id == state.AuthorityID:
			trySignal(n.wakeups.members)
		case kind == string(id.Subject), kind == string(id.Block), kind == string(id.Tenant):
			trySignal(n.wakeups.tidy)
		}
		if len(a.Named) > 0 && n.peersReady.Load() {
			n.replica.Wake(a.Named...)
		}
		if len(a.Named) > 0 && n.open.Load() {
			n.archive.AddPictures(a.Named...)
		}
		if len(a.Blobs) > 0 {
			n.wakeups.mu.Lock()
			n.wakeups.blobs = append(n.wakeups.blobs, a.Blobs...)
			n.wakeups.mu.Unlock()
			trySignal(n.wakeups.tidy)
		}
	}
}

// onStateReplaced is called after a snapshot from another node has replaced the state.
func (n *Node) onStateReplaced() {
	trySignal(n.wakeups.members)
	trySignal(n.wakeups.jobs)
	trySignal(n.wakeups.tidy)
	trySignal(n.wakeups.replaced)
	trySignal(n.wakeups.inspect)
	if n.peersReady.Load() {
		n.distributor.Wake()
		n.replica.Wake()
	}
}

// runFollowUps does the follow-up work for applied entries until ctx is done.
func (n *Node) runFollowUps(ctx context.Context) {
	for {
		var err error
		select {
		case <-ctx.Done():
			return
		case <-n.wakeups.members:
			n.directory.UpdateFromState(n.state)
			if err := n.members.CheckMember(); err != nil {
				n.fail(err)
				return
			}
		case <-n.wakeups.jobs:
			err = n.pipeline.Reconcile()
			time.Sleep(reconcilePause)
		case <-n.wakeups.tidy:
			err = n.purgeErased()
		}
		if err != nil && ctx.Err() == nil {
			n.Log.Warn("follow-up work for committed changes failed", "error", err)
		}
	}
}

// runSnapshotFollowUps fetches missing audit log segments after each snapshot from another node, and checks
// the logs against this node's signed checkpoints. It runs until ctx is done.
func (n *Node) runSnapshotFollowUps(ctx context.Context) {
	for {
		select {
		case <-ctx.Done():
			return
		case <-n.wakeups.replaced:
		}
		err := n.segments.Fetch(ctx)
		if err == nil {
			err = n.auditLog.Check()
		}
		if err != nil && ctx.Err() == nil {
			n.fail(err)
			return
		}
	}
}

// purgeErased deletes the local pictures and gallery faces of an erasure that another node proposed, and what
// the node has in memory of deleted tenants.
func (n *Node) purgeErased() error {
	n.wakeups.mu.Lock()
	names := n.wakeups.blobs
	n.wakeups.blobs = nil
	n.wakeups.mu.Unlock()
	_, err := n.records.RemoveBlobs(names)
	if errors.Is(err, blob.ErrSync) {
		n.fail(err)
	}
	if err != nil {
		return err
	}
	var tenants []*command.Tenant
	if err := n.state.View(func(v *state.View) (err error) { tenants, err = v.TenantRecords(); return err }); err != nil {
		return err
	}
	for _, t := range tenants {
		remove := n.faces.SyncRemoval
		if t.Deletion != nil {
			remove = n.forgetTenant
		}
		if err := remove(t.Id); err != nil {
			return err
		}
	}
	return nil
}

// handOver moves jobs that have not started to other nodes, and transfers leadership.
func (n *Node) handOver() {
	if n.port == nil || len(n.directory.Others(n.proposer.Node)) == 0 {
		return
	}
	ctx, cancel := context.WithTimeout(context.Background(), handOverTimeout)
	defer cancel()
	if err := n.pipeline.HandOver(ctx, n.pickOtherNode); err != nil {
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
