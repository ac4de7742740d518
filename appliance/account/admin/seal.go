package admin

import (
	"cmp"
	"context"
	"errors"
	"io/fs"
	"slices"
	"strconv"
	"time"

	"golang.org/x/sys/unix"

	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/base/proposal"
	"gatehouse/store/audit"
	"gatehouse/store/command"
	"gatehouse/store/keys"
)

// SealStatus reports whether the node is sealed and how it can be unsealed.
func (s *Service) SealStatus() keys.Status { return s.Keys.Status() }

// Seal records the action in the audit log and then wipes all keys from memory.
func (s *Service) Seal(ctx context.Context, c access.Caller) error {
	s.seal.Lock()
	defer s.seal.Unlock()
	if err := s.requireWayToUnseal(ctx); err != nil {
		return err
	}
	if err := s.recordSystemEvent(ctx, c, audit.SealSeal, "node", s.Node, audit.OK, nil); err != nil {
		return err
	}
	marked := s.Keys.SetManual(true) // the keys are wiped even if this fails
	s.Closing()
	s.Keys.Seal()
	s.Closed()
	return marked
}

// Unseal tries to unseal the node with the slots of one kind.
func (s *Service) Unseal(ctx context.Context, c access.Caller, m keys.Method) error {
	s.seal.Lock()
	defer s.seal.Unlock()
	facts := map[string]string{"kind": string(m.Kind())}
	if m.Kind() == keys.Shamir {
		facts["kind"] = "share" // each event is about one share
	}
	err := s.Keys.Unseal(ctx, m)
	if m.Kind() == keys.File && errors.Is(err, fs.ErrPermission) {
		return problem.New(problem.WrongSecret, "the node's user may not read the key file").WithCause(err)
	}
	if err != nil {
		if p := s.sealProblem(err); p != nil {
			if p.Kind == problem.WrongSecret {
				if err := s.recordSystemEvent(ctx, c, audit.SealUnsealFailed, "node", s.Node, audit.Failed, facts); err != nil {
					return err
				}
			}
			return p
		}
		return err
	}
	return s.finishUnseal(ctx, c, facts)
}

// finishUnseal records an unseal. If the audit event cannot be written, it seals the node again.
func (s *Service) finishUnseal(ctx context.Context, c access.Caller, facts map[string]string) error {
	if err := s.recordSystemEvent(ctx, c, audit.SealUnseal, "node", s.Node, audit.OK, facts); err != nil {
		s.Keys.Seal()
		s.Closed()
		return err
	}
	if s.Keys.Sealed() { // more shares are needed
		return nil
	}
	s.Opened()
	return s.Keys.SetManual(false)
}

// sealProblem converts a key store error to a problem for the caller. It returns nil if the node itself is at
// fault.
func (s *Service) sealProblem(err error) *problem.Problem {
	if p := hsmProblem(err); p != nil {
		return p
	}
	node := cmp.Or(s.Name, "the node") // named because the caller may have meant another node
	switch {
	case errors.Is(err, keys.ErrTooSoon):
		p := problem.New(problem.TooMany, "%v", keys.ErrTooSoon).WithCause(err)
		p.After = time.Second
		return p
	case errors.Is(err, keys.ErrNotSealed):
		return problem.New(problem.NotSealed, "%s is not sealed", node)
	case errors.Is(err, keys.ErrLastSlot):
		return problem.New(problem.LastOne, "the slot cannot be removed: %v", err)
	case errors.Is(err, keys.ErrWeakPassphrase):
		return problem.New(problem.BadValue, "%v", keys.ErrWeakPassphrase).WithField("passphrase")
	case errors.Is(err, keys.ErrShares):
		return problem.New(problem.BadValue, "%v", keys.ErrShares).WithField("shares")
	case errors.Is(err, keys.ErrExists):
		return problem.New(problem.Exists, "the key file already exists").WithField("path").
			WithAdvice("choose another path; if that file is damaged, you can also move it away")
	case errors.Is(err, keys.ErrLimit), errors.Is(err, keys.ErrName):
		return problem.New(problem.BadValue, "the seal cannot have more slots of this kind")
	case errors.Is(err, keys.ErrSealed):
		return problem.New(problem.Sealed, "the node is sealed")
	}
	for _, wrong := range []error{keys.ErrWrongPassphrase, keys.ErrWrongShare, keys.ErrDamagedShare, keys.ErrSameShare,
		keys.ErrUnknownSlot, keys.ErrDamagedFile, keys.ErrNoSlot, keys.ErrWrongKey, keys.ErrPermissions, fs.ErrNotExist} {
		if errors.Is(err, wrong) {
			if missing := (*fs.PathError)(nil); wrong == fs.ErrNotExist && errors.As(err, &missing) {
				p := problem.New(problem.WrongSecret, "%s cannot find its key file %s", node, missing.Path).WithCause(err)
				p.Next = "put the file there, or unseal the node in another way"
				return p
			}
			return problem.New(problem.WrongSecret, "%v", wrong).WithCause(err)
		}
	}
	return nil
}

