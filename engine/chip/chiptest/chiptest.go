// Package chiptest starts a passport's chip that shares no code with package terminal or with gmrtd.
//
// The chip is a Python program. OpenPACE does its PACE with the secure messaging that follows, and OpenSSL its curves, ciphers
// and signatures. It makes its own keys, and the test issuer only signs what it announces. It is for tests of the full tier.
package chiptest

import (
	"bufio"
	"embed"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"gatehouse/engine/chip"
	"gatehouse/engine/chip/testissuer"
	"gatehouse/store/testtier"
)

//go:embed *.py
var program embed.FS

// python is Debian's, which finds the package python3-cryptography.
const python = "/usr/bin/python3"

// Suite is a variant of a key agreement. The zero value means that the chip has none.
type Suite struct {
	Curve  string `json:"curve"`  // as OpenSSL names it, such as brainpoolP256r1 or prime256v1; or DH, which the chip only announces
	Cipher string `json:"cipher"` // 3DES, AES-128, AES-192 or AES-256
}

// Options describes a chip. The zero value has BAC, short lengths and no proof.
type Options struct {
	Document testissuer.Document `json:"-"` // with the MRZ of a passport, and the portrait
	Issuer   *testissuer.Issuer  `json:"-"` // the default is the specimens'

	PACE               Suite  `json:"pace"`
	CAM                bool   `json:"cam"` // adds PACE-CAM, with the suite of PACE
	CAN                string `json:"can"`
	ChipAuthentication Suite  `json:"chip_authentication"`
	TwoSteps           bool   `json:"two_steps"` // takes chip authentication with 3DES only by the commands of AES
	Active             string `json:"active"`    // ECDSA, or RSA with its bits, such as RSA-2048

	Extended bool `json:"extended"`  // without it, an extended length ends the session
	MaxPiece int  `json:"max_piece"` // the most bytes that one READ BINARY gives, if it is not 0

	Clone    bool  `json:"clone"`    // has all files, but other private keys
	Withhold []int `json:"withhold"` // the numbers of data groups that it says it does not have
}

// Chip is a running chip. Its methods may be called from several goroutines.
type Chip struct {
	Files chip.Files

	mu  sync.Mutex
	in  io.Writer
	out *bufio.Reader
}

// message is a line of JSON to or from the program.
type message struct {
	Options      *Options          `json:"options,omitempty"`
	Files        map[string][]byte `json:"files,omitempty"`
	CardSecurity []byte            `json:"card_security,omitempty"` // its content from the chip, and signed to it
	APDU         []byte            `json:"apdu,omitempty"`
}

// Start returns a chip, which ends with the test.
func Start(t testing.TB, o Options) *Chip {
	t.Helper()
	testtier.RequireFull(t, "libeac3 and python3-cryptography")
	c := launch(t)
	announced, err := c.ask(message{Options: &o})
	require.NoError(t, err)
	if o.Issuer == nil {
		o.Issuer, err = testissuer.New(testissuer.Options{})
		require.NoError(t, err)
	}
	o.Document.Passive = true
	o.Document.Groups = map[int][]byte{14: announced.Files[chip.DG14], 15: announced.Files[chip.DG15]}
	c.Files, err = o.Issuer.Issue(o.Document)
	require.NoError(t, err)
	security := o.Issuer.Sign(testissuer.DocumentSigner, "0.4.0.127.0.7.3.2.1", announced.CardSecurity, time.Time{})
	_, err = c.ask(message{Files: c.Files.Data, CardSecurity: security})
	require.NoError(t, err)
	return c
}

func launch(t testing.TB) *Chip {
	t.Helper()
	dir := t.TempDir()
	require.NoError(t, os.CopyFS(dir, program))
	cmd := exec.Command(python, "-B", filepath.Join(dir, "card.py"))
	cmd.Stderr = t.Output()
	in, err := cmd.StdinPipe()
	require.NoError(t, err)
	out, err := cmd.StdoutPipe()
	require.NoError(t, err)
	require.NoError(t, cmd.Start())
	t.Cleanup(func() {
		require.NoError(t, in.Close())
		require.NoError(t, cmd.Wait(), "the chip's program")
	})
	return &Chip{in: in, out: bufio.NewReader(out)}
}

func (c *Chip) ask(m message) (message, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if err := json.NewEncoder(c.in).Encode(m); err != nil {
		return message{}, fmt.Errorf("write to the chip's program: %w", err)
	}
	line, err := c.out.ReadBytes('\n')
	if err != nil {
		return message{}, fmt.Errorf("the chip's program has ended: %w; 'cmd/deps.sh test full' installs what it needs", err)
	}
	var answer message
	err = json.Unmarshal(line, &answer)
	return answer, err
}

// Transmit returns the answer to one command, with its status word.
func (c *Chip) Transmit(command []byte) ([]byte, error) {
	answer, err := c.ask(message{APDU: command})
	return answer.APDU, err
}

// Reset takes the chip out of the field and puts it back.
func (c *Chip) Reset() error {
	_, err := c.ask(message{})
	return err
}
