package counter

import (
	"context"
	"encoding/json"
	"net/http"
	"time"

	"gatehouse/cluster/peer"
)

const (
	// SyncPath is the endpoint at which a node takes another's copy of a request, and answers with its own status.
	SyncPath = "/counter/sync"
	// syncTimeout is the wait for a frozen node. What it misses, it gets from the next comparison.
	syncTimeout = time.Second
	// maxSyncMessage is several times the size of a request with a failure's text.
	maxSyncMessage = 8 << 10
)

type syncMessage struct {
	Teller  teller  `json:"teller"`
	Request Request `json:"request"`
}

// sync compares a teller's request with the copies of all nodes that answer, and returns the status that they have together.
func (b *Board) sync(ctx context.Context, t teller) Status {
	own := b.merge(t, Request{})
	if b.peers == nil {
		return own
	}
	body, err := json.Marshal(syncMessage{t, own.Request})
	if err != nil {
		return own
	}
	call := peer.Request{Method: http.MethodPost, Path: SyncPath, Body: body, Limit: maxSyncMessage}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), syncTimeout) // cancelling a call would close its connection
	defer cancel()

	others := b.peers.Others()
	answers := make(chan Status, len(others))
	for _, node := range others {
		go func() {
			theirs, _ := peer.CallJSON[Status](ctx, b.peers, node, call) // a node that is down knows nothing
			answers <- theirs
		}()
	}
	all := own
	for range others {
		theirs := <-answers
		all.Request = b.merge(t, theirs.Request).Request
		all.IsConnected = all.IsConnected || theirs.IsConnected
		all.IsUnplugged = all.IsUnplugged || theirs.IsUnplugged
	}
	return all
}

// ServeSync answers another node's call at SyncPath.
func (b *Board) ServeSync(w http.ResponseWriter, r *http.Request) {
	var m syncMessage
	if err := json.NewDecoder(http.MaxBytesReader(w, r.Body, maxSyncMessage)).Decode(&m); err != nil {
		http.Error(w, "the message names no request", http.StatusBadRequest)
		return
	}
	_ = json.NewEncoder(w).Encode(b.merge(m.Teller, m.Request)) // a write fails only if the peer has disconnected
}
