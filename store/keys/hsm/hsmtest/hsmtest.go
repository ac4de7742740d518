// Package hsmtest gives a test a SoftHSM token of its own, behind a library that can inject faults.
package hsmtest

import (
	"crypto/rand"
	_ "embed"
	"encoding/hex"
	"errors"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"gatehouse/store/keys/hsm"
	"gatehouse/store/testtier"
	"gatehouse/store/testwait"
)

// PIN is the user PIN of a new token.
const PIN = "pin-of-the-test"

// softHSM is where Debian's package softhsm2 installs the library.
const softHSM = "/usr/lib/softhsm/libsofthsm2.so"

//go:embed testdata/shim.c
var shimSource string

// Fault is a misbehaviour of the token or its library.
type Fault string

// The faults that a test can inject. They affect every client of the token.
const (
	Removed      Fault = "removed"        // the token is absent, and open sessions fail
	Crash        Fault = "crash"          // the library aborts in each operation on a key
	Hang         Fault = "hang"           // the library never returns from an operation on a key
	CrashInLogin Fault = "crash-in-login" // the library aborts after the token has checked the PIN
	FinalTry     Fault = "final-try"      // the token reports that one more wrong PIN locks it
	Forbidden    Fault = "forbidden"      // no key may decrypt
	Failing      Fault = "failing"        // AES-GCM fails with a general error
	OwnIV        Fault = "own-iv"         // the token replaces the caller's IV
)

// The conventions of other vendors' tokens, as their documentation describes them. They are injected like faults.
const (
	ZeroIV     Fault = "zero-iv"     // the IV must be zeros, which the token overwrites: AWS CloudHSM
	KeptIV     Fault = "kept-iv"     // with ZeroIV: the token encrypts with the zeros
	AppendedIV Fault = "appended-iv" // the token appends a 16-byte IV of its own to the result: Luna 7 in FIPS mode
	NoIV       Fault = "no-iv"       // with AppendedIV: the caller must pass no IV
	NoGCM      Fault = "no-gcm"      // YubiHSM 2 and NetHSM
	NoCBC      Fault = "no-cbc"
	NoKeyGen   Fault = "no-key-gen"
)

// Token is a SoftHSM token in a temporary directory.
type Token struct {
	// Config is for a node or a tool, which add their own LoginFile. Another process needs Config.Env in its
	// environment.
	Config hsm.Config

	t   testing.TB
	dir string
}

// New creates a token without keys.
func New(t testing.TB) *Token {
	t.Helper()
	testtier.RequireFull(t, "SoftHSM")
	dir := t.TempDir()
	k := &Token{t: t, dir: dir, Config: hsm.Config{Library: filepath.Join(dir, "shim.so"), Token: "gatehouse-test", PINFile: filepath.Join(dir, "pin"),
		Timeout: testwait.Timeout, Backoff: 10 * time.Millisecond,
		Env: []string{"SOFTHSM2_CONF=" + filepath.Join(dir, "softhsm2.conf"), "HSMTEST_DIR=" + dir, "HSMTEST_LIBRARY=" + softHSM}}}
	k.check(os.Mkdir(filepath.Join(dir, "tokens"), 0o700))
	k.write("softhsm2.conf", "directories.tokendir = "+filepath.Join(dir, "tokens")+"\nlog.level = ERROR\n")
	k.write("shim.c", shimSource)
	k.WritePIN(PIN)
	k.run("gcc", "-shared", "-fPIC", "-o", k.Config.Library, filepath.Join(dir, "shim.c"), "-ldl")
	k.AddTwin()
	return k
}

// AddTwin creates another token with the same label and PIN, and returns the number of its slot.
func (t *Token) AddTwin() (slot string) {
	t.t.Helper()
	words := strings.Fields(t.run("softhsm2-util", "--init-token", "--free", "--label", t.Config.Token, "--pin", PIN, "--so-pin", "officer-"+PIN))
	return words[len(words)-1] // "… is reassigned to slot N"
}

// Client returns a client with a login file of its own, such as the bank's key custodian would use to generate and
// destroy keys. It is closed when the test ends.
func (t *Token) Client() *hsm.Client {
	t.t.Helper()
	c := t.Config
	c.LoginFile = filepath.Join(t.t.TempDir(), "logins")
	client, err := hsm.New(c)
	t.check(err)
	t.t.Cleanup(func() { client.Close() })
	return client
}

// ImportKey adds a random AES key, even if the token has one with that label.
func (t *Token) ImportKey(label string) {
	t.t.Helper()
	t.ImportKnownKey(label, (rand.Text() + rand.Text())[:32])
}

// ImportKnownKey adds an AES key with the given 32 bytes.
func (t *Token) ImportKnownKey(label, key string) {
	t.t.Helper()
	t.write("key", key)
	t.run("softhsm2-util", "--import", filepath.Join(t.dir, "key"), "--aes", "--token", t.Config.Token, "--pin", PIN,
		"--label", label, "--id", hex.EncodeToString([]byte(rand.Text())))
}

// WritePIN replaces the content of the PIN file. The token's own PIN stays the same.
func (t *Token) WritePIN(pin string) { t.write("pin", pin+"\n") }

// Inject starts a fault, and returns the function that ends it.
func (t *Token) Inject(f Fault) (end func()) {
	t.write(string(f), "")
	return func() { t.check(os.Remove(filepath.Join(t.dir, string(f)))) }
}

// Logins returns how many logins the token has accepted and rejected.
func (t *Token) Logins() (accepted, rejected int) { return t.count("accepted"), t.count("rejected") }

// Hung returns how many calls the fault Hang has caught.
func (t *Token) Hung() int { return t.count("hung") }

// Keys returns the number of keys in the token, in which SoftHSM keeps a file for each and one for itself.
func (t *Token) Keys() int {
	files, err := filepath.Glob(filepath.Join(t.dir, "tokens", "*", "*-*.object"))
	t.check(err)
	return len(files)
}

func (t *Token) count(name string) int {
	data, err := os.ReadFile(filepath.Join(t.dir, name))
	if !errors.Is(err, fs.ErrNotExist) {
		t.check(err)
	}
	return len(data)
}

// write replaces a file atomically, because clients may be reading it.
func (t *Token) write(name, content string) {
	path := filepath.Join(t.dir, name)
	t.check(os.WriteFile(path+".new", []byte(content), 0o600))
	t.check(os.Rename(path+".new", path))
}

func (t *Token) run(program string, args ...string) string {
	t.t.Helper()
	cmd := exec.Command(program, args...)
	cmd.Env = append(os.Environ(), t.Config.Env...)
	out, err := cmd.CombinedOutput()
	if err != nil {
		t.t.Fatalf("%s: %v: %s (run 'cmd/deps.sh test full' to install what the tests need)", program, err, strings.TrimSpace(string(out)))
	}
	return string(out)
}

func (t *Token) check(err error) {
	t.t.Helper()
	require.NoError(t.t, err)
}
