package tenantkey

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"
	"sync"
	"time"

	"gatehouse/appliance/base/problem"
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
func (k *Keeper) probeAll(ctx context.Context, p probe) error {
	ctx, cancel := context.WithTimeout(ctx, probeTimeout)
	defer cancel()
	nodes := k.members()
	answers := make([]probeAnswer, len(nodes))
	var asking sync.WaitGroup
	for i, node := range nodes {
		asking.Go(func() {
			if node == k.Node {
				answers[i] = k.answerProbe(ctx, p)
			} else if err := k.ask(ctx, node, ProbePath, p, &answers[i]); err != nil {
				answers[i].Error = "it does not answer"
			}
		})
	}
	asking.Wait()
	var failed []string
	for i, a := range answers {
		if a.Error != "" {
			failed = append(failed, fmt.Sprintf("node %s cannot use the key (%s)", k.Name(nodes[i]), a.Error))
		}
	}
	if len(failed) > 0 {
		return problem.New(problem.ClusterState, "%s", strings.Join(failed, "; ")).
			WithAdvice("the tenant is unchanged; repeat the request when every node is up and unsealed, and its HSM has the key")
	}
	return nil
}

func (k *Keeper) members() []string { return append([]string{k.Node}, k.Peers.Others()...) }

func (k *Keeper) answerProbe(ctx context.Context, p probe) probeAnswer {
	t, err := k.Keys.Tenant(p.Tenant, p.Key)
	if err == nil && k.isSlotKey(p.Label) {
		err = errSlotKey
	}
	if err == nil {
		err = k.unlock(ctx, t, p.Tenant, &command.HSMKey{Label: p.Label, Secret: p.Secret})
	}
	if err != nil {
		return probeAnswer{err.Error()}
	}
	return probeAnswer{}
}

// ServeProbe handles another node's request at ProbePath.
func (k *Keeper) ServeProbe(w http.ResponseWriter, r *http.Request) {
	var p probe
	if err := json.NewDecoder(io.LimitReader(r.Body, maxMessage)).Decode(&p); err != nil {
		http.Error(w, "the request is malformed", http.StatusBadRequest)
		return
	}
	_ = json.NewEncoder(w).Encode(k.answerProbe(r.Context(), p)) // fails only if the other node has disconnected
}

// ServeStatus handles another node's request at StatusPath.
func (k *Keeper) ServeStatus(w http.ResponseWriter, _ *http.Request) {
	all, err := k.localStatus()
	if err != nil {
		http.Error(w, err.Error(), http.StatusServiceUnavailable)
		return
	}
	_ = json.NewEncoder(w).Encode(all) // fails only if the other node has disconnected
}

func (k *Keeper) ask(ctx context.Context, node, path string, question, answer any) error {
	body, err := json.Marshal(question)
	if err != nil {
		return err
	}
	r, err := http.NewRequestWithContext(ctx, http.MethodPost, path, bytes.NewReader(body))
	if err != nil {
		return err
	}
	response, err := k.Peers.Do(node, r)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		return errors.New(response.Status)
	}
	return json.NewDecoder(io.LimitReader(response.Body, maxMessage)).Decode(answer)
}
