package keys

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"unicode/utf8"

	"golang.org/x/crypto/argon2"

	"gatehouse/store/textfile"
)

// argon2Params holds the Argon2id cost parameters of a passphrase slot. They are stored with the slot, so
// that a later release can raise them and still open it.
type argon2Params struct {
	Time      uint32 `json:"time"`
	MemoryKiB uint32 `json:"memory_kib"`
	Threads   uint8  `json:"threads"`
	Salt      []byte `json:"salt"`
}

// The second recommended option of RFC 9106, section 4, for systems that cannot spare 2 GiB: 3 passes, 64
// MiB, 4 lanes, a 128-bit salt, a 256-bit tag.
const (
	argonTime      = 3
	argonMemoryKiB = 64 << 10
	argonThreads   = 4
	argonSalt      = 16
)

// The highest cost accepted from seal.json: the memory of the first recommended option (2 GiB), and far more
// passes.
const (
	maxArgonTime      = 64
	maxArgonMemoryKiB = 2 << 20
	maxArgonThreads   = 64
)

const (
	// minPassphrase follows SP 800-63B-4, 3.1.1.2: a password that is the only factor has at least 15
	// characters.
	minPassphrase = 15
	maxPassphrase = 1024
)

func (a *argon2Params) isValid() bool {
	return a != nil && len(a.Salt) == argonSalt &&
		1 <= a.Time && a.Time <= maxArgonTime &&
		1 <= a.Threads && a.Threads <= maxArgonThreads &&
		8*uint32(a.Threads) <= a.MemoryKiB && a.MemoryKiB <= maxArgonMemoryKiB // RFC 9106, 3.1: at least 8 KiB a lane
}

func (a *argon2Params) deriveKey(passphrase []byte) *key {
	tag := argon2.IDKey(passphrase, a.Salt, a.Time, a.MemoryKiB, a.Threads, keySize)
	k := key(tag)
	clear(tag)
	return &k
}

// AddPassphrase adds a slot that a passphrase opens. The caller wipes p.
func (s *Store) AddPassphrase(p []byte) (Slot, error) {
	if n := utf8.RuneCount(p); n < minPassphrase || len(p) > maxPassphrase {
		return Slot{}, ErrWeakPassphrase
	}
	n, err := s.newSlot(Passphrase)
	if err != nil {
		return Slot{}, err
	}
	n.Argon2id = &argon2Params{Time: argonTime, MemoryKiB: argonMemoryKiB, Threads: argonThreads, Salt: make([]byte, argonSalt)}
	if err := s.random(n.Argon2id.Salt); err != nil {
		return Slot{}, err
	}
	secret := n.Argon2id.deriveKey(p)
	defer clear(secret[:])
	return s.addSlot(n, secret)
}

// UnsealPassphrase tries p on every passphrase slot, and then the forms in which an earlier release may have read p
// from a file. Together they count as one attempt. The caller wipes p.
func (s *Store) UnsealPassphrase(ctx context.Context, p []byte) error {
	forms := append([][]byte{bytes.Clone(p)}, textfile.UndecodedForms(p)...)
	defer func() {
		for _, form := range forms {
			clear(form)
		}
	}()

	return s.tryUnseal(ctx, func(f *sealFile, o *openedSlot) (bool, error) {
		slots := f.slotsOfKind(Passphrase)
		if len(slots) == 0 {
			return false, ErrNoSlot
		}
		failure := ErrWrongPassphrase
		if len(p) > maxPassphrase {
			return false, wrongSecretError{failure}
		}

		for _, form := range forms {
			for i := range slots {
				if err := ctx.Err(); err != nil {
					return false, err
				}
				secret := slots[i].Argon2id.deriveKey(form)
				err := f.unwrap(&slots[i], secret, o)
				clear(secret[:])
				if err == nil {
					return true, nil
				}
				if !errors.Is(err, ErrWrongKey) {
					failure = fmt.Errorf("%s: %w", sealName, err)
				}
			}
		}
		return false, wrongSecretError{failure}
	})
}
