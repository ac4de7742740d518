package session

import (
	"context"
	"encoding/json"
	"net/http"

	"gatehouse/appliance/kyc/records"
	"gatehouse/cluster/peer"
	"gatehouse/store/command"
	"gatehouse/store/state"
)

// A load balancer may send each request of a session to another node, and a memo is too large to move. So the later checks and
// the verification go to its holder: the node that checked the document last.
const (
	// HolderPath is the endpoint at which a node says whether it holds a picture's memo and can take more work.
	HolderPath = "/arrivals/holder"
	// CheckPath is the endpoint at which a node checks a picture that has arrived at another.
	CheckPath = "/arrivals/check"

	// holderTimeoutParts divides precheckTimeout into the wait for a frozen node. Measuring again takes about as long.
	holderTimeoutParts = 10
	// maxArrivalMessage is several times the size of an arrival with two pictures' records.
	maxArrivalMessage = 16 << 10
	// maxForwarded leaves half of the 64 connections to a peer for the commands.
	maxForwarded = 32
)

// findHolder returns the holder of a session's memo, or "" if there is none, or if it is busy or does not answer.
func (s *Service) findHolder(ctx context.Context, row *command.Session) string {
	last := state.EvidenceIn(row, state.SlotFront)
	if last == nil || row.Ticket == nil || last.Specimen != "" || s.peers == nil {
		return ""
	}
	if back := state.EvidenceIn(row, state.SlotBack); back.GetAddedNs() >= last.AddedNs {
		last = back
	}
	if s.isHolder(row, last) {
		return s.store.Node
	}
	others := s.peers.Others()
	answers := make(chan string, len(others))
	for _, node := range others {
		go func() {
			// The slower answers are left to arrive, because cancelling a request closes its connection.
			ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), s.precheckTimeout/holderTimeoutParts)
			defer cancel()
			if holds, _ := ask[bool](ctx, s.peers, node, HolderPath, arrival{Tenant: row.Tenant, Session: row.Id, Picture: last}); !holds {
				node = ""
			}
			answers <- node
		}()
	}
	for range others {
		if node := <-answers; node != "" {
			return node
		}
	}
	return ""
}

func (s *Service) isHolder(row *command.Session, e *command.Evidence) bool {
	return s.pipeline.Memos().Has(row, e) && !s.jobs.Busy() && s.nodes.TakesJobs()
}

// checkAtHolder has another node check a picture if that holds the memo. It returns nil if this node must do it.
func (s *Service) checkAtHolder(ctx context.Context, row *command.Session, a arrival) *verdict {
	node := s.findHolder(ctx, row)
	if node == "" || node == s.store.Node {
		return nil
	}
	defer s.forwarded.Add(-1)
	if s.forwarded.Add(1) > maxForwarded {
		return nil
	}
	v, err := ask[*verdict](ctx, s.peers, node, CheckPath, a)
	if err != nil {
		s.store.Log.Warn("another node did not check an uploaded picture", "session", row.Id, "node", node, "error", err)
		return nil
	}
	return v
}

func ask[T any](ctx context.Context, peers peer.Sender, node, path string, a arrival) (answer T, err error) {
	body, err := json.Marshal(a)
	if err != nil {
		return answer, err
	}
	return peer.CallJSON[T](ctx, peers, node, peer.Request{Method: http.MethodPost, Path: path, Body: body, Limit: maxArrivalMessage})
}

// ServeArrival answers another node's request at HolderPath or CheckPath.
func (s *Service) ServeArrival(w http.ResponseWriter, r *http.Request) {
	var a arrival
	err := json.NewDecoder(http.MaxBytesReader(w, r.Body, maxArrivalMessage)).Decode(&a)
	if err != nil || a.Picture.GetSize() <= 0 || a.OtherSide.GetSize() < 0 || max(a.Picture.Size, a.OtherSide.GetSize()) > records.MaxEvidence() {
		http.Error(w, "the request names no picture", http.StatusBadRequest)
		return
	}
	row, err := s.store.Session(a.Tenant, a.Session)
	if err != nil {
		http.Error(w, "this node cannot read the session", http.StatusNotFound)
		return
	}
	ctx, cancel := context.WithTimeout(r.Context(), s.precheckTimeout)
	defer cancel()
	var answer any
	if r.URL.Path == HolderPath {
		answer = s.isHolder(row, a.Picture)
	} else {
		answer = s.checkHere(ctx, row, a)
	}
	_ = json.NewEncoder(w).Encode(answer) // a write fails only if the peer has disconnected
}
