package table

import (
	"bytes"
	"encoding/binary"
	"fmt"
)

// Key joins parts with zero bytes. Only the last part may contain one.
func Key(parts ...string) []byte {
	n := len(parts)
	for _, p := range parts {
		n += len(p)
	}
	b := make([]byte, 0, n)
	for i, p := range parts {
		if i > 0 {
			b = append(b, 0)
		}
		b = append(b, p...)
	}
	return b
}

// TenantPrefix returns the key prefix of a tenant's rows.
func TenantPrefix(tenant string) []byte { return append(Key(tenant), 0) }

// Uint64Key encodes n in big-endian order, so that keys sort numerically.
func Uint64Key(n uint64) string {
	var b [8]byte
	binary.BigEndian.PutUint64(b[:], n)
	return string(b[:])
}

// SplitKey splits a key at zero bytes into n parts. The last part holds the remainder.
func SplitKey(k []byte, n int) []string {
	parts := make([]string, n)
	for i := range n - 1 {
		for j, c := range k {
			if c == 0 {
				parts[i], k = string(k[:j]), k[j+1:]
				break
			}
		}
	}
	parts[n-1] = string(k)
	return parts
}

// FirstPart returns a key up to its first zero byte.
func FirstPart(k []byte) string {
	first, _, _ := bytes.Cut(k, []byte{0})
	return string(first)
}

// ParseKeyNumber returns the number that follows the first prefix bytes of a key, and false if the key does
// not end that way.
func ParseKeyNumber(k []byte, prefix int) (uint64, bool) {
	if len(k) != prefix+8 {
		return 0, false
	}
	return binary.BigEndian.Uint64(k[prefix:]), true
}

// DescribeRow names a row for a finding.
func DescribeRow(t Table, k []byte) string { return fmt.Sprintf("%s %q", t.Name(), k) }
