package webhook

import (
	"context"
	"encoding/json"
	"net/http"
	"time"

	"gatehouse/appliance/base/problem"
	"gatehouse/cluster/peer"
)

const (
	// AttemptsPath is the endpoint at which the leader serves its recent delivery attempts to the other
	// nodes.
	AttemptsPath = "/webhooks/tries/"
	// fetchAttemptsTimeout limits the request to the leader, whose response is about 30 KB.
	fetchAttemptsTimeout = 5 * time.Second
	maxAttemptsResponse  = 1 << 20
)

// FetchAttempts fetches the recent delivery attempts from the leader, which is the node that sends webhook
// events.
func FetchAttempts(ctx context.Context, peers peer.Sender, leader, webhook string) (all []Attempt, err error) {
	ctx, cancel := context.WithTimeout(ctx, fetchAttemptsTimeout)
	defer cancel()
	defer func() {
		if err != nil {
			err = problem.New(problem.Unavailable, "cannot fetch the delivery attempts from the leader").WithCause(err)
		}
	}()
	return peer.CallJSON[[]Attempt](ctx, peers, leader, peer.Request{Method: http.MethodGet, Path: AttemptsPath + webhook, Limit: maxAttemptsResponse})
}

// ServeAttempts handles another node's FetchAttempts request.
func (n *Notifier) ServeAttempts(w http.ResponseWriter, r *http.Request) {
	_ = json.NewEncoder(w).Encode(n.Attempts(r.PathValue("webhook"))) // a write fails only if the peer has disconnected
}
