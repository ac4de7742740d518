package keys

import (
	"bytes"
	"crypto/hmac"
	"crypto/sha256"
	"fmt"
	"io"
	"slices"
	"sync"
)

// A tenant has one key, kept by the caller in its wrapped form, and 256 shards
// of erasure keys, kept in the key-ring.
const (
	firstTenantKey = 1
	firstEpoch     = 1
)

// Tenant encrypts tenant-wide values and generates subject keys. It is safe for concurrent use, and is valid
// until the store is sealed.
type Tenant struct {
	store   *Store
	page    *keyPage
	id      string
	wrapped []byte
	kind    recordType
	masked  []byte // the tenant's keys, encoded according to kind

	protection protection
	ciphers    *sync.Map // set only by ForBatch
}

// NewTenant generates a tenant's key, wrapped by the key-ring, and its erasure keys, which are durable when
// it returns. An id can be used only once: if a later step fails, choose a new one.
func (s *Store) NewTenant(tenant string) (wrapped []byte, err error) {
	s.change.Lock()
	defer s.change.Unlock()
	wrapped, c, err := s.PrepareTenant(tenant)
	if err != nil {
		return nil, err
	}
	if err := s.adoptLocked(c.File, c.Sum); err != nil {
		return nil, err
	}
	return wrapped, nil
}

// PrepareTenant prepares the change of NewTenant, for Adopt. If the change is not adopted, the id may be
// reused. wrapped is valid only with this change.
func (s *Store) PrepareTenant(tenant string) (wrapped []byte, c *RingChange, err error) {
	if err := checkName("tenant", tenant); err != nil {
		return nil, nil, err
	}
	s.mu.RLock()
	defer s.mu.RUnlock()
	if s.page == nil {
		return nil, nil, ErrSealed
	}
	r := s.ring.Load()
	if r.tenants[tenant] != nil {
		return nil, nil, fmt.Errorf("tenant %s %w", tenant, ErrExists)
	}
	var k key
	defer clear(k[:])
	if err := s.random(k[:]); err != nil {
		return nil, nil, err
	}
	at, version := r.activeKey()
	wrapped, err = s.page.key(at).seal(typeTenantKey, version, k[:], s.cluster, tenant)
	if err != nil {
		return nil, nil, err
	}
	e, err := s.newErasureKeys(tenant, &k, firstTenantKey)
	if err != nil {
		return nil, nil, err
	}
	if c, err = s.prepareChange(r.withTenant(tenant, e)); err != nil {
		return nil, nil, err
	}
	return wrapped, c, nil
}

// newErasureKeys generates the first erasure key of each shard, wrapped by the given version of the tenant's key.
func (s *Store) newErasureKeys(tenant string, k *key, version uint32) (*erasureKeys, error) {
	var erasure key
	defer clear(erasure[:])
	e := new(erasureKeys)
	for shard := range e {
		if err := s.random(erasure[:]); err != nil {
			return nil, err
		}
		record, err := k.seal(typeErasureKey, version, erasure[:], erasureParts(tenant, byte(shard), firstEpoch)...)
		if err != nil {
			return nil, err
		}
		e[shard] = []erasureKey{{epoch: firstEpoch, state: active, record: record}}
	}
	return e, nil
}

func erasureParts(tenant string, shard byte, epoch uint32) []string {
	return []string{tenant, string([]byte{shard}), uint32Part(epoch)}
}

// Tenant unwraps a tenant's key.
func (s *Store) Tenant(tenant string, wrapped []byte) (*Tenant, error) {
	if err := checkName("tenant", tenant); err != nil {
		return nil, err
	}
	s.mu.RLock()
	defer s.mu.RUnlock()
	if s.page == nil {
		return nil, ErrSealed
	}
	if t, ok := s.tenants.Load(tenant); ok && bytes.Equal(t.(*Tenant).wrapped, wrapped) {
		return t.(*Tenant), nil
	}
	r := s.ring.Load()
	if r.tenants[tenant] == nil {
		return nil, fmt.Errorf("tenant %s: %w", tenant, ErrUnknownKey)
	}
	k, err := s.decryptTenantKeys(tenant, wrapped)
	if err != nil {
		return nil, fmt.Errorf("tenant %s: %w", tenant, err)
	}
	defer k.clear()
	t := &Tenant{store: s, page: s.page, id: tenant, wrapped: bytes.Clone(wrapped), protection: k.protection}
	kind, plaintext := k.encode()
	defer clear(plaintext)
	t.kind = kind
	if t.masked, err = s.page.mask(plaintext); err != nil {
		return nil, err
	}
	s.tenants.Store(tenant, t)
	return t, nil
}

