package tenantkey

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"strings"
	"sync"
	"time"

	"gatehouse/appliance/base/problem"
	"gatehouse/cluster/peer"
	"gatehouse/store/command"
)

// The endpoints at which a node answers its peers.
const (
	ProbePath  = "/tenant-keys/probe"
	StatusPath = "/tenant-keys"
)

const (
	// probeTimeout leaves a node time to log in to its HSM.
	probeTimeout = 40 * time.Second
	// statusTimeout is short, because a status needs no HSM and a person is waiting.
	statusTimeout = 3 * time.Second
	// maxMessage is ample for an error text for each of a few thousand tenants.
	maxMessage = 1 << 20
)

// probe asks a node to unlock a tenant's next record. The node then serves the tenant without a pause when the change
// is committed.
type probe struct {
	Tenant string `json:"tenant"`
	Key    []byte `json:"key"`
	Label  string `json:"label"`
	Secret []byte `json:"secret"` // encrypted by the HSM
}

type probeAnswer struct {
	Error string `json:"error,omitempty"`
}

// probeAll proves that every member can decrypt the tenant's secret.
func (m *Manager) probeAll(ctx context.Context, p probe) error {
	ctx, cancel := context.WithTimeout(ctx, probeTimeout)
	defer cancel()
	nodes := m.members()
	answers := make([]probeAnswer, len(nodes))
	var asking sync.WaitGroup
	for i, node := range nodes {
		asking.Go(func() {
			if node == m.Node {
				answers[i] = m.answerProbe(ctx, p)
			} else if err := m.ask(ctx, node, ProbePath, p, &answers[i]); err != nil {
				answers[i].Error = "it does not answer"
			}
		})
	}
	asking.Wait()
	var failed []string
	for i, a := range answers {
		if a.Error != "" {
			failed = append(failed, fmt.Sprintf("node %s cannot use the key (%s)", m.Name(nodes[i]), a.Error))
		}
	}
	if len(failed) > 0 {
		return problem.New(problem.ClusterState, "%s", strings.Join(failed, "; ")).
			WithAdvice("the tenant is unchanged; repeat the request when every node is up and unsealed, and its HSM has the key")
	}
	return nil
}

func (m *Manager) members() []string { return append([]string{m.Node}, m.Peers.Others()...) }

func (m *Manager) answerProbe(ctx context.Context, p probe) probeAnswer {
	t, err := m.Keys.Tenant(p.Tenant, p.Key)
	if err == nil && m.isSlotKey(p.Label) {
		err = errSlotKey
	}
	if err == nil {
		err = m.unlock(ctx, t, p.Tenant, &command.HSMKey{Label: p.Label, Secret: p.Secret})
	}
	if err != nil {
		return probeAnswer{err.Error()}
	}
	return probeAnswer{}
}

// ServeProbe handles another node's request at ProbePath.
func (m *Manager) ServeProbe(w http.ResponseWriter, r *http.Request) {
	var p probe
	if err := json.NewDecoder(io.LimitReader(r.Body, maxMessage)).Decode(&p); err != nil {
		http.Error(w, "the request is malformed", http.StatusBadRequest)
		return
	}
	_ = json.NewEncoder(w).Encode(m.answerProbe(r.Context(), p)) // fails only if the other node has disconnected
}

// ServeStatus handles another node's request at StatusPath.
func (m *Manager) ServeStatus(w http.ResponseWriter, _ *http.Request) {
	all, err := m.localStatus()
	if err != nil {
		http.Error(w, err.Error(), http.StatusServiceUnavailable)
		return
	}
	_ = json.NewEncoder(w).Encode(all) // fails only if the other node has disconnected
}

func (m *Manager) ask(ctx context.Context, node, path string, question, answer any) error {
	body, err := json.Marshal(question)
	if err != nil {
		return err
	}
	b, _, err := peer.Call(ctx, m.Peers, node, peer.Request{Method: http.MethodPost, Path: path, Body: body, Limit: maxMessage})
	if err != nil {
		return err
	}
	return json.Unmarshal(b, answer)
}
