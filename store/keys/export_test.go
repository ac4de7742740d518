package keys

import (
	"maps"
	"slices"
)

// What rotation and erasure will write, for the tests that read it.

// writeRing makes r durable, then current, without looking at its serial.
func (s *Store) writeRing(r *ring) error {
	c, err := s.prepareChange(r)
	if err != nil {
		return err
	}
	if err := s.writeRingFile(c.File, c.Sum); err != nil {
		return err
	}
	s.ring.Store(r)
	return nil
}

// NextEpoch adds an epoch to a subject's shard, or with destroy removes all but the newest.
func (s *Store) NextEpoch(tenant string, wrapped []byte, subject string, destroy bool) error {
	c, err := s.PrepareEpoch(tenant, wrapped, subject, destroy)
	if err != nil {
		return err
	}
	return s.Adopt(c.File, c.Sum)
}

// PrepareEpoch is NextEpoch as a change.
func (s *Store) PrepareEpoch(tenant string, wrapped []byte, subject string, destroy bool) (*RingChange, error) {
	t, err := s.Tenant(tenant, wrapped)
	if err != nil {
		return nil, err
	}
	epoch, err := t.Epoch(Shard(subject))
	if err != nil {
		return nil, err
	}
	of := []ShardEpochs{{t, map[byte]uint32{Shard(subject): epoch}}}
	if destroy {
		return s.PrepareErasureKeyDestruction(of)
	}
	return s.PrepareErasureKeyRotation(of)
}

// NextRingKey adds a version of the ring key.
func (s *Store) NextRingKey() error {
	r := *s.ring.Load()
	r.tenants = maps.Clone(r.tenants)
	r.keys = slices.Clone(r.keys)
	r.keys[len(r.keys)-1].state = decryptOnly
	if err := s.random(s.page.key(ringAt + len(r.keys))[:]); err != nil {
		return err
	}
	r.keys = append(r.keys, ringKey{version: uint32(len(r.keys)) + 1, state: active, created: 1})
	return s.writeRing(&r)
}

// Page is a copy of the memory that holds the keys.
func (s *Store) Page() []byte { return slices.Clone(s.page.mem()) }

// Blind is Index for any label, as the golden files have one that nobody uses.
func (t *Tenant) Blind(label string, value []byte) ([]byte, error) {
	return t.computeBlindIndex(label, value)
}

// AddCheapPassphrase adds a slot with the least cost that Argon2id allows, for tests that try many passphrases.
func (s *Store) AddCheapPassphrase(p []byte) (Slot, error) {
	slot, err := s.newSlot(Passphrase)
	if err != nil {
		return Slot{}, err
	}
	slot.Argon2id = &argon2Params{Time: 1, MemoryKiB: 8, Threads: 1, Salt: make([]byte, argonSalt)}
	return s.addSlot(slot, slot.Argon2id.deriveKey(p))
}
