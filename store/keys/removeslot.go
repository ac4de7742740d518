package keys

import (
	"context"
	"errors"
	"fmt"
	"slices"
)

// RemoveSlot removes a slot and deletes its key file, if any. It returns ErrLastSlot unless another of the node's own slots
// opens now. t is nil if the node has no HSM. The slot's secret still opens any earlier copy of seal.json. A managed HSM
// key is destroyed by the next RefreshHSMSlots.
func (s *Store) RemoveSlot(ctx context.Context, id string, t Token) error {
	if s.Sealed() {
		return ErrSealed
	}
	if s.seal.Load().find(id) == nil {
		return fmt.Errorf("slot %.32q %w", id, ErrNoSlot)
	}
	spare, err := s.SpareSlot(ctx, id, t) // before the locks, because an HSM may hang
	if err != nil {
		return err
	}

	s.change.Lock()
	defer s.change.Unlock()
	s.mu.RLock()
	defer s.mu.RUnlock()
	next := *s.seal.Load()
	old := next.find(id)
	switch {
	case s.page == nil:
		return ErrSealed
	case old == nil: // removed meanwhile
		return nil
	case next.find(spare) == nil:
		return fmt.Errorf("%w: slot %s was removed meanwhile", ErrLastSlot, spare)
	}
	next.Slots = slices.DeleteFunc(slices.Clone(next.Slots), func(s storedSlot) bool { return s.ID == id })
	next.retire(old.info().HSMKey)
	if err := next.write(s.dir); err != nil {
		return err
	}
	s.seal.Store(&next)
	if old.Kind != File {
		return nil
	}
	if err := old.deleteKeyFile(); err != nil {
		return fmt.Errorf("slot %s was removed, but its key file could not be deleted: %w", id, err)
	}
	return nil
}

// SpareSlot returns one of the node's own slots that would unseal it without the slot id, or ErrLastSlot with the reasons.
// Key files and the HSM are tried. Passphrases and shares count untried, because only people have them.
func (s *Store) SpareSlot(ctx context.Context, id string, t Token) (string, error) {
	refusal := ErrLastSlot
	for _, sl := range s.seal.Load().Slots {
		if sl.ID == id {
			continue
		}
		var err error
		switch {
		case sl.Kind == File:
			err = s.verifyKeyFile(sl.ID)
		case sl.Kind == HSM && t == nil:
			err = errors.New("the node has no HSM")
		case sl.Kind == HSM:
			var o openedSlot
			err = s.openHSMSlot(ctx, t, &sl, &o)
			o.wipe()
		}
		if err == nil {
			return sl.ID, nil
		}
		refusal = fmt.Errorf("%w; slot %s: %v", refusal, sl.ID, err)
	}
	return "", refusal
}
