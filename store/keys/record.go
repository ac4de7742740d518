package keys

import (
	"crypto/aes"
	"crypto/cipher"
	"crypto/hkdf"
	"crypto/sha256"
	"encoding/binary"
	"fmt"
)

const keySize = 32 // AES-256, and the output of SHA-256

// key is a secret key. It is used only as input to HKDF, so each purpose has its own derived key.
type key [keySize]byte

// A record is a value encrypted with one key:
//
//	format 1 | algorithm 1 | record type 1 | key id 8 | key version 4 | nonce 12 | ciphertext | tag 16
//
// The additional data is the header (the first 15 bytes), then each part that the record type defines, with a
// 4-byte length prefix, which makes the encoding unambiguous.
const (
	recordFormat = 1
	algAES256GCM = 1

	idSize     = 8
	headerSize = 1 + 1 + 1 + idSize + 4
	// overhead adds GCM's nonce and tag (SP 800-38D, 12 and 16 bytes).
	overhead = headerSize + 12 + 16
	// wrappedSize is the size of a record that holds one key.
	wrappedSize = overhead + keySize
	// maxField is the maximum plaintext of a record other than the key-ring, because the command that carries
	// it has at most 256 KiB. Larger data belongs in blobs.
	maxField = 256 << 10
)

// recordType is the type of a record. It determines the encrypting key, its derivation, and the parts of the
// additional data. Numbers are never reused.
type recordType uint8

const (
	typeSlot         recordType = 1 // root key; parts: cluster, slot, kind
	typeKeyring      recordType = 2 // the key-ring; parts: cluster
	typeSigningKey   recordType = 3 // Ed25519 seed; parts: cluster, id
	typeTenantKey    recordType = 4 // tenant key; parts: cluster, tenant
	typeErasureKey   recordType = 5 // erasure key; parts: tenant, shard, epoch
	typeSubjectKey   recordType = 6 // subject key; parts: tenant, subject, shard; version: epoch
	typeTenantField  recordType = 7 // a tenant's value; parts: tenant, then the FieldLocation
	typeSubjectField recordType = 8 // a subject's value; parts: tenant, subject, then the FieldLocation
	typeClusterField recordType = 9 // the cluster's value; parts: cluster, then the FieldLocation
	// a tenant's value that expires at the next erasure; parts: tenant, then the FieldLocation; version: the sum of epochs
	typeTransient         recordType = 10
	typeRootLink          recordType = 11 // the next root key; parts: cluster, its version
	typeRotatedTenantKeys recordType = 12 // a tenant's keys after a rotation; parts: cluster, tenant

	typeProtectedTenantKeys recordType = 20 // like 12, for a tenant that has a secret
	typeProtectedSubjectKey recordType = 21 // like 6, with an inner layer from the tenant's secret
	typeRestrictedField     recordType = 22 // like 8, under the subject's restricted key
)

// label returns the HKDF info of the record type's key, or "" for an unknown type.
func (r recordType) label() string {
	switch r {
	case typeSlot:
		return "gatehouse/slot/wrap/1"
	case typeKeyring:
		return "gatehouse/root/keyring/1"
	case typeSigningKey:
		return "gatehouse/ring/log-signing/1"
	case typeTenantKey:
		return "gatehouse/ring/wrap/1"
	case typeErasureKey:
		return "gatehouse/tenant/wrap/1"
	case typeSubjectKey:
		return "gatehouse/erasure/wrap/1"
	case typeTenantField:
		return "gatehouse/tenant/field/1"
	case typeSubjectField:
		return "gatehouse/subject/field/1"
	case typeClusterField:
		return "gatehouse/ring/field/1"
	case typeProtectedTenantKeys:
		return "gatehouse/ring/protected-tenant/1"
	case typeProtectedSubjectKey:
		return "gatehouse/erasure/wrap-protected/1"
	case typeRestrictedField:
		return "gatehouse/restricted/field/1"
	case typeTransient:
		return "gatehouse/erasures/field/1"
	case typeRootLink:
		return "gatehouse/root/next/1"
	case typeRotatedTenantKeys:
		return "gatehouse/ring/tenant/1"
	}
	return ""
}

// derive returns a record type's encryption key and the key id that records carry. The id is derived from the
// key, so a record commits to its key (GCM alone does not) and a wrong key can be distinguished from altered
// data.
func (k *key) derive(r recordType) (sealing key, id [idSize]byte, err error) {
	out, err := hkdf.Key(sha256.New, k[:], nil, r.label(), keySize+idSize)
	if err != nil {
		return key{}, id, err
	}
	copy(sealing[:], out)
	copy(id[:], out[keySize:])
	clear(out)
	return sealing, id, nil
}

