package membership

import (
	"context"
	"strings"

	"gatehouse/appliance/base/problem"
	"gatehouse/store/command"
	"gatehouse/store/state"
)

// oldNodesProblem returns why this node cannot learn the cluster's time from members of a release before 0.7.0, or nil. That
// is the case when it was started before the maintenance window.
func (s *Service) oldNodesProblem() *problem.Problem {
	if s.Clock.Status().Known {
		return nil
	}
	members, _ := state.Read(s.State, (*state.View).Members) // the state reports its own errors
	var old []string
	for _, m := range members {
		if m.RemovedNs == 0 && m.Id != s.Node && m.Commands < command.OldestServed {
			old = append(old, s.Directory.Name(m.Id))
		}
	}
	if len(old) == 0 {
		return nil
	}
	return problem.New(problem.Unavailable, "the node cannot start beside a release before 0.7.0, which %s last ran", strings.Join(old, " and ")).
		WithAdvice("start this release on every node in one maintenance window, or the earlier one on this node again")
}

// YieldToOldNodes gives up the leadership while members of a release before 0.7.0 keep this node from starting. It would
// refuse all their commands, and so stop a cluster that can serve without it.
func (s *Service) YieldToOldNodes(ctx context.Context) {
	if !s.Raft.IsLeader() {
		return
	}
	if p := s.oldNodesProblem(); p != nil {
		s.Log.Warn("giving up the leadership", "reason", p.Detail, "next", p.Advice(), "error", s.Raft.TransferLeadership(ctx, ""))
	}
}
