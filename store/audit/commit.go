package audit

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/binary"
	"encoding/hex"
	"fmt"
)

// commitmentContext separates these commitments from every other HMAC, and
// versions them.
const commitmentContext = "gatehouse/pii/1"

// Fields of the commitments to a SHA-256. Only an auditor's sample opens them, together with what was hashed.
const (
	FileField   = "file"
	ResultField = "result"
)

// Commitment replaces a personal value in a leaf. It is hiding (it reveals nothing without its opening) and
// binding (it opens to only one value).
type Commitment [sha256.Size]byte

// MarshalText encodes c in lower-case hex, as in a leaf.
func (c Commitment) MarshalText() ([]byte, error) {
	return hex.AppendEncode(nil, c[:]), nil
}

// UnmarshalText reads what MarshalText writes.
func (c *Commitment) UnmarshalText(b []byte) error {
	if len(b) != hex.EncodedLen(len(c)) {
		return fmt.Errorf("%w: a commitment must have %d hexadecimal digits", ErrLeaf, hex.EncodedLen(len(c)))
	}
	_, err := hex.Decode(c[:], b)
	return err
}

// Opening reveals the value behind a commitment. It is encrypted under the subject's key, so destroying that
// key destroys it.
type Opening struct {
	Field string
	Value string
	R     [32]byte // random; unique to this value in this event
}

// Commit computes the commitment: HMAC-SHA256, keyed with R, of the context and the length-prefixed tenant,
// field and value. It rejects a zero R, which would make the value guessable.
func (o Opening) Commit(tenant string) (Commitment, error) {
	if o.R == [32]byte{} {
		return Commitment{}, fmt.Errorf("%w: fill R from a random source for each value", ErrOpening)
	}
	mac := hmac.New(sha256.New, o.R[:])
	mac.Write([]byte(commitmentContext))
	for _, s := range []string{tenant, o.Field, o.Value} {
		var n [4]byte
		binary.BigEndian.PutUint32(n[:], uint32(len(s)))
		mac.Write(n[:])
		mac.Write([]byte(s))
	}
	return Commitment(mac.Sum(nil)), nil
}

// Opens reports whether c was computed from o.
func (o Opening) Opens(tenant string, c Commitment) bool {
	made, err := o.Commit(tenant)
	return err == nil && hmac.Equal(made[:], c[:])
}
