package cluster

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"time"

	"github.com/hashicorp/raft"
	"google.golang.org/protobuf/proto"

	"gatehouse/cluster/peer"
	"gatehouse/store/command"
	"gatehouse/store/disk/killpoint"
)

const (
	// leaderTimeout is how long a request waits for a leader while nothing has entered the log. Service is
	// promised to resume within this time.
	leaderTimeout = 5 * time.Second
	// forwardTimeoutFactor times leaderTimeout limits a forwarded command: once to be accepted, and once to
	// be committed and applied here. Without it, a leader whose responses are lost would be waited on for
	// ever.
	forwardTimeoutFactor = 2
	// retryPause is the interval between checks for a leader, and between attempts to reach one.
	retryPause = 10 * time.Millisecond
	// maxAnswer limits a command's answer, in bytes. The largest answers list a person's blobs.
	maxAnswer = 4 << 20
)

// Propose commits a command from any node, waits until it is applied locally, and returns its answer. Errors:
// command.ErrTooLarge; ErrVersion; ErrUnavailable if there is no quorum or the outcome is unknown. In that
// case the caller must propose the same command again with the same idempotency key.
func (n *Node) Propose(ctx context.Context, c *command.Command) (*command.Answer, error) {
	c, err := n.downgradeCommand(c)
	if err != nil {
		return nil, err
	}
	b, err := command.Encode(c)
	if err != nil {
		return nil, err
	}
	if err := cmp.Or(ctx.Err(), n.admit(c)); err != nil {
		return nil, err
	}
	var a *command.Answer
	err = n.withLeader(ctx, func(leader string) (err error) {
		if leader == n.config.ID {
			a, err = n.apply(ctx, b)
		} else {
			a, err = n.forward(ctx, leader, b)
		}
		return err
	})
	return a, err
}

func (n *Node) admit(c *command.Command) error {
	if n.config.Admit == nil {
		return nil
	}
	if err := n.config.Admit(c); err != nil {
		return fmt.Errorf("%w: %w", ErrUnavailable, err)
	}
	return nil
}

var errNoLeader = errors.New("there is no leader")

// withLeader calls do with the current leader, and retries over a fresh connection while it returns
// ErrNotLeader.
func (n *Node) withLeader(ctx context.Context, do func(leader string) error) error {
	deadline := time.Now().Add(n.config.leaderTimeout)
	for {
		_, leader := n.raft.LeaderWithID()
		err := errNoLeader
		if leader != "" {
			if err = do(string(leader)); !errors.Is(err, ErrNotLeader) {
				return err
			}
		}
		if !n.sleep(ctx, retryPause) || !time.Now().Before(deadline) {
			return fmt.Errorf("%w: %w", ErrUnavailable, err)
		}
		if leader != "" && n.config.Port != nil {
			n.config.Port.CloseIdle(peer.RPC)
		}
	}
}

// downgradeCommand converts a command to the active version, which all members support. Error: ErrVersion.
func (n *Node) downgradeCommand(c *command.Command) (*command.Command, error) {
	active, err := n.config.State.ActiveVersion()
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrUnavailable, err)
	}
	if c, err = command.Downgrade(c, uint32(max(1, active))); errors.Is(err, command.ErrNewer) {
		err = fmt.Errorf("%w: %w", ErrVersion, err)
	}
	if err == nil && active >= command.Version { // an earlier release would apply it by its own rules, if it could read it
		c = proto.CloneOf(c)
		c.Version = command.Version
	}
	return c, err
}

// sleep waits for d. It returns false if ctx is done or the node stops first.
func (n *Node) sleep(ctx context.Context, d time.Duration) bool {
	t := time.NewTimer(d)
	defer t.Stop()
	select {
	case <-t.C:
		return true
	case <-ctx.Done():
	case <-n.ended:
	}
	return false
}

// apply submits an encoded command to Raft on the leader.
func (n *Node) apply(ctx context.Context, b []byte) (*command.Answer, error) {
	future := n.raft.Apply(b, enqueueTimeout)
	done := make(chan error, 1)
	go func() { done <- future.Error() }()
	var err error
	select {
	case err = <-done:
	case <-ctx.Done():
		return nil, fmt.Errorf("%w: %w before the command was committed", ErrUnavailable, ctx.Err())
	case <-n.ended: // Raft never completes pending futures in this case
		return nil, errStopped
	}
	switch {
	case errors.Is(err, raft.ErrNotLeader), errors.Is(err, raft.ErrLeadershipTransferInProgress):
		return nil, ErrNotLeader
	case err != nil:
		return nil, fmt.Errorf("%w: %v", ErrUnavailable, err)
	}
	a, ok := future.Response().(*command.Answer)
	if !ok || a == nil {
		return nil, fmt.Errorf("%w: the entry was not applied here", ErrUnavailable)
	}
	killpoint.At(killpoint.Agreed)
	return a, nil
}

