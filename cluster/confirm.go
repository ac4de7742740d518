package cluster

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"strconv"
	"sync"

	"gatehouse/cluster/peer"
)

// maxTermResponse is the maximum size of a term response, in bytes.
const maxTermResponse = 20

// peerLocks allows one request per member at a time, so that requests to a hung member do not pile up.
type peerLocks struct {
	mu    sync.Mutex
	locks map[string]chan struct{}
}

// acquire waits for the member's lock. It fails if over is closed first.
func (a *peerLocks) acquire(id string, over <-chan struct{}) (end func(), ok bool) {
	a.mu.Lock()
	if a.locks == nil {
		a.locks = map[string]chan struct{}{}
	}
	one := a.locks[id]
	if one == nil {
		one = make(chan struct{}, 1)
		a.locks[id] = one
	}
	a.mu.Unlock()
	select {
	case one <- struct{}{}:
		return func() { <-one }, true
	case <-over:
		return nil, false
	}
}

// confirmLeadership checks that no later leader has been elected: a majority of voters, asked now, must know
// no later term. Raft's VerifyLeader is not enough, because it also counts responses already in flight and
// those of non-voters, so a leader that has handed over could serve stale reads. Errors: ErrNotLeader,
// errStopped, the context's.
func (n *Node) confirmLeadership(ctx context.Context, term uint64) error {
	select {
	case <-n.ended: // serve nothing after a fatal error
		return errStopped
	default:
	}
	if !n.IsLeader() {
		return ErrNotLeader
	}
	servers, err := n.Servers()
	if err != nil {
		return err
	}
	voters, agree, waits := 0, 0, 0
	terms, over := make(chan uint64, len(servers)), make(chan struct{})
	defer close(over)
	for _, s := range servers {
		if !s.Voter {
			continue
		}
		voters++
		if s.ID == n.config.ID {
			agree++
		} else if n.config.Port != nil {
			waits++
			go func() {
				end, ok := n.termRequests.acquire(s.ID, over)
				if !ok {
					return
				}
				// Let the request finish even if other members responded first; cancelling it would close its
				// connection.
				t, err := n.fetchTerm(s.ID)
				if err != nil {
					t = 0
				}
				end()
				terms <- t
			}()
		}
	}
	for ; agree <= voters/2 && waits > 0; waits-- {
		select {
		case t := <-terms:
			switch {
			case t > term:
				return ErrNotLeader
			case t > 0:
				agree++
			}
		case <-ctx.Done():
			return ctx.Err()
		case <-n.ended:
			return errStopped
		}
	}
	if agree <= voters/2 {
		return ErrNotLeader // leadership could not be confirmed
	}
	return nil
}

// fetchTerm asks a member for its current term. The result is never older than the call.
func (n *Node) fetchTerm(id string) (uint64, error) {
	ctx, cancel := context.WithTimeout(context.Background(), rpcTimeout)
	defer cancel()
	b, _, err := peer.Call(ctx, n.config.Port.On(peer.RPC), id, peer.Request{Method: http.MethodGet, Path: termPath, Limit: maxTermResponse})
	if errors.As(err, new(*peer.StatusError)) {
		return 0, fmt.Errorf("%w: node %s answered with %w", ErrUnavailable, id, err)
	}
	if err != nil {
		return 0, err
	}
	return strconv.ParseUint(string(b), 10, 64)
}
