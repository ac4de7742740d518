package bundle

import (
	"crypto/hpke"
	"encoding/base64"
	"fmt"
	"io"
	"strings"
)

// kem, kdf and aead define the only supported HPKE (RFC 9180) suite. Third parties keep disclosures for
// years, so the KEM is a hybrid of ML-KEM-768 and X25519: an attacker who keeps a copy until quantum
// computers arrive still has to break both.
func kem() hpke.KEM   { return hpke.MLKEM768X25519() }
func kdf() hpke.KDF   { return hpke.HKDFSHA256() }
func aead() hpke.AEAD { return hpke.AES256GCM() }

const (
	publicPrefix = "gatehouse-hpke-public-1:"
	secretPrefix = "gatehouse-hpke-secret-1:"
	// seedSize is the size of a secret key, from which both KEM keys are derived.
	seedSize = 32
	// maxKeyText limits an encoded key. A public key has 1,216 bytes.
	maxKeyText = 2048
)

// Recipient is the public key to which a bundle's disclosures are encrypted.
type Recipient struct{ key hpke.PublicKey }

// Secret is the private key that decrypts disclosures. It gives access to personal data.
type Secret struct{ key hpke.PrivateKey }

// NewSecret generates a key from rand.
func NewSecret(rand io.Reader) (*Secret, error) {
	seed := make([]byte, seedSize)
	if _, err := io.ReadFull(rand, seed); err != nil {
		return nil, fmt.Errorf("generating a key for disclosures: %w", err)
	}
	return secretFromSeed(seed)
}

func secretFromSeed(seed []byte) (*Secret, error) {
	k, err := kem().NewPrivateKey(seed)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrKey, err)
	}
	return &Secret{k}, nil
}

// Recipient returns the public key to give to the exporter.
func (s *Secret) Recipient() *Recipient { return &Recipient{s.key.PublicKey()} }

// Text encodes the secret key. Store it in a file that only its owner can read.
func (s *Secret) Text() (string, error) {
	seed, err := s.key.Bytes()
	return secretPrefix + base64.StdEncoding.EncodeToString(seed), err
}

// String encodes the public key.
func (r *Recipient) String() string {
	return publicPrefix + base64.StdEncoding.EncodeToString(r.key.Bytes())
}

// ParseSecret parses the output of Secret.Text.
func ParseSecret(text string) (*Secret, error) {
	seed, err := decodeKey(text, secretPrefix)
	if err != nil {
		return nil, err
	}
	if len(seed) != seedSize {
		return nil, fmt.Errorf("%w: a secret key must have %d bytes", ErrKey, seedSize)
	}
	return secretFromSeed(seed)
}

// ParseRecipient parses the output of Recipient.String.
func ParseRecipient(text string) (*Recipient, error) {
	b, err := decodeKey(text, publicPrefix)
	if err != nil {
		return nil, err
	}
	k, err := kem().NewPublicKey(b)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrKey, err)
	}
	return &Recipient{k}, nil
}

// decodeKey decodes a prefixed base64 key. Its errors never quote the text, which may be secret.
func decodeKey(text, prefix string) ([]byte, error) {
	text = strings.TrimSpace(text)
	encoded, ok := strings.CutPrefix(text, prefix)
	if !ok && strings.HasPrefix(text, secretPrefix) {
		return nil, fmt.Errorf("%w: this is the secret key, which the bank must never have; the auditor creates another, and sends FILE.pub", ErrKey)
	}
	if !ok || len(text) > maxKeyText {
		return nil, fmt.Errorf("%w: too long or missing the prefix %s", ErrKey, prefix)
	}
	b, err := base64.StdEncoding.Strict().DecodeString(encoded)
	if err != nil || base64.StdEncoding.EncodeToString(b) != encoded {
		return nil, fmt.Errorf("%w: invalid base64 after %s", ErrKey, prefix)
	}
	return b, nil
}
