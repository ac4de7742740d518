package appliance

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"time"

	"gatehouse/appliance/base/datadir"
	"gatehouse/appliance/offline"
	"gatehouse/appliance/ops/archiver"
	"gatehouse/store/audit"
	"gatehouse/store/command"
	"gatehouse/store/disk"
)

// fenceLinger gives a leader time to tell its followers that the fence is committed.
const fenceLinger = 500 * time.Millisecond

// checkNotFenced keeps a node that has once seen a fence from starting, whatever has become of the backup.
func (n *Node) checkNotFenced() error {
	f, err := offline.ReadFence(n.Data)
	if f != nil {
		return &archiver.FencedError{Fence: f}
	}
	return err
}

// stopIfFenced ends the node's service for good if cause is a fence, and returns cause. It passes the fence on
// to the nodes that cannot see it, and lists the work that the promoted standby lacks.
func (n *Node) stopIfFenced(cause error) error {
	var fenced *archiver.FencedError
	if !errors.As(cause, &fenced) {
		return cause
	}
	f := fenced.Fence
	n.beginStop()
	for _, server := range n.httpServers() {
		server.Close()
	}
	marked := disk.WriteFile(filepath.Join(n.Data, datadir.FenceFile), fenced.Signed, 0o600)
	if !fenced.Replicated {
		e := &command.Event{Action: string(audit.BackupFence), ObjectType: "standby", ObjectId: f.Standby, Result: string(audit.OK),
			Facts: map[string]string{"epoch": fmt.Sprint(f.Epoch), "index": fmt.Sprint(f.Index)}}
		if err := n.proposeAsNode(context.Background(), command.Type_FENCE, &command.Fence{Epoch: f.Epoch, Note: fenced.Signed}, e); err != nil {
			n.Log.Warn("the fence could not be passed on: check that the other nodes have stopped", "error", err)
		}
	}
	if n.port != nil {
		time.Sleep(fenceLinger)
	}
	work, err := offline.FindLostWork(context.Background(), n.state, f.Index)
	if err == nil {
		work.Fence = f
		if unread := n.raft.ForEachEntry(work.Last+1, n.raft.Status().Index, work.AddUnapplied); unread != nil {
			work.Incomplete = unread.Error()
		}
		err = errors.Join(work.Write(n.Data), n.state.Commit())
	}
	if err = errors.Join(marked, err); err != nil {
		n.Log.Error("the fence or the list of lost work could not be saved completely", "error", err)
	} else {
		n.Log.Error("a standby has replaced this cluster", "standby", f.Standby, "after_index", f.Index, "lost_events", len(work.Items),
			"lost_erasures", len(work.Erasures()), "list", filepath.Join(n.Data, offline.LostWorkFile))
	}
	return fenced
}
