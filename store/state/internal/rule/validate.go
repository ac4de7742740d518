package rule

import (
	"crypto/sha256"
	"strings"
)

// MaxName limits the length of a part of a row key. Ids have 30 bytes, and blob names and blind indexes 64.
// bbolt accepts keys of up to 32 KiB.
const MaxName = 256

// MaxFolder is PATH_MAX (limits.h).
const MaxFolder = 4096

// MaxAccess is large enough for a CA certificate (the API's limit) and two pairs of credentials.
const MaxAccess = 20 << 10

// IsValidName reports whether s can be a part of a key. Zero bytes separate the parts.
func IsValidName(s string) bool {
	return s != "" && len(s) <= MaxName && strings.IndexByte(s, 0) < 0
}

// IsHashOrEmpty reports whether b is empty or has the length of a SHA-256 hash.
func IsHashOrEmpty(b []byte) bool { return len(b) == 0 || len(b) == sha256.Size }
