// Package auditlog serves the audit logs: event search, signed checkpoints, proofs against them, and bundles
// that an auditor can verify without trusting this program. It also moves full segments of the logs into
// files.
//
// It must never sign uncommitted state, never show a tenant another tenant's log, and never show an event
// before the access is recorded in the log.
package auditlog

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"strings"
	"sync"

	"golang.org/x/mod/sumdb/tlog"

	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/base/proposal"
	"gatehouse/cluster/peer"
	"gatehouse/store/audit"
	"gatehouse/store/audit/segment"
	"gatehouse/store/audit/trust"
	"gatehouse/store/keys"
	"gatehouse/store/state"
	"gatehouse/store/state/eventlog"
)

// Config holds the dependencies of a Service.
type Config struct {
	proposal.Backend
	Dir string // holds the segment files and the last signed checkpoints
	// KeyRotator changes the logs' signing keys on all nodes.
	KeyRotator interface {
		RotateSigning(context.Context) (old, fresh keys.SigningKey, err error)
		RetireSigning(ctx context.Context, id uint32) error
	}
	// Witness returns this node's cosigning key. Others are the other nodes that cosign. A node without peers
	// does not cosign.
	Witness func() (*trust.Witness, error)
	Others  peer.Members
	// IsLeader reports whether this node is the leader, which seals segments for the cluster.
	IsLeader func() bool
	// Tick advances the state's clock, which anchors the logs that have grown.
	Tick    func(context.Context) error
	Version string
	// ActorName returns the name of a tenant's user or API client, or "" if there is none.
	ActorName func(tenant, actor string) string
}

// Service reads, signs and exports the audit logs. It is safe for concurrent use.
type Service struct {
	Config
	signer  *audit.Signer
	signing sync.Mutex // serialises signing, so that a smaller size never follows a larger one
	nonces  sync.Mutex // prevents a nonce from being written twice
	finder  *eventFinder
}

// Open reads the last signed checkpoints and compares them with the state. A log that does not extend its
// checkpoint has forked, and the node must not serve.
func Open(c Config) (*Service, error) {
	signer, err := audit.OpenSigner(filepath.Join(c.Dir, "last-signed"), c.Keys.Signers)
	if err != nil {
		return nil, err
	}
	l := &Service{Config: c, signer: signer, finder: newEventFinder(c.State)}
	return l, l.Check()
}

// Check verifies that the logs in the state extend the checkpoints that this node has signed. Call it at
// startup and after receiving another node's state. Errors: those of package audit, state.ErrUnusable.
func (s *Service) Check() error {
	s.signing.Lock()
	defer s.signing.Unlock()
	logs, err := s.allLogs()
	if err != nil {
		return err
	}
	for _, name := range logs {
		log := s.State.Log(name)
		h, err := log.Head()
		if err != nil {
			return err
		}
		if err := log.CheckSegments(); err != nil {
			return err
		}
		if isClosed(name) { // a closed log no longer grows
			continue
		}
		if err := s.signer.Check(h.Origin, h.Size, log); err != nil {
			return fmt.Errorf("audit log %s: %w", h.Origin, err)
		}
	}
	return nil
}

// Logs returns the names of the system log and of each tenant's log.
func (s *Service) Logs() (logs []string, err error) {
	return logs, s.State.View(func(v *state.View) error { logs, err = v.Logs(); return err })
}

// allLogs returns Logs followed by the logs of closed epochs.
func (s *Service) allLogs() (logs []string, err error) {
	return logs, s.State.View(func(v *state.View) error { logs, err = v.AllLogs(); return err })
}

// Size returns a log's origin and size.
func (s *Service) Size(log string) (origin string, size int64, err error) {
	h, err := s.State.Log(log).Head()
	return h.Origin, h.Size, err
}

// Scan calls do for the leaves in [from, to), in order. It is for the node's internal use: the access is not
// audited.
func (s *Service) Scan(ctx context.Context, log string, from, to int64, do func(seq int64, leaf []byte) error) error {
	return s.State.Log(log).Scan(ctx, from, to, do)
}

// LogFor returns the name of the caller's tenant log or, if system is set, of the system log, which only
// platform administrators may read.
func (s *Service) LogFor(c access.Caller, system bool) (string, error) {
	if !system {
		return c.Tenant, nil
	}
	if !c.HasRole(access.PlatformAdmin) {
		return "", problem.New(problem.Forbidden, "the system log requires the role platform_admin").WithField("log")
	}
	return audit.System, nil
}

// LogNameInEpoch returns the name of a log in an epoch, which is either the current one or a closed, read-only one.
func (s *Service) LogNameInEpoch(log string, epoch int64) (string, error) {
	present, err := state.Read(s.State, func(v *state.View) (uint64, error) { return v.Epoch(), nil })
	if err != nil {
		return "", err
	}
	switch {
	case epoch == int64(present):
		return log, nil
	case epoch < 1, epoch > int64(present):
		return "", problem.New(problem.BadValue, "the epoch is out of range (1 to %d)", present).WithField("epoch")
	}
	return eventlog.EpochLogName(log, uint64(epoch)), nil
}

// isClosed reports whether a log name, as returned by LogNameInEpoch, belongs to a closed epoch.
func isClosed(log string) bool { return strings.Contains(log, "/") }

// Checkpoint signs the current head of a log.
func (s *Service) Checkpoint(ctx context.Context, log string) ([]byte, error) {
	if err := s.Cluster.Read(ctx); err != nil {
		return nil, err
	}
	s.signing.Lock()
	defer s.signing.Unlock()
	note, _, err := s.signHead(log)
	return note, err
}

