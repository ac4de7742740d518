package testissuer

import (
	"crypto/x509"
	"encoding/asn1"
	"math/big"
	"slices"
	"time"
)

// tlv encodes an element with a tag of one or two bytes.
func tlv(tag int, parts ...[]byte) []byte {
	content := slices.Concat(parts...)
	length := []byte{byte(len(content))}
	if len(content) >= 0x80 {
		digits := big.NewInt(int64(len(content))).Bytes()
		length = append([]byte{0x80 | byte(len(digits))}, digits...)
	}
	return slices.Concat(big.NewInt(int64(tag)).Bytes(), length, content)
}

func sequence(parts ...[]byte) []byte { return tlv(0x30, parts...) }
func set(parts ...[]byte) []byte      { return tlv(0x31, parts...) }
func octets(b []byte) []byte          { return tlv(0x04, b) }
func bits(b []byte) []byte            { return tlv(0x03, []byte{0}, b) }
func small(i int) []byte              { return integer(big.NewInt(int64(i))) }
func null() []byte                    { return tlv(0x05) }
func integer(i *big.Int) []byte       { return must(asn1.Marshal(i)) }
func date(t time.Time) []byte         { return must(asn1.Marshal(t.UTC())) }
func oid(text string) []byte          { return tlv(0x06, must(must(x509.ParseOID(text)).MarshalBinary())) }

// must is for calls that fail only if this package has a bug.
func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}
