package keys

import (
	"crypto/hkdf"
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"slices"
)

// A protected tenant has a secret, its customer-managed key, which the caller keeps encrypted by a key in an HSM. The
// tenant's data needs both the key-ring and that secret. Without the secret the tenant is locked. Its erasure keys
// and blind indexes do not depend on the secret, so that its people can be found and erased all the same.

// secretID identifies a tenant's secret without revealing it.
type secretID [16]byte

// protection is the part of a tenant's record that names its secret.
type protection struct {
	id    secretID
	since uint32 // the first version of the tenant's key that is combined with the secret; 0 if there is no secret
	held  bool   // the record holds the secret itself, so the tenant cannot be locked
}

// lockedError is also an ErrSealed, so that code which knows only the seal waits, and takes no data for damaged.
type lockedError struct{}

func (lockedError) Error() string        { return "the tenant is locked: its key in the HSM is not available" }
func (lockedError) Is(target error) bool { return target == ErrSealed }

// derive32 returns the key that HKDF derives from k.
func (k *key) derive32(salt []byte, info string) (key, error) {
	b, err := hkdf.Key(sha256.New, k[:], salt, info, keySize)
	if err != nil {
		return key{}, err
	}
	defer clear(b)
	return key(b), nil
}

func identifySecret(tenant string, secret []byte) (secretID, error) {
	if len(secret) != keySize {
		return secretID{}, fmt.Errorf("a tenant's secret of %d bytes %w", len(secret), ErrFormat)
	}
	id, err := (*key)(secret).derive32(nil, "gatehouse/secret/id/1/"+tenant)
	return secretID(id[:]), err
}

// ProtectTenant returns a tenant's record that needs a secret, and that secret, which the caller must clear. A tenant
// that had none gets a new key (rotated); its earlier keys and its subjects' keys are protected only once they are rotated. A
// released tenant keeps its secret. Error: ErrExists if the tenant is protected already.
func (s *Store) ProtectTenant(tenant string, wrapped []byte) (protected, secret []byte, rotated bool, err error) {
	protected, err = s.changeTenant(tenant, wrapped, func(k *tenantKeys) (err error) {
		switch {
		case k.held:
			k.held, secret = false, slices.Clone(k.secret[:])
			return nil
		case k.since != 0:
			return fmt.Errorf("the secret of tenant %s %w", tenant, ErrExists)
		}
		secret = make([]byte, keySize)
		if err := s.random(secret); err != nil {
			return err
		}
		if err := s.addTenantKey(k); err != nil {
			return err
		}
		k.since, rotated = k.all[0].version, true
		k.id, err = identifySecret(tenant, secret)
		return err
	})
	if err != nil {
		clear(secret)
		return nil, nil, false, err
	}
	return protected, secret, rotated, nil
}

// ReleaseTenant returns a protected tenant's record with the secret in it, so that the key-ring alone opens the tenant
// again. No data has to be re-encrypted. Error: ErrWrongKey.
func (s *Store) ReleaseTenant(tenant string, wrapped, secret []byte) ([]byte, error) {
	return s.changeTenant(tenant, wrapped, func(k *tenantKeys) error {
		if err := k.checkSecret(tenant, secret); err != nil {
			return err
		}
		k.held, k.secret = true, key(secret)
		return nil
	})
}

func (p *protection) checkSecret(tenant string, secret []byte) error {
	if id, err := identifySecret(tenant, secret); err != nil || p.since == 0 || id != p.id {
		return fmt.Errorf("tenant %s %w", tenant, ErrWrongKey)
	}
	return nil
}

// Unlock keeps the tenant's secret in memory until Lock or until the store is sealed. Error: ErrWrongKey.
func (t *Tenant) Unlock(secret []byte) error {
	if err := t.protection.checkSecret(t.id, secret); err != nil {
		return err
	}
	t.store.mu.RLock()
	defer t.store.mu.RUnlock()
	if t.store.page != t.page {
		return ErrSealed
	}
	masked, err := t.page.mask(secret)
	if err == nil {
		t.store.secrets.LoadOrStore(t.protection.id, masked)
	}
	return err
}

