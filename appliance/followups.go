package appliance

import (
	"context"
	"errors"
	"slices"
	"strings"
	"sync"
	"time"

	"gatehouse/appliance/base/task"
	"gatehouse/store/blob"
	"gatehouse/store/command"
	"gatehouse/store/id"
	"gatehouse/store/state"
	"gatehouse/store/state/roster"
	"gatehouse/store/state/tiered"
)

// reconcilePause is the delay between scans for this node's jobs, so that one scan covers many session
// changes.
const reconcilePause = 20 * time.Millisecond

// wakeups holds the channels that trigger follow-up work for applied entries, outside Raft's goroutine.
type wakeups struct {
	jobs, members, tidy, replaced, inspect, tick chan struct{}

	mu    sync.Mutex
	blobs []string // blobs that are no longer referenced
}

func newWakeups() *wakeups {
	return &wakeups{jobs: make(chan struct{}, 1), members: make(chan struct{}, 1), tidy: make(chan struct{}, 1),
		replaced: make(chan struct{}, 1), inspect: make(chan struct{}, 1),
		tick: make(chan struct{}, 1)}
}

// onApplied is called by Raft with the results of applied commands, whichever node proposed them.
func (n *Node) onApplied(answers []*command.Answer) {
	for _, a := range answers {
		if a == nil || a.Refusal != "" {
			continue
		}
		for _, one := range append(slices.Clone(a.Sessions), a.Id) {
			if strings.HasPrefix(one, string(id.Session)+"_") {
				if n.open.Load() {
					n.jobs.NotifyChanged(one)
					n.webhooks.Wake()
				}
				task.Signal(n.wakeups.jobs)
			}
		}
		switch kind, _, _ := strings.Cut(a.Id, "_"); {
		case a.Id == state.VersionID:
			task.Signal(n.wakeups.tick)
		case a.Id == state.TimeResetID:
			n.clock.Confirm()
			task.Signal(n.wakeups.tick)
		case a.Id == state.ModelsID && n.open.Load():
			n.models.Wake()
		case a.Id == tiered.TierID && n.open.Load():
			n.tier.Wake()
		case a.Id == roster.RingID && n.peersReady.Load():
			n.distributor.Wake()
		case kind == string(id.Webhook) && n.open.Load():
			n.webhooks.Wake()
		case kind == string(id.List) && n.open.Load():
			n.screening.Wake()
		case kind == string(id.Node), a.Id == roster.AuthorityID:
			task.Signal(n.wakeups.members)
		case kind == string(id.Subject), kind == string(id.Block), kind == string(id.Tenant):
			task.Signal(n.wakeups.tidy)
		}
		if len(a.Named) > 0 && n.open.Load() { // what a starting node catches up on is a backlog, which a pass copies in order
			n.replica.Wake(a.Named...)
			n.archive.AddPictures(a.Named...)
		}
		if len(a.Blobs) > 0 {
			n.wakeups.mu.Lock()
			n.wakeups.blobs = append(n.wakeups.blobs, a.Blobs...)
			n.wakeups.mu.Unlock()
			task.Signal(n.wakeups.tidy)
		}
	}
}

// onStateReplaced is called after a snapshot from another node has replaced the state.
func (n *Node) onStateReplaced() {
	task.Signal(n.wakeups.members)
	task.Signal(n.wakeups.jobs)
	task.Signal(n.wakeups.tidy)
	task.Signal(n.wakeups.replaced)
	task.Signal(n.wakeups.inspect)
	if n.peersReady.Load() {
		n.distributor.Wake()
		n.replica.Wake()
	}
}

// runFollowUps does the follow-up work for applied entries until ctx is done.
func (n *Node) runFollowUps(ctx context.Context) {
	for {
		var err error
		select {
		case <-ctx.Done():
			return
		case <-n.wakeups.members:
			n.directory.UpdateFromState(n.state)
			if err := n.members.CheckMember(); err != nil {
				n.fail(err)
				return
			}
		case <-n.wakeups.jobs:
			err = n.pipeline.Reconcile()
			time.Sleep(reconcilePause)
		case <-n.wakeups.tidy:
			err = n.purgeErased()
		}
		if err != nil && ctx.Err() == nil {
			n.Log.Warn("follow-up work for committed changes failed", "error", err)
		}
	}
}

// runSnapshotFollowUps fetches missing audit log segments after each snapshot from another node, and checks
// the logs against this node's signed checkpoints. It runs until ctx is done.
func (n *Node) runSnapshotFollowUps(ctx context.Context) {
	for {
		select {
		case <-ctx.Done():
			return
		case <-n.wakeups.replaced:
		}
		err := n.segments.Fetch(ctx)
		if err == nil {
			err = n.auditLog.Check()
		}
		if err != nil && ctx.Err() == nil {
			n.fail(err)
			return
		}
	}
}

// purgeErased deletes the local pictures and gallery faces of an erasure that another node proposed, and what
// the node has in memory of deleted tenants.
func (n *Node) purgeErased() error {
	n.wakeups.mu.Lock()
	names := n.wakeups.blobs
	n.wakeups.blobs = nil
	n.wakeups.mu.Unlock()
	_, err := n.records.RemoveBlobs(names)
	if errors.Is(err, blob.ErrSync) {
		n.fail(err)
	}
	if err != nil {
		return err
	}
	tenants, err := state.Read(n.state, (*state.View).TenantRecords)
	if err != nil {
		return err
	}
	for _, t := range tenants {
		remove := n.faces.SyncRemoval
		if t.Deletion != nil {
			remove = n.forgetTenant
		}
		if err := remove(t.Id); err != nil {
			return err
		}
	}
	return nil
}
