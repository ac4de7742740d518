package cluster

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/hashicorp/raft"
)

// successorHeartbeats is the number of heartbeat timeouts in which the target of a transfer must show that it has the
// whole log. Writes continue meanwhile.
const successorHeartbeats = 4

var errResigned = errors.New("this node has resigned as the leader")

// IsLeader reports whether this node believes it is the leader.
func (n *Node) IsLeader() bool {
	return n.raft.State() == raft.Leader && !n.hasResigned(n.raft.CurrentTerm())
}

// Resign ends this node's term as the leader, by sending no more heartbeats or entries. The followers then hold an
// election, and Raft's lease makes this node a follower, which may be elected again. Resign does not block, and needs
// no disk, no connection and no help from Raft's main loop. It has no effect on the only voter.
func (n *Node) Resign() {
	if term := n.raft.CurrentTerm(); n.IsLeader() {
		n.resigned.Store(term)
	}
}

func (n *Node) hasResigned(term uint64) bool {
	return term != 0 && n.resigned.Load() == term && len(n.otherVoters()) > 0
}

// otherVoters returns the IDs of all voters but this node.
func (n *Node) otherVoters() (ids []string) {
	for _, s := range n.raft.GetConfiguration().Configuration().Servers {
		if s.Suffrage == raft.Voter && string(s.ID) != n.config.ID {
			ids = append(ids, string(s.ID))
		}
	}
	return ids
}

// TransferLeadership transfers leadership to a voter, or to any if id is empty. It refuses a node that is down, hung or
// behind. If the transfer fails after that check, this node resigns and returns ErrNotLeader.
//
// So a term has at most one transfer. A second one can block for ever on what the first has left behind, and Raft then
// rejects every write whenever this process leads (hashicorp/raft issue 696).
func (n *Node) TransferLeadership(ctx context.Context, id string) error {
	term := n.raft.CurrentTerm()
	id, err := n.awaitSuccessor(ctx, id)
	if err != nil {
		return err
	}
	if n.raft.CurrentTerm() != term || n.transferred.Swap(term) == term {
		return ErrNotLeader
	}
	done := make(chan error, 1)
	go func() { // outlives ctx, because the term must end even if the caller has given up
		err := n.awaitFuture(context.Background(), n.raft.LeadershipTransferToServer(raft.ServerID(id), raft.ServerAddress(id)))
		if err != nil {
			n.resigned.Store(term)
			err = fmt.Errorf("%w: it has resigned, because node %s did not take over: %v", ErrNotLeader, id, err)
		}
		done <- err
	}()
	select {
	case err := <-done:
		return err
	case <-ctx.Done():
		return ctx.Err()
	}
}

// replication is a follower's latest confirmation of its log. Unlike a heartbeat, it passes the follower's main loop,
// which waits for the disk.
type replication struct {
	sent  time.Time // when the leader asked
	index uint64
}

// awaitSuccessor returns id, or any voter if id is empty, once it has confirmed the present log. Raft asks each follower
// every announceCommit.
func (n *Node) awaitSuccessor(ctx context.Context, id string) (string, error) {
	if !n.IsLeader() {
		return "", ErrNotLeader
	}
	candidates, who := n.otherVoters(), "every other voter"
	if id != "" {
		candidates, who = slices.DeleteFunc(candidates, func(voter string) bool { return voter != id }), "node "+id
	}
	if len(candidates) == 0 {
		return "", fmt.Errorf("%w: only another voter can become the leader", ErrNoSuccessor)
	}
	began, last := time.Now(), n.raft.LastIndex()
	for n.sleep(ctx, retryPause) && time.Since(began) < successorHeartbeats*n.config.heartbeat {
		if !n.IsLeader() {
			return "", ErrNotLeader
		}
		for _, voter := range candidates {
			value, _ := n.replicated.Load(voter)
			if r, ok := value.(replication); ok && r.sent.After(began) && r.index >= last {
				return voter, nil
			}
		}
	}
	return "", fmt.Errorf("%w: %s is down, hung or behind", ErrNoSuccessor, who)
}
