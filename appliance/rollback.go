package appliance

import (
	"context"

	"gatehouse/cluster"
	"gatehouse/cluster/watch"
	"gatehouse/store/command"
)

// isServing reports whether the node may act on customers' data, which it must not after a rollback.
func (n *Node) isServing() bool { return n.archive.CheckServing() == nil }

func (n *Node) isServingLeader() bool { return n.raft.IsLeader() && n.isServing() }

// blockWorkers keeps the workers from taking jobs while the node lacks its models or must not serve. It also raises the
// alarm, so that the first status after a start has it.
func (n *Node) blockWorkers() {
	hasPack, _ := n.models.Ready()
	n.jobs.SetBlocked(!hasPack || !n.isServing())
	n.setAlarm(watch.RolledBack, n.archive.RollbackProblem())
}

// rollbackGuard refuses the commands that must wait after a rollback, whichever request or task proposes them.
type rollbackGuard struct {
	*cluster.Node
	node *Node
}

func (g rollbackGuard) Propose(ctx context.Context, c *command.Command) (*command.Answer, error) {
	if g.node.open.Load() && waitsAfterRollback(c) {
		if err := g.node.archive.CheckServing(); err != nil {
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
