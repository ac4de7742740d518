package cluster

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"net/http"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"gatehouse/cluster/peer"
)

const (
	meetPath = "/raft/meet"
	runPath  = "/raft/run"
	// maxHandshakeSize limits a greeting and its response: an address and a few numbers.
	maxHandshakeSize = 1 << 10
	// greetEvery is the interval in seconds between greetings to a member, because a node may have been
	// started elsewhere while it hung here. Members not yet greeted are tried every second.
	greetEvery = 5
	// hostDownTimeout is how long a node's host must be unreachable before the node is considered gone: three
	// one-second probes, as in appliance/ops/membership.
	hostDownTimeout = 3 * time.Second
	// hungNodeTimeout is the same limit for a node that is silent although its host responds. It equals the
	// TLS handshake timeout of package peer.
	hungNodeTimeout = 10 * time.Second
	// probeTimeout limits one request for a member's run ID. A response takes milliseconds, or seconds if all
	// its cores are busy.
	probeTimeout = 2 * time.Second
	// savePromisesEvery is the minimum interval between saves, in seconds. One extra write is negligible
	// beside hundreds per second.
	savePromisesEvery = 5
)

// greeting is a node's handshake message to another.
type greeting struct {
	Run     string `json:"run"`     // random ID of this process
	Address string `json:"address"` // the sender's advertised address
}

// DuplicateNode describes a duplicate process, started from a copy of a running node's directory.
type DuplicateNode struct {
	Node    string
	Address string // address of the duplicate
	RunsAt  string // address of the original node
	At      time.Time
}

// LastDuplicate returns the last duplicate that this node rejected, or nil.
func (n *Node) LastDuplicate() *DuplicateNode { return n.copied.Load() }

// IsRolledBack reports whether the node has lost entries that it acknowledged, because its directory was
// restored from an older copy. The node does not vote until it has caught up.
func (n *Node) IsRolledBack() bool {
	_, behind := n.promises.lostPromise()
	return behind
}

// IsAcceptedBy reports whether a member has accepted this process as the node it claims to be.
func (n *Node) IsAcceptedBy(id string) bool { return n.promises.hasGreeted(id) }

// ensureHandshake greets a member before the first Raft connection with it is used, in either direction.
func (n *Node) ensureHandshake(ctx context.Context, id string) error {
	select {
	case <-n.started:
	case <-n.ended:
		return errStopped
	case <-ctx.Done():
		return ctx.Err()
	}
	if n.promises.hasGreeted(id) {
		return nil
	}
	end, ok := n.outgoingGreetings.acquire(id, ctx.Done())
	if !ok {
		return ctx.Err()
	}
	defer end()
	if n.promises.hasGreeted(id) {
		return nil
	}
	return n.greet(ctx, id)
}

// greet sends this node's address to a member, and receives what this node had promised it. Error:
// ErrDuplicateNode, which stops the node.
func (n *Node) greet(ctx context.Context, id string) error {
	ctx, cancel := context.WithTimeout(ctx, hungNodeTimeout+rpcTimeout)
	defer cancel()
	b, err := json.Marshal(greeting{n.runID, n.config.Address})
	if err != nil {
		return err
	}
	had, err := peer.CallJSON[promise](ctx, n.config.Port.On(peer.RPC), id,
		peer.Request{Method: http.MethodPost, Path: meetPath, Body: b, Limit: maxHandshakeSize})
	var status *peer.StatusError
	switch {
	case err == nil:
	case !errors.As(err, &status):
		return err
	case status.Code == http.StatusConflict:
		err := fmt.Errorf("%w at %s: one of the two data directories is a copy, and only one may run. Delete the copy", ErrDuplicateNode, status.Body)
		n.reportFatal(err)
		return err
	default:
		return fmt.Errorf("%w: node %s: %.200s", ErrUnavailable, id, status.Body)
	}
	if n.promises.detectRollback(id, had, n.currentPromise()) {
		n.config.Log.Error("this node was started with an older copy of its data directory: it cannot vote until it has caught up", "by", id)
		return n.promises.save()
	}
	return nil
}

// currentPromise returns the node's current term and the end of its log.
func (n *Node) currentPromise() promise {
	s := n.raft.Stats()
	number := func(name string) uint64 { v, _ := strconv.ParseUint(s[name], 10, 64); return v } // Raft formats them as decimal numbers
	log, snapshot := logPosition{number("last_log_term"), number("last_log_index")}, logPosition{number("last_snapshot_term"), number("last_snapshot_index")}
	if log.before(snapshot) {
		log = snapshot
	}
	return promise{number("term"), log}
}

