package keys

import (
	"crypto/hkdf"
	"crypto/sha256"
	"fmt"
	"io"
)

const subjectKeyVersion = 1

// Subject encrypts one subject's values and derives the keys of the subject's blobs. It is safe for
// concurrent use, and is valid until the store is sealed or the subject erased.
type Subject struct {
	tenant *Tenant
	id     string
	shard  byte
	epoch  uint32
	masked []byte // the subject key, or only the restricted key

	restricted bool
}

// Shard returns the erasure key shard of a subject. Sharding reduces the number of subject keys to rewrap
// when an erasure key is destroyed.
func Shard(subject string) byte {
	return sha256.Sum256([]byte(subject))[0]
}

// EpochOf returns the epoch of the erasure key that wraps a subject key, or 0 if wrapped is not a subject
// key.
func EpochOf(wrapped []byte) uint32 {
	h, err := parseHeader(wrapped)
	if err != nil || (h.typ != typeSubjectKey || len(wrapped) != wrappedSize) && !IsProtected(wrapped) {
		return 0
	}
	return h.version
}

// NewSubject generates a subject's key. It also returns the key wrapped by its shard's erasure key, for the
// caller to store.
func (t *Tenant) NewSubject(subject string) (u *Subject, wrapped []byte, err error) {
	return t.addSubject(subject, t.store.random)
}

// addSubject is NewSubject for the key that fill supplies.
func (t *Tenant) addSubject(subject string, fill func([]byte) error) (u *Subject, wrapped []byte, err error) {
	if err := checkName("subject", subject); err != nil {
		return nil, nil, err
	}
	err = t.withUnlockedKeys(func(k *tenantKeys) error {
		u = &Subject{tenant: t, id: subject, shard: Shard(subject)}
		e, err := t.erasureKeys()
		if err != nil {
			return err
		}
		current, err := e.activeKey(u.shard)
		if err != nil {
			return err
		}
		u.epoch = current.epoch
		var erasure, own key
		defer clear(erasure[:])
		defer clear(own[:])
		if err := k.newUnwrapper().open(&erasure, t.id, u.shard, current); err != nil {
			return err
		}
		if err := fill(own[:]); err != nil {
			return err
		}
		kind, plaintext, err := k.encodeSubjectKey(&own)
		defer clear(plaintext)
		if err != nil {
			return err
		}
		if wrapped, err = erasure.seal(kind, u.epoch, plaintext, u.wrapParts()...); err != nil {
			return err
		}
		u.masked, err = t.page.mask(own[:])
		return err
	})
	if err != nil {
		return nil, nil, err
	}
	return u, wrapped, nil
}

// Subject unwraps a subject's key. It returns ErrErased if the erasure key of its epoch was destroyed.
func (t *Tenant) Subject(subject string, wrapped []byte) (*Subject, error) {
	return t.unwrapSubject(subject, wrapped, false)
}

// RestrictedSubject is like Subject, but also works for a locked tenant. The handle opens only what such handles have
// sealed, and derives no blob's key. Its values are erased with the subject, but the tenant's secret does not protect
// them. A handle from Subject opens them too.
func (t *Tenant) RestrictedSubject(subject string, wrapped []byte) (*Subject, error) {
	return t.unwrapSubject(subject, wrapped, true)
}

func (t *Tenant) unwrapSubject(subject string, wrapped []byte, restricted bool) (*Subject, error) {
	if err := checkName("subject", subject); err != nil {
		return nil, err
	}
	h, err := parseHeader(wrapped)
	if err != nil {
		return nil, err
	}
	u := &Subject{tenant: t, id: subject, shard: Shard(subject), epoch: h.version, restricted: restricted}
	err = t.withKeys(func(k *tenantKeys) error {
		e, err := t.erasureKeys()
		if err != nil {
			return err
		}
		found, err := e.find(u.shard, u.epoch)
		if err != nil {
			return err
		}
		var own key
		defer clear(own[:])
		outer, err := t.erasureCipher(k, u.shard, found, subjectRecordType(wrapped))
		if err != nil {
			return err
		}
		plaintext, err := outer.openSubjectRecord(wrapped, u.wrapParts()...)
		if err != nil {
			return err
		}
		defer clear(plaintext)
		decode := k.decodeSubjectKey
		if restricted {
			decode = decodeRestrictedKey
		}
		if err := decode(&own, plaintext); err != nil {
			return err
		}
		u.masked, err = t.page.mask(own[:])
		return err
	})
	if err != nil {
		return nil, fmt.Errorf("subject %s: %w", subject, err)
	}
	return u, nil
}

