package keys

import (
	"crypto/subtle"
	"fmt"
)

// A subject's record holds its key under an erasure key. For a protected tenant the plaintext is
//
//	subject key XOR pad 32 | restricted key 32
//
// The pad is derived from the tenant's secret, so a record can be rewrapped without the secret, but not used. The
// restricted key is derived from the subject key. It makes the pad unique, proves that the right one was removed, and
// encrypts what must be written while the tenant is locked.
const protectedSubjectSize = wrappedSize + keySize

// IsProtected reports whether a wrapped subject key is useless without its tenant's secret.
func IsProtected(wrapped []byte) bool {
	return len(wrapped) == protectedSubjectSize && recordType(wrapped[2]) == typeProtectedSubjectKey
}

func subjectRecordType(wrapped []byte) recordType {
	if IsProtected(wrapped) {
		return typeProtectedSubjectKey
	}
	return typeSubjectKey
}

func (k *key) restrictedKey() (key, error) {
	return k.derive32(nil, "gatehouse/subject/restricted/1")
}

// applyPad adds or removes the inner layer of a subject's key.
func (k *tenantKeys) applyPad(own *key, restricted []byte) error {
	pad, err := k.secret.derive32(restricted, "gatehouse/secret/subject/1")
	subtle.XORBytes(own[:], own[:], pad[:])
	clear(pad[:])
	return err
}

// encodeSubjectKey returns the type and the plaintext of a subject's record, which the caller must clear. The record is
// protected if the tenant's secret is at hand.
func (k *tenantKeys) encodeSubjectKey(own *key) (recordType, []byte, error) {
	b := append(make([]byte, 0, 2*keySize), own[:]...)
	if k.since == 0 || k.locked {
		return typeSubjectKey, b, nil
	}
	restricted, err := own.restrictedKey()
	if err != nil {
		return 0, b, err
	}
	defer clear(restricted[:])
	return typeProtectedSubjectKey, append(b, restricted[:]...), k.applyPad((*key)(b), restricted[:])
}

// decodeSubjectKey is the inverse of encodeSubjectKey.
func (k *tenantKeys) decodeSubjectKey(own *key, plaintext []byte) error {
	if k.locked {
		return ErrLocked
	}
	if copy(own[:], plaintext); len(plaintext) == keySize {
		return nil
	}
	if err := k.applyPad(own, plaintext[keySize:]); err != nil {
		return err
	}
	restricted, err := own.restrictedKey()
	defer clear(restricted[:])
	if err == nil && subtle.ConstantTimeCompare(restricted[:], plaintext[keySize:]) == 0 {
		return fmt.Errorf("record %w", ErrWrongKey)
	}
	return err
}

// decodeRestrictedKey returns only the restricted key of a subject's record, which needs no secret.
func decodeRestrictedKey(into *key, plaintext []byte) (err error) {
	if len(plaintext) == keySize {
		*into, err = (*key)(plaintext).restrictedKey()
		return err
	}
	copy(into[:], plaintext[keySize:])
	return nil
}

// openSubjectRecord returns the plaintext of a subject's record, which the caller must clear.
func (b *recordCipher) openSubjectRecord(wrapped []byte, parts ...string) ([]byte, error) {
	if len(wrapped) != wrappedSize && !IsProtected(wrapped) {
		return nil, fmt.Errorf("wrapped key of %d bytes %w: expected %d bytes", len(wrapped), ErrFormat, wrappedSize)
	}
	return b.open(wrapped, parts...)
}
