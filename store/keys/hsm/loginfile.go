package hsm

import (
	"context"
	"crypto/rand"
	"crypto/subtle"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"slices"

	"golang.org/x/crypto/argon2"

	"gatehouse/store/disk"
)

// maxRejectedPINs bounds the login file. The oldest PIN is forgotten first.
const maxRejectedPINs = 64

// loginFile is a file in which one machine remembers the PINs that tokens have rejected, so that it never sends one
// twice. It is also the Counter of tools that run without a cluster.
type loginFile struct{ path string }

// tokenRecord is the login file's entry for one token.
type tokenRecord struct {
	RejectedPINs
	// Failures counts the failed logins since the last success. Pending is set while one is reserved.
	Failures int  `json:"failures,omitempty"`
	Pending  bool `json:"pending,omitempty"`
}

// RejectedPINs lists the PINs that a token has rejected on one machine. It holds Argon2id hashes, because a mistyped
// PIN is close to the right one. For the same reason, only the cluster's members may see it.
type RejectedPINs struct {
	Hashes [][]byte `json:"rejected,omitempty"`
	Salt   []byte   `json:"salt,omitempty"`
}

// ReadRejectedPINs returns what the login file at path lists for a token.
func ReadRejectedPINs(path, token string) (RejectedPINs, error) {
	tokens, err := loginFile{path}.read()
	return tokens[token].RejectedPINs, err
}

func (r RejectedPINs) hash(pin []byte) []byte {
	return argon2.IDKey(pin, r.Salt, 3, 64<<10, 4, 32) // RFC 9106, section 4, second option
}

func (r RejectedPINs) has(pin []byte) bool {
	if len(r.Hashes) == 0 {
		return false
	}
	hash := r.hash(pin)
	return slices.ContainsFunc(r.Hashes, func(rejected []byte) bool { return subtle.ConstantTimeCompare(hash, rejected) == 1 })
}

func (l loginFile) read() (map[string]tokenRecord, error) {
	var tokens map[string]tokenRecord
	data, err := os.ReadFile(l.path)
	if err == nil {
		err = json.Unmarshal(data, &tokens)
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, fmt.Errorf("%w: %s cannot be read (%v): check the PIN with the vendor's tool, then delete that file", ErrPINBlocked, l.path, err)
	}
	if tokens == nil {
		tokens = map[string]tokenRecord{}
	}
	return tokens, nil
}

// update changes a token's record durably, unless change fails.
func (l loginFile) update(token string, change func(*tokenRecord) error) error {
	tokens, err := l.read()
	if err != nil {
		return err
	}
	r := tokens[token]
	if err := change(&r); err != nil {
		return err
	}
	if tokens[token] = r; len(r.Hashes) == 0 && r.Failures == 0 && !r.Pending {
		delete(tokens, token)
	}
	if len(tokens) == 0 {
		if err := os.Remove(l.path); !errors.Is(err, fs.ErrNotExist) {
			return err
		}
		return nil
	}
	data, err := json.Marshal(tokens)
	if err == nil {
		err = disk.WriteFile(l.path, append(data, '\n'), 0o600)
	}
	if err != nil {
		return fmt.Errorf("%w: the login cannot be counted: %w", ErrUnavailable, err)
	}
	return nil
}

// checkPIN returns ErrWrongPIN if the token has rejected pin before.
func (l loginFile) checkPIN(c Config, pin []byte) error {
	rejected, err := ReadRejectedPINs(l.path, c.Token)
	if rejected.has(pin) {
		return fmt.Errorf("%w: token %q has rejected it before, so it is not tried again: write the right PIN to %s", ErrWrongPIN, c.Token, c.PINFile)
	}
	return err
}

func (l loginFile) rememberPIN(token string, pin []byte) error {
	return l.update(token, func(r *tokenRecord) error {
		if r.Salt == nil {
			r.Salt = []byte(rand.Text())
		}
		r.Hashes = append(r.Hashes[max(0, len(r.Hashes)+1-maxRejectedPINs):], r.hash(pin))
		return nil
	})
}

// Reserve implements Counter. The token's flag is all that this machine knows about the logins of others, so a
// failure that is not its own blocks it.
func (l loginFile) Reserve(_ context.Context, login Login) error {
	return l.update(login.Token, func(r *tokenRecord) error {
		if r.Pending && login.CountLow {
			r.Failures++
		}
		switch {
		case r.Failures >= MaxFailures:
			return fmt.Errorf("%w: %d logins to token %q have failed: log in once with the vendor's tool to check the PIN, then delete %s",
				ErrPINBlocked, r.Failures, login.Token, l.path)
		case r.Failures == 0 && login.CountLow:
			return fmt.Errorf("%w: token %q reports a wrong PIN from elsewhere: log in once with the vendor's tool to check the PIN, then try again",
				ErrPINBlocked, login.Token)
		}
		r.Pending = true
		return nil
	})
}

// Settle implements Counter.
func (l loginFile) Settle(_ context.Context, token string, o Outcome) error {
	return l.update(token, func(r *tokenRecord) error {
		r.Pending = false
		switch o {
		case Accepted:
			r.Failures = 0
		case Rejected:
			r.Failures++
		}
		return nil
	})
}
