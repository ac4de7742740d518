package hsmseal

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"sync"
	"time"

	"gatehouse/cluster/peer"
	"gatehouse/store/keys/hsm"
)

// The count in the state can be reset, and knows no PIN, because the state goes to backups. So a node asks the other
// members which PINs they have had rejected, and compares those with its own. Nothing about its own PIN leaves it.

// RejectedPath is the endpoint at which a node, sealed or not, tells its peers of its rejected PINs.
const RejectedPath = "/hsm/rejected"

const (
	// askTimeout is short, because a member that is down delays each login by as much.
	askTimeout = 2 * time.Second
	// maxAnswer is ample for the hashes that a login file keeps.
	maxAnswer = 64 << 10
)

// ServeRejected returns the handler of RejectedPath for a node's login file.
func ServeRejected(loginFile string) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		rejected, err := hsm.ReadRejectedPINs(loginFile, r.URL.Query().Get("token"))
		if err != nil {
			http.Error(w, err.Error(), http.StatusInternalServerError)
			return
		}
		_ = json.NewEncoder(w).Encode(rejected) // fails only if the other node has disconnected
	}
}

// earlierTries lists the members that have tried a PIN in vain, and those that may have. None tries it twice.
type earlierTries struct{ rejected, silent []string }

// askPeers finds the earlier tries of a login's PIN. Members that do not answer count only if there is a reason to
// doubt the PIN, so that they do not otherwise keep the rest sealed.
func (c Counter) askPeers(ctx context.Context, l hsm.Login, unproven bool) (tries earlierTries) {
	ctx, cancel := context.WithTimeout(ctx, askTimeout)
	defer cancel()
	nodes := c.Peers.Others()
	answers, failures := make([]hsm.RejectedPINs, len(nodes)), make([]error, len(nodes))
	var asking sync.WaitGroup
	for i, node := range nodes {
		asking.Go(func() { answers[i], failures[i] = c.ask(ctx, node, l.Token) })
	}
	asking.Wait()
	for i, node := range nodes { // one at a time, because each hash takes 64 MiB
		if failures[i] != nil {
			tries.silent = append(tries.silent, node)
		} else if l.IsAmong(answers[i]) {
			tries.rejected = append(tries.rejected, node)
		}
	}
	if !unproven && len(tries.rejected) == 0 {
		tries.silent = nil
	}
	return tries
}

func (c Counter) ask(ctx context.Context, node, token string) (hsm.RejectedPINs, error) {
	return peer.CallJSON[hsm.RejectedPINs](ctx, c.Peers, node,
		peer.Request{Method: http.MethodGet, Path: RejectedPath + "?token=" + url.QueryEscape(token), Limit: maxAnswer})
}

// check returns an error if a login could be the third try of its PIN. ahead lists the members that are logging in.
func (e earlierTries) check(token string, ahead []string) error {
	nodes := slices.Compact(slices.Sorted(slices.Values(slices.Concat(e.rejected, e.silent, ahead))))
	switch {
	case len(nodes) < hsm.MaxFailures:
		return nil
	case len(e.rejected) > 0:
		return fmt.Errorf("%w: token %q has rejected it on another node, so it is not tried again: write the right PIN to this node's PIN file",
			hsm.ErrWrongPIN, token)
	}
	return fmt.Errorf("%w: token %q may have rejected this PIN on the members %v: start those that are down, or remove them from the cluster",
		hsm.ErrPINBlocked, token, nodes)
}
