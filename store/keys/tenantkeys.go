package keys

import (
	"crypto/hkdf"
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"maps"
	"slices"
)

// tenantKeys is the content of a tenant's record: its key and, during a rotation, the previous ones.
type tenantKeys struct {
	all []tenantKey // the active key first; the others only decrypt
	// indexes holds the blind index keys by label. They are stored at the first rotation, so that existing
	// indexes stay valid after the key they were derived from is destroyed.
	indexes map[string]key

	protection
	secret key  // of a protected tenant, unless it is locked
	locked bool // set by Tenant.unmaskKeys
}

type tenantKey struct {
	version uint32
	key     key
}

// blindIndexLabels returns the labels of all blind indexes. An unlisted index would not survive a rotation of
// the tenant's key.
func blindIndexLabels() []string {
	return []string{"document", "evidence", "idempotency_key", "idempotency_request", "list", "metadata", "subject_ref",
		"user_external", "user_link", "user_login"}
}

func (k *tenantKeys) clear() {
	clear(k.all)
	clear(k.indexes)
	clear(k.secret[:])
}

// find returns the key whose version a record names.
func (k *tenantKeys) find(record []byte) (*key, error) {
	h, err := parseHeader(record)
	if err != nil {
		return nil, err
	}
	for i := range k.all {
		if k.all[i].version == h.version {
			return &k.all[i].key, nil
		}
	}
	return nil, fmt.Errorf("version %d of the tenant's key: %w", h.version, ErrUnknownKey)
}

func (k *tenantKeys) seal(r recordType, plaintext []byte, parts ...string) ([]byte, error) {
	return k.all[0].key.seal(r, k.all[0].version, plaintext, parts...)
}

// unwrapper decrypts erasure keys, caching one cipher per tenant key.
type unwrapper struct {
	keys  *tenantKeys
	ready map[*key]*recordCipher
}

func (k *tenantKeys) newUnwrapper() *unwrapper { return &unwrapper{k, map[*key]*recordCipher{}} }

func (w *unwrapper) open(into *key, tenant string, shard byte, e *erasureKey) error {
	one, err := w.keys.find(e.record)
	if err != nil {
		return err
	}
	b := w.ready[one]
	if b == nil {
		if b, err = one.newCipher(typeErasureKey, 0); err != nil {
			return err
		}
		w.ready[one] = b
	}
	return b.openKey(into, e.record, erasureParts(tenant, shard, e.epoch)...)
}

// indexKey returns the key of a blind index.
func (k *tenantKeys) indexKey(label string) (derived key, err error) {
	if one, ok := k.indexes[label]; ok {
		return one, nil
	}
	b, err := hkdf.Key(sha256.New, k.all[0].key[:], nil, "gatehouse/tenant/index/1/"+label, keySize)
	if err != nil {
		return key{}, err
	}
	defer clear(b)
	return key(b), nil
}

// encode returns the type and plaintext of the tenant's record. A key that was never rotated keeps the
// original format: the bare key.
func (k *tenantKeys) encode() (r recordType, b []byte) {
	if len(k.all) == 1 && k.all[0].version == 1 {
		return typeTenantKey, slices.Clone(k.all[0].key[:])
	}
	b = make([]byte, 0, 1+len(k.all)*(4+keySize)+1+len(k.indexes)*(1+maxName+keySize)+maxProtectionSize)
	b = append(b, byte(len(k.all)))
	for _, one := range k.all {
		b = append(binary.BigEndian.AppendUint32(b, one.version), one.key[:]...)
	}
	b = append(b, byte(len(k.indexes)))
	for _, label := range slices.Sorted(maps.Keys(k.indexes)) {
		one := k.indexes[label]
		b = append(append(append(b, byte(len(label))), label...), one[:]...)
	}
	if k.since != 0 {
		return typeProtectedTenantKeys, k.appendProtection(b)
	}
	return typeRotatedTenantKeys, b
}

func decodeTenantKeys(r recordType, b []byte) (*tenantKeys, error) {
	if r == typeTenantKey && len(b) == keySize {
		return &tenantKeys{all: []tenantKey{{1, key(b)}}}, nil
	}
	c := &decoder{rest: b}
	k := &tenantKeys{indexes: map[string]key{}}
	n := int(c.u8())
	c.require(n > 0, "number of tenant keys")
	for i := 0; i < n && c.err == nil; i++ {
		one := tenantKey{version: c.u32()}
		copy(one.key[:], c.readBytes(keySize))
		c.require(one.version > 0 && (i == 0 || one.version < k.all[i-1].version), "version of a tenant key")
		k.all = append(k.all, one)
	}
	before := ""
	for range c.u8() {
		label := string(c.readBytes(int(c.u8())))
		c.require(label > before, "order of index keys")
		var one key
		copy(one[:], c.readBytes(keySize))
		k.indexes[label], before = one, label
	}
	if r == typeProtectedTenantKeys {
		k.readProtection(c)
	}
	c.require(len(c.rest) == 0, "end")
	if c.err != nil {
		k.clear()
		return nil, fmt.Errorf("a tenant's keys: %w", c.err)
	}
	return k, nil
}

