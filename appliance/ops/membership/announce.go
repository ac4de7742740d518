package membership

import (
	"context"
	"errors"
	"io"
	"net/http"

	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/problem"
	"gatehouse/cluster/peer"
	"gatehouse/store/audit"
	"gatehouse/store/command"
	"gatehouse/store/state"
)

// ErrRemoved means that the node is no longer a member.
var ErrRemoved = errors.New("this node was removed from its cluster: wipe its directory; the server can then join again as a new node")

// ownMemberRow returns this node's member row, or nil if the cluster has no members yet. Error: ErrRemoved.
func (s *Service) ownMemberRow() (*command.Member, error) {
	var m *command.Member
	err := s.view(func(v *state.View) (err error) { m, err = v.Member(s.Node); return err })
	switch {
	case errors.Is(err, state.ErrNotFound):
		return nil, nil
	case err != nil:
		return nil, err
	case m.RemovedNs != 0:
		return nil, ErrRemoved
	}
	return m, nil
}

// Announce tells the cluster about changes to this node since it last ran: its release, name, address and
// witness key. Error: ErrRemoved.
func (s *Service) Announce(ctx context.Context) error {
	m, err := s.ownMemberRow()
	if m == nil || err != nil {
		return err
	}
	p := &command.ChangeMember{Node: s.Node}
	facts := map[string]string{}
	if m.Release != s.Release || m.Commands != command.Version {
		version := uint32(command.Version)
		p.Release, p.Commands = &s.Release, &version
		facts["release"], facts["before"] = s.Release, m.Release
	}
	if s.Name != "" && m.Name != s.Name {
		p.Name = &s.Name
		facts["name"] = s.Name
	}
	if s.Address != "" && m.Address != s.Address {
		p.Address = &s.Address
		facts["address"] = s.Address
	}
	w, err := s.Identity.Witness(s.Node)
	if err != nil {
		return err
	}
	if key := w.Vkey(); m.Witness != key {
		p.Witness = &key
		facts["witness"] = key
	}
	if len(facts) == 0 {
		return nil
	}
	_, err = s.Propose(ctx, access.Caller{}, command.Type_CHANGE_MEMBER, p, nil,
		&command.Event{Action: string(audit.NodeMemberChange), ObjectType: "node", ObjectId: s.Node, Result: string(audit.OK), Facts: facts})
	return err
}

const addressPath = "/member/address"

// announceAddress sends this node's new address to any reachable member, because the leader may be unable to
// reach the node at the old one.
func (s *Service) announceAddress(ctx context.Context) {
	known, err := s.Directory.find(s.Node)
	if err != nil || s.Address == "" || known.Address == s.Address || s.Port == nil || s.Raft.IsLeader() {
		return
	}
	for _, node := range s.Directory.Others(s.Node) {
		if !s.Raft.IsAcceptedBy(node) { // this node may be a copy of the member
			continue
		}
		if err := s.sendAddress(ctx, node); err == nil {
			s.Log.Info("the cluster was told this node's new address", "address", s.Address, "by", node)
			return
		}
	}
}

func (s *Service) sendAddress(ctx context.Context, node string) error {
	ctx, cancel := context.WithTimeout(ctx, 5*pollInterval)
	defer cancel()
	_, _, err := peer.Call(ctx, s.Port.On(peer.RPC), node, peer.Request{Method: http.MethodPost, Path: addressPath, Body: []byte(s.Address), Limit: maxReport})
	return err
}

// serveAddress changes the address of the calling member only.
func (s *Service) serveAddress(w http.ResponseWriter, r *http.Request) {
	b, err := io.ReadAll(http.MaxBytesReader(w, r.Body, 512))
	if err != nil {
		writeResponse(w, nil, problem.New(problem.Malformed, "%v", err))
		return
	}
	address, node := string(b), peer.SenderID(r)
	_, err = s.Propose(r.Context(), access.Caller{}, command.Type_CHANGE_MEMBER, &command.ChangeMember{Node: node, Address: &address}, nil,
		&command.Event{Action: string(audit.NodeMemberChange), ObjectType: "node", ObjectId: node, Result: string(audit.OK),
			Facts: map[string]string{"address": address}})
	writeResponse(w, struct{}{}, err)
}

// CheckMember returns ErrRemoved if this node is no longer a member.
func (s *Service) CheckMember() error {
	_, err := s.ownMemberRow()
	return err
}
