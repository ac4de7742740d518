// Package hsm encrypts small secrets with AES keys that never leave a PKCS#11 token.
//
// The vendor's library runs only in a child process, so that its crash or hang costs one call and not the node.
// The child is this program again, started under another name. Tokens lock themselves after a few wrong PINs, so
// every login is counted before it is made (see Counter).
package hsm

import (
	"errors"
	"fmt"
	"path/filepath"
	"strconv"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"
)

// Errors of this package. Each is wrapped with the token or key concerned, and with what to do.
var (
	// ErrKeyGone means that the token answers, and that the key is absent, replaced or may not be used.
	ErrKeyGone = errors.New("the HSM key cannot be used")
	// ErrUnavailable means that the token is removed or slow, or that its library has crashed. It says nothing
	// about the keys.
	ErrUnavailable = errors.New("the HSM is unavailable")
	// ErrWrongPIN means that the token has rejected the PIN, now or earlier.
	ErrWrongPIN = errors.New("the HSM PIN is wrong")
	// ErrPINBlocked means that no login was attempted, because another failure could lock the token.
	ErrPINBlocked = errors.New("HSM logins are blocked")
	// ErrLabel means that a key label is not acceptable.
	ErrLabel = errors.New("an HSM key label must have 1 to 128 bytes of printable text")
)

const (
	// defaultTimeout leaves a network HSM time to fail over to another member of its group.
	defaultTimeout = 30 * time.Second
	// The pause after a failure doubles from defaultBackoff up to backoffRange times as much.
	defaultBackoff = time.Second
	backoffRange   = 30

	maxTokenLabel = 32 // the size of CK_TOKEN_INFO.label
	maxKeyLabel   = 128
	// maxData is far more than the keys that callers encrypt, and less than HSMs accept in a single call.
	maxData = 4096
)

// Config names a token and says how to log in to it.
type Config struct {
	Library string // absolute path of the vendor's PKCS#11 library
	Token   string // label of the token
	Slot    string // optional number of the token's PKCS#11 slot, for tokens that share a label
	PINFile string // file with the user PIN, which is read again for each login

	// Timeout limits each call to the library. Zero means 30 seconds.
	Timeout time.Duration
	// Backoff is the first pause before a failed child is replaced. Zero means one second.
	Backoff time.Duration
	// Env is added to the child's environment, which vendors' libraries read to find their configuration.
	Env []string

	// LoginFile is the file in which this machine remembers rejected PINs. New requires it.
	LoginFile string
	// Counter counts the logins of all nodes. If it is nil, they are counted in LoginFile.
	Counter Counter
}

// IsSet reports whether any part of a token's address is given.
func (c Config) IsSet() bool {
	return c.Library != "" || c.Token != "" || c.Slot != "" || c.PINFile != ""
}

// Validate checks the form of the settings. It reads no file, because a node must start while its HSM is away.
func (c Config) Validate() error {
	switch {
	case c.Library == "" || c.Token == "" || c.PINFile == "":
		return errors.New("the HSM settings are incomplete: give --hsm-library, --hsm-token and --hsm-pin-file together")
	case !filepath.IsAbs(c.Library):
		return fmt.Errorf("--hsm-library %q is not an absolute path: give the full path of the vendor's PKCS#11 library", c.Library)
	case !isLabel(c.Token, maxTokenLabel):
		return fmt.Errorf("--hsm-token %.40q is not a token label: give 1 to %d bytes of printable text", c.Token, maxTokenLabel)
	}
	if _, ok := parseSlot(c.Slot); !ok && c.Slot != "" {
		return fmt.Errorf("--hsm-slot %.40q is not a slot's number: give one such as 3 or 0x1f", c.Slot)
	}
	return nil
}

// parseSlot reads a slot's number as vendors' tools print it: in decimal, or in hexadecimal after 0x.
func parseSlot(text string) (uint, bool) {
	base := 10
	if digits, ok := strings.CutPrefix(text, "0x"); ok {
		text, base = digits, 16
	}
	n, err := strconv.ParseUint(text, base, 0)
	return uint(n), err == nil
}

// CheckLabel returns ErrLabel unless label can name a key.
func CheckLabel(label string) error {
	if !isLabel(label, maxKeyLabel) {
		return ErrLabel
	}
	return nil
}

func isLabel(s string, limit int) bool {
	return s != "" && len(s) <= limit && utf8.ValidString(s) && s == strings.TrimSpace(s) &&
		!strings.ContainsFunc(s, func(r rune) bool { return !unicode.IsPrint(r) })
}

// Token describes a token as it presents itself before a login.
type Token struct {
	Manufacturer, Model string
	// MinPIN and MaxPIN are the PIN lengths that the token accepts, in bytes. Zero means unknown.
	MinPIN, MaxPIN uint
	// CountLow reports a wrong PIN since the last successful login, by anyone. Not every token reports it.
	CountLow bool
	// FinalTry reports that one more wrong PIN locks the token.
	FinalTry bool
	Locked   bool
	// Lacks holds the mechanisms that the token's list omits.
	Lacks []Mechanism
}

// Mechanism is the name of a PKCS#11 mechanism.
type Mechanism string

// The mechanisms that this package uses.
const (
	GCM    Mechanism = "CKM_AES_GCM"
	CBC    Mechanism = "CKM_AES_CBC" // only if the token refuses GCM
	KeyGen Mechanism = "CKM_AES_KEY_GEN"
)
