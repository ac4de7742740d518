package auditlog

import (
	"context"
	"errors"
	"slices"
	"strconv"
	"time"

	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/base/proposal"
	"gatehouse/store/audit"
	"gatehouse/store/audit/trust"
	"gatehouse/store/command"
	"gatehouse/store/keys"
	"gatehouse/store/state/eventlog"
)

// Cosignature describes a witness's signature that is stored with the log.
type Cosignature struct {
	Origin  string
	Size    int64
	Witness string
	At      time.Time
}

// Cosign verifies a checkpoint and its witness signature, then records the signature in the log. The
// checkpoint must belong to the caller's log; administrators may also use the system log.
func (s *Service) Cosign(ctx context.Context, c access.Caller, vkey string, checkpoint []byte, idem *proposal.Idempotency) (*Cosignature, error) {
	if err := s.Cluster.Read(ctx); err != nil {
		return nil, err
	}
	cp, err := audit.ParseCheckpoint(checkpoint)
	if err != nil {
		return nil, problem.New(problem.BadValue, "%v", err).WithField("checkpoint")
	}
	name, err := s.matchCheckpoint(c, cp)
	if err != nil {
		return nil, err
	}
	if name == audit.System {
		c = withoutTenant(c)
	}
	return s.storeCosignature(ctx, c, name, cp, vkey, checkpoint, idem)
}

// storeCosignature verifies and stores a cosignature of a log's checkpoint.
func (s *Service) storeCosignature(ctx context.Context, c access.Caller, name string, cp *audit.Checkpoint, vkey string,
	checkpoint []byte, idem *proposal.Idempotency) (*Cosignature, error) {
	at, err := trust.VerifyCosignature(vkey, checkpoint)
	if err != nil {
		return nil, problem.New(problem.BadValue, "%v", err).WithField("witness")
	}
	line, err := trust.FindSignatureLine(vkey, checkpoint)
	if err != nil {
		return nil, problem.New(problem.BadValue, "%v", err).WithField("witness")
	}
	e := proposal.Event(c, audit.AuditCosign, "log", name)
	e.Facts = map[string]string{"origin": cp.Origin, "size": strconv.FormatInt(cp.Size, 10), "root": cp.Root.String(), "witness": vkey,
		"cosigned_at": at.Format(time.RFC3339), "cosignature": line}
	_, err = s.Propose(ctx, c, command.Type_COSIGN, &command.Cosign{Cosignature: &command.Cosignature{Size: uint64(cp.Size), Witness: vkey, Line: line}},
		idem, e)
	return &Cosignature{cp.Origin, cp.Size, vkey, at}, err
}

// matchCheckpoint returns the name of the log that cp belongs to, and checks that cp covers a prefix of that
// log.
func (s *Service) matchCheckpoint(c access.Caller, cp *audit.Checkpoint) (string, error) {
	_, tenant, epoch, err := audit.ParseOrigin(cp.Origin)
	if err != nil {
		return "", problem.New(problem.BadValue, "%v", err).WithField("checkpoint")
	}
	name, err := s.LogFor(c, tenant == audit.System)
	if err != nil {
		return "", err
	}
	log := s.State.Log(name)
	h, err := log.Head()
	if err != nil {
		return "", err
	}
	if next, _ := audit.NextEpoch(cp.Origin); next == h.Origin {
		ended, err := s.State.Log(eventlog.EpochLogName(name, uint64(epoch))).Head()
		if err != nil {
			return "", err
		}
		return "", problem.New(problem.BadValue, "%s was closed at size %d, but the checkpoint has size %d", cp.Origin,
			ended.Size, cp.Size).WithField("checkpoint").WithAdvice("keep the checkpoint: it proves what the log contained")
	}
	if h.Origin != cp.Origin {
		return "", problem.New(problem.BadValue, "the checkpoint belongs to log %s, but your log is %s", cp.Origin, h.Origin).WithField("checkpoint")
	}
	if cp.Size == 0 || cp.Size > h.Size {
		return "", problem.New(problem.BadValue,
			"the checkpoint covers %d events, but the log has only %d: keep the checkpoint, it may prove that the log was truncated",
			cp.Size, h.Size).WithField("checkpoint")
	}
	root, err := audit.Root(cp.Size, log)
	if err != nil {
		return "", damagedError(err, h.Origin)
	}
	if root != cp.Root {
		return "", problem.New(problem.BadValue, "the log had a different root at %d events: keep the checkpoint, it may prove that the log was rewritten",
			cp.Size).WithField("checkpoint")
	}
	return name, nil
}

// keyOverlap is how long the old and the new key both sign, so that auditors can switch to the new one.
const keyOverlap = 30 * 24 * time.Hour

// signingKeyObjectType is the object type of audit events about the logs' keys.
const signingKeyObjectType = "signing_key"

