package keys

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"time"
)

// Status describes the state of the seal. Nothing in it is secret.
type Status struct {
	Sealed       bool
	MemoryLocked bool // the keys in memory stay out of swap
	Slots        []Slot
	Failures     int       // failed attempts since the last unseal
	NextTry      time.Time // earlier attempts are rejected
	Manual       bool      // an operator has sealed the store, so it must not be unsealed automatically
	// RetiredHSMKeys are still to be destroyed.
	RetiredHSMKeys []HSMKeyName
}

// Has reports whether there is a slot of a kind.
func (st Status) Has(kind SlotKind) bool {
	return slices.ContainsFunc(st.Slots, func(s Slot) bool { return s.Kind == kind })
}

// HasClusterSlot reports whether one set of shares unseals every node.
func (st Status) HasClusterSlot() bool {
	return slices.ContainsFunc(st.Slots, func(s Slot) bool { return s.Cluster })
}

// Sealed reports whether the store is sealed, so that no key can be used.
func (s *Store) Sealed() bool {
	s.mu.RLock()
	defer s.mu.RUnlock()
	return s.page == nil
}

// Status returns the state of the seal, which a sealed node may show to anyone.
func (s *Store) Status() Status {
	var st Status
	s.mu.RLock()
	st.Sealed = s.page == nil
	st.MemoryLocked = s.page != nil && s.page.locked
	s.mu.RUnlock()
	s.throttle.mu.Lock()
	defer s.throttle.mu.Unlock()
	st.Failures, st.NextTry = s.throttle.failures, s.throttle.next
	f := s.seal.Load()
	st.Manual, st.RetiredHSMKeys = f.Manual && st.Sealed, slices.Clone(f.RetiredHSMKeys)
	for i, sl := range slices.Concat(f.Slots, s.clusterSlots()) {
		shown := sl.info()
		shown.Given, shown.Cluster = len(s.throttle.shares[sl.ID]), i >= len(f.Slots)
		st.Slots = append(st.Slots, shown)
	}
	return st
}

func (s *storedSlot) info() Slot {
	info := Slot{ID: s.ID, Kind: s.Kind, Created: s.Created, Path: s.Path, Threshold: s.Threshold, Shares: s.Shares}
	if s.HSM != nil {
		info.HSMKey = s.HSM.HSMKeyName
	}
	return info
}

// Seal wipes every key from memory. It waits for calls in flight. Existing handles fail from then on, even
// after the store is unsealed again.
func (s *Store) Seal() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.throttle.wipeShares()
	if s.page == nil {
		return
	}
	s.page.wipe()
	s.page = nil
	s.ring.Store(nil)
	s.tenants.Clear()
	s.secrets.Clear()
}

// tryUnseal runs one rate-limited unseal attempt. open fills in the root key or returns an error.
func (s *Store) tryUnseal(ctx context.Context, open func(f *sealFile, o *openedSlot) (bool, error)) error {
	s.attempt.Lock()
	defer s.attempt.Unlock()
	if err := ctx.Err(); err != nil {
		return err
	}
	if !s.Sealed() {
		return fmt.Errorf("the node %w", ErrNotSealed)
	}
	if err := s.throttle.checkDelay(time.Now()); err != nil {
		return err
	}
	var o openedSlot
	defer o.wipe()
	opened, err := open(s.seal.Load(), &o)
	var failed wrongSecretError
	if errors.As(err, &failed) {
		s.throttle.recordFailure(time.Now())
		return failed.error
	}
	if err != nil || !opened {
		return err
	}
	if err := s.unseal(&o); err != nil {
		return err
	}
	s.throttle.reset()
	return nil
}

// unseal decrypts the key-ring with the root key from a slot, and loads both into memory.
func (s *Store) unseal(o *openedSlot) (err error) {
	s.change.Lock() // keep the key-ring file from changing
	defer s.change.Unlock()
	f, err := s.readKeyring()
	if err != nil {
		return err
	}
	p, err := newKeyPage()
	if err != nil {
		return err
	}
	defer func() {
		if err != nil {
			p.wipe()
		}
	}()
	*p.key(rootAt) = o.root
	if err := s.random(p.key(maskAt)[:]); err != nil {
		return err
	}
	r, err := s.decryptRing(p, f, o.version)
	if errors.Is(err, ErrAltered) || errors.Is(err, ErrWrongKey) {
		return fmt.Errorf("%s: %w: restore it from its copy", filepath.Join(s.dir, keyringName), err)
	} else if err != nil {
		return err
	}
	// Remove staged files left by a crash after an adoption. Their serials are readable only now.
	if err := s.pruneStaged(p, r); err != nil {
		return err
	}
	s.mu.Lock()
	s.page = p
	s.ring.Store(r)
	s.mu.Unlock()
	_ = s.refreshSlots(o) // a failure is retried at the next change; until then the links still work
	return nil
}

