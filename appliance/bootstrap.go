package appliance

import (
	"context"
	"errors"
	"fmt"
	"os"

	"google.golang.org/protobuf/proto"

	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/datadir"
	"gatehouse/appliance/ops/membership"
	"gatehouse/cluster"
	"gatehouse/store/audit"
	"gatehouse/store/command"
	"gatehouse/store/keys"
	"gatehouse/store/state"
)

// bootstrap initialises a new cluster, and creates a setup code if the cluster has not been set up yet.
func (n *Node) bootstrap(ctx context.Context) error {
	founded, setUp := true, false
	err := n.state.View(func(v *state.View) error {
		f, err := v.BootstrapRecord()
		switch {
		case errors.Is(err, state.ErrNotFound):
			founded = false
			return nil
		case err != nil:
			return err
		case f.Cluster != n.cluster:
			return fmt.Errorf("%w: the state belongs to cluster %s, but node.json belongs to %s", datadir.ErrData, f.Cluster, n.cluster)
		}
		if active := v.Version(); active > command.Version {
			return fmt.Errorf("%w: the cluster uses version %d of the commands, this program supports up to %d: install %s",
				command.ErrUnknown, active, command.Version, membership.RequiredRelease(v, active))
		}
		setUp = v.IsSetUp()
		return n.checkMode(v)
	})
	if err != nil {
		return err
	}
	if setUp || n.joined || len(n.directory.Others(n.proposer.Node)) > 0 {
		return n.registerFirstMember(ctx)
	}
	hash, err := n.chooseSetupCode()
	if err != nil {
		return err
	}
	if founded {
		err = n.proposeAsNode(ctx, command.Type_RENEW_CODE, &command.RenewCode{SetupCode: hash[:]},
			&command.Event{Action: string(audit.KeyCreate), ObjectType: "setup_code", Result: string(audit.OK)})
	} else {
		found := &command.Found{
			Cluster:   n.cluster,
			Node:      n.proposer.Node,
			SetupCode: hash[:],
			Version:   command.Version,
			Pack:      n.models.Founding(),
			Demo:      n.Demo,
			Trial:     n.AcceptSpecimens,
		}
		if found.ApiAuthority, err = membership.NewAPIAuthority(n.seal, n.cluster); err != nil && !errors.Is(err, keys.ErrSealed) {
			return err
		}
		err = n.proposeAsNode(ctx, command.Type_FOUND, found,
			&command.Event{Action: string(audit.ClusterFound), ObjectType: "cluster", ObjectId: n.cluster, Result: string(audit.OK)})
	}
	if err != nil {
		return err
	}
	return n.registerFirstMember(ctx)
}

// chooseSetupCode returns the hash of the code that 'gatehouse cluster found' holds, or else of a new one for the node to print.
func (n *Node) chooseSetupCode() (hash [32]byte, err error) {
	if code, err := datadir.ReadFounding(n.Data); code != "" || err != nil {
		return access.HashCode(code), err
	}
	n.setupCode, hash, err = access.NewCode(n.Rand)
	return hash, err
}

// registerFirstMember makes a standalone leader the first member of its cluster, if it has a peer port.
func (n *Node) registerFirstMember(ctx context.Context) error {
	if !n.raft.IsLeader() {
		return nil
	}
	return n.members.Bootstrap(ctx)
}

// announceStart announces the node, records its start in the audit log, and resumes its jobs.
func (n *Node) announceStart(ctx context.Context) error {
	if err := n.members.Announce(ctx); err != nil {
		return err
	}
	started := &command.Event{Action: string(audit.NodeStart), ObjectType: "node", ObjectId: n.proposer.Node,
		Result: string(audit.OK), Facts: map[string]string{"version": n.Version, "settings_sha256": n.settingsDigest()}}
	events := []*command.Event{started}
	for _, p := range n.models.Loaded() {
		events = append(events, loadEvent(p))
	}
	if err := n.proposeAsNode(ctx, command.Type_RECORD, nil, events...); err != nil {
		return err
	}
	if !n.isFinalised() { // its jobs are queued afterwards
		return nil
	}
	return n.pipeline.Resume(ctx)
}

// proposeAsNode proposes a command on behalf of the node itself. Its events go to the cluster's own audit
// log.
func (n *Node) proposeAsNode(ctx context.Context, t command.Type, payload proto.Message, events ...*command.Event) error {
	_, err := n.proposer.Propose(ctx, access.Caller{}, t, payload, nil, events...)
	return err
}

// retryWithLeader runs a startup step. If the leader is lost meanwhile, it waits for a new one and repeats
// the step, which may record an event twice.
func (n *Node) retryWithLeader(ctx context.Context, step func(context.Context) error) error {
	for {
		err := step(ctx)
		if n.port == nil || !errors.Is(err, cluster.ErrUnavailable) {
			return err
		}
		n.Log.Info("waiting for a leader", "error", err)
		if err := n.raft.WaitReady(ctx); err != nil {
			return err
		}
	}
}

// markMember leaves the marker that keeps this server from founding a new cluster if it loses its directory. A lone node
// with a key file needs none: that file has the same effect, and deleting both starts afresh.
func (n *Node) markMember(context.Context) {
	if n.marked.Load() {
		return
	}
	var setUp, alone bool
	if n.state.View(func(v *state.View) error {
		members, err := v.Members()
		setUp, alone = v.IsSetUp(), len(members) < 2 && !n.joined
		return err
	}) != nil || !setUp && !n.joined {
		return
	}
	if path, err := datadir.KeyFilePath(n.SealFile, n.Data); err == nil && alone {
		if _, err := os.Lstat(path); err == nil {
			return
		}
	}
	n.marked.Store(true)
	if err := datadir.MarkMember(n.Data, n.SealFile, n.cluster); err != nil {
		n.Log.Warn("if this server loses its data directory, it will found a new cluster", "error", err,
			"next", "name a place outside the directory where the node may write, with --seal-file")
	}
}
