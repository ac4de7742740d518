package appliance

import (
	"context"
	"encoding/hex"
	"errors"
	"io"
	"slices"
	"time"

	"gatehouse/appliance/base/walk"
	"gatehouse/cluster/replica"
	"gatehouse/store/audit"
	"gatehouse/store/command"
)

const (
	pictureCopyJob = "picture_copy"
	// copyWithin is the deadline for copying the missing pictures: 7 TB at a quarter of a 1 Gbit/s link.
	copyWithin = 3 * 24 * time.Hour
	// scrubWithin is the deadline of a scrub, which plans for three days at most.
	scrubWithin = 7 * 24 * time.Hour
)

// runPictureCopy runs the copying of the missing pictures as a background job.
func (n *Node) runPictureCopy(ctx context.Context, missing int, do func(context.Context, replica.Worker) error) error {
	return n.walks.Do(ctx, walk.Job{
		Key:      walk.Key{Kind: pictureCopyJob},
		Priority: walk.Normal,
		Within:   copyWithin,
		Total:    uint64(missing),
		Run:      func(ctx context.Context, w *walk.Worker) error { return do(ctx, w) },
	})
}

// pictureCopyTime returns how long the missing pictures will take to arrive, or 0 without an estimate.
func (n *Node) pictureCopyTime() time.Duration {
	for _, j := range n.walks.Jobs() {
		if j.Kind == pictureCopyJob {
			return j.Remaining
		}
	}
	return 0
}

// scrubJobs is the walk.Source of this node's scrubs.
func (n *Node) scrubJobs() ([]walk.Job, error) {
	if !n.replica.IsScrubDue() {
		return nil, nil
	}
	return []walk.Job{{
		Key:      walk.Key{Kind: "picture_scrub"},
		Priority: walk.Low,
		Within:   scrubWithin,
		Run:      func(ctx context.Context, w *walk.Worker) error { return n.replica.Scrub(ctx, w) },
	}}, nil
}

// isClusterVerifying reports whether this node or another is running a verification.
func (n *Node) isClusterVerifying() bool {
	return n.busyCores() > 0 || slices.ContainsFunc(n.directory.Others(n.proposer.Node), func(node string) bool {
		r, up := n.members.LastReport(node)
		return up && r.Running > 0
	})
}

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
	if err := n.state.Commit(); err != nil { // the scan sees only what is committed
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