// decryptRing decrypts a key-ring, starting from the given version of the root key in p. It stores the
// key-ring's keys and current root key in p.
func (s *Store) decryptRing(p *keyPage, f *ringFile, version uint32) (*ring, error) {
	if err := f.followLinks(p.key(rootAt), version, s.cluster); err != nil {
		return nil, err
	}
	plaintext, err := p.key(rootAt).open(typeKeyring, f.record, s.cluster)
	if err != nil {
		return nil, err
	}
	defer clear(plaintext)
	r, err := decodeRing(plaintext, p)
	if err != nil {
		return nil, err
	}
	if err := s.decryptSigningKeys(r, p); err != nil {
		return nil, err
	}
	r.root, r.links, r.slots = f.root, f.links, f.slots
	return r, nil
}

// decryptSigningKeys decrypts the signing seeds into the page: one, or two during an overlap.
func (s *Store) decryptSigningKeys(r *ring, p *keyPage) error {
	at := signingAt
	for i := range r.signing {
		k := &r.signing[i]
		if k.state == destroyed {
			continue
		}
		k.at, at = at, otherAt
		wrap, err := findRingKey(r, k.record)
		if err != nil {
			return err
		}
		seed := p.key(k.at)
		if err := p.key(wrap).openKey(seed, typeSigningKey, k.record, s.cluster, uint32Part(k.id)); err != nil {
			return fmt.Errorf("signing key %d: %w", k.id, err)
		}
		if seed.public() != k.public {
			return fmt.Errorf("signing key %d does not match its public key: it %w", k.id, ErrAltered)
		}
	}
	return nil
}

// findRingKey returns the page position of the ring key that a record names.
func findRingKey(r *ring, record []byte) (at int, err error) {
	h, err := parseHeader(record)
	if err != nil {
		return 0, err
	}
	return r.find(h.version)
}

// newSlot returns a slot with a new id. It fails early if the store is sealed, before any work is done or
// file written.
func (s *Store) newSlot(kind SlotKind) (storedSlot, error) {
	if s.Sealed() {
		return storedSlot{}, ErrSealed
	}
	var id [slotIDSize]byte
	if err := s.random(id[:]); err != nil {
		return storedSlot{}, err
	}
	return storedSlot{ID: formatSlotID(id), Kind: kind, Created: time.Now().UTC().Truncate(time.Second)}, nil
}

// addSlot wraps the root key under a secret and makes the slot durable.
func (s *Store) addSlot(n storedSlot, secret *key) (Slot, error) {
	s.change.Lock()
	defer s.change.Unlock()
	if err := s.refreshSlots(nil); err != nil { // the new slot must hold the current root key
		return Slot{}, err
	}
	s.mu.RLock()
	defer s.mu.RUnlock()
	if s.page == nil {
		return Slot{}, ErrSealed
	}
	next := *s.seal.Load()
	if len(next.Slots) >= maxSlots {
		return Slot{}, fmt.Errorf("one more slot %w of %d: remove one", ErrLimit, maxSlots)
	}
	var err error
	n.Wrapped, err = secret.seal(typeSlot, 1, s.page.key(rootAt)[:], s.cluster, n.ID, string(n.Kind))
	if err != nil {
		return Slot{}, err
	}
	if s.unwritten != nil { // write the key-ring first; seal.json makes it valid
		if err := s.writeRingFile(s.unwritten, sha256.Sum256(s.unwritten)); err != nil {
			return Slot{}, err
		}
	}
	next.Slots = append(slices.Clone(next.Slots), n)
	next.unlist(n.info().HSMKey)
	if err := next.write(s.dir); err != nil {
		return Slot{}, err
	}
	s.seal.Store(&next)
	return n.info(), nil
}
