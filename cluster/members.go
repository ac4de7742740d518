package cluster

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/hashicorp/raft"
)

// changeTimeout limits a membership change.
const changeTimeout = 10 * time.Second

// Server is a member of the Raft configuration.
type Server struct {
	ID    string
	Voter bool
}

// Servers returns the latest Raft configuration, which may not be committed yet.
func (n *Node) Servers() ([]Server, error) {
	f := n.raft.GetConfiguration()
	if err := f.Error(); err != nil {
		return nil, err
	}
	var all []Server
	for _, s := range f.Configuration().Servers {
		all = append(all, Server{string(s.ID), s.Suffrage == raft.Voter})
	}
	return all, nil
}

// IsLeader reports whether this node believes it is the leader.
func (n *Node) IsLeader() bool { return n.raft.State() == raft.Leader }

// AddNonvoter adds a node as a non-voter. Like Promote, Demote, RemoveServer and TransferLeadership, it must be
// called on the leader. Errors: ErrNotLeader, ErrUnavailable, the context's.
func (n *Node) AddNonvoter(ctx context.Context, id string) error {
	return n.awaitFuture(ctx, n.raft.AddNonvoter(raft.ServerID(id), raft.ServerAddress(id), 0, changeTimeout))
}

// Promote makes a node a voter.
func (n *Node) Promote(ctx context.Context, id string) error {
	return n.awaitFuture(ctx, n.raft.AddVoter(raft.ServerID(id), raft.ServerAddress(id), 0, changeTimeout))
}

// Demote makes a voter a non-voter.
func (n *Node) Demote(ctx context.Context, id string) error {
	return n.awaitFuture(ctx, n.raft.DemoteVoter(raft.ServerID(id), 0, changeTimeout))
}

// RemoveServer removes a node from the Raft configuration.
func (n *Node) RemoveServer(ctx context.Context, id string) error {
	return n.awaitFuture(ctx, n.raft.RemoveServer(raft.ServerID(id), 0, changeTimeout))
}

// TransferLeadership transfers leadership to a node, or to the most up-to-date node if id is empty.
func (n *Node) TransferLeadership(ctx context.Context, id string) error {
	if id == "" {
		return n.awaitFuture(ctx, n.raft.LeadershipTransfer())
	}
	if n.StallDuration() > n.config.heartbeat {
		return n.callElection(ctx, id)
	}
	return n.awaitFuture(ctx, n.raft.LeadershipTransferToServer(raft.ServerID(id), raft.ServerAddress(id)))
}

// callElection makes a voter stand for election at once, and waits until that has deposed this node. Raft's own transfer
// sends the same request, but only after its pending write, which a stalled disk may never complete. A voter that lags
// loses, and the next election follows as if this node had died.
func (n *Node) callElection(ctx context.Context, id string) error {
	servers, err := n.Servers()
	switch {
	case err != nil:
		return fmt.Errorf("%w: %w", ErrUnavailable, err)
	case !n.IsLeader():
		return ErrNotLeader
	case id == n.config.ID || !slices.Contains(servers, Server{id, true}):
		return fmt.Errorf("%w: node %s is not another voter", ErrUnavailable, id)
	}
	request := &raft.TimeoutNowRequest{RPCHeader: n.rpcHeader()}
	if err := n.transport.TimeoutNow(raft.ServerID(id), raft.ServerAddress(id), request, &raft.TimeoutNowResponse{}); err != nil {
		return fmt.Errorf("%w: asking node %s to stand for election: %w", ErrUnavailable, id, err)
	}
	for deadline := time.Now().Add(n.config.leaderTimeout); n.IsLeader(); {
		if !n.sleep(ctx, retryPause) || !time.Now().Before(deadline) {
			return fmt.Errorf("%w: node %s has not taken over", ErrUnavailable, id)
		}
	}
	return nil
}