// withKeys calls f with the tenant's keys, blocking Seal and Adopt until it returns. f must not use another
// handle, which could deadlock with a waiting Seal or Adopt.
func (t *Tenant) withKeys(f func(k *tenantKeys) error) error {
	t.store.mu.RLock()
	defer t.store.mu.RUnlock()
	if t.store.page != t.page {
		return ErrSealed
	}
	if _, err := t.erasureKeys(); err != nil {
		return err
	}
	k, err := t.unmaskKeys()
	if err != nil {
		return err
	}
	defer k.clear()
	return f(k)
}

// unmaskKeys returns the tenant's keys, which the caller must clear. The caller holds the store's mu.
func (t *Tenant) unmaskKeys() (*tenantKeys, error) {
	b, err := t.page.unmask(t.masked)
	if err != nil {
		return nil, err
	}
	defer clear(b)
	k, err := decodeTenantKeys(t.kind, b)
	if err != nil {
		return nil, err
	}
	if err := t.loadSecret(k); err != nil {
		k.clear()
		return nil, err
	}
	return k, nil
}

// BlindIndex returns a 32-byte blind index. Equal values with the same tenant and label have equal indexes,
// which reveal nothing about the value without the tenant's key.
func (t *Tenant) BlindIndex(label string, value []byte) (index []byte, err error) {
	if !slices.Contains(blindIndexLabels(), label) {
		return nil, fmt.Errorf("label %.32q %w for a blind index: see blindIndexLabels", label, ErrName)
	}
	return t.computeBlindIndex(label, value)
}

func (t *Tenant) computeBlindIndex(label string, value []byte) (index []byte, err error) {
	err = t.withKeys(func(k *tenantKeys) error {
		derived, err := k.indexKey(label)
		if err != nil {
			return err
		}
		defer clear(derived[:])
		mac := hmac.New(sha256.New, derived[:])
		mac.Write(value)
		index = mac.Sum(nil)
		return nil
	})
	return index, err
}

// Seal encrypts a tenant-wide value and binds it to place.
func (t *Tenant) Seal(place FieldLocation, plaintext []byte) (sealed []byte, err error) {
	if err := checkSealArgs(place, plaintext); err != nil {
		return nil, err
	}
	err = t.withUnlockedKeys(func(k *tenantKeys) error {
		one, err := k.fieldKey(k.all[0].version)
		if err != nil {
			return err
		}
		defer clear(one[:])
		sealed, err = one.seal(typeTenantField, k.all[0].version, plaintext, t.aadParts(place)...)
		return err
	})
	return sealed, err
}

// Open decrypts a value that Seal encrypted for the same place.
func (t *Tenant) Open(place FieldLocation, sealed []byte) (plaintext []byte, err error) {
	if err := checkOpenArgs(place, sealed); err != nil {
		return nil, err
	}
	err = t.withUnlockedKeys(func(k *tenantKeys) error {
		h, err := parseHeader(sealed)
		if err != nil {
			return err
		}
		one, err := k.fieldKey(h.version)
		if err != nil {
			return err
		}
		defer clear(one[:])
		plaintext, err = one.open(typeTenantField, sealed, t.aadParts(place)...)
		return err
	})
	return plaintext, err
}

func (t *Tenant) aadParts(p FieldLocation) []string { return append([]string{t.id}, p.aadParts()...) }

func checkSealArgs(p FieldLocation, plaintext []byte) error {
	if len(plaintext) > maxField {
		return fmt.Errorf("value of %d bytes %w of %d: store it as a blob", len(plaintext), ErrLimit, maxField)
	}
	return p.validate()
}

func checkOpenArgs(p FieldLocation, sealed []byte) error {
	if len(sealed) > maxField+overhead {
		return fmt.Errorf("record of %d bytes %w of %d", len(sealed), ErrLimit, maxField+overhead)
	}
	return p.validate()
}

// Format implements fmt.Formatter, so that the keys are never printed or logged.
func (t *Tenant) Format(f fmt.State, _ rune) { _, _ = io.WriteString(f, "keys.Tenant") }