// forward sends a command to the leader and waits until its entry is applied here, because the caller reads
// the local state next.
func (n *Node) forward(ctx context.Context, leader string, b []byte) (*command.Answer, error) {
	ctx, cancel := context.WithTimeout(ctx, forwardTimeoutFactor*n.config.leaderTimeout)
	defer cancel()
	body, err := n.callLeader(ctx, leader, http.MethodPost, proposePath, b)
	if err != nil {
		return nil, err
	}
	a := &command.Answer{}
	if err := proto.Unmarshal(body, a); err != nil {
		return nil, fmt.Errorf("%w: cannot decode the response of node %s: %v", ErrUnavailable, leader, err)
	}
	if err := n.fsm.awaitIndex(ctx, n.ended, a.Index); err != nil {
		return nil, fmt.Errorf("%w: the command was committed, but is not applied here yet: %w", ErrUnavailable, err)
	}
	killpoint.At(killpoint.Agreed)
	return a, nil
}

// callLeader sends a request to the leader. Errors: ErrNotLeader if it was not reached or is not the leader,
// ErrUnavailable.
func (n *Node) callLeader(ctx context.Context, leader, method, path string, body []byte) ([]byte, error) {
	if n.config.Port == nil {
		return nil, ErrNotLeader
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	go n.cancelOnLeaderChange(ctx, leader, cancel)
	b, _, err := peer.Call(ctx, n.config.Port.On(peer.RPC), leader, peer.Request{Method: method, Path: path, Body: body, Limit: maxAnswer})
	var status *peer.StatusError
	switch answered := errors.As(err, &status); {
	case err == nil:
		return b, nil
	case answered && status.Code == http.StatusMisdirectedRequest:
		return nil, ErrNotLeader
	case answered:
		return nil, fmt.Errorf("%w: node %s: %.200s", ErrUnavailable, leader, status.Body)
	case errors.As(err, new(*peer.DialError)), method == http.MethodGet:
		return nil, ErrNotLeader // safe to retry: the request had no effect
	}
	return nil, fmt.Errorf("%w: %w", ErrUnavailable, err)
}

// cancelOnLeaderChange calls end once another node is leader, because the old one may be hung or partitioned.
func (n *Node) cancelOnLeaderChange(ctx context.Context, leader string, end func()) {
	look := time.NewTicker(10 * retryPause)
	defer look.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-look.C:
			if _, id := n.raft.LeaderWithID(); id != "" && string(id) != leader {
				end()
				return
			}
		}
	}
}

// Paths on the RPC channel.
const (
	proposePath = "/raft/propose"
	readPath    = "/raft/read"
	termPath    = "/raft/term"
)

// RegisterHandlers registers the handlers for requests from other members.
func (n *Node) RegisterHandlers(mux *http.ServeMux) {
	mux.HandleFunc("POST "+proposePath, func(w http.ResponseWriter, r *http.Request) {
		b, err := io.ReadAll(http.MaxBytesReader(w, r.Body, command.MaxSize))
		if err != nil {
			http.Error(w, err.Error(), http.StatusBadRequest)
			return
		}
		// A command that cannot be decoded would stop every node.
		c, _, err := command.Decode(b)
		if err == nil {
			err = n.admit(c)
		}
		if err != nil {
			http.Error(w, err.Error(), http.StatusBadRequest)
			return
		}
		a, err := n.apply(r.Context(), b)
		if err == nil {
			b, err = proto.Marshal(a)
		}
		respond(w, b, err)
	})
	mux.HandleFunc("GET "+termPath, func(w http.ResponseWriter, _ *http.Request) {
		had, _ := n.promises.lostPromise()
		respond(w, fmt.Append(nil, max(had.Term, n.raft.CurrentTerm())), nil)
	})
	mux.HandleFunc("GET "+faultPath, n.serveFault)
	mux.HandleFunc("POST "+meetPath, n.serveGreeting)
	mux.HandleFunc("GET "+runPath, func(w http.ResponseWriter, _ *http.Request) { respond(w, []byte(n.runID), nil) })
	mux.HandleFunc("GET "+readPath, func(w http.ResponseWriter, r *http.Request) {
		index, err := n.readIndex(r.Context())
		respond(w, fmt.Append(nil, index), err)
	})
}

func respond(w http.ResponseWriter, b []byte, err error) {
	switch {
	case errors.Is(err, ErrNotLeader):
		http.Error(w, err.Error(), http.StatusMisdirectedRequest)
	case err != nil:
		http.Error(w, err.Error(), http.StatusServiceUnavailable)
	default:
		_, _ = w.Write(b) // fails only if the peer has gone
	}
}