func (n *Node) serveGreeting(w http.ResponseWriter, r *http.Request) {
	var g greeting
	if err := json.NewDecoder(http.MaxBytesReader(w, r.Body, maxHandshakeSize)).Decode(&g); err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}
	id := peer.SenderID(r)
	end, ok := n.incomingGreetings.acquire(id, r.Context().Done()) // serialises two copies that arrive together
	if !ok {
		return
	}
	defer end()
	at, err := n.config.Port.Address(id)
	if err != nil {
		respond(w, nil, err)
		return
	}
	if n.isRunningElsewhere(r.Context(), id, g.Run) {
		n.copied.Store(&DuplicateNode{id, g.Address, at, time.Now()})
		n.config.Log.Error("a copy of a running node was started, and was rejected", "node", id, "copy_at", g.Address, "runs_at", at)
		w.WriteHeader(http.StatusConflict)
		_, _ = w.Write([]byte(at)) // fails only if the peer has gone
		return
	}
	if r.Context().Err() != nil { // the peer gave up, which also cancelled the probe
		return
	}
	if n.config.OnAddress != nil {
		if err := n.config.OnAddress(id, g.Address); err != nil {
			respond(w, nil, err)
			return
		}
		if now, err := n.config.Port.Address(id); err == nil && now != at {
			n.config.Port.Disconnect(id) // close connections to the old address; the peer will retry
			return
		}
	}
	b, err := json.Marshal(n.promises.get(id))
	respond(w, b, err)
}

// isRunningElsewhere reports whether another process responds as node id at its known address.
func (n *Node) isRunningElsewhere(ctx context.Context, id, run string) bool {
	begun := time.Now()
	for {
		there, err := n.fetchRunID(ctx, id)
		var slow net.Error
		var way *net.OpError
		switch {
		case err == nil:
			return there != run
		case !errors.As(err, &slow) || !slow.Timeout(): // nothing listens there, or a different node does
			return false
		case errors.As(err, &way) && way.Op == "dial" && time.Since(begun) >= hostDownTimeout:
			return false
		case time.Since(begun) >= hungNodeTimeout || !n.sleep(ctx, retryPause):
			return false
		}
		n.config.Port.CloseIdle(peer.RPC) // connections to a dead host are slow to fail
	}
}

// fetchRunID returns the run ID of a member's process.
func (n *Node) fetchRunID(ctx context.Context, id string) (string, error) {
	ctx, cancel := context.WithTimeout(ctx, probeTimeout)
	defer cancel()
	b, _, err := peer.Call(ctx, n.config.Port.On(peer.RPC), id, peer.Request{Method: http.MethodGet, Path: runPath, Limit: maxHandshakeSize})
	return string(b), err
}

// greetMembers greets the other members periodically until ctx is done. A hung member blocks nothing else.
func (n *Node) greetMembers(ctx context.Context) {
	if n.config.Port == nil {
		return
	}
	tick := time.NewTicker(time.Second)
	defer tick.Stop()
	var all sync.WaitGroup
	defer all.Wait()
	greeting := map[string]*atomic.Bool{} // greetings in progress
	for i := 0; ; i++ {
		servers, err := n.Servers()
		for _, s := range servers {
			if s.ID == n.config.ID || i%greetEvery != 0 && n.promises.hasGreeted(s.ID) {
				continue
			}
			if greeting[s.ID] == nil {
				greeting[s.ID] = new(atomic.Bool)
			}
			if now := greeting[s.ID]; now.CompareAndSwap(false, true) {
				all.Go(func() {
					defer now.Store(false)
					_ = n.greet(ctx, s.ID) // an unreachable member is greeted when it returns
				})
			}
		}
		if err == nil {
			n.resumeVoting(ctx, servers)
		}
		if i%savePromisesEvery == 0 {
			if err := n.promises.save(); err != nil {
				n.config.Log.Warn("cannot save the other nodes' acknowledged terms and log positions", "error", err)
			}
		}
		select {
		case <-ctx.Done():
			return
		case <-n.ended:
			return
		case <-tick.C:
		}
	}
}

// resumeVoting lets the node vote again once it has the entries it lost, as confirmed by all other members or
// by a leader elected without it.
func (n *Node) resumeVoting(ctx context.Context, servers []Server) {
	ctx, cancel := context.WithTimeout(ctx, time.Second) // retried on the next tick
	defer cancel()
	had, behind := n.promises.lostPromise()
	if !behind || n.currentPromise().Log.before(had.Log) || !n.hasGreetedAllVoters(servers) && n.Read(ctx) != nil {
		return
	}
	n.promises.markCaughtUp()
	if err := n.promises.save(); err != nil { // otherwise the node could not vote after a restart
		n.config.Log.Warn("cannot save the other nodes' acknowledged terms and log positions", "error", err)
	}
	n.config.Log.Info("this node has caught up, and votes again")
}

func (n *Node) hasGreetedAllVoters(servers []Server) bool {
	for _, s := range servers {
		if s.Voter && s.ID != n.config.ID && !n.promises.hasGreeted(s.ID) {
			return false
		}
	}
	return true
}
