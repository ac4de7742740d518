package chip

import (
	"bytes"
	"crypto/x509"
	"fmt"
	"math/big"
	"time"
)

// Tags are written as their bytes, as Doc 9303 writes them.
const (
	tagBoolean         = 0x01
	tagInteger         = 0x02
	tagBits            = 0x03
	tagOctets          = 0x04
	tagNull            = 0x05
	tagOID             = 0x06
	tagUTCTime         = 0x17
	tagGeneralizedTime = 0x18
	tagSequence        = 0x30
	tagSet             = 0x31
	constructed        = 0x20
)

const (
	maxDepth      = 32 // of elements without a length
	maxIntegerLen = maxRSABits/8 + 1
	indefinite    = -1
)

// element is a BER element and a cursor over its content. Neither encoding/asn1 nor cryptobyte reads what
// chips hold: indefinite and padded lengths, and strings in pieces. All elements of a file share its first
// error, after which every read returns nothing, so a parser checks once, at its end.
type element struct {
	tag  int
	raw  []byte // with tag and length
	rest []byte // the content that has not been read
	err  *error
}

func newReader(b []byte) *element { return &element{rest: b, err: new(error)} }

func malformed(format string, args ...any) error {
	return fmt.Errorf("%w: %s", ErrMalformed, fmt.Sprintf(format, args...))
}

func unsupported(format string, args ...any) error {
	return fmt.Errorf("%w: %s", ErrUnsupported, fmt.Sprintf(format, args...))
}

func (e *element) fail(format string, args ...any) {
	if *e.err == nil {
		*e.err = malformed(format, args...)
	}
}

// header decodes a tag and a length. Its size is 0 if they are invalid or the content does not fit into b.
func header(b []byte) (tag, length, size int) {
	if len(b) < 2 {
		return 0, 0, 0
	}
	tag, size = int(b[0]), 1
	for more := b[0]&0x1f == 0x1f; more; size++ {
		if size == 3 || size+1 >= len(b) {
			return 0, 0, 0
		}
		tag, more = tag<<8|int(b[size]), b[size]&0x80 != 0
	}
	n := int64(b[size])
	size++
	switch digits := int(n - 0x80); {
	case digits == 0 && b[0]&constructed != 0:
		return tag, indefinite, size
	case digits == 0 || digits > 4 || size+digits > len(b):
		return 0, 0, 0
	case digits > 0:
		n = 0
		for _, digit := range b[size : size+digits] {
			n = n<<8 | int64(digit)
		}
		size += digits
	}
	if n > int64(len(b)-size) {
		return 0, 0, 0
	}
	return tag, int(n), size
}

// next reads the next element, whatever its tag.
func (e *element) next() *element {
	var first, start, end int
	for depth := 0; *e.err == nil; {
		tag, length, size := header(e.rest[end:])
		if end == 0 {
			first, start = tag, size
		}
		end += size + max(length, 0)
		switch {
		case size == 0 || tag == 0 && (depth == 0 || size+length != 2):
			e.fail("an element is missing, truncated or has an invalid length")
			continue
		case length == indefinite:
			if depth++; depth > maxDepth {
				e.fail("elements are nested more than %d deep", maxDepth)
			}
		case tag == 0:
			depth--
		}
		if depth == 0 {
			child := &element{tag: first, raw: e.rest[:end], rest: e.rest[start:end], err: e.err}
			if tag == 0 {
				child.rest = e.rest[start : end-size]
			}
			e.rest = e.rest[end:]
			return child
		}
	}
	return &element{err: e.err}
}

func (e *element) more() bool { return len(e.rest) > 0 && *e.err == nil }

// at reports whether the next element has this tag of one byte.
func (e *element) at(tag byte) bool { return e.more() && e.rest[0] == tag }

func (e *element) read(tag int) *element {
	child := e.next()
	if child.tag != tag {
		e.fail("found tag %02X where %02X belongs", child.tag, tag)
		return &element{err: e.err}
	}
	return child
}

// last reads an element that nothing may follow.
func (e *element) last(tag int) *element {
	child := e.read(tag)
	e.end()
	return child
}

// find skips to the first element with one of the tags.
func (e *element) find(tags ...int) *element {
	for e.more() {
		child := e.next()
		for _, tag := range tags {
			if child.tag == tag {
				return child
			}
		}
	}
	e.fail("tag %02X is missing", tags[0])
	return &element{err: e.err}
}

func (e *element) skip(tag byte) {
	if e.at(tag) {
		e.next()
	}
}

func (e *element) end() {
	if e.more() {
		e.fail("%d unexpected bytes follow an element", len(e.rest))
	}
}

// endOfFile allows padding, because some readers save a chip's file at its allocated size.
func (e *element) endOfFile() {
	if !isPadding(e.rest) {
		e.end()
	}
}

func isPadding(b []byte) bool {
	return bytes.Count(b, []byte{0}) == len(b) || bytes.Count(b, []byte{0xff}) == len(b)
}

// octets reads an OCTET STRING, which BER may split into pieces.
func (e *element) octets() []byte {
	if !e.at(tagOctets | constructed) {
		return e.read(tagOctets).rest
	}
	var joined []byte
	for pieces := e.next(); pieces.more(); {
		joined = append(joined, pieces.read(tagOctets).rest...)
	}
	return joined
}

// bits reads a BIT STRING of whole bytes.
func (e *element) bits() []byte {
	b := e.read(tagBits).rest
	if len(b) == 0 || b[0] != 0 {
		e.fail("a key or signature does not consist of whole bytes")
		return nil
	}
	return b[1:]
}

// unsigned reads an INTEGER without a sign, because issuers forget the leading zero of serial numbers and moduli.
func (e *element) unsigned() *big.Int {
	b := e.read(tagInteger).rest
	if len(b) == 0 || len(b) > maxIntegerLen {
		e.fail("an integer has %d bytes", len(b))
		return new(big.Int)
	}
	return new(big.Int).SetBytes(b)
}

func (e *element) small() int {
	i := e.unsigned()
	if i.BitLen() > 16 {
		e.fail("a version or count is too large")
		return 0
	}
	return int(i.Int64())
}

func (e *element) oid() string {
	var oid x509.OID
	if b := e.read(tagOID).rest; len(b) > 64 || oid.UnmarshalBinary(b) != nil {
		e.fail("an object identifier is invalid")
		return ""
	}
	return oid.String()
}

func (e *element) time() time.Time {
	v := e.next()
	if (v.tag == tagUTCTime || v.tag == tagGeneralizedTime) && len(v.rest) > 0 && len(v.rest) < 32 {
		text := string(v.rest)
		if v.tag == tagUTCTime && text[0] < '5' {
			text = "20" + text
		} else if v.tag == tagUTCTime {
			text = "19" + text
		}
		for _, layout := range []string{"20060102150405Z0700", "200601021504Z0700"} {
			if t, err := time.Parse(layout, text); err == nil {
				return t.UTC()
			}
		}
	}
	e.fail("a time is invalid")
	return time.Time{}
}