// Lock wipes the tenant's secret. It waits for calls in progress; after it, all handles of the tenant and of its
// subjects return ErrLocked.
func (t *Tenant) Lock() {
	t.store.mu.Lock()
	defer t.store.mu.Unlock()
	if masked, ok := t.store.secrets.LoadAndDelete(t.protection.id); ok {
		clear(masked.([]byte))
	}
}

// Locked reports whether the tenant needs a secret that is not in memory.
func (t *Tenant) Locked() bool {
	if t.protection.since == 0 || t.protection.held {
		return false
	}
	_, ok := t.store.secrets.Load(t.protection.id)
	return !ok
}

// TenantLocked reports whether a tenant is locked. It is false if the record cannot be opened, which the first use of
// the key reports.
func (s *Store) TenantLocked(tenant string, wrapped []byte) bool {
	if len(wrapped) < headerSize || recordType(wrapped[2]) != typeProtectedTenantKeys {
		return false
	}
	t, err := s.Tenant(tenant, wrapped)
	return err == nil && t.Locked()
}

// loadSecret adds the tenant's secret to k, if it has one that is in memory. The caller holds the store's mu.
func (t *Tenant) loadSecret(k *tenantKeys) error {
	if k.since == 0 || k.held {
		return nil
	}
	masked, ok := t.store.secrets.Load(k.id)
	if k.locked = !ok; k.locked {
		return nil
	}
	b, err := t.page.unmask(masked.([]byte))
	copy(k.secret[:], b)
	clear(b)
	return err
}

// withUnlockedKeys is withKeys for the uses that a lock forbids.
func (t *Tenant) withUnlockedKeys(f func(k *tenantKeys) error) error {
	return t.withKeys(func(k *tenantKeys) error {
		if k.locked {
			return ErrLocked
		}
		return f(k)
	})
}

// KeyProgress reports whether the tenant still has previous keys, and whether any of its keys lacks the protection
// of a secret. It works for a locked tenant.
func (t *Tenant) KeyProgress() (rotating, unprotected bool, err error) {
	err = t.withKeys(func(k *tenantKeys) error {
		rotating, unprotected = len(k.all) > 1, k.since == 0 || k.all[len(k.all)-1].version < k.since
		return nil
	})
	return rotating, unprotected, err
}

// fieldKey returns the key that encrypts the tenant's fields in a version, which the caller must clear. The tenant must
// not be locked.
func (k *tenantKeys) fieldKey(version uint32) (key, error) {
	i := slices.IndexFunc(k.all, func(one tenantKey) bool { return one.version == version })
	switch {
	case i < 0:
		return key{}, fmt.Errorf("version %d of the tenant's key: %w", version, ErrUnknownKey)
	case k.since == 0 || version < k.since:
		return k.all[i].key, nil
	}
	return k.secret.derive32(k.all[i].key[:], "gatehouse/secret/tenant/1")
}

// appendProtection appends the end of a protected tenant's record: since 4 | id 16 | held 1 | secret 32, if held.
func (k *tenantKeys) appendProtection(b []byte) []byte {
	b = append(binary.BigEndian.AppendUint32(b, k.since), k.id[:]...)
	if !k.held {
		return append(b, 0)
	}
	return append(append(b, 1), k.secret[:]...)
}

// maxProtectionSize is the most that appendProtection appends.
const maxProtectionSize = 4 + len(secretID{}) + 1 + keySize

func (k *tenantKeys) readProtection(c *decoder) {
	k.since = c.u32()
	copy(k.id[:], c.readBytes(len(k.id)))
	held := c.u8()
	c.require(k.since > 1 && held <= 1, "protection of a tenant")
	if k.held = held == 1; k.held {
		copy(k.secret[:], c.readBytes(keySize))
	}
}
