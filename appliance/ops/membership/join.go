package membership

import (
	"bytes"
	"context"
	"crypto/sha256"
	"crypto/subtle"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptrace"
	"slices"
	"strconv"
	"sync/atomic"
	"time"

	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/base/proposal"
	"gatehouse/cluster/peer"
	"gatehouse/cluster/pki"
	"gatehouse/store/audit"
	"gatehouse/store/command"
	"gatehouse/store/id"
	"gatehouse/store/state"
	"gatehouse/store/state/roster"
)

const (
	maxJoin = 64 << 10
	// maxJoinResponse is large enough for a whole key-ring (store/keys: 64 MiB) in base64.
	maxJoinResponse = 96 << 20
	joinTimeout     = 30 * time.Second
	// bodyTimeout is long enough to read a join request of a few kilobytes.
	bodyTimeout = 5 * time.Second
	// maxSkew is the largest allowed clock difference between two nodes: a certificate issued by one must be
	// valid for the other.
	maxSkew = time.Minute
)

// JoinRequest is what an invited node sends in order to join.
type JoinRequest struct {
	Invitation string    `json:"invitation"`
	Secret     []byte    `json:"secret"`
	Node       string    `json:"node"`
	Name       string    `json:"name,omitempty"`
	Address    string    `json:"address"`
	Request    []byte    `json:"request"`  // certificate signing request
	Receiver   []byte    `json:"receiver"` // public key that the keys are sealed to
	Release    string    `json:"release"`
	Commands   uint32    `json:"commands"` // newest command version that the node supports
	Clock      time.Time `json:"clock"`
	// Needs is not zero if the node unseals with an HSM.
	Needs uint32 `json:"needs,omitempty"`
	// KeysTried is set if the node's HSM has decrypted the TenantKeys of an earlier response.
	KeysTried bool `json:"keys_tried,omitempty"`
	// KeyBesideData is set if the node's key file would be on its data's file system.
	KeyBesideData bool `json:"key_beside_data,omitempty"`
}

// JoinResponse holds what a node needs to become a member.
type JoinResponse struct {
	Certificate []byte   `json:"certificate"`
	Authority   []byte   `json:"authority"` // the issuing CA
	Keys        []byte   `json:"keys"`      // sealed to the receiver
	Index       uint64   `json:"index"`     // log entry that the response reflects
	Members     []Member `json:"members"`
	Trusted     [][]byte `json:"trusted,omitempty"` // certificates of the trusted CAs
	// APIAuthority is the CA of the API's certificates with its sealed key, if the cluster has one.
	APIAuthority *command.Authority `json:"api_authority,omitempty"`
	// TenantKeys, if set, is all that the response holds: the node is not admitted until it has tried them.
	TenantKeys []TenantKey `json:"tenant_keys,omitempty"`
}

// Endpoints on the peer port.
const (
	joinPath        = "/member/join"
	statusPath      = "/member/status"
	certificatePath = "/member/certificate"
)

// Handle registers the endpoints that members call.
func (s *Service) Handle(mux *http.ServeMux) {
	mux.HandleFunc("POST "+joinPath, s.serveJoin)
	mux.HandleFunc("GET "+statusPath, func(w http.ResponseWriter, r *http.Request) {
		report := s.buildReport()
		if since, err := strconv.ParseUint(r.FormValue("directory"), 10, 64); err == nil {
			report.Directory = s.Directory.updateIfNewer(since)
		}
		writeResponse(w, report, nil)
	})
	mux.HandleFunc("GET "+pingPath, func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusNoContent) })
	mux.HandleFunc("POST "+certificatePath, s.serveCertificate(s.reissueCertificate))
	mux.HandleFunc("POST "+transferPath, s.serveTransfer)
	mux.HandleFunc("POST "+demotePath, s.serveDemote)
	mux.HandleFunc("POST "+resizePath, s.serveResize)
	mux.HandleFunc("POST "+addressPath, s.serveAddress)
}

// HandleJoin registers the endpoints for new nodes, on a channel that needs no client certificate.
func (s *Service) HandleJoin(mux *http.ServeMux) {
	mux.HandleFunc("POST "+joinPath, s.serveJoin)
	if s.Peers.IsSet() {
		s.handlePeers(mux)
	}
}

