package membership

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"gatehouse/appliance/base/task"
	"gatehouse/cluster"
	"gatehouse/cluster/peer"
)

const (
	// pollInterval is how often each member requests the others' reports. Leases are counted in polls, not in
	// time, so that a node that was paused for a minute does not count that against its peers.
	pollInterval = time.Second
	// downAfterPolls is the number of consecutive missed polls after which a member is down.
	downAfterPolls = 3
	// lostAfterPolls is the number of missed polls after which a member's jobs are reassigned. A machine with
	// all cores busy may not respond for seconds, whereas a refused connection means that the process is
	// gone.
	lostAfterPolls = 8
	// stablePolls is the number of consecutive polls in which a node must keep up before it may vote. A
	// flapping voter could cost the majority.
	stablePolls = 10
	// removalGrace is how long a removed member may still connect, so that it learns of its removal: entries
	// and their commit reach it within a heartbeat. If it were cut off at once, it would only see rejected
	// connections.
	removalGrace = 2 * time.Second
	// maxCaughtUpLag is how many entries a node may be behind the leader and still count as caught up: what
	// is written during one poll.
	maxCaughtUpLag = 1024
	// maxReport is large enough for two CAs and all current and former members.
	maxReport = 256 << 10
)

// peerTracker holds the latest poll results for the other members.
type peerTracker struct {
	mu    sync.Mutex
	peers map[string]*peerState
	polls atomic.Int64 // completed rounds of Run
}

type peerState struct {
	report   Report
	at       time.Time // when the report was received
	missed   int       // polls missed since then
	caughtUp int       // consecutive polls in which it was caught up
	idle     int       // consecutive polls in which it accepted no jobs: sealed, or still starting
	err      error
	// assignedUntil is when it will have done the jobs that this node has assigned to it since the report.
	assignedUntil time.Time
	// refused is set if the member rejected this node when it was last reached. Other errors do not clear it,
	// because a connection may end before the TLS alert arrives.
	refused bool
}

func (w *peerTracker) get(node string) peerState {
	w.mu.Lock()
	defer w.mu.Unlock()
	if s := w.peers[node]; s != nil {
		return *s
	}
	return peerState{missed: downAfterPolls}
}

// isUp reports whether a member responds.
func (w *peerTracker) isUp(node string) bool { return w.get(node).missed < downAfterPolls }

// isLost reports whether a member's jobs must be reassigned.
func (w *peerTracker) isLost(node string) bool {
	s := w.get(node)
	return s.missed >= lostAfterPolls || s.missed >= downAfterPolls && errors.Is(s.err, syscall.ECONNREFUSED) || s.idle >= lostAfterPolls
}

// IsUp reports whether a member responds. This node is always up.
func (s *Service) IsUp(node string) bool { return node == s.Node || s.watch.isUp(node) }

// Run polls the other members until ctx ends. On the leader, it also makes the Raft configuration match the
// state.
func (s *Service) Run(ctx context.Context) {
	var own sync.WaitGroup
	defer own.Wait()
	own.Go(func() { s.maintainIdentity(ctx) })
	own.Go(func() { s.probePeers(ctx) })
	led := ""
	for range task.Every(ctx, pollInterval, nil) {
		s.pollPeers(ctx)
		s.logExclusion()
		if leader := s.Raft.Status().Leader; leader != led {
			if led = leader; leader == "" {
				s.Log.Warn("there is no leader")
			} else {
				s.Log.Info(s.Directory.Name(leader)+" is the leader", "node", leader)
			}
		}
		if s.Raft.IsLeader() {
			// After ErrNotLeader, the new leader makes the change.
			if err := s.reconcileMembers(ctx); err != nil && ctx.Err() == nil && !errors.Is(err, cluster.ErrNotLeader) {
				s.Log.Warn("cannot update the cluster's membership", "error", err)
			}
		}
		s.Directory.retrySave()
		s.watch.polls.Add(1)
	}
}

// maintainIdentity keeps this node's certificate, announced address and location up to date until ctx ends. It runs
// apart from the polls, because its requests may go to a leader that hangs.
func (s *Service) maintainIdentity(ctx context.Context) {
	for range task.Every(ctx, pollInterval, nil) {
		s.renewCertificateIfDue(ctx)
		s.announceAddress(ctx)
		s.announceLocation(ctx)
	}
}

// pollPeers polls all other members concurrently.
func (s *Service) pollPeers(ctx context.Context) {
	if s.Port == nil {
		return
	}
	for _, node := range s.Directory.RemovedNodes() {
		s.Port.Disconnect(node)
	}
	var all sync.WaitGroup
	for _, node := range s.Directory.Others(s.Node) {
		all.Go(func() {
			r, err := s.fetchReport(ctx, node)
			received := s.Clock.System() // read before any disk access, whose duration would look like clock skew
			if err == nil && r.Directory != nil {
				err = s.Directory.Set(r.Directory.Index, r.Directory.Members, r.Directory.Authorities)
				r.Directory = nil
			}
			s.recordPoll(node, r, received, err)
		})
	}
	all.Wait()
}

func (s *Service) fetchReport(ctx context.Context, node string) (*Report, error) {
	ctx, cancel := context.WithTimeout(ctx, pollInterval)
	defer cancel()
	path := fmt.Sprintf("%s?directory=%d", statusPath, s.Directory.Index())
	r, err := peer.CallJSON[Report](ctx, s.Port.On(peer.RPC), node, peer.Request{Method: http.MethodGet, Path: path, Limit: maxReport})
	return &r, err
}

// isCaughtUp reports whether a member has the state. A vote does not wait for the pictures, which can take days. While the log is
// short, a node that receives nothing of it would have a small lag too.
func (s *Service) isCaughtUp(r *Report) bool {
	index, _ := s.State.Applied()
	return r.Applied > 0 && r.Applied+maxCaughtUpLag >= index
}

func (s *Service) recordPoll(node string, r *Report, received time.Time, err error) {
	caughtUp := err == nil && s.isCaughtUp(r)
	s.watch.mu.Lock()
	defer s.watch.mu.Unlock()
	o := s.watch.peers[node]
	if o == nil {
		o = &peerState{missed: downAfterPolls}
		s.watch.peers[node] = o
	}
	before := o.missed
	o.refused = err != nil && (o.refused || isRejectedByPeer(err))
	if o.err = err; err != nil {
		o.missed, o.caughtUp, o.idle = o.missed+1, 0, 0
		if o.missed == downAfterPolls && before < downAfterPolls {
			at, _ := s.Directory.Address(node) // a removed member has no address
			s.Log.Warn("a node does not answer", "node", node, "name", s.Directory.Name(node), "address", at, "error", err)
		}
		return
	}
	if before >= downAfterPolls {
		s.Log.Info("a node answers", "node", node, "name", s.Directory.Name(node))
	}
	o.report, o.at, o.missed, o.assignedUntil = *r, received, 0, time.Time{}
	if r.Sealed || r.Workers == 0 {
		o.idle++
	} else {
		o.idle = 0
	}
	if caughtUp {
		o.caughtUp++
	} else {
		o.caughtUp = 0
	}
}
