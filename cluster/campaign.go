package cluster

import (
	"context"
	"errors"
	"time"

	"github.com/hashicorp/raft"
)

// Raft checks for a lost leader at random times. That takes 1.1 s on average, and if two nodes time out
// together, the vote splits and both wait again. Here the timeouts are staggered by voter ID. The first voter
// times out after one heartbeat timeout and forgets the leader. Each further voter follows one staggerStep
// later, until there are enough to elect the first: with three nodes, at the second.
const (
	// staggerStep exceeds the spread between two followers' last contact with the leader, at most 100 ms,
	// since Raft sends heartbeats at a tenth to a fifth of the timeout. It must be less than the election
	// timeout minus the heartbeat timeout, or the first voter would have no time left.
	staggerStep = 200 * time.Millisecond
	// leaderCheckInterval is how often each node checks for a lost leader.
	leaderCheckInterval = staggerStep / 10
	// maxElectionTimeout caps the election timeout, which grows after failed elections. Storing term and vote
	// takes eight sequential syncs, which a busy disk cannot do in the usual time.
	maxElectionTimeout = 2 * time.Second
	// deposedDelay is how long a leader that has lost its majority leaves the election to the others. It has the
	// longest log, so it would often win again, although its link may be the cause.
	deposedDelay = 3 * time.Second
)

// tuneElectionTimeouts keeps Raft's timeouts staggered until ctx is done.
func (n *Node) tuneElectionTimeouts(ctx context.Context) error {
	tick := time.NewTicker(leaderCheckInterval)
	defer tick.Stop()
	var alone time.Time // start of the current period without a known leader
	var led time.Time   // when this node was last seen to lead
	for {
		select {
		case <-ctx.Done():
			return nil
		case <-tick.C:
		}
		late, err := n.staggerDelay()
		if err != nil {
			return err
		}
		c := n.raft.ReloadableConfig()
		address, _ := n.raft.LeaderWithID()
		if n.raft.State() == raft.Leader {
			led = time.Now()
		} else if address == "" && time.Since(led) < deposedDelay {
			late += deposedDelay
		}
		patience, again := n.config.heartbeat+late, n.config.election-staggerStep+late
		switch {
		case address != "":
			alone = time.Time{}
		case alone.IsZero():
			alone = time.Now()
		default:
			for again < min(time.Since(alone)/2, maxElectionTimeout) {
				again *= 2
			}
		}
		if address != "" && n.raft.State() == raft.Follower && time.Since(n.raft.LastContact()) >= patience {
			c.HeartbeatTimeout, c.ElectionTimeout = patience, again
			if err := n.campaignNow(c); err != nil {
				return err
			}
		}
		if c.HeartbeatTimeout == patience && c.ElectionTimeout == again {
			continue
		}
		c.HeartbeatTimeout, c.ElectionTimeout = patience, again
		if err := n.raft.ReloadConfig(c); err != nil {
			return err
		}
	}
}

// campaignNow loads c, and makes a follower stand for election if it has heard no leader for c's heartbeat timeout.
// Raft checks that immediately only when the timeout is shortened.
func (n *Node) campaignNow(c raft.ReloadableConfig) error {
	longer := c
	longer.HeartbeatTimeout++
	return errors.Join(n.raft.ReloadConfig(longer), n.raft.ReloadConfig(c))
}

// staggerDelay returns how much later than the first voter this node times out.
func (n *Node) staggerDelay() (time.Duration, error) {
	all, err := n.Servers()
	if err != nil {
		return 0, err
	}
	_, leader := n.raft.LeaderWithID()
	if string(leader) == n.config.ID {
		return 0, nil
	}
	var late time.Duration
	for _, s := range all {
		if s.Voter && s.ID != string(leader) && s.ID < n.config.ID {
			late += staggerStep
		}
	}
	return late, nil
}
