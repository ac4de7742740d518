package hsm

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"time"

	"golang.org/x/sys/unix"

	"gatehouse/store/textfile"
)

// MaxFailures is how many logins may have failed, or have an unknown outcome, before all logins are blocked.
// Many tokens lock at the third.
const MaxFailures = 2

// Counter counts the logins to a token durably. A login is counted before it is made, because the process may
// not live to report a failure.
type Counter interface {
	// Reserve counts a login as failed until Settle says otherwise. It returns ErrPINBlocked if the login must not
	// be made, and ErrUnavailable if it must wait.
	Reserve(ctx context.Context, l Login) error
	// Settle reports the outcome of this machine's last login.
	Settle(ctx context.Context, token string, o Outcome) error
}

// Login describes a login that is about to be made. It does not reveal the PIN.
type Login struct {
	Token string
	// PINWritten is when the PIN file last changed.
	PINWritten time.Time
	// CountLow is the token's flag. It tells what became of an earlier login that was never settled.
	CountLow bool
	// IsAmong reports whether the PIN is one that another machine lists. It is valid until Reserve returns.
	IsAmong func(RejectedPINs) bool
}

// Outcome is the result of a login.
type Outcome int

// The outcomes of a login. One that crashes or times out has none.
const (
	Accepted Outcome = iota + 1
	Rejected
	Unused // the token did not count it as a failure
)

// maxPINFile is more than the longest PIN of any token.
const maxPINFile = 1024

// connect starts a child and logs in, unless that could lock the token.
func (c *Client) connect() error {
	pin, written, err := readPIN(c.config.PINFile)
	if err != nil {
		return err
	}
	defer clear(pin)
	if err := c.loginFile.checkPIN(c.config, pin); err != nil {
		return err
	}
	var token Token
	if c.child, token, err = openToken(c.life, c.config); err != nil {
		return err
	}
	if err := token.checkLogin(c.config, pin); err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(c.life, defaultTimeout)
	defer cancel()
	login := Login{Token: c.config.Token, PINWritten: written, CountLow: token.CountLow, IsAmong: func(r RejectedPINs) bool { return r.has(pin) }}
	if err := c.config.Counter.Reserve(ctx, login); err != nil {
		return err
	}
	r, err := c.child.exchange(c.life, request{Op: opLogin, Data: pin})
	switch {
	case err == nil:
		c.unsettled = c.settle(Accepted) != nil
	case r.Fault == faultWrongPIN:
		err = fmt.Errorf("%w: token %q rejected it: write the right PIN to %s", ErrWrongPIN, c.config.Token, c.config.PINFile)
		return errors.Join(err, c.loginFile.rememberPIN(c.config.Token, pin), c.settle(Rejected))
	case r.Fault == faultPINLocked:
		_ = c.settle(Rejected) // if this fails, the reservation still counts
	}
	return err
}

func (c *Client) settle(o Outcome) error {
	ctx, cancel := context.WithTimeout(c.life, defaultTimeout)
	defer cancel()
	return c.config.Counter.Settle(ctx, c.config.Token, o)
}

// checkLogin refuses a login that the token's own description shows to be dangerous or hopeless.
func (t Token) checkLogin(c Config, pin []byte) error {
	switch size := uint(len(pin)); {
	case t.Locked:
		return fmt.Errorf("%w: the PIN of token %q is locked: ask the HSM's security officer to unlock it", ErrPINBlocked, c.Token)
	case t.FinalTry:
		return fmt.Errorf("%w: one more wrong PIN would lock token %q: log in once with the vendor's tool", ErrPINBlocked, c.Token)
	case t.MinPIN <= t.MaxPIN && t.MaxPIN != 0 && (size < t.MinPIN || size > t.MaxPIN):
		return fmt.Errorf("%w: token %q takes %d to %d characters: write the right PIN to %s", ErrWrongPIN, c.Token, t.MinPIN, t.MaxPIN, c.PINFile)
	}
	return nil
}

// Inspect checks all that can be checked without a login: the settings, the PIN file, the library and the token.
func Inspect(ctx context.Context, c Config) (Token, error) {
	if err := c.Validate(); err != nil {
		return Token{}, err
	}
	pin, _, err := readPIN(c.PINFile)
	if err != nil {
		return Token{}, err
	}
	defer clear(pin)
	child, token, err := openToken(ctx, c)
	if err != nil {
		return Token{}, err
	}
	child.kill()
	if err := token.checkLogin(c, pin); err != nil || c.LoginFile == "" {
		return token, err
	}
	return token, loginFile{c.LoginFile}.checkPIN(c, pin)
}

// PINWritten returns when the PIN file last changed. It uses the inode's change time, which a copy cannot preserve.
func (c Config) PINWritten() (time.Time, error) {
	var st unix.Stat_t
	if err := unix.Stat(c.PINFile, &st); err != nil {
		return time.Time{}, &os.PathError{Op: "stat", Path: c.PINFile, Err: err}
	}
	return time.Unix(st.Ctim.Unix()), nil
}

// readPIN returns the content of a PIN file and the time of its last change.
func readPIN(path string) (pin []byte, written time.Time, err error) {
	unusable := func(format string, args ...any) ([]byte, time.Time, error) {
		return nil, time.Time{}, fmt.Errorf("%w: %s", ErrUnavailable, fmt.Sprintf(format, args...))
	}
	f, err := os.OpenFile(path, os.O_RDONLY|unix.O_NONBLOCK, 0) // a FIFO must not block
	if err != nil {
		return unusable("%v: make the PIN file readable by the node's user", err)
	}
	defer f.Close()
	var st unix.Stat_t
	if err := unix.Fstat(int(f.Fd()), &st); err != nil || st.Mode&unix.S_IFMT != unix.S_IFREG {
		return unusable("%s is not a regular file: set --hsm-pin-file to a file that holds the PIN", path)
	}
	if st.Mode&0o007 != 0 {
		return unusable("every user can access the PIN file: run 'chmod o= %s'", path)
	}
	data, err := io.ReadAll(io.LimitReader(f, maxPINFile+1))
	defer clear(data)
	pin, ok := parsePIN(data)
	defer clear(pin)
	if err = cmp.Or(err, f.Close()); err != nil {
		return unusable("%v: check the PIN file", err)
	}
	if !ok {
		return unusable("%s does not hold a PIN: write the PIN to it as one line of text", path)
	}
	return bytes.Clone(pin), time.Unix(st.Ctim.Unix()), nil
}

// parsePIN returns a copy of the file's one line, which the caller wipes. Spaces can be part of a PIN.
func parsePIN(data []byte) ([]byte, bool) {
	pin := bytes.TrimRight(textfile.DecodeSecret(data), "\n")
	return pin, len(pin) > 0 && len(data) <= maxPINFile && !bytes.ContainsAny(pin, "\x00\r\n")
}
