package auditlog

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"
	"time"

	"golang.org/x/mod/sumdb/note"

	"gatehouse/appliance/base/access"
	"gatehouse/cluster/peer"
	"gatehouse/store/audit"
	"gatehouse/store/command"
	"gatehouse/store/state"
)

const (
	// CosignEvery is the interval at which the other nodes cosign the logs that have grown.
	CosignEvery = time.Hour
	FirstCosign = time.Minute // delay after startup
	// minCosignGrowth is the number of new events after which a log is cosigned again. A round of cosigning
	// itself adds fewer.
	minCosignGrowth = 64

	// CosignPath is the endpoint at which a node cosigns the leader's checkpoints.
	CosignPath    = "/audit/cosign"
	vkeyHeader    = "Gatehouse-Witness"
	cosignTimeout = 10 * time.Second
)

// errCheckpointMismatch means that a checkpoint does not match this node's state.
var errCheckpointMismatch = errors.New("the checkpoint does not match this cluster's log")

// Cosigner returns the leader's periodic step, which asks the other nodes to cosign the logs that have grown
// since its last call.
func (s *Service) Cosigner() func(context.Context) {
	last := map[string]int64{}
	return func(ctx context.Context) {
		if len(s.Others.Others()) == 0 || s.Keys.Sealed() {
			return
		}
		if err := s.collectCosignatures(ctx, last); err != nil && ctx.Err() == nil {
			s.Log.Warn("not all nodes have cosigned all audit logs", "error", err)
		}
	}
}

// collectCosignatures asks the other nodes to cosign each log that has grown. Each node compares the root
// with its own log.
func (s *Service) collectCosignatures(ctx context.Context, last map[string]int64) error {
	logs, err := s.Logs()
	if err != nil {
		return err
	}
	var errs []error
	for _, name := range logs {
		h, err := s.State.Log(name).Head()
		if err != nil {
			return err
		}
		if h.Size < last[h.Origin]+minCosignGrowth {
			continue
		}
		checkpoint, err := s.Checkpoint(ctx, name)
		if err != nil {
			return err
		}
		all := true
		for _, node := range s.Others.Others() {
			if err := s.requestCosignature(ctx, node, name, checkpoint); err != nil {
				all = false
				errs = append(errs, fmt.Errorf("node %s, log %s: %w", node, h.Origin, err))
			}
		}
		if all {
			last[h.Origin] = h.Size
		}
	}
	return errors.Join(errs...)
}

func (s *Service) requestCosignature(ctx context.Context, node, name string, checkpoint []byte) error {
	within, cancel := context.WithTimeout(ctx, cosignTimeout)
	defer cancel()
	b, header, err := peer.Call(within, s.Others, node, peer.Request{Method: http.MethodPost, Path: CosignPath, Body: checkpoint, Limit: audit.MaxCheckpoint})
	if err != nil {
		return err
	}
	cp, err := audit.ParseCheckpoint(b)
	if err != nil {
		return err
	}
	own, err := audit.ParseCheckpoint(checkpoint)
	if err != nil {
		return err
	}
	if cp.Origin != own.Origin || cp.Size != own.Size || cp.Root != own.Root {
		return errCheckpointMismatch
	}
	vkey := header.Get(vkeyHeader)
	if known, err := s.witnessKey(node); err != nil || known != vkey {
		return fmt.Errorf("%w: the node cosigned with a key that is not its registered key: %v", errCheckpointMismatch, err)
	}
	tenant := name
	if name == audit.System {
		tenant = ""
	}
	_, err = s.storeCosignature(ctx, access.Caller{Tenant: tenant}, name, cp, vkey, b, nil)
	return err
}

// witnessKey returns the key that a member cosigns with.
func (s *Service) witnessKey(node string) (string, error) {
	m, err := state.Read(s.State, func(v *state.View) (*command.Member, error) { return v.Member(node) })
	return m.GetWitness(), err
}

// witnessLines returns the lines of a trust policy that list the cluster's nodes as witnesses.
func (s *Service) witnessLines() (string, error) {
	rows, err := state.Read(s.State, (*state.View).Members)
	if err != nil {
		return "", err
	}
	var lines strings.Builder
	for _, m := range rows {
		if m.Witness != "" {
			fmt.Fprintf(&lines, "witness %s %s\n", m.Id, m.Witness)
		}
	}
	return lines.String(), nil
}

// ServeCosign handles the leader's request at CosignPath.
func (s *Service) ServeCosign(w http.ResponseWriter, r *http.Request) {
	b, err := io.ReadAll(http.MaxBytesReader(w, r.Body, audit.MaxCheckpoint))
	var vkey string
	if err == nil {
		b, vkey, err = s.cosign(r.Context(), b)
	}
	if err != nil {
		s.Log.Warn("another node's checkpoint was not cosigned", "error", err)
		http.Error(w, err.Error(), http.StatusConflict)
		return
	}
	w.Header().Set(vkeyHeader, vkey)
	_, _ = w.Write(b) // fails only if the requesting node has disconnected
}

// cosign cosigns a checkpoint if this cluster signed it and this node's log has the same root.
func (s *Service) cosign(ctx context.Context, checkpoint []byte) (cosigned []byte, vkey string, err error) {
	if err := s.Cluster.Read(ctx); err != nil {
		return nil, "", err
	}
	cp, err := audit.ParseCheckpoint(checkpoint)
	if err != nil {
		return nil, "", err
	}
	keys, err := s.Keys.Verifiers(cp.Origin)
	if err != nil {
		return nil, "", err
	}
	var known []note.Verifier
	for _, k := range keys {
		v, err := note.NewVerifier(k)
		if err != nil {
			return nil, "", err
		}
		known = append(known, v)
	}
	if _, err := audit.VerifyCheckpoint(checkpoint, cp.Origin, note.VerifierList(known...)); err != nil {
		return nil, "", err
	}
	_, name, _, err := audit.ParseOrigin(cp.Origin)
	if err != nil {
		return nil, "", err
	}
	log := s.State.Log(name)
	h, err := log.Head()
	if err != nil {
		return nil, "", err
	}
	if h.Origin != cp.Origin || cp.Size == 0 || cp.Size > h.Size {
		return nil, "", fmt.Errorf("%w: %s has %d events on this node, but the checkpoint has %d", errCheckpointMismatch, h.Origin, h.Size, cp.Size)
	}
	root, err := audit.Root(cp.Size, log)
	if err != nil {
		return nil, "", err
	}
	if root != cp.Root {
		return nil, "", fmt.Errorf("%w: root hash mismatch for %s at %d events", errCheckpointMismatch, h.Origin, cp.Size)
	}
	w, err := s.Witness()
	if err != nil {
		return nil, "", err
	}
	cosigned, err = w.Cosign(checkpoint, s.Now())
	return cosigned, w.Vkey(), err
}