// AddSlot adds another way to unseal this node. Shares are returned only this once.
func (s *Service) AddSlot(ctx context.Context, c access.Caller, m keys.Method) (keys.Slot, []string, error) {
	if file, ok := m.(keys.KeyFile); ok {
		if err := cmp.Or(s.refuseIfHSMRequired("a key file cannot be added"), s.checkKeyFilePlace(file.Path)); err != nil {
			return keys.Slot{}, nil, err
		}
	}
	return s.addPermittedSlot(ctx, c, s.Node, m, func() (keys.Slot, []string, error) { return s.Keys.Add(ctx, m) })
}

// AddClusterSlot adds a set of shares that unseals every node.
func (s *Service) AddClusterSlot(ctx context.Context, c access.Caller, m keys.Shares) (keys.Slot, []string, error) {
	return s.addPermittedSlot(ctx, c, "", m, func() (keys.Slot, []string, error) {
		info, slot, texts, err := s.Keys.NewClusterSlot(m.Threshold, m.Count)
		if err == nil {
			err = s.Distributor.AddClusterSlot(ctx, slot)
		}
		return info, texts, err
	})
}

// slotMaker adds a slot, and returns it with its shares.
type slotMaker func() (keys.Slot, []string, error)

// addPermittedSlot adds a slot to a node, or to all if node is empty. In a cluster that has gone live, that takes two people:
// its secret opens a stolen disk, and shares also give emergency access.
func (s *Service) addPermittedSlot(ctx context.Context, c access.Caller, node string, m keys.Method, add slotMaker) (keys.Slot, []string, error) {
	plan := &command.SlotPlan{Kind: string(m.Kind()), Node: node}
	switch m := m.(type) {
	case keys.KeyFile:
		plan.Path = m.Path
	case keys.HSMKey:
		plan.HsmKey = m.Label
	case keys.Shares:
		plan.Threshold = uint32(m.Threshold)
		plan.Shares = uint32(m.Count)
	}

	var slot keys.Slot
	var shares []string
	err := s.WithPermit(ctx, c, &command.Permit{Slot: plan}, func() (err error) {
		slot, shares, err = s.addSlot(ctx, c, m, add)
		return err
	})
	return slot, shares, err
}

