package forwarding

import (
	"context"
	"encoding/json"
	"net/http"
	"time"

	"gatehouse/cluster/peer"
)

const (
	// PositionsPath is where the leader tells the other nodes how far it has forwarded.
	PositionsPath = "/forward/positions"
	// FollowEvery is the interval at which a follower fetches the leader's forwarding positions. After a change of
	// leader, the events forwarded in this interval are sent twice.
	FollowEvery  = time.Second
	maxPositions = 16 << 20
)

// FollowLeader fetches the forwarding positions from the leader.
func (f *Forwarder) FollowLeader(ctx context.Context, peers peer.Sender, leader string) error {
	ctx, cancel := context.WithTimeout(ctx, FollowEvery)
	defer cancel()
	all, err := peer.CallJSON[map[string][]byte](ctx, peers, leader, peer.Request{Method: http.MethodGet, Path: PositionsPath, Limit: maxPositions})
	if err != nil {
		return err
	}
	return f.SetLeaderPositions(all)
}

// ServePositions answers another node's FollowLeader.
func (f *Forwarder) ServePositions(w http.ResponseWriter, _ *http.Request) {
	_ = json.NewEncoder(w).Encode(f.Positions()) // a write fails only if the peer has disconnected
}