// RotateSigningKey creates a new signing key for the logs. The previous key also signs until it is retired. The system
// log records both keys, and carries both signatures from then on.
func (s *Service) RotateSigningKey(ctx context.Context, c access.Caller, idem *proposal.Idempotency) error {
	if again, err := proposal.LookupReplay(s.State, c.Client, idem); again != nil || err != nil {
		return err
	}
	before, err := s.SigningKeys()
	if err != nil {
		return err
	}
	if len(before) > 1 {
		return overlapError(keys.ErrOverlap)
	}
	// Record the rotation first, so that none can happen unaudited. If it then fails, the caller repeats the
	// request.
	begun := proposal.Event(c, audit.LogKeyRotate, signingKeyObjectType, "")
	begun.Facts = map[string]string{"phase": "begin", "key": before[0].Key}
	if err := s.Record(ctx, withoutTenant(c), begun); err != nil {
		return err
	}
	if _, _, err := s.KeyRotator.RotateSigning(ctx); errors.Is(err, keys.ErrOverlap) {
		return overlapError(err)
	} else if err != nil {
		return err
	}
	after, err := s.SigningKeys()
	if err != nil {
		return err
	}
	done := proposal.Event(c, audit.LogKeyRotate, signingKeyObjectType, "")
	done.Facts = map[string]string{"phase": "done", "earlier_key": before[0].Key, "key": after[0].Key}
	_, err = s.Propose(ctx, withoutTenant(c), command.Type_RECORD, nil, idem, done)
	return err
}

func overlapError(err error) error {
	return problem.New(problem.Busy, "two keys are already in use: retire the earlier one first").WithCause(err)
}

// RetireSigningKey ends the overlap by destroying the previous key.
func (s *Service) RetireSigningKey(ctx context.Context, c access.Caller, early bool, idem *proposal.Idempotency) error {
	again, err := proposal.LookupReplay(s.State, c.Client, idem)
	if err != nil {
		return err
	}
	var old, active *keys.SigningKey
	for _, k := range s.Keys.SigningKeys() {
		switch k.State {
		case "overlapping":
			old = &k
		case "active":
			active = &k
		}
	}
	// An earlier attempt may have stopped after its first event, before the key was destroyed.
	if again != nil && (old == nil || active.Created.Unix() >= again.AtNs/int64(time.Second)) {
		return nil
	}
	if old == nil || active == nil {
		return problem.New(problem.NotFound, "there is only one signing key").WithAdvice("create a new key first")
	}
	together := s.Now().Sub(active.Created)
	if together < keyOverlap && !early {
		return problem.New(problem.Busy, "both keys have been in use for %d days; auditors have %d days to switch to the new one",
			int(together.Hours())/24, int(keyOverlap.Hours())/24)
	}
	// Record the retirement in every log, with the log's size. Auditors limit the key to that size, and find
	// it in their own bundle.
	logs, err := s.Logs()
	if err != nil {
		return err
	}
	for _, name := range logs {
		if err := s.recordRetirement(ctx, c, name, together < keyOverlap, idem); err != nil {
			return err
		}
		idem = nil // only the first event carries the idempotency key
	}
	s.signing.Lock() // blocks signing while the key is destroyed
	defer s.signing.Unlock()
	return s.KeyRotator.RetireSigning(ctx, old.ID)
}

// recordRetirement records in a log that its previous key no longer signs.
func (s *Service) recordRetirement(ctx context.Context, c access.Caller, name string, early bool, idem *proposal.Idempotency) error {
	h, err := s.State.Log(name).Head()
	if err != nil {
		return err
	}
	verifiers, err := s.Keys.Verifiers(h.Origin)
	if err != nil {
		return err
	}
	e := proposal.Event(c, audit.KeyDestroy, signingKeyObjectType, "")
	e.Facts = map[string]string{"key": verifiers[len(verifiers)-1], "log_size": strconv.FormatInt(h.Size, 10), "early": strconv.FormatBool(early)}
	if c.Tenant = name; name == audit.System {
		c.Tenant = ""
	}
	_, err = s.Propose(ctx, c, command.Type_RECORD, nil, idem, e)
	return err
}

// SigningKey is a key that currently signs the logs.
type SigningKey struct {
	Key     string // verifier key of the system log, in note format
	Active  bool   // false for the previous key, which also signs until it is retired
	Created time.Time
}

// SigningKeys returns the active key and, during an overlap, the previous one.
func (s *Service) SigningKeys() ([]SigningKey, error) {
	h, err := s.State.Log(audit.System).Head()
	if err != nil {
		return nil, err
	}
	verifiers, err := s.Keys.Verifiers(h.Origin)
	if err != nil {
		return nil, err
	}
	var all []SigningKey
	for _, k := range slices.Backward(s.Keys.SigningKeys()) { // the newest is the active one
		if k.State != "retired" && len(all) < len(verifiers) {
			all = append(all, SigningKey{verifiers[len(all)], k.State == "active", k.Created})
		}
	}
	return all, nil
}

// withoutTenant returns c with its tenant cleared, so that its events go to the system log.
func withoutTenant(c access.Caller) access.Caller {
	c.Tenant = ""
	return c
}