// addSlot writes one audit event before add, and another with the slot ID afterwards.
func (s *Service) addSlot(ctx context.Context, c access.Caller, m keys.Method, add slotMaker) (keys.Slot, []string, error) {
	facts := map[string]string{"kind": string(m.Kind()), "step": "begun"}
	if split, ok := m.(keys.Shares); ok {
		facts["threshold"], facts["shares"] = strconv.Itoa(split.Threshold), strconv.Itoa(split.Count)
	}
	if err := s.recordSystemEvent(ctx, c, audit.SealSlotAdd, "slot", "", audit.OK, facts); err != nil {
		return keys.Slot{}, nil, err
	}
	slot, texts, err := add()
	if m.Kind() == keys.File && isPathError(err) {
		err = problem.New(problem.BadValue, "the key file cannot be created there").WithField("path").WithCause(err).
			WithAdvice("give a path in a folder that exists on the server, and that the node may write to")
	}
	if facts["step"] = "done"; slot.Cluster {
		facts["cluster"] = "true"
	}
	return slot, texts, s.recordOutcome(ctx, c, err, audit.SealSlotAdd, slot.ID, facts)
}

// RemoveSlot removes a key slot. The last one that opens a node cannot be removed.
func (s *Service) RemoveSlot(ctx context.Context, c access.Caller, slot string) error {
	others := s.Keys.Status()
	i := slices.IndexFunc(others.Slots, func(have keys.Slot) bool { return have.ID == slot })
	if i < 0 {
		return problem.New(problem.NotFound, "the slot does not exist")
	}
	gone := others.Slots[i]
	if others.Slots = slices.Delete(others.Slots, i, i+1); gone.Kind == keys.HSM && !others.Has(keys.HSM) {
		if err := s.refuseIfHSMRequired("the node's only HSM slot cannot be removed"); err != nil {
			return err
		}
	}
	if gone.Cluster && !others.HasClusterSlot() {
		if err := s.refuseIfHSMRequired("the cluster's only shares cannot be removed before others are added"); err != nil {
			return err
		}
		if err := s.requireOwnSlots(ctx, slot); err != nil {
			return err
		}
	}
	if gone.Kind == keys.Shamir && !others.Has(keys.Shamir) {
		if err := s.requireWayToNewShares(); err != nil {
			return err
		}
	}
	facts := map[string]string{"step": "begun"}
	if err := s.recordSystemEvent(ctx, c, audit.SealSlotRemove, "slot", slot, audit.OK, facts); err != nil {
		return err
	}
	facts["step"] = "done"
	if gone.Cluster {
		return s.recordOutcome(ctx, c, s.Distributor.RemoveClusterSlot(ctx, slot), audit.SealSlotRemove, slot, facts)
	}
	return s.recordOutcome(ctx, c, s.Keys.RemoveSlot(ctx, slot, s.token()), audit.SealSlotRemove, slot, facts)
}

// token returns the node's HSM, or nil if it has none.
func (s *Service) token() keys.Token {
	if s.HSM == nil {
		return nil
	}
	return s.HSM
}

// isPathError reports whether err was caused by the path rather than the disk.
func isPathError(err error) bool {
	return errors.Is(err, fs.ErrNotExist) || errors.Is(err, fs.ErrPermission) || errors.Is(err, unix.ENOTDIR) || errors.Is(err, unix.EROFS)
}

// recordOutcome writes the audit event for the result of an action whose start was already recorded.
func (s *Service) recordOutcome(ctx context.Context, c access.Caller, failed error, action audit.Action, slot string, facts map[string]string) error {
	result := audit.OK
	if failed != nil {
		result = audit.Failed
	}
	if err := s.recordSystemEvent(ctx, c, action, "slot", slot, result, facts); err != nil {
		return err
	}
	var told *problem.Problem
	if errors.As(failed, &told) {
		return failed
	}
	if p := s.sealProblem(failed); p != nil {
		return p
	}
	return failed
}

// recordSystemEvent writes one event to the cluster's own audit log.
func (s *Service) recordSystemEvent(ctx context.Context, c access.Caller, action audit.Action, kind, object string,
	result audit.Result, facts map[string]string) error {
	e := proposal.Event(c, action, kind, object)
	e.Result, e.Facts = string(result), facts
	c.Tenant = ""
	return s.Record(ctx, c, e)
}