// erasureKeys returns the tenant's erasure keys in the current key-ring. The caller holds the store's mu.
func (t *Tenant) erasureKeys() (*erasureKeys, error) {
	if e := t.store.ring.Load().tenants[t.id]; e != nil {
		return e, nil
	}
	return nil, fmt.Errorf("tenant %s: %w", t.id, ErrUnknownKey)
}

func (u *Subject) wrapParts() []string { return wrapParts(u.tenant.id, u.id, u.shard) }

func wrapParts(tenant, subject string, shard byte) []string {
	return []string{tenant, subject, string([]byte{shard})}
}

// withKey is like Tenant.withKeys, for the subject's key. It fails once the erasure key that wrapped it is
// destroyed.
func (u *Subject) withKey(f func(k *key) error) error {
	t := u.tenant
	t.store.mu.RLock()
	defer t.store.mu.RUnlock()
	if t.store.page != t.page {
		return ErrSealed
	}
	e, err := t.erasureKeys()
	if err != nil {
		return err
	}
	if _, err := e.find(u.shard, u.epoch); err != nil {
		return err
	}
	if !u.restricted && t.Locked() {
		return ErrLocked
	}
	b, err := t.page.unmask(u.masked)
	if err != nil {
		return err
	}
	defer clear(b)
	k := key(b)
	defer clear(k[:])
	return f(&k)
}

// Seal encrypts a value of the subject and binds it to place.
func (u *Subject) Seal(place FieldLocation, plaintext []byte) (sealed []byte, err error) {
	if err := checkSealArgs(place, plaintext); err != nil {
		return nil, err
	}
	kind := typeSubjectField
	if u.restricted {
		kind = typeRestrictedField
	}
	err = u.withKey(func(k *key) error {
		sealed, err = k.seal(kind, subjectKeyVersion, plaintext, u.aadParts(place)...)
		return err
	})
	return sealed, err
}

// Open decrypts a value that Seal encrypted for the same place.
func (u *Subject) Open(place FieldLocation, sealed []byte) (plaintext []byte, err error) {
	if err := checkOpenArgs(place, sealed); err != nil {
		return nil, err
	}
	err = u.withKey(func(k *key) error {
		kind := typeSubjectField
		if len(sealed) >= headerSize && recordType(sealed[2]) == typeRestrictedField {
			kind = typeRestrictedField
		}
		switch {
		case u.restricted && kind != typeRestrictedField:
			return ErrLocked
		case !u.restricted && kind == typeRestrictedField:
			if *k, err = k.restrictedKey(); err != nil {
				return err
			}
		}
		plaintext, err = k.open(kind, sealed, u.aadParts(place)...)
		return err
	})
	return plaintext, err
}

func (u *Subject) aadParts(p FieldLocation) []string {
	return append([]string{u.tenant.id, u.id}, p.aadParts()...)
}

// Object derives the key of one blob from its salt and header.
func (u *Subject) Object(salt [32]byte, header []byte) (object [32]byte, err error) {
	if u.restricted {
		return object, ErrLocked
	}
	err = u.withKey(func(k *key) error {
		sum := sha256.Sum256(header)
		derived, err := hkdf.Key(sha256.New, k[:], salt[:], "gatehouse/blob/1"+string(sum[:]), keySize)
		if err != nil {
			return err
		}
		defer clear(derived)
		object = [32]byte(derived)
		return nil
	})
	return object, err
}

// Format implements fmt.Formatter, so that the key is never printed or logged.
func (u *Subject) Format(f fmt.State, _ rune) { _, _ = io.WriteString(f, "keys.Subject") }