func (s *Service) signHead(name string) (note []byte, size int64, err error) {
	log := s.State.Log(name)
	h, err := log.Head()
	if err != nil {
		return nil, 0, err
	}
	if h.Size == 0 {
		return nil, 0, problem.New(problem.NotFound, "the log is empty").WithAdvice("try again after the first event")
	}
	if note, err = s.signer.Sign(h.Origin, h.Size, log); errors.Is(err, segment.ErrDamaged) {
		err = damagedError(err, h.Origin)
	}
	return note, h.Size, err
}

// Key returns the verifier key for a log's checkpoints, as text.
func (s *Service) Key(log string) (string, error) {
	h, err := s.State.Log(log).Head()
	if err != nil {
		return "", err
	}
	return s.Keys.Verifier(h.Origin)
}

// Page is a run of consecutive events.
type Page struct {
	Origin string
	Size   int64
	First  int64
	Leaves [][]byte
}

// Events returns up to limit events, starting at sequence number from. A negative from counts from the end.
// The access is recorded in the audit log before Events returns.
func (s *Service) Events(ctx context.Context, c access.Caller, name string, from int64, limit int) (*Page, error) {
	if err := s.Cluster.Read(ctx); err != nil {
		return nil, err
	}
	log := s.State.Log(name)
	h, err := log.Head()
	if err != nil {
		return nil, err
	}
	p := &Page{Origin: h.Origin, Size: h.Size, First: from}
	if from < 0 {
		p.First = max(0, h.Size+from)
	}
	err = log.Scan(ctx, p.First, min(h.Size, p.First+int64(limit)), func(_ int64, leaf []byte) error {
		p.Leaves = append(p.Leaves, bytes.Clone(leaf))
		return nil
	})
	if err != nil {
		return nil, damagedError(err, h.Origin)
	}
	if len(p.Leaves) == 0 { // nothing is shown
		return p, nil
	}
	return p, s.recordAccess(ctx, c, name, map[string]string{"events": fmt.Sprintf("%d-%d", p.First, p.First+int64(len(p.Leaves))-1)})
}

// recordAccess records that a log is about to be shown.
func (s *Service) recordAccess(ctx context.Context, c access.Caller, log string, what map[string]string) error {
	e := proposal.Event(c, audit.AccessAudit, "log", log)
	e.Facts = what
	return s.Record(ctx, c, e)
}

// damagedError wraps err as a problem.Damaged, unless it says itself what is wrong, or is caused by cancellation, shutdown or a missing key.
func damagedError(err error, origin string) error {
	if errors.Is(err, context.Canceled) || errors.Is(err, context.DeadlineExceeded) || errors.Is(err, state.ErrClosed) {
		return err
	}
	if errors.As(err, new(*problem.Problem)) || errors.Is(err, keys.ErrSealed) || errors.Is(err, keys.ErrUnknownKey) {
		return err
	}
	return problem.New(problem.Damaged, "the audit log %s cannot be read", origin).WithCause(err)
}

// Proof returns an event's exact bytes and its inclusion proof under a newly signed checkpoint.
func (s *Service) Proof(ctx context.Context, c access.Caller, name string, seq int64) (leaf, proof []byte, err error) {
	if err := s.Cluster.Read(ctx); err != nil {
		return nil, nil, err
	}
	p := audit.Proof{Index: seq}
	var size int64
	s.signing.Lock()
	p.Checkpoint, size, err = s.signHead(name)
	s.signing.Unlock()
	if err != nil {
		return nil, nil, err
	}
	if seq >= size {
		return nil, nil, problem.New(problem.NotFound, "the log has %d events, and the last one is number %d", size,
			size-1).WithField("seq").WithAdvice("choose a number in this range")
	}
	log := s.State.Log(name)
	if p.Hashes, err = audit.InclusionProof(size, seq, log); err != nil {
		return nil, nil, damagedError(err, name)
	}
	if leaf, err = log.Leaf(seq); err != nil {
		return nil, nil, damagedError(err, name)
	}
	return leaf, p.Encode(), s.recordAccess(ctx, c, name, map[string]string{"events": fmt.Sprint(seq)})
}

// ConsistencyProof returns a proof that the log at size from is a prefix of the log at size to. If to is 0, the
// current size is used.
func (s *Service) ConsistencyProof(ctx context.Context, name string, from, to int64) (origin string, size int64, proof []string, err error) {
	if err := s.Cluster.Read(ctx); err != nil {
		return "", 0, nil, err
	}
	log := s.State.Log(name)
	h, err := log.Head()
	if err != nil {
		return "", 0, nil, err
	}
	if size = to; size == 0 {
		size = h.Size
	}
	if from < 0 || from > size || size > h.Size {
		return "", 0, nil, problem.New(problem.BadValue, "from and to must satisfy from ≤ to ≤ %d, the size of the log", h.Size).WithField("from")
	}
	var all []tlog.Hash
	if all, err = audit.ConsistencyProof(from, size, log); errors.Is(err, audit.ErrProof) {
		return "", 0, nil, problem.New(problem.BadValue, "%v", err).WithField("from")
	} else if err != nil {
		return "", 0, nil, damagedError(err, h.Origin)
	}
	for _, h := range all {
		proof = append(proof, h.String())
	}
	return h.Origin, size, proof, nil
}
