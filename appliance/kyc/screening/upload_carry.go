package screening

import (
	"bytes"
	"compress/gzip"
	"context"
	"crypto/aes"
	"crypto/cipher"
	"encoding/base64"
	"errors"
	"io"
	"strings"

	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/problem"
	"gatehouse/store/keys"
)

const (
	// MaxCarried limits what Carry returns. Browsers handle a form of this size without delay.
	MaxCarried = 24 << 20
	// maxCarriedFile limits the file before it is compressed.
	maxCarriedFile = 64 << 20
)

// Cargo says what a carried file is, so that one kind cannot be taken for another.
type Cargo string

// These are the kinds of carried files.
const (
	CarriedUpload Cargo = "upload"
	CarriedResult Cargo = "result"
)

func carriedPlace(c access.Caller, kind Cargo) keys.FieldLocation {
	return keys.FieldLocation{Table: "carried", Field: string(kind), Row: c.Client, Version: 1}
}

// Carry encrypts a file as a text for a form, which takes it to the next step on any node. No node stores it. Only the
// same caller can open it, and only until the tenant's next erasure. The text is empty if the file is too large.
func (s *Service) Carry(c access.Caller, kind Cargo, name string, file io.Reader) (string, error) {
	var packed bytes.Buffer
	z := gzip.NewWriter(&packed)
	z.Extra = []byte(name) // z.Name takes only Latin-1
	n, err := io.Copy(z, io.LimitReader(file, maxCarriedFile+1))
	if err := errors.Join(err, z.Close()); err != nil || n > maxCarriedFile {
		return "", err
	}
	t, err := s.tenantKey(c.Tenant)
	if err != nil {
		return "", err
	}
	key := make([]byte, 32) // of its own, because the tenant's seals only small values
	defer clear(key)
	if _, err := io.ReadFull(s.Rand, key); err != nil {
		return "", err
	}
	wrapped, err := t.SealTransient(carriedPlace(c, kind), key)
	if err != nil {
		return "", err
	}
	aead, err := newGCM(key)
	if err != nil {
		return "", err
	}
	text := base64.RawURLEncoding.EncodeToString(wrapped) + "." + base64.RawURLEncoding.EncodeToString(aead.Seal(nil, nil, packed.Bytes(), nil))
	if len(text) > MaxCarried {
		return "", nil
	}
	return text, nil
}

// OpenCarried returns the file in a text from Carry.
func (s *Service) OpenCarried(c access.Caller, kind Cargo, text string) (name string, file io.Reader, err error) {
	t, err := s.tenantKey(c.Tenant)
	if err != nil {
		return "", nil, err
	}
	z, err := openCarried(t, carriedPlace(c, kind), text)
	if errors.Is(err, keys.ErrSealed) || errors.Is(err, keys.ErrLocked) {
		return "", nil, err
	}
	if err != nil {
		return "", nil, problem.New(problem.BadValue, "the page has expired").WithAdvice("choose the file again")
	}
	return string(z.Extra), z, nil
}

func openCarried(t *keys.Tenant, place keys.FieldLocation, text string) (*gzip.Reader, error) {
	first, second, _ := strings.Cut(text, ".")
	wrapped, keyErr := base64.RawURLEncoding.DecodeString(first)
	sealed, fileErr := base64.RawURLEncoding.DecodeString(second)
	if err := errors.Join(keyErr, fileErr); err != nil {
		return nil, err
	}
	key, err := t.OpenTransient(place, wrapped)
	if err != nil {
		return nil, err
	}
	defer clear(key)
	aead, err := newGCM(key)
	if err != nil {
		return nil, err
	}
	packed, err := aead.Open(nil, nil, sealed, nil)
	if err != nil {
		return nil, err
	}
	return gzip.NewReader(bytes.NewReader(packed))
}

func newGCM(key []byte) (cipher.AEAD, error) {
	block, err := aes.NewCipher(key)
	if err != nil {
		return nil, err
	}
	return cipher.NewGCMWithRandomNonce(block)
}

// Carry returns the upload's first file as Service.Carry does.
func (u *Upload) Carry(ctx context.Context) (string, error) {
	f := u.firstFile()
	r, err := f.Open(ctx)
	if err != nil {
		return "", err
	}
	defer r.Close()
	return u.s.Carry(u.caller, CarriedUpload, f.Name, r)
}
