package appliance

import (
	"cmp"
	"context"

	"gatehouse/appliance/base/barrier"
	"gatehouse/cluster"
	"gatehouse/cluster/watch"
	"gatehouse/store/command"
)

// checkFinalised returns a problem while the cluster has data of a release before 0.7.0 that waits to be finalised.
func (n *Node) checkFinalised() error { return n.state.View(barrier.CheckCluster) }

func (n *Node) isFinalised() bool { return n.checkFinalised() == nil }

// checkServing returns why the node must not act on customers' data: it is too old, or the cluster was rolled back.
func (n *Node) checkServing() error { return cmp.Or(n.checkFinalised(), n.archive.CheckServing()) }

func (n *Node) isServing() bool { return n.checkServing() == nil }

func (n *Node) isServingLeader() bool { return n.raft.IsLeader() && n.isServing() }

// blockWorkers keeps the workers from taking jobs while the node lacks its models or must not serve. It also raises the
// alarm, so that the first status after a start has it.
func (n *Node) blockWorkers() {
	hasPack, _ := n.models.Ready()
	n.jobs.SetBlocked(!hasPack || !n.isServing())
	n.setAlarm(watch.RolledBack, n.archive.RollbackProblem())
}

// servingGuard refuses the commands that must wait while the node does not serve or a tenant is not live, whichever
// request or task proposes them.
type servingGuard struct {
	*cluster.Node
	node *Node
}

func (g servingGuard) Propose(ctx context.Context, c *command.Command) (*command.Answer, error) {
	if !barrier.IsUpkeep(c) {
		if err := g.node.checkFinalised(); err != nil {
			return nil, err
		}
	}
	if g.node.open.Load() && waitsAfterRollback(c) {
		if err := g.node.archive.CheckServing(); err != nil {
			return nil, err
		}
	}
	if takesPerson(c) {
		if err := g.node.goLive.Admit(ctx, c.Tenant); err != nil {
			return nil, err
		}
	}
	return g.Node.Propose(ctx, c)
}

// waitsAfterRollback reports whether a command could decide, delete or grant something, or hide the backup. The
// cluster's own upkeep goes on.
func waitsAfterRollback(c *command.Command) bool {
	switch c.Type {
	case command.Type_TICK, command.Type_SET_BACKUP, command.Type_CREATE_TENANT:
		return true
	case command.Type_RECORD, command.Type_REAPPLY, command.Type_REASSIGN, command.Type_COSIGN, command.Type_SEAL_SEGMENT:
		return false
	case command.Type_CREATE_CLIENT:
		return c.Actor.GetType() != "node" // the node issues emergency credentials
	}
	return c.Tenant != ""
}
