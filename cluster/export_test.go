package cluster

import (
	"context"
	"time"

	"github.com/hashicorp/raft"

	"gatehouse/store/disk"
)

// OpenHanging is like Open. The node's log and vote hang from a call of shut until that of its result.
func OpenHanging(ctx context.Context, c Config, how StartMode) (n *Node, shut func() (open func()), err error) {
	if err := disk.MkdirAll(c.Dir); err != nil {
		return nil, nil, err
	}
	log, err := openFiles(c, how)
	if err != nil {
		return nil, nil, err
	}
	h := &hanging{raftStore: log}
	n, err = newNode(c, h).open(ctx, how)
	return n, h.shut, err
}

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

// PromisedTerm returns the latest term in a member's messages.
func (n *Node) PromisedTerm(id string) uint64 { return n.promises.get(id).Term }

// TransferUnchecked begins a transfer even to a node whose answers are lost, so that two nodes lead at once.
func (n *Node) TransferUnchecked(id string) {
	n.raft.LeadershipTransferToServer(raft.ServerID(id), raft.ServerAddress(id))
}
