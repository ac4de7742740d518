package keys

import (
	"bytes"
	"crypto/rand"
	"fmt"
	"io"
	"math"
	"slices"
)

// SubjectSecretSize is the length of a subject's key outside a store.
const SubjectSecretSize = keySize

// TenantSecrets holds a tenant's keys in plaintext, for a transfer to another cluster. Neither the ring nor
// the erasure keys are part of it: the receiver wraps the keys with its own.
type TenantSecrets struct {
	// Keys lists the keys that encrypt the tenant's fields, the active one first. There are several during a rotation.
	Keys []TenantSecret `json:"keys"`
	// Indexes holds the keys of the blind indexes by label.
	Indexes map[string][]byte `json:"indexes"`
}

// TenantSecret is one version of a tenant's key.
type TenantSecret struct {
	Version uint32 `json:"version"`
	Key     []byte `json:"key"`
}

// Clear wipes the keys.
func (x *TenantSecrets) Clear() {
	for _, one := range x.Keys {
		clear(one.Key)
	}
	for _, one := range x.Indexes {
		clear(one)
	}
}

// Format implements fmt.Formatter, so that the keys are never printed or logged.
func (x TenantSecrets) Format(f fmt.State, _ rune) { _, _ = io.WriteString(f, "keys.TenantSecrets") }

// Validate checks secrets that come from a file. Error: ErrFormat.
func (x *TenantSecrets) Validate() error {
	k, err := x.decode()
	if err == nil {
		k.clear()
	}
	return err
}

// decode converts the secrets to the content of a tenant's record, which the caller must clear.
func (x *TenantSecrets) decode() (*tenantKeys, error) {
	k := &tenantKeys{indexes: map[string]key{}}
	valid := len(x.Keys) > 0 && len(x.Keys) <= math.MaxUint8 && len(x.Indexes) <= math.MaxUint8
	for i, one := range x.Keys {
		// The last version is excluded because it could not be rotated.
		valid = valid && len(one.Key) == keySize && one.Version > 0 && one.Version < math.MaxUint32 && (i == 0 || one.Version < x.Keys[i-1].Version)
		if valid {
			k.all = append(k.all, tenantKey{version: one.Version, key: key(one.Key)})
		}
	}
	for label, one := range x.Indexes {
		if valid = valid && len(one) == keySize && slices.Contains(blindIndexLabels(), label); !valid {
			break
		}
		if k.all[0].version > firstTenantKey {
			k.indexes[label] = key(one)
			continue
		}
		// A key that was never rotated is stored without index keys, so they must be the derived ones.
		derived, err := k.indexKey(label)
		valid = err == nil && derived == key(one)
	}
	if !valid {
		k.clear()
		return nil, fmt.Errorf("the tenant's key %w", ErrFormat)
	}
	return k, nil
}

// Export returns the tenant's keys in plaintext. The caller must encrypt them before they leave the process,
// and then clear them. The keys of a protected tenant are returned combined with its secret, so the receiver
// needs no HSM. Error: ErrLocked.
func (t *Tenant) Export() (x *TenantSecrets, err error) {
	err = t.withUnlockedKeys(func(k *tenantKeys) error {
		x = &TenantSecrets{Indexes: map[string][]byte{}}
		for i := range k.all {
			one, err := k.fieldKey(k.all[i].version)
			if err != nil {
				return err
			}
			x.Keys = append(x.Keys, TenantSecret{k.all[i].version, one[:]})
		}
		for _, label := range blindIndexLabels() {
			one, err := k.indexKey(label)
			if err != nil {
				return err
			}
			x.Indexes[label] = one[:]
		}
		return nil
	})
	return x, err
}

// Export returns the subject's key in plaintext, under the same conditions as Tenant.Export.
func (u *Subject) Export() (secret []byte, err error) {
	if u.restricted {
		return nil, ErrLocked
	}
	err = u.withKey(func(k *key) error {
		secret = bytes.Clone(k[:])
		return nil
	})
	return secret, err
}

// PrepareTenantImport is like PrepareTenant for a tenant that another cluster has exported. It wraps the
// tenant's keys with this cluster's ring and generates fresh erasure keys. If an earlier attempt has already
// added erasure keys for the same secrets, it returns no change; for other secrets it returns ErrExists.
func (s *Store) PrepareTenantImport(tenant string, x *TenantSecrets) (wrapped []byte, c *RingChange, err error) {
	if err := checkName("tenant", tenant); err != nil {
		return nil, nil, err
	}
	k, err := x.decode()
	if err != nil {
		return nil, nil, err
	}
	defer k.clear()
	s.mu.RLock()
	defer s.mu.RUnlock()
	if s.page == nil {
		return nil, nil, ErrSealed
	}
	r := s.ring.Load()
	kind, plaintext := k.encode()
	defer clear(plaintext)
	at, version := r.activeKey()
	if wrapped, err = s.page.key(at).seal(kind, version, plaintext, s.cluster, tenant); err != nil {
		return nil, nil, err
	}
	if e := r.tenants[tenant]; e != nil {
		if !k.wrapsErasureKeys(tenant, e) {
			return nil, nil, fmt.Errorf("tenant %s %w", tenant, ErrExists)
		}
		return wrapped, nil, nil
	}
	e, err := s.newErasureKeys(tenant, &k.all[0].key, k.all[0].version)
	if err != nil {
		return nil, nil, err
	}
	if c, err = s.prepareChange(r.withTenant(tenant, e)); err != nil {
		return nil, nil, err
	}
	return wrapped, c, nil
}

// wrapsErasureKeys reports whether k decrypts the active erasure key of every shard.
func (k *tenantKeys) wrapsErasureKeys(tenant string, e *erasureKeys) bool {
	var erasure key
	defer clear(erasure[:])
	w := k.newUnwrapper()
	for shard := range e {
		current, err := e.activeKey(byte(shard))
		if err != nil || w.open(&erasure, tenant, byte(shard), current) != nil {
			return false
		}
	}
	return true
}

// ImportSubject is like NewSubject for a key that Subject.Export has returned.
func (t *Tenant) ImportSubject(subject string, secret []byte) (u *Subject, wrapped []byte, err error) {
	if len(secret) != keySize {
		return nil, nil, fmt.Errorf("the key of subject %.64q %w", subject, ErrFormat)
	}
	return t.addSubject(subject, func(own []byte) error {
		copy(own, secret)
		return nil
	})
}

// OpenExported returns the handle of an exported tenant without a cluster, for reading an export. The keys
// are held only in memory, until wipe is called.
func OpenExported(tenant string, x *TenantSecrets) (t *Tenant, wipe func(), err error) {
	s := &Store{cluster: "export", random: lockedRandom(rand.Reader)}
	if err := s.generateKeys(); err != nil {
		return nil, nil, err
	}
	defer func() {
		if err != nil {
			s.Seal()
		}
	}()
	wrapped, c, err := s.PrepareTenantImport(tenant, x)
	if err != nil {
		return nil, nil, err
	}
	f, err := s.checkRingFile(c.File, c.Sum)
	if err != nil {
		return nil, nil, err
	}
	p, r, err := s.openNewerRing(f)
	if err != nil {
		return nil, nil, err
	}
	defer p.wipe()
	s.activateRing(p, r)
	if t, err = s.Tenant(tenant, wrapped); err != nil {
		return nil, nil, err
	}
	return t, s.Seal, nil
}
