package keys

import (
	"context"
	"slices"
)

// An HSM key decrypts every copy of seal.json that was written while it was in use, and with it the root key of
// that time. So each new root key gets a new HSM key, and the old one is destroyed. seal.json lists the keys to
// destroy, which lets the work continue after a crash or an outage of the HSM.

// retire lists a managed key for destruction.
func (f *sealFile) retire(name HSMKeyName) {
	if name.IsManaged() {
		f.RetiredHSMKeys = append(slices.Clone(f.RetiredHSMKeys), name)
	}
}

// unlist takes a key off the list, because it is in use or destroyed.
func (f *sealFile) unlist(name HSMKeyName) {
	f.RetiredHSMKeys = slices.DeleteFunc(slices.Clone(f.RetiredHSMKeys), func(n HSMKeyName) bool { return n == name })
}

// RefreshHSMSlots gives each HSM slot that holds an earlier root key a new secret and, if its key is managed, a new
// key. It destroys the keys that are no longer in use, and returns their labels. It calls the HSM only if there is
// such work. While the store is sealed, it only destroys keys.
func (s *Store) RefreshHSMSlots(ctx context.Context, t Token) (destroyed []string, err error) {
	s.hsmChange.Lock()
	defer s.hsmChange.Unlock()
	// Destroying first keeps the list from growing while the HSM is away.
	if destroyed, err = s.destroyRetiredKeys(ctx, t); err != nil || s.Sealed() || len(s.seal.Load().slotsOfKind(HSM)) == 0 {
		return destroyed, err
	}
	s.change.Lock()
	err = s.refreshSlots(nil) // marks the slots as stale, if that failed when the key-ring was adopted
	s.change.Unlock()
	if err != nil {
		return destroyed, err
	}
	for _, sl := range s.seal.Load().slotsOfKind(HSM) {
		if sl.isStale() && sl.HSM.Token == t.Token() {
			if err := s.rekeyHSMSlot(ctx, t, &sl); err != nil {
				return destroyed, err
			}
		}
	}
	more, err := s.destroyRetiredKeys(ctx, t)
	return append(destroyed, more...), err
}

func (s *Store) rekeyHSMSlot(ctx context.Context, t Token, old *storedSlot) error {
	m := HSMKey{Token: t}
	if !old.HSM.IsManaged() {
		m.Label = old.HSM.Label
	}
	var secret key
	defer clear(secret[:])
	encrypted, err := s.newHSMSecret(ctx, m, old.ID, &secret)
	if err != nil {
		return err
	}
	return s.updateSeal(func(f *sealFile) error {
		s.mu.RLock()
		defer s.mu.RUnlock()
		sl := f.find(old.ID)
		if s.page == nil || sl == nil || f.RootVersion != s.ring.Load().root {
			return nil // sealed, removed or overtaken meanwhile; the new key stays listed
		}
		f.retire(sl.HSM.HSMKeyName)
		f.unlist(encrypted.HSMKeyName)
		sl.HSM = encrypted
		return sl.wrapRoot(s.page.key(rootAt), &secret, s.cluster)
	})
}

// destroyRetiredKeys destroys the listed keys of a token. The caller holds s.hsmChange.
func (s *Store) destroyRetiredKeys(ctx context.Context, t Token) (destroyed []string, err error) {
	for _, name := range s.seal.Load().RetiredHSMKeys {
		if name.Token != t.Token() {
			continue
		}
		// After a failed write, the disk may hold a slot that uses this key. Writing again rules that out.
		if err := s.updateSeal(func(*sealFile) error { return nil }); err != nil {
			return destroyed, err
		}
		if err := t.DestroyKey(ctx, name.Label); err != nil {
			return destroyed, err
		}
		destroyed = append(destroyed, name.Label)
		if err := s.updateSeal(func(f *sealFile) error { f.unlist(name); return nil }); err != nil {
			return destroyed, err
		}
	}
	return destroyed, nil
}

// HasOldHSMKey reports whether a managed HSM key can still decrypt an earlier root key, so that an erasure is not
// yet final. Removed slots count only if they were in the given token, because nothing here can reach another.
func (s *Store) HasOldHSMKey(token string) bool {
	s.change.Lock()
	defer s.change.Unlock()
	f := s.seal.Load()
	if slices.ContainsFunc(f.RetiredHSMKeys, func(n HSMKeyName) bool { return n.Token == token }) {
		return true
	}
	managed := slices.DeleteFunc(f.slotsOfKind(HSM), func(sl storedSlot) bool { return !sl.HSM.IsManaged() })
	if len(managed) == 0 {
		return false
	}
	if slices.ContainsFunc(managed, func(sl storedSlot) bool { return sl.isStale() }) {
		return true
	}
	if r := s.ring.Load(); r != nil {
		return r.root != f.RootVersion
	}
	file, err := s.readKeyring() // a sealed store adopts key-rings without touching its slots
	return err != nil || file.root != f.RootVersion
}

// DestroyHSMKeys destroys all managed keys that the store has in a token. It is for a directory that is about to
// be deleted, and leaves its HSM slots unusable.
func (s *Store) DestroyHSMKeys(ctx context.Context, t Token) error {
	f := *s.seal.Load()
	for _, sl := range f.slotsOfKind(HSM) {
		f.retire(sl.HSM.HSMKeyName)
	}
	for _, name := range f.RetiredHSMKeys {
		if name.Token == t.Token() {
			if err := t.DestroyKey(ctx, name.Label); err != nil {
				return err
			}
		}
	}
	return nil
}
