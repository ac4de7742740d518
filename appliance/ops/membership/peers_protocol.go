package membership

import (
	"context"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"

	"gatehouse/appliance/base/problem"
	"gatehouse/cluster/peer"
)

// A node without data asks its peers at peersPath of the Join channel: GET says what the peer is, and POST asks a member for an
// invitation, with which the node then joins like any other. Both sides prove the secret in proofHeader.
const (
	peersPath   = "/member/peers"
	proofHeader = "Gatehouse-Proof"
	// maxPeerAnswer fits a token and the headers.
	maxPeerAnswer = 4 * maxToken
)

// The role is part of a proof, so that the asker's own cannot be sent back to it.
const askerRole, answererRole = "gatehouse peers: asks", "gatehouse peers: answers"

// ErrOtherSecret means that the node at a peer's address does not have this node's secret.
var ErrOtherSecret = errors.New("it does not have this node's secret: give all nodes the same --peers-secret")

// PeerAnswer is what a peer says of itself.
type PeerAnswer struct {
	// Cluster is empty if the peer has no data either.
	Cluster string `json:"cluster,omitempty"`
	// WasMember is set if such a peer has traces of a former membership. Its disk may only be missing.
	WasMember bool `json:"was_member,omitempty"`
	// Process tells such a peer from another process with the same configuration.
	Process string `json:"process,omitempty"`
	// IsRemoved is set if the peer's cluster has removed the member that asks.
	IsRemoved bool `json:"is_removed,omitempty"`
	// Token is the invitation, if one was asked for.
	Token string `json:"token,omitempty"`
}

func prove(secret []byte, role string, binding []byte) string {
	mac := hmac.New(sha256.New, secret)
	mac.Write([]byte(role))
	mac.Write(binding)
	return hex.EncodeToString(mac.Sum(nil))
}

func hasProof(h http.Header, secret []byte, role string, binding []byte) bool {
	return hmac.Equal([]byte(h.Get(proofHeader)), []byte(prove(secret, role, binding)))
}

// Ask asks the peer at an address what it is. Error: ErrOtherSecret.
func (p Peers) Ask(ctx context.Context, address string) (*PeerAnswer, error) {
	return p.call(ctx, http.MethodGet, address, nil)
}

// RequestInvitation asks the member at an address to invite the process that waits at the address own.
func (p Peers) RequestInvitation(ctx context.Context, address, own, process string) (*Token, error) {
	answer, err := p.call(ctx, http.MethodPost, address, url.Values{"address": {own}, "process": {process}})
	if err != nil {
		return nil, err
	}
	return ParseToken(answer.Token)
}

func (p Peers) call(ctx context.Context, method, address string, query url.Values) (*PeerAnswer, error) {
	secret, err := p.ReadSecret()
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, 2*bodyTimeout)
	defer cancel()
	stranger, err := peer.DialStranger(ctx, address)
	if err != nil {
		return nil, fmt.Errorf("it does not answer: %w", err)
	}
	defer stranger.Close()

	r, err := http.NewRequestWithContext(ctx, method, "https://"+address+peersPath+"?"+query.Encode(), nil)
	if err != nil {
		return nil, err
	}
	r.Header.Set(proofHeader, prove(secret, askerRole, stranger.Binding))
	response, body, err := stranger.Do(r, maxPeerAnswer)
	if err != nil {
		return nil, fmt.Errorf("it does not answer: %w", err)
	}

	if response.StatusCode == http.StatusNotFound && response.Header.Get(proofHeader) == "" {
		return nil, errors.New("it runs without --peers")
	}
	if !hasProof(response.Header, secret, answererRole, stranger.Binding) {
		return nil, ErrOtherSecret
	}
	if why := problem.ParseFromPeer(body); why != nil {
		return nil, errors.New(why.Detail)
	}
	answer := &PeerAnswer{}
	return answer, json.Unmarshal(body, answer)
}

// serve returns a handler that passes on only the requests of nodes that have the secret, and calls denied for the others.
func (p Peers) serve(answer func(*http.Request) (*PeerAnswer, error), denied func(context.Context, error)) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Connection", "close")
		secret, noSecret := p.ReadSecret()
		binding, err := peer.Binding(r)
		if err = errors.Join(noSecret, err); err != nil || !hasProof(r.Header, secret, askerRole, binding) {
			denied(r.Context(), err)
			w.WriteHeader(http.StatusForbidden)
			return
		}
		w.Header().Set(proofHeader, prove(secret, answererRole, binding))
		out, err := answer(r)
		writeResponse(w, out, err)
	}
}

// WaitingHandler returns the Join channel's handler of a node without data.
func (p Peers) WaitingHandler(describe func() *PeerAnswer) http.Handler {
	answer := func(*http.Request) (*PeerAnswer, error) { return describe(), nil }
	mux := http.NewServeMux()
	mux.Handle("GET "+peersPath, p.serve(answer, func(context.Context, error) {})) // the asker reports it, and there is no audit log yet
	return mux
}