// serveJoin admits a node if this one is the leader, and otherwise forwards the request to the leader.
func (s *Service) serveJoin(w http.ResponseWriter, r *http.Request) {
	ctx, cancel := context.WithTimeout(r.Context(), joinTimeout)
	defer cancel()
	b, err := readJoinBody(w, r)
	if err != nil {
		writeResponse(w, nil, problem.New(problem.Malformed, "%v", err))
		return
	}
	if leader := s.Raft.Status().Leader; !s.Raft.IsLeader() && leader != "" && peer.SenderID(r) == "" {
		s.forwardJoin(ctx, w, leader, b)
		return
	}
	var a JoinRequest
	if err := json.Unmarshal(b, &a); err != nil {
		writeResponse(w, nil, problem.New(problem.Malformed, "%v", err))
		return
	}
	welcome, err := s.admitNode(ctx, &a)
	if err != nil {
		s.Log.Warn("a node was rejected", "node", truncateForLog(a.Node), "address", truncateForLog(a.Address), "error", err)
	}
	writeResponse(w, welcome, err)
}

// readJoinBody reads the body of an unauthenticated request. Its deadline keeps a silent client from holding
// a connection slot for long.
func readJoinBody(w http.ResponseWriter, r *http.Request) ([]byte, error) {
	c := http.NewResponseController(w)
	if err := c.SetReadDeadline(time.Now().Add(bodyTimeout)); err != nil {
		return nil, err
	}
	b, err := io.ReadAll(http.MaxBytesReader(w, r.Body, maxJoin))
	if err != nil {
		return nil, err
	}
	return b, c.SetReadDeadline(time.Time{}) // the deadline would otherwise cut off the response too
}

// truncateForLog shortens untrusted input for the log.
func truncateForLog(s string) string { return s[:min(len(s), 64)] }

// forwardJoin proxies a join request to the leader.
func (s *Service) forwardJoin(ctx context.Context, w http.ResponseWriter, leader string, b []byte) {
	r, err := http.NewRequestWithContext(ctx, http.MethodPost, joinPath, bytes.NewReader(b))
	if err != nil {
		writeResponse(w, nil, err)
		return
	}
	answer, err := s.Port.Do(peer.RPC, leader, r)
	if err != nil {
		writeResponse(w, nil, problem.New(problem.Unavailable, "the leader cannot be reached").WithCause(err))
		return
	}
	defer answer.Body.Close()
	w.WriteHeader(answer.StatusCode)
	_, _ = io.Copy(w, io.LimitReader(answer.Body, maxJoinResponse))
}

func writeResponse(w http.ResponseWriter, v any, err error) {
	if err != nil {
		problem.WriteToPeer(w, err)
		return
	}
	_ = json.NewEncoder(w).Encode(v) // fails only if the caller has disconnected
}

