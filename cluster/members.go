package cluster

import (
	"context"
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
