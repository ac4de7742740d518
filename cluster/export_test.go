package cluster

import (
	"time"

	"github.com/hashicorp/raft"
)

// Stall sets the idle timeout of Raft streams.
func (c *Config) Stall(d time.Duration) { c.stall = d }

// RPC sets the base timeout of a Raft request, before the allowance for its size.
func (c *Config) RPC(d time.Duration) { c.rpc = d }

// Patience sets how long the node waits for an unresponsive cluster.
func (c *Config) Patience(d time.Duration) { c.leaderTimeout = d }

// Forget takes a snapshot and compacts the log to leave entries.
func (n *Node) Forget(leave uint64) error {
	err := n.raft.ReloadConfig(raft.ReloadableConfig{TrailingLogs: leave, SnapshotInterval: snapshotEvery, SnapshotThreshold: snapshotAfter,
		HeartbeatTimeout: n.config.heartbeat, ElectionTimeout: n.config.election})
	if err != nil {
		return err
	}
	return n.raft.Snapshot().Error()
}
