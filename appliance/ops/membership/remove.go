package membership

import (
	"context"
	"errors"
	"io"
	"net/http"
	"slices"

	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/base/proposal"
	"gatehouse/cluster"
	"gatehouse/store/audit"
	"gatehouse/store/command"
)

// demotePath is the leader's endpoint at which a voter gives up its vote.
const demotePath = "/member/demote"

// Remove removes a member, even one that is down. It refuses to remove the last voter and, unless acceptLoss is set, a member
// that may have the last copy of a picture.
func (s *Service) Remove(ctx context.Context, c access.Caller, node string, acceptLoss bool) error {
	if err := s.Raft.Read(ctx); err != nil {
		return err
	}
	m, err := s.findMember(node)
	if err != nil {
		return err
	}
	if err := s.checkRemovable(m.Node); err != nil {
		return err
	}

	e := proposal.Event(c, audit.NodeMemberRemove, "node", m.Node)
	if acceptLoss {
		e.Facts = map[string]string{"accept_loss": "true"}
	} else if err := s.checkNoLastCopies(ctx, m.Node); err != nil {
		return err
	} else if err := s.checkRemovable(m.Node); err != nil { // the count may have taken minutes
		return err
	}
	if err := s.releaseVote(ctx, m.Node); err != nil {
		return err
	}
	_, err = s.Propose(ctx, withoutTenant(c), command.Type_REMOVE_MEMBER, &command.RemoveMember{Node: m.Node}, nil, e)
	return err
}

// checkRemovable returns an error unless a majority of the remaining voters is up.
func (s *Service) checkRemovable(node string) error {
	servers, err := s.Raft.Servers()
	if err != nil {
		return err
	}
	switch voters, up := s.countOtherVoters(servers, node); {
	case voters == 0:
		return problem.New(problem.ClusterState,
			"the node is the only node with a vote: replace it with 'gatehouse cluster replace', or first add two nodes that can vote")
	case up < voters/2+1:
		return problem.New(problem.ClusterState, "without this node, only %d of %d voters would answer, which is not a majority", up, voters)
	}
	return nil
}

// countOtherVoters counts the voters besides node, and those of them that are up. A removed member counts as down,
// because it is about to exit.
func (s *Service) countOtherVoters(servers []cluster.Server, node string) (voters, up int) {
	members := append(s.Directory.Others(s.Node), s.Node)
	for _, v := range servers {
		if !v.Voter || v.ID == node {
			continue
		}
		voters++
		if s.IsUp(v.ID) && slices.Contains(members, v.ID) {
			up++
		}
	}
	return voters, up
}

// releaseVote takes the vote from a member that is about to be removed, if the other voters are no majority while it
// has one. The member exits as soon as it learns of its removal, and they could then never change the configuration.
func (s *Service) releaseVote(ctx context.Context, node string) error {
	servers, err := s.Raft.Servers()
	if err != nil {
		return err
	}
	others, up := s.countOtherVoters(servers, node)
	if up > (others+1)/2 || !slices.Contains(servers, cluster.Server{ID: node, Voter: true}) {
		return nil
	}
	if s.Raft.Status().Leader == node {
		if err := s.moveLeadership(ctx, ""); err != nil {
			return err
		}
	}
	if s.Raft.IsLeader() {
		return s.demote(ctx, node)
	}
	return s.askLeader(ctx, demotePath, node)
}

func (s *Service) demote(ctx context.Context, node string) error {
	err := cluster.ErrNotLeader
	if node != s.Node { // otherwise leadership has come back to it
		err = s.Raft.Demote(ctx, node)
	}
	if errors.Is(err, cluster.ErrNotLeader) {
		return problem.New(problem.Unavailable, "another node has become the leader in the meantime").WithCause(err)
	}
	return err
}

func (s *Service) serveDemote(w http.ResponseWriter, r *http.Request) {
	b, err := io.ReadAll(http.MaxBytesReader(w, r.Body, 128))
	if err == nil {
		err = s.demote(r.Context(), string(b))
	}
	writeResponse(w, struct{}{}, err)
}