// decryptTenantKeys decrypts a tenant's record. The caller holds s.mu.
func (s *Store) decryptTenantKeys(tenant string, wrapped []byte) (*tenantKeys, error) {
	r := s.ring.Load()
	at, err := findRingKey(r, wrapped)
	if err != nil {
		return nil, err
	}
	kind := typeTenantKey
	if r := recordType(wrapped[2]); r == typeRotatedTenantKeys || r == typeProtectedTenantKeys {
		kind = r
	}
	b, err := s.page.key(at).open(kind, wrapped, s.cluster, tenant)
	if err != nil {
		return nil, err
	}
	defer clear(b)
	return decodeTenantKeys(kind, b)
}

// changeTenant applies change to a tenant's record and rewraps it with the active ring key.
func (s *Store) changeTenant(tenant string, wrapped []byte, change func(*tenantKeys) error) ([]byte, error) {
	s.mu.RLock()
	defer s.mu.RUnlock()
	if s.page == nil {
		return nil, ErrSealed
	}
	k, err := s.decryptTenantKeys(tenant, wrapped)
	if err != nil {
		return nil, fmt.Errorf("tenant %s: %w", tenant, err)
	}
	defer k.clear()
	if err := change(k); err != nil {
		return nil, err
	}
	r, b := k.encode()
	defer clear(b)
	at, version := s.ring.Load().activeKey()
	return s.page.key(at).seal(r, version, b, s.cluster, tenant)
}

// RewrapTenant wraps a tenant's key under the active ring key.
func (s *Store) RewrapTenant(tenant string, wrapped []byte) ([]byte, error) {
	return s.changeTenant(tenant, wrapped, func(*tenantKeys) error { return nil })
}

// RotateTenant adds a new active key to a tenant's record. The previous key can still decrypt until
// FinishTenantRotation.
func (s *Store) RotateTenant(tenant string, wrapped []byte) ([]byte, error) {
	return s.changeTenant(tenant, wrapped, s.addTenantKey)
}

func (s *Store) addTenantKey(k *tenantKeys) error {
	indexes := map[string]key{}
	for _, label := range blindIndexLabels() {
		one, err := k.indexKey(label)
		if err != nil {
			return err
		}
		indexes[label] = one
	}
	fresh := tenantKey{version: k.all[0].version + 1}
	if err := s.random(fresh.key[:]); err != nil {
		return err
	}
	k.all, k.indexes = append([]tenantKey{fresh}, k.all...), indexes
	return nil
}

// FinishTenantRotation destroys all of a tenant's keys except the active one.
func (s *Store) FinishTenantRotation(tenant string, wrapped []byte) ([]byte, error) {
	return s.changeTenant(tenant, wrapped, func(k *tenantKeys) error { k.all = k.all[:1]; return nil })
}

// PrepareErasureRewrap prepares a change that rewraps each tenant's erasure keys with its active key. It
// returns nil if none needs rewrapping.
func (s *Store) PrepareErasureRewrap(tenants []*Tenant) (*RingChange, error) {
	var of []ShardEpochs
	for _, t := range tenants {
		one := ShardEpochs{t, map[byte]uint32{}}
		for shard := range shardCount {
			one.Epochs[byte(shard)] = 0
		}
		of = append(of, one)
	}
	return s.changeShards(of, s.sealRing, func(t *Tenant, k *tenantKeys, shard byte, _ uint32, all []erasureKey) ([]erasureKey, bool, error) {
		changed := false
		all = slices.Clone(all)
		for i := range all {
			h, err := parseHeader(all[i].record)
			if err != nil || h.version == k.all[0].version {
				continue
			}
			var erasure key
			if err := k.newUnwrapper().open(&erasure, t.id, shard, &all[i]); err != nil {
				return nil, false, err
			}
			all[i].record, err = k.seal(typeErasureKey, erasure[:], erasureParts(t.id, shard, all[i].epoch)...)
			clear(erasure[:])
			if err != nil {
				return nil, false, err
			}
			changed = true
		}
		return all, changed, nil
	})
}

// OldKeyPrefixes returns the prefixes of the records encrypted with the tenant's previous keys, excluding
// erasure keys. It returns nil once those keys are destroyed. Error: ErrLocked.
func (t *Tenant) OldKeyPrefixes() (begins [][]byte, err error) {
	err = t.withUnlockedKeys(func(k *tenantKeys) error {
		for i := range k.all[1:] {
			one, err := k.fieldKey(k.all[1+i].version)
			if err != nil {
				return err
			}
			_, id, err := one.derive(typeTenantField)
			clear(one[:])
			if err != nil {
				return err
			}
			begins = append(begins, append([]byte{recordFormat, algAES256GCM, byte(typeTenantField)}, id[:]...))
		}
		return nil
	})
	return begins, err
}
