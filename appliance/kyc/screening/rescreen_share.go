package screening

import (
	"context"
	"encoding/json"
	"errors"
	"net/http"
	"sync"
	"time"

	"gatehouse/cluster/peer"
)

// This file divides a run between the nodes. Another node only names the sessions about which there is anything to say, and the leader
// compares those again. So no personal data travels, and only the leader decides what is raised.

// SharePath is where a node takes its share of a run, on the peer port.
const SharePath = "/screening/share"

const (
	// roundLength is how long a node should take for one share. It bounds the work that a new leader or a new version repeats.
	roundLength = 2 * time.Second
	// A share grows from minShare to maxShare sessions, by at most shareGrowth in a round.
	minShare, maxShare, shareGrowth = 16, 16384, 8
	// shareTimeout is how long the leader waits for another node before it does that share itself.
	shareTimeout = 5 * roundLength
	// loadTimeout is how long a node waits for its lists before it declines a share. They go on loading.
	loadTimeout = roundLength / 4
	// peerRest is how long a node that has declined or failed is not asked.
	peerRest = 10 * time.Second
	// maxShareBytes limits a request or an answer, which has at most the ids of a share.
	maxShareBytes = 64 * maxShare
)

type shareRequest struct {
	runPart
	Sessions []string
}

type shareAnswer struct {
	Clear uint64   // customers who were compared, and about whom there is nothing to say
	Noted []string // the sessions of the others
}

// pace is how much a node is given in a round.
type pace struct {
	size      int
	restUntil time.Time
}

func (p *pace) adjust(sessions int, took time.Duration) {
	fitting := int(float64(sessions) * float64(roundLength) / float64(max(took, time.Millisecond)))
	p.size = max(minShare, min(fitting, p.size*shareGrowth, maxShare))
}

// share is one node's sessions in a round, and what came of them.
type share struct {
	node     string // empty for this one
	sessions []string
	compared uint64
	noted    []*customer
	err      error
}

// divide returns the shares of the next sessions, this node's first. It returns none at the end.
func (r *rescreenRun) divide(after string) (shares []*share, err error) {
	nodes := []string{""}
	if r.s.Peers != nil {
		nodes = append(nodes, r.s.Peers.Others()...)
	}

	for _, node := range nodes {
		if r.paces[node] == nil {
			r.paces[node] = &pace{size: minShare}
		}
		if time.Now().Before(r.paces[node].restUntil) {
			continue
		}
		sessions, err := r.s.sessionsAfter(r.Tenant, after, r.paces[node].size)
		if len(sessions) == 0 || err != nil {
			return shares, err
		}
		shares = append(shares, &share{node: node, sessions: sessions})
		after = sessions[len(sessions)-1]
	}
	return shares, nil
}

// screenShares lets the nodes compare their shares at the same time.
func (r *rescreenRun) screenShares(ctx context.Context, c *comparison, shares []*share) (err error) {
	var all sync.WaitGroup
	for _, one := range shares {
		all.Go(func() {
			began, answer := time.Now(), shareAnswer{Noted: one.sessions}
			if one.node != "" {
				answer = r.askPeer(ctx, one)
			}
			one.compared, one.noted, one.err = r.s.screenSessions(ctx, r.worker, c, answer.Noted)
			one.compared += answer.Clear
			r.paces[one.node].adjust(len(one.sessions), time.Since(began))
		})
	}
	all.Wait()

	for _, one := range shares {
		err = errors.Join(err, one.err)
	}
	return err
}

// askPeer returns a node's answer. If there is none, it leaves all sessions to the leader.
func (r *rescreenRun) askPeer(ctx context.Context, one *share) (answer shareAnswer) {
	ctx, cancel := context.WithTimeout(ctx, shareTimeout)
	defer cancel()

	body, err := json.Marshal(shareRequest{r.runPart, one.sessions})
	if err == nil {
		request := peer.Request{Method: http.MethodPost, Path: SharePath, Body: body, Limit: maxShareBytes}
		answer, err = peer.CallJSON[shareAnswer](ctx, r.s.Peers, one.node, request)
	}
	if err != nil {
		r.s.Log.Debug("a node takes no share of the rescreening for now", "node", one.node, "error", err)
		*r.paces[one.node] = pace{size: minShare, restUntil: time.Now().Add(peerRest)}
		return shareAnswer{Noted: one.sessions}
	}
	return answer
}

// ServeShare compares the customers that the leader has given to this node.
func (s *Service) ServeShare(w http.ResponseWriter, r *http.Request) {
	var q shareRequest
	if err := json.NewDecoder(http.MaxBytesReader(w, r.Body, maxShareBytes)).Decode(&q); err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}
	answer, err := s.screenShare(r.Context(), q)
	if err != nil {
		http.Error(w, err.Error(), http.StatusServiceUnavailable)
		return
	}
	_ = json.NewEncoder(w).Encode(answer) // the leader notices an incomplete answer
}

func (s *Service) screenShare(ctx context.Context, q shareRequest) (answer shareAnswer, err error) {
	loading, cancel := context.WithTimeout(ctx, loadTimeout)
	defer cancel()
	if err := s.Cluster.Read(loading); err != nil { // a session that this node lacks would pass for one that is gone
		return answer, err
	}
	c, err := s.comparisonFor(loading, q.runPart)
	if err != nil {
		return answer, err
	}
	if c == nil {
		return answer, errors.New("this node finds no entries to compare with")
	}

	compared, noted, err := s.screenSessions(ctx, s.Walks.Worker(q.Tenant, priorityOf(q.Part == milderPart)), c, q.Sessions)
	for _, f := range noted {
		answer.Noted = append(answer.Noted, f.session)
	}
	answer.Clear = compared - uint64(len(noted))
	return answer, err
}

func hitsOf(customers []*customer) (all []customerHit) {
	for _, f := range customers {
		all = append(all, f.hits...)
	}
	return all
}