// admitNode makes an invited node a member, and returns its certificate and the cluster's keys.
func (s *Service) admitNode(ctx context.Context, a *JoinRequest) (*JoinResponse, error) {
	if err := s.Raft.Read(ctx); err != nil {
		return nil, err
	}
	invitation, err := s.checkInvitation(a)
	if err != nil { // checked before locking, so that uninvited callers block no one
		if errors.Is(err, proposal.Refusal(roster.NoInvitation)) {
			s.recordDenial(ctx)
		}
		return nil, err
	}
	s.joining.Lock()
	defer s.joining.Unlock()
	if !s.Raft.IsLeader() { // the lock only orders the leader's own steps
		return nil, problem.New(problem.Unavailable, "the leader is changing")
	}
	now := s.Now()
	host, port, bad := net.SplitHostPort(a.Address)
	switch skew := a.Clock.Sub(now).Abs(); {
	case id.Check(id.Node, a.Node) != nil:
		return nil, problem.New(problem.Malformed, "the join request has no valid node id")
	case bad != nil || host == "" || port == "":
		return nil, problem.New(problem.Malformed, "the join request has no valid HOST:PORT address")
	case skew > maxSkew:
		return nil, problem.New(problem.ClusterState,
			"the clocks of the new node and the leader differ by %v, more than the allowed %v: synchronise both with the bank's time server",
			skew.Round(time.Second), maxSkew)
	case s.Keys.Sealed():
		return nil, problem.New(problem.Sealed, "the leader is sealed and cannot hand over the cluster's keys")
	}
	a.Secret = nil
	if err := s.checkKeyPlace(a); err != nil {
		return nil, err
	}
	if untried, err := s.checkSealPolicy(a); err != nil || len(untried) > 0 {
		return &JoinResponse{TenantKeys: untried}, err
	}
	cert, by, err := s.issueCertificate(a.Request, a.Node)
	if err != nil {
		return nil, err
	}
	w := &JoinResponse{Certificate: cert.Raw, Authority: by.Raw}
	if w.Keys, err = s.Keys.HandOver(a.Receiver, a.Node); err != nil {
		return nil, err
	}
	if err := s.removeReplaced(ctx, invitation.Replaces, a); err != nil {
		return nil, err
	}
	key := pki.Fingerprint(cert)
	e := &command.Event{Action: string(audit.NodeMemberJoin), ObjectType: "node", ObjectId: a.Node, Result: string(audit.OK),
		Facts: map[string]string{"address": a.Address, "invitation": a.Invitation, "release": a.Release}}
	if invitation.NoVote {
		e.Facts["no_vote"] = "true"
	}
	issued := &command.Event{Action: string(audit.KeyCertificateIssue), ObjectType: "node", ObjectId: a.Node, ObjectSha256: key[:], Result: string(audit.OK)}
	_, err = s.Propose(ctx, access.Caller{}, command.Type_JOIN, &command.Join{Invitation: a.Invitation, Member: &command.Member{
		Id: a.Node, Name: a.Name, Address: a.Address, Key: key[:], Release: a.Release, Commands: a.Commands}}, nil, e, issued)
	if errors.Is(err, problem.New(problem.Exists, "")) {
		return nil, s.conflictError(a.Name, a.Address, "")
	}
	if err != nil {
		return nil, err
	}
	s.Directory.UpdateFromState(s.State)
	return w, s.view(func(v *state.View) error {
		rows, err := v.Members()
		if err != nil {
			return err
		}
		if w.APIAuthority, err = v.APIAuthority(); err != nil {
			return err
		}
		row, err := v.CA()
		w.Index, w.Members, w.Trusted = v.Index(), membersFromRows(rows), trustedCAs(row)
		return err
	})
}

// removeReplaced removes the member that a new node replaces if it has the new node's name or address, which
// must be unique. It first checks everything else that could reject the new node, so that no member is
// removed in vain.
func (s *Service) removeReplaced(ctx context.Context, replaced string, a *JoinRequest) error {
	m, err := s.Directory.find(replaced)
	if err != nil || m.Removed || !m.conflictsWith(a.Name, a.Address) {
		return nil // the replaced member is removed once the new node is a voter
	}
	name := s.Directory.Name(replaced)
	if s.IsUp(replaced) {
		return problem.New(problem.ClusterState,
			"%s still answers: stop it and try again in a few seconds, or choose another --name and address for the new node", name)
	}
	if slices.ContainsFunc(s.Directory.All(), func(o Member) bool { return !o.Removed && o.Node != replaced && o.conflictsWith(a.Name, a.Address) }) {
		return s.conflictError(a.Name, a.Address, replaced)
	}
	var active uint64
	if err := s.view(func(v *state.View) error { active = v.Version(); return nil }); err != nil {
		return err
	}
	if uint64(a.Commands) < active {
		return proposal.Refusal(state.VersionUnsupported)
	}
	if !s.isDispensable(replaced) {
		if err := s.checkNoLastCopies(ctx, replaced); err != nil {
			return err
		}
	}
	if err := s.checkRemovable(replaced); err != nil {
		return err
	}
	return s.proposeAsNode(ctx, command.Type_REMOVE_MEMBER, &command.RemoveMember{Node: replaced}, audit.NodeMemberRemove, "node", replaced)
}

// conflictError returns an error that names the member that already has the name or the address. The last
// argument is the ID of a node to ignore.
func (s *Service) conflictError(name, address, but string) error {
	for _, m := range s.Directory.All() {
		switch {
		case m.Removed, m.Node == but:
		case name != "" && m.Name == name:
			return problem.New(problem.Exists, "a node named %s exists: choose another --name, or remove that node first ('gatehouse cluster remove %s')",
				name, name)
		case m.Address == address:
			return problem.New(problem.Exists, "%s already has the address %s: choose another one, or remove that node first ('gatehouse cluster remove %s')",
				s.Directory.Name(m.Node), address, s.Directory.Name(m.Node))
		}
	}
	return proposal.Refusal(state.Exists)
}

