package archiver

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net/http"
	"os"
	"slices"
	"strings"
	"sync"
	"time"

	"golang.org/x/sys/unix"

	"gatehouse/cluster/peer"
	"gatehouse/store/backup"
	"gatehouse/store/command"
)

// ProbePath is the endpoint at which a node checks, for a peer, that it can write to a backup's targets.
const ProbePath = "/backup/probe"

const (
	// probeTimeout is how long a target has to respond to a probe.
	probeTimeout = 10 * time.Second
	// maxProbeSize is large enough for two addresses and the sealed credentials (store/state).
	maxProbeSize = 64 << 10
)

type probeRequest struct {
	Target string `json:"target"`
	Keys   string `json:"keys"`
	Access []byte `json:"access"` // sealed, as in the state
	ID     string `json:"id"`     // identifies the requesting node's probe
}

type probeResponse struct {
	Error string `json:"error"`
}

// adminWriterName returns the writer name for this node's administrative writes. It differs from the node ID,
// under which the regular writers clean up.
func (c *Config) adminWriterName() string { return c.Node + "-admin" }

// probeFromAllNodes checks that every node can write to both targets and sees the same targets as this node. It
// returns the nodes that could not be asked: an unreachable node must not prevent a backup.
func (a *Archiver) probeFromAllNodes(ctx context.Context, t Targets, data, ring backup.Target) (unasked []string, err error) {
	row, err := t.addressRow(a.Keys)
	if err != nil {
		return nil, err
	}
	id := rand.Text()
	defer func() { err = errors.Join(err, backup.RemoveProbe(ctx, data, id), backup.RemoveProbe(ctx, ring, id)) }()
	for _, target := range slices.Compact([]backup.Target{data, ring}) {
		if err := backup.PutProbe(ctx, target, id); err != nil {
			return nil, WithWriteAccessHint(err)
		}
	}
	request, err := json.Marshal(probeRequest{row.Target, row.Keys, row.Access, id})
	if err != nil {
		return nil, err
	}
	others := a.Peers.Others()
	answers := make([]*probeResponse, len(others))
	var asking sync.WaitGroup
	for i, node := range others {
		asking.Go(func() { answers[i] = a.requestProbe(ctx, node, request) })
	}
	asking.Wait()
	var failed []string
	for i, answer := range answers {
		if answer == nil {
			unasked = append(unasked, a.Name(others[i]))
		} else if answer.Error != "" {
			failed = append(failed, "node "+a.Name(others[i])+": "+answer.Error)
		}
	}
	if len(failed) > 0 {
		return nil, errors.New(strings.Join(failed, "; "))
	}
	return unasked, nil
}

// requestProbe asks a node to probe the targets. It returns nil if the node is down, sealed, or runs a
// release without probes.
func (a *Archiver) requestProbe(ctx context.Context, node string, request []byte) *probeResponse {
	ctx, cancel := context.WithTimeout(ctx, probeTimeout+probeTimeout/2)
	defer cancel()
	answer, err := peer.CallJSON[probeResponse](ctx, a.Peers, node, peer.Request{Method: http.MethodPost, Path: ProbePath, Body: request, Limit: maxProbeSize})
	if err != nil {
		return nil
	}
	return &answer
}

// ServeProbe handles another node's request at ProbePath.
func (a *Archiver) ServeProbe(w http.ResponseWriter, r *http.Request) {
	var p probeRequest
	if err := json.NewDecoder(io.LimitReader(r.Body, maxProbeSize)).Decode(&p); err != nil || strings.ContainsAny(p.ID, "/.") {
		http.Error(w, "the request is malformed", http.StatusBadRequest)
		return
	}
	t, err := readTargets(a.Keys, &command.Backup{Target: p.Target, Keys: p.Keys, Access: p.Access})
	if err != nil {
		http.Error(w, err.Error(), http.StatusServiceUnavailable)
		return
	}
	var answer probeResponse
	if err := runWithTimeout(r.Context(), probeTimeout, func(ctx context.Context) error { return a.probeTargets(ctx, t, p.ID) }); err != nil {
		answer.Error = WithWriteAccessHint(err).Error()
	}
	_ = json.NewEncoder(w).Encode(answer) // fails only if the requesting node has disconnected
}

func (a *Archiver) probeTargets(ctx context.Context, t Targets, id string) error {
	for _, l := range slices.Compact([]backup.Location{t.Data, t.Keys}) {
		target, err := l.Open(a.adminWriterName())
		if err != nil {
			return err
		}
		own := id + "-" + a.Node
		if err = backup.PutProbe(ctx, target, own); err == nil {
			err = errors.Join(backup.CheckProbe(ctx, target, id), backup.RemoveProbe(ctx, target, own))
		}
		if err != nil {
			return fmt.Errorf("%s: %w", l.Address, err)
		}
	}
	return nil
}

var errTargetTimeout = errors.New("the target does not answer")

// runWithTimeout runs do in a goroutine and abandons it after limit, because a context cannot interrupt a
// call on a hung NFS mount.
func runWithTimeout(ctx context.Context, limit time.Duration, do func(context.Context) error) error {
	ctx, cancel := context.WithTimeoutCause(ctx, limit, errTargetTimeout)
	defer cancel()
	done := make(chan error, 1)
	go func() { done <- do(ctx) }()
	select {
	case err := <-done:
		return err
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}

// WithWriteAccessHint adds advice to an error about a folder that this node cannot write to.
func WithWriteAccessHint(err error) error {
	const install = "run 'gatehouse install --backup-folder DIR --restart' on that server"
	switch {
	case errors.Is(err, unix.EROFS):
		return fmt.Errorf("%w. Mount the folder writable; if the node runs as a service, %s", err, install)
	case errors.Is(err, fs.ErrPermission) && !errors.Is(err, backup.ErrStore):
		return fmt.Errorf("%w. The node runs as user %d. If it is a service, %s. Otherwise give the folder and its contents to a group that has "+
			"the same number on all servers and includes the node's user, with mode 2770", err, os.Geteuid(), install)
	}
	return err
}
