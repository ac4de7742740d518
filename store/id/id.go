// Package id generates and validates the identifiers of stored objects. An id is a short prefix for its kind,
// "_", and a UUIDv7 (RFC 9562) in lower-case base32, so ids sort by creation time.
//
// An id must never be derived from anything that identifies a person.
package id

import (
	"encoding/base32"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"strings"
	"time"
)

// Kind is the prefix that shows what an id names.
type Kind string

const (
	Tenant   Kind = "ten"
	Client   Kind = "cli"
	Subject  Kind = "sub"
	Session  Kind = "ses"
	Evidence Kind = "evd"
	Node     Kind = "nod"
	Cluster  Kind = "clu"
	Command  Kind = "cmd"
	Event    Kind = "evt"
	Request  Kind = "req"
	Block    Kind = "blk"
	Webhook  Kind = "whk"
	Case     Kind = "cas"
	User     Kind = "usr"
	List     Kind = "lst" // one version of a screening list

	Invitation Kind = "inv"
	Import     Kind = "imp" // of customers
	Proposal   Kind = "prp"
)

// Length is the length of every id: three letters, "_", and 16 bytes in base32.
const Length = 4 + 26

// ErrMalformed means that a string is not an id of the expected kind.
var ErrMalformed = errors.New("malformed id")

// encoding is RFC 4648's sortable alphabet ("base32hex") in lower case.
var encoding = base32.NewEncoding("0123456789abcdefghijklmnopqrstuv").WithPadding(base32.NoPadding)

// New generates an id. Like crypto/rand, it panics if rand fails.
func New(k Kind, now time.Time, rand io.Reader) string {
	var b [16]byte
	if _, err := io.ReadFull(rand, b[8:]); err != nil {
		panic("id: no randomness: " + err.Error())
	}
	var ms [8]byte
	binary.BigEndian.PutUint64(ms[:], uint64(now.UnixMilli()))
	copy(b[:6], ms[2:])
	// Use 12 bits for the fraction of the millisecond (RFC 9562, 6.2, method 3), so that consecutive ids sort
	// in order.
	fraction := uint64(now.Nanosecond()%1e6) << 12 / 1e6
	b[6], b[7] = 0x70|byte(fraction>>8), byte(fraction)
	b[8] = b[8]&0x3f | 0x80
	return string(k) + "_" + encoding.EncodeToString(b[:])
}

// FromHash returns the id of an object that is identified by a hash. Unlike other ids, it holds no time.
func FromHash(k Kind, hash [32]byte) string {
	return string(k) + "_" + encoding.EncodeToString(hash[:16])
}

// LowerBound returns a string that sorts before every id generated at the given time or later, and after all
// ids generated a millisecond earlier.
func LowerBound(k Kind, at time.Time) string {
	var b [16]byte
	var ms [8]byte
	binary.BigEndian.PutUint64(ms[:], uint64(max(0, at.UnixMilli())))
	copy(b[:6], ms[2:])
	return string(k) + "_" + encoding.EncodeToString(b[:])
}

// Time returns when an id was generated, to the millisecond.
func Time(s string) (time.Time, error) {
	_, rest, _ := strings.Cut(s, "_")
	b, err := encoding.DecodeString(rest)
	if err != nil || len(b) != 16 {
		return time.Time{}, fmt.Errorf("%w: %.40q", ErrMalformed, s)
	}
	return time.UnixMilli(int64(binary.BigEndian.Uint64(append([]byte{0, 0}, b[:6]...)))), nil
}

// Check returns ErrMalformed unless s is an id of kind k.
func Check(k Kind, s string) error {
	rest, ok := strings.CutPrefix(s, string(k)+"_")
	if ok && len(s) == Length {
		if b, err := encoding.DecodeString(rest); err == nil && len(b) == 16 && encoding.EncodeToString(b) == rest {
			return nil
		}
	}
	return fmt.Errorf("%w: expected %s_ followed by 26 letters or digits", ErrMalformed, k)
}

// WithKind returns the id other with its kind replaced by k. The result names an object that permanently
// belongs to another, such as a session's case.
func WithKind(k Kind, other string) string {
	_, rest, _ := strings.Cut(other, "_")
	return string(k) + "_" + rest
}
