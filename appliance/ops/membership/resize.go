package membership

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"

	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/problem"
	"gatehouse/cluster/peer"
)

// Capacity describes what a node runs its models on. In a change, a zero field keeps its value.
type Capacity struct {
	Workers int      `json:"workers,omitempty"` // concurrent inferences on the CPU
	Devices []string `json:"devices,omitempty"` // named as in --device
}

// Sizing holds the capacity that a node runs with, and the one that it would have after a restart.
type Sizing struct {
	Current    Capacity `json:"current"`
	Configured Capacity `json:"configured"`
}

// resizePath is the endpoint at which a member changes its own capacity.
const resizePath = "/member/resize"

type resizeRequest struct {
	Caller access.Caller `json:"caller"`
	Change Capacity      `json:"change"`
}

// Resize changes the workers or devices of a running member. The member itself records the change in the audit log.
func (s *Service) Resize(ctx context.Context, c access.Caller, node string, change Capacity) (*Sizing, error) {
	if err := s.Raft.Read(ctx); err != nil {
		return nil, err
	}
	if len(s.Directory.All()) == 0 && (node == s.Node || node == s.Name) { // a node without a peer port is not in the directory
		return s.ResizeLocal(ctx, withoutTenant(c), change)
	}
	m, err := s.findMember(node)
	if err != nil {
		return nil, err
	}
	if m.Node == s.Node {
		return s.ResizeLocal(ctx, withoutTenant(c), change)
	}
	c.KeyHash = [32]byte{} // the audit log does not need it
	return s.requestResize(ctx, m.Node, resizeRequest{withoutTenant(c), change})
}

func (s *Service) requestResize(ctx context.Context, node string, q resizeRequest) (*Sizing, error) {
	b, err := json.Marshal(q)
	if err != nil {
		return nil, err
	}
	out, err := peer.CallJSON[*Sizing](ctx, s.Port.On(peer.RPC), node, peer.Request{Method: http.MethodPost, Path: resizePath, Body: b, Limit: maxReport})
	var status *peer.StatusError
	switch {
	case err == nil:
		return out, nil
	case !errors.As(err, &status):
		return nil, problem.New(problem.Unavailable, "%s does not answer", s.Directory.Name(node)).
			WithAdvice("look at 'gatehouse cluster status', which also shows whether the change was made").WithCause(err)
	}
	if why := problem.ParseFromPeer(status.Body); why != nil {
		return nil, why
	}
	return nil, fmt.Errorf("%s answered with status %d", s.Directory.Name(node), status.Code)
}

func (s *Service) serveResize(w http.ResponseWriter, r *http.Request) {
	var q resizeRequest
	if err := json.NewDecoder(http.MaxBytesReader(w, r.Body, maxJoin)).Decode(&q); err != nil {
		writeResponse(w, nil, problem.New(problem.Malformed, "%v", err))
		return
	}
	out, err := s.ResizeLocal(r.Context(), q.Caller, q.Change)
	writeResponse(w, out, err)
}
