package backup

import (
	"bytes"
	"crypto/hkdf"
	"crypto/sha256"
	"crypto/subtle"
	"encoding/base32"
	"fmt"
	"io"
	"strings"
	"unicode"
	"unicode/utf8"

	"gatehouse/store/keys"
)

const (
	secretSize   = 32
	secretPrefix = "ghr1-"
	sumSize      = 4

	archiveLabel = "gatehouse/backup/archive/1"
	keysLabel    = "gatehouse/backup/keys/1"
	// maxSecretText allows for the 58 characters, the prefix, and generous spacing.
	maxSecretText = 256
)

// Secret is the recovery secret that opens an archive and its key copies. Operators keep it off the servers;
// a cluster has only the archive key and the Receiver's public key.
type Secret struct{ secret func() [secretSize]byte } // a func, so that fmt cannot print it

// NewSecret generates a secret from random.
func NewSecret(random io.Reader) (*Secret, error) {
	var b [secretSize]byte
	if _, err := io.ReadFull(random, b[:]); err != nil {
		return nil, err
	}
	return &Secret{func() [secretSize]byte { return b }}, nil
}

var secretEncoding = base32.StdEncoding.WithPadding(base32.NoPadding)

// Text formats the secret for people, in groups of eight characters with a checksum.
func (s *Secret) Text() string {
	b := s.secret()
	t := strings.ToLower(secretEncoding.EncodeToString(append(b[:], secretChecksum(b[:])...)))
	var groups []string
	for i := 0; i < len(t); i += 8 {
		groups = append(groups, t[i:min(i+8, len(t))])
	}
	return secretPrefix + strings.Join(groups, "-")
}

func secretChecksum(b []byte) []byte {
	sum := sha256.Sum256(append([]byte(secretPrefix), b...))
	return sum[:sumSize]
}

// ParseSecret parses the output of Text. It ignores case, spacing and dashes, and accepts the encodings of
// Windows editors. Its error never repeats the input. Error: ErrMalformedSecret.
func ParseSecret(text string) (*Secret, error) {
	bare := strings.Map(func(r rune) rune {
		// The command line of 0.6.0 sends a file undecoded, and JSON leaves NUL and U+FFFD of UTF-16.
		if r == 0 || r == utf8.RuneError || unicode.In(r, unicode.White_Space, unicode.Dash, unicode.Cf) {
			return -1
		}
		return unicode.ToLower(r)
	}, text)
	rest, ok := strings.CutPrefix(bare, strings.TrimSuffix(secretPrefix, "-"))
	if !ok || len(text) > maxSecretText {
		return nil, ErrMalformedSecret
	}
	b, err := secretEncoding.DecodeString(strings.ToUpper(rest))
	if err != nil || len(b) != secretSize+sumSize || secretEncoding.EncodeToString(b) != strings.ToUpper(rest) {
		return nil, fmt.Errorf("%w; the prefix must be followed by 58 letters and digits", ErrMalformedSecret)
	}
	if subtle.ConstantTimeCompare(secretChecksum(b[:secretSize]), b[secretSize:]) != 1 {
		return nil, fmt.Errorf("%w: checksum mismatch, check for a mistyped letter", ErrMalformedSecret)
	}
	return NewSecret(bytes.NewReader(b))
}

func (s *Secret) derive(label string) ([32]byte, error) {
	b := s.secret()
	k, err := hkdf.Key(sha256.New, b[:], nil, label, 32)
	if err != nil {
		return [32]byte{}, err
	}
	return [32]byte(k), nil
}

// ArchiveKey returns the archive key. It decrypts the pieces, but none of the cluster's keys.
func (s *Secret) ArchiveKey() ([32]byte, error) { return s.derive(archiveLabel) }

// Receiver returns the key pair for the key copies. Writers have only its public key.
func (s *Secret) Receiver() (*keys.Receiver, error) {
	seed, err := s.derive(keysLabel)
	if err != nil {
		return nil, err
	}
	return keys.NewReceiver(bytes.NewReader(seed[:]))
}
