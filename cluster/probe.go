package cluster

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"time"

	"gatehouse/cluster/peer"
)

const (
	commitPath   = "/raft/commit"
	callbackPath = "/raft/callback"
	// barrierInterval is how long a commit counts as proof that the next one will succeed. It limits what probes add
	// to the log, however many callers ask.
	barrierInterval = 2 * time.Second
)

// CheckCommit returns nil if a write through this node can commit now: the leader answers, a majority confirms it, it
// has just committed an entry, and this node keeps up.
// CheckCommit returns within five seconds, or when ctx is done. Error: ErrUnavailable.
func (n *Node) CheckCommit(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, n.config.leaderTimeout)
	defer cancel()
	err := n.withLeader(ctx, func(leader string) error {
		if leader == n.config.ID {
			return n.probeLog(ctx)
		}
		if err := n.callProbe(ctx, leader, commitPath); err != nil {
			return fmt.Errorf("the leader confirms no commit: %w", retryable{err})
		}
		return nil
	})
	if err == nil {
		return n.Read(ctx)
	}
	if !errors.Is(err, ErrUnavailable) {
		err = fmt.Errorf("%w: the leader commits nothing: %w", ErrUnavailable, err)
	}
	return err
}

// retryable makes withLeader try again, and keeps the message of the cause.
type retryable struct{ error }

func (retryable) Is(target error) bool { return target == ErrNotLeader }

// ProbeLeadership returns nil if this leader does its work: it commits entries, and a majority of the voters can send it
// requests. Heartbeats prove neither, because they need no disk and use connections that are already open.
func (n *Node) ProbeLeadership(ctx context.Context) error {
	if err := n.probeLog(ctx); err != nil {
		return fmt.Errorf("committing an entry: %w", err)
	}
	others := n.otherVoters()
	results := make(chan error, len(others))
	for _, id := range others {
		go func() { // outlives the call, because cancelling a request closes its connection
			ctx, cancel := context.WithTimeout(ctx, n.config.leaderTimeout)
			defer cancel()
			results <- n.callProbe(ctx, id, callbackPath)
		}()
	}
	var failure error
	for needed, pending := (len(others)+1)/2, len(others); needed > 0; pending-- {
		if pending < needed {
			return fmt.Errorf("%w: no majority exchanges requests with this node: %w", ErrUnavailable, failure)
		}
		if failure = <-results; failure == nil {
			needed--
		}
	}
	return nil
}

// probeLog returns nil once this leader has committed and applied an entry. It appends a barrier, which changes no
// state. Any command will do as well, so a long queue is no failure as long as it moves.
func (n *Node) probeLog(ctx context.Context) error {
	return n.probes.join(ctx, func() error {
		if !n.IsLeader() {
			return ErrNotLeader
		}
		if time.Since(n.probed) < barrierInterval {
			return nil
		}
		ctx, cancel := context.WithTimeout(context.Background(), n.config.leaderTimeout)
		defer cancel()
		applied, _ := n.config.State.Applied()
		done := make(chan error, 2)
		go func() { done <- n.awaitFuture(ctx, n.raft.Barrier(enqueueTimeout)) }()
		go func() { done <- n.fsm.awaitIndex(ctx, n.ended, applied+1) }()
		err := <-done
		if err == nil {
			n.probed = time.Now()
		}
		return err
	})
}

// callProbe asks a member to run a probe. A member whose release lacks the probe passes by answering.
func (n *Node) callProbe(ctx context.Context, id, path string) error {
	if n.config.Port == nil {
		return errors.New("this node has no peer port")
	}
	_, _, err := peer.Call(ctx, n.config.Port.On(peer.RPC), id, peer.Request{Method: http.MethodGet, Path: path, Limit: maxHandshakeSize})
	var status *peer.StatusError
	if errors.As(err, &status) && status.Code == http.StatusNotFound {
		return nil
	}
	return err
}

// RegisterProbes registers the handlers for other members' probes.
func (n *Node) RegisterProbes(mux *http.ServeMux) {
	mux.HandleFunc("GET "+commitPath, func(w http.ResponseWriter, r *http.Request) { respond(w, nil, n.probeLog(r.Context())) })
	mux.HandleFunc("GET "+callbackPath, func(w http.ResponseWriter, r *http.Request) {
		respond(w, nil, n.callProbe(r.Context(), peer.SenderID(r), termPath))
	})
}