// checkInvitation returns the request's invitation if the secret matches and it has not expired. The state
// makes the final decision on its use.
func (s *Service) checkInvitation(a *JoinRequest) (*command.Invitation, error) {
	var i *command.Invitation
	err := s.view(func(v *state.View) (err error) { i, err = v.Invitation(a.Invitation); return err })
	sum := sha256.Sum256(a.Secret)
	switch {
	case errors.Is(err, state.ErrNotFound):
		return nil, proposal.Refusal(roster.NoInvitation)
	case err != nil:
		return nil, err
	case subtle.ConstantTimeCompare(i.Secret, sum[:]) != 1, i.ExpiresNs <= s.Now().UnixNano():
		return nil, proposal.Refusal(roster.NoInvitation)
	}
	return i, nil
}

// Join sends a join request to each of the token's addresses in turn. Errors: ErrRefused, ErrUnreachable.
func Join(ctx context.Context, t *Token, a JoinRequest) (*JoinResponse, error) {
	var tried []error
	unknown := ""
	for i, address := range t.Addresses {
		w, sent, err := joinAt(ctx, t, a, i)
		switch {
		case err == nil:
			return w, nil
		case errors.Is(err, ErrRefused):
			return nil, fmt.Errorf("%w%s", err, unknown)
		case sent:
			unknown = fmt.Sprintf("; the node may have joined although the answer was lost: if 'gatehouse cluster status' lists %s, remove it "+
				"('gatehouse cluster remove %s') and create a new invitation", a.Node, a.Node)
		}
		tried = append(tried, fmt.Errorf("%s: %w", address, err))
	}
	return nil, fmt.Errorf("%w: %w%s", ErrUnreachable, errors.Join(tried...), unknown)
}

// joinAt sends the request to the token's i-th address. sent reports whether the member may have received it,
// whatever the response.
func joinAt(ctx context.Context, t *Token, a JoinRequest, i int) (w *JoinResponse, sent bool, err error) {
	ctx, cancel := context.WithTimeout(ctx, joinTimeout)
	defer cancel()
	var wrote atomic.Bool
	ctx = httptrace.WithClientTrace(ctx, &httptrace.ClientTrace{WroteHeaders: func() { wrote.Store(true) }})
	a.Invitation, a.Secret = t.Invitation, t.Secret
	b, err := json.Marshal(a)
	if err != nil {
		return nil, false, err
	}
	r, err := http.NewRequestWithContext(ctx, http.MethodPost, "https://"+t.Addresses[i]+joinPath, bytes.NewReader(b))
	if err != nil {
		return nil, false, err
	}
	answer, err := peer.JoinTransport(t.Cluster, t.keyPinAt(i), t.pinnedCAs()...).RoundTrip(r)
	if err != nil {
		return nil, wrote.Load(), err
	}
	defer answer.Body.Close()
	b, err = io.ReadAll(io.LimitReader(answer.Body, maxJoinResponse))
	if err != nil {
		return nil, true, err
	}
	if answer.StatusCode != http.StatusOK {
		switch why := problem.ParseFromPeer(b); {
		case why == nil:
			return nil, true, fmt.Errorf("status %d: %.200s", answer.StatusCode, b)
		case why.Kind == problem.Unavailable:
			return nil, true, fmt.Errorf("the member is unavailable: %s", why.Detail)
		default:
			return nil, true, fmt.Errorf("%w: %s", ErrRefused, why.Detail)
		}
	}
	w = &JoinResponse{}
	return w, true, json.Unmarshal(b, w)
}

// checkKeyPlace refuses a node whose copied disk would open the data of a cluster that has gone live.
func (s *Service) checkKeyPlace(a *JoinRequest) error {
	hasGoneLive, err := state.Read(s.State, (*state.View).HasAnyGoneLive)
	if err != nil || !hasGoneLive || !a.KeyBesideData {
		return err
	}
	return problem.New(problem.ClusterState, "the cluster is live, and the node's key file would be on its data's file system: "+
		"join with --seal-file on another one, or with an HSM; the invitation is still valid")
}
