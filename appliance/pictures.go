package appliance

import (
	"context"
	"encoding/hex"
	"errors"
	"io"

	"gatehouse/store/audit"
	"gatehouse/store/command"
)

// copyTargets returns the nodes that must store new pictures and key-rings before they are committed.
func (n *Node) copyTargets() (nodes []string, copies int) {
	return n.directory.CopyTargets(n.proposer.Node)
}

// forEachBlob calls do for each blob that the nodes must keep. It may miss blobs that are added during the
// scan; the replica is notified of those blobs separately.
func (n *Node) forEachBlob(ctx context.Context, do func(string) error) error {
	if err := n.raft.Read(ctx); err != nil {
		return err
	}
	for after := ""; ; {
		names, err := n.state.LocalBlobNames(after, 1000)
		if err != nil || len(names) == 0 {
			return err
		}
		for _, name := range names {
			if err := errors.Join(ctx.Err(), do(name)); err != nil {
				return err
			}
		}
		after = names[len(names)-1]
	}
}

// fetchFromBackup reads a picture that no node has from the backup. After a restore, all pictures are fetched
// this way.
func (n *Node) fetchFromBackup(ctx context.Context, name string, take func(io.Reader, int64) error) error {
	if !n.open.Load() {
		return errors.New("the node is starting")
	}
	return n.archive.FetchPicture(ctx, name, take)
}

// fetchFromTier reads a picture that has left the nodes, and returns nil for any other blob.
func (n *Node) fetchFromTier(ctx context.Context, name string) ([]byte, error) {
	if n.open.Load() {
		return n.tier.Fetch(ctx, name)
	}
	return nil, nil // only model packs and lists are read this early
}

// recordBlobRepaired records in the audit log that a picture's local copy was repaired.
func (n *Node) recordBlobRepaired(name string) { n.recordBlobEvent(audit.EvidenceHeal, audit.OK, name) }

func (n *Node) recordBlobMissing(name string) {
	n.recordBlobEvent(audit.EvidenceQuarantine, audit.Failed, name)
}

func (n *Node) recordBlobEvent(action audit.Action, result audit.Result, name string) {
	ctx, cancel := context.WithTimeout(n.stopping, eventTimeout)
	defer cancel()
	sum, err := hex.DecodeString(name)
	if err == nil {
		err = n.proposeAsNode(ctx, command.Type_RECORD, nil,
			&command.Event{Action: string(action), ObjectType: "blob", ObjectSha256: sum, Result: string(result),
				Facts: map[string]string{"node": n.proposer.Node}})
	}
	if err != nil && ctx.Err() == nil {
		n.Log.Warn("the result of copying a picture could not be recorded in the audit log", "blob", name, "error", err)
	}
}

// hasSpace reports whether bytes fit on the data disk without using its reserve.
func (n *Node) hasSpace(bytes uint64) bool {
	free, _ := n.disk.Space()
	return free > bytes+n.Reserve
}
