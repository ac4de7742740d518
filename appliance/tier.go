package appliance

import (
	"context"

	"gatehouse/appliance/ops/tier"
)

// tierStepFactor makes the storage tier's step a minute at the backup's usual interval, and as much shorter in tests.
const tierStepFactor = 6

// openTier creates the storage tier. It and the archiver each repair their pictures from the other.
func (n *Node) openTier() {
	n.tier = tier.New(tier.Config{Proposer: n.proposer, Cluster: n.cluster, Data: n.Data, State: n.state, Keys: n.seal, Blobs: n.blobs,
		Backups: n.archive, CatchUp: n.raft.Read, HasSpace: n.hasSpace, Stop: n.fail, Every: tierStepFactor * n.BackupEvery, Log: n.Log})
	n.archive.Tier = n.tier
}

// fetchFromTier reads a picture that has left the nodes, and returns nil for any other blob.
func (n *Node) fetchFromTier(ctx context.Context, name string) ([]byte, error) {
	if n.open.Load() {
		return n.tier.Fetch(ctx, name)
	}
	return nil, nil // only model packs and lists are read this early
}
