package membership

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"gatehouse/appliance/base/access"
	"gatehouse/cluster"
	"gatehouse/store/audit"
	"gatehouse/store/command"
	"gatehouse/store/state"
)

// reconcileMembers runs on the leader. It makes the Raft configuration match the state's members, promotes nodes,
// advances the CA rotation, and reports lost members.
func (s *Service) reconcileMembers(ctx context.Context) error {
	var rows []*command.Member
	if err := s.view(func(v *state.View) (err error) { rows, err = v.Members(); return err }); err != nil {
		return err
	}
	if len(rows) == 0 { // this node could not bootstrap the cluster while it was sealed or not finalised
		return s.Bootstrap(ctx)
	}
	servers, err := s.Raft.Servers()
	if err != nil {
		return err
	}
	has := func(id string) bool {
		return slices.ContainsFunc(servers, func(v cluster.Server) bool { return v.ID == id })
	}
	for _, m := range rows {
		switch {
		case m.RemovedNs == 0 && !has(m.Id):
			if err := s.Raft.AddNonvoter(ctx, m.Id); err != nil {
				return fmt.Errorf("node %s cannot be added: %w", m.Id, err)
			}
			return nil // one change at a time
		case m.RemovedNs != 0 && has(m.Id):
			if s.watch.isUp(m.Id) && s.Now().UnixNano()-m.RemovedNs < int64(removalGrace) {
				continue // give it time to learn of its removal from the log and exit
			}
			if m.Id == s.Node { // the next leader removes this node
				return s.Raft.TransferLeadership(ctx, "")
			}
			if err := s.Raft.RemoveServer(ctx, m.Id); err != nil {
				return fmt.Errorf("node %s cannot be removed: %w", m.Id, err)
			}
			s.Port.Disconnect(m.Id)
			return nil
		}
	}
	for _, m := range rows {
		if (m.RemovedNs != 0 || m.Id != s.Node && s.watch.isLost(m.Id)) && s.OnLost != nil {
			s.OnLost(ctx, m.Id)
		}
	}
	return errors.Join(s.advanceRotation(ctx), s.promoteReadyNodes(ctx, servers, rows))
}

// promoteReadyNodes promotes caught-up nodes to voters. It keeps the number of voters odd, because adding one
// voter to an odd number does not increase fault tolerance. While a voter is down, only its replacement is
// promoted. An inference node is never promoted; once it has caught up, the node that it replaces is removed.
func (s *Service) promoteReadyNodes(ctx context.Context, servers []cluster.Server, rows []*command.Member) error {
	voters, down := 0, 0
	var ready []*command.Member
	isMember := func(node string) bool { // excludes removed members that are still in their grace period
		return slices.ContainsFunc(rows, func(m *command.Member) bool { return m.Id == node && m.RemovedNs == 0 })
	}
	votes := func(node string) bool {
		return isMember(node) && slices.Contains(servers, cluster.Server{ID: node, Voter: true})
	}
	isReplaced := func(node string) bool {
		return slices.ContainsFunc(rows, func(m *command.Member) bool { return m.Replaces == node && votes(m.Id) })
	}
	for _, v := range servers {
		i := slices.IndexFunc(rows, func(m *command.Member) bool { return m.Id == v.ID && m.RemovedNs == 0 })
		switch {
		case i >= 0 && isReplaced(v.ID):
			if v.Voter || s.isDispensable(v.ID) {
				return s.retire(ctx, v.ID)
			}
		case v.Voter:
			voters++
			if !s.IsUp(v.ID) {
				down++
			}
		case i < 0 || s.watch.get(v.ID).caughtUp < stablePolls:
		case !rows[i].NoVote:
			ready = append(ready, rows[i])
		case isMember(rows[i].Replaces):
			return s.retire(ctx, rows[i].Replaces)
		}
	}
	for _, m := range ready {
		if votes(m.Replaces) {
			if err := s.makeVoter(ctx, m); err != nil {
				return err
			}
			return s.retire(ctx, m.Replaces)
		}
	}
	if down > 0 || len(ready) == 0 || voters%2 == 1 && len(ready) < 2 {
		return nil
	}
	for _, m := range ready[:1+voters%2] { // two if the number of voters is odd, otherwise one
		if err := s.makeVoter(ctx, m); err != nil {
			return err
		}
	}
	return nil
}

// retire removes a member that has been replaced. One that may have the last copy of a picture only loses its vote for now, so that
// the others can still fetch from it.
func (s *Service) retire(ctx context.Context, node string) error {
	if node == s.Node { // the next leader goes on
		return s.Raft.TransferLeadership(ctx, "")
	}
	if !s.isDispensable(node) {
		return s.demote(ctx, node)
	}
	if err := s.releaseVote(ctx, node); err != nil {
		return err
	}
	return s.proposeAsNode(ctx, command.Type_REMOVE_MEMBER, &command.RemoveMember{Node: node}, audit.NodeMemberRemove, "node", node)
}

func (s *Service) makeVoter(ctx context.Context, m *command.Member) error {
	if err := s.Raft.Promote(ctx, m.Id); err != nil {
		return fmt.Errorf("cannot promote node %s to voter: %w", m.Id, err)
	}
	s.Log.Info("a node got a vote", "node", m.Id, "name", m.Name)
	return s.Record(ctx, access.Caller{}, &command.Event{Action: string(audit.NodeMemberPromote), ObjectType: "node", ObjectId: m.Id, Result: string(audit.OK)})
}