func (k *key) aead() (cipher.AEAD, error) {
	block, err := aes.NewCipher(k[:])
	if err != nil {
		return nil, err
	}
	return cipher.NewGCMWithRandomNonce(block)
}

// recordCipher encrypts and decrypts the records of one key and record type.
type recordCipher struct {
	gcm     cipher.AEAD
	typ     recordType
	id      [idSize]byte
	version uint32 // key version, written into new records
}

func (k *key) newCipher(r recordType, version uint32) (*recordCipher, error) {
	sealing, id, err := k.derive(r)
	if err != nil {
		return nil, err
	}
	defer clear(sealing[:])
	gcm, err := sealing.aead()
	if err != nil {
		return nil, err
	}
	return &recordCipher{gcm, r, id, version}, nil
}

// seal encrypts plaintext into a record. version is the version of k.
func (k *key) seal(r recordType, version uint32, plaintext []byte, parts ...string) ([]byte, error) {
	b, err := k.newCipher(r, version)
	if err != nil {
		return nil, err
	}
	return b.seal(plaintext, parts...), nil
}

func (b *recordCipher) seal(plaintext []byte, parts ...string) []byte {
	record := make([]byte, 0, overhead+len(plaintext))
	record = append(record, recordFormat, algAES256GCM, byte(b.typ))
	record = append(record, b.id[:]...)
	record = binary.BigEndian.AppendUint32(record, b.version)
	return b.gcm.Seal(record, nil, plaintext, additionalData(record, parts))
}

// open authenticates and decrypts a record.
func (k *key) open(r recordType, record []byte, parts ...string) ([]byte, error) {
	b, err := k.newCipher(r, 0)
	if err != nil {
		return nil, err
	}
	return b.open(record, parts...)
}

func (b *recordCipher) open(record []byte, parts ...string) ([]byte, error) {
	h, err := parseHeader(record)
	if err != nil {
		return nil, err
	}
	if h.typ != b.typ {
		return nil, fmt.Errorf("record has type %d, expected %d: %w", h.typ, b.typ, ErrAltered)
	}
	if h.id != b.id { // ids are not secret
		return nil, fmt.Errorf("record %w", ErrWrongKey)
	}
	plaintext, err := b.gcm.Open(nil, nil, record[headerSize:], additionalData(record[:headerSize], parts))
	if err != nil {
		return nil, fmt.Errorf("record %w", ErrAltered)
	}
	return plaintext, nil
}

// openKey is like open, for a record that holds a key.
func (k *key) openKey(into *key, r recordType, record []byte, parts ...string) error {
	b, err := k.newCipher(r, 0)
	if err != nil {
		return err
	}
	return b.openKey(into, record, parts...)
}

func (b *recordCipher) openKey(into *key, record []byte, parts ...string) error {
	if len(record) != wrappedSize {
		return fmt.Errorf("wrapped key of %d bytes %w: expected %d bytes", len(record), ErrFormat, wrappedSize)
	}
	plaintext, err := b.open(record, parts...)
	if err != nil {
		return err
	}
	copy(into[:], plaintext)
	clear(plaintext)
	return nil
}

type recordHeader struct {
	typ     recordType
	id      [idSize]byte
	version uint32
}

func parseHeader(record []byte) (recordHeader, error) {
	if len(record) < overhead {
		return recordHeader{}, fmt.Errorf("record of %d bytes %w: expected at least %d bytes", len(record), ErrFormat, overhead)
	}
	if record[0] != recordFormat || record[1] != algAES256GCM || recordType(record[2]).label() == "" {
		return recordHeader{}, fmt.Errorf("record (format %d, algorithm %d, type %d) %w", record[0], record[1], record[2], ErrFormat)
	}
	h := recordHeader{typ: recordType(record[2]), version: binary.BigEndian.Uint32(record[3+idSize:])}
	copy(h.id[:], record[3:])
	return h, nil
}

func additionalData(header []byte, parts []string) []byte {
	n := len(header)
	for _, p := range parts {
		n += 4 + len(p)
	}
	data := append(make([]byte, 0, n), header...)
	for _, p := range parts {
		data = binary.BigEndian.AppendUint32(data, uint32(len(p)))
		data = append(data, p...)
	}
	return data
}
