package main

import (
	"bufio"
	"bytes"
	"context"
	"crypto/ed25519"
	"crypto/rand"
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"io"
	"log"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/api/chiprelay"
)

// readersFunc is a computer's readers.
type readersFunc func() (card, error)

func (f readersFunc) connect() (card, error) { return f() }

// programFor returns a program that is not paired with a server, and has no reader. typed is its input.
func programFor(t *testing.T, node http.HandlerFunc, typed string) (*program, *bytes.Buffer) {
	t.Helper()
	server := httptest.NewUnstartedServer(node)
	server.EnableHTTP2 = true
	server.Config.ErrorLog = log.New(io.Discard, "", 0)
	server.StartTLS()
	t.Cleanup(server.Close)
	out := &bytes.Buffer{}
	return &program{
		server:  server.URL,
		roots:   pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw}),
		file:    filepath.Join(t.TempDir(), "gatehouse", "reader.json"),
		readers: readersFunc(func() (card, error) { return nil, errUnplugged }),
		in:      bufio.NewReader(strings.NewReader(typed)),
		out:     out,
		pause:   time.Millisecond,
	}, out
}

func TestProgramLooksForACardOnlyWhileItIsAsked(t *testing.T) {
	var calls, looks atomic.Int32
	p, out := programFor(t, func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/reader/pairing" {
			fmt.Fprint(w, `{"credential":"secret","teller":"Otto\u001b[2J"}`)
			return
		}
		assert.Equal(t, "Bearer secret", r.Header.Get("Authorization"), "the credential")
		switch call := calls.Add(1); call {
		case 2:
			w.WriteHeader(http.StatusBadGateway)
		case 4:
			assert.Zero(t, looks.Load(), "looks for a card before the teller has asked")
			fmt.Fprint(w, `{"read":true}`)
		case 5:
			assert.True(t, r.URL.Query().Has("unplugged"), "the node is told that there is no reader")
			w.Header().Set("Content-Type", "application/problem+json")
			w.WriteHeader(http.StatusUnauthorized)
			fmt.Fprint(w, `{"type":"urn:gatehouse:problem:unauthorized","status":401}`)
		default:
			fmt.Fprint(w, `{"read":false}`)
		}
	}, "my password\nten_code\n")
	p.readers = readersFunc(func() (card, error) {
		looks.Add(1)
		return nil, errUnplugged
	})

	assert.ErrorContains(t, p.run(t.Context()), "not paired", "at the end of the input")
	assert.EqualValues(t, 1, looks.Load(), "looks for a card")
	for _, said := range []string{"This is not a pairing code", "Ready to read for Otto [2J", "no reader was found", "no longer paired"} {
		assert.Contains(t, out.String(), said)
	}
	info, err := os.Stat(p.file)
	require.NoError(t, err)
	assert.EqualValues(t, 0o600, info.Mode().Perm(), "the mode of the credential's file")
}

func TestProgramTellsOnlyItsOwnNode(t *testing.T) {
	stranger := func(_ http.ResponseWriter, r *http.Request) { t.Errorf("a stranger has got %s", r.URL) }
	p, out := programFor(t, stranger, "ten_code\n")
	public, private, err := ed25519.GenerateKey(nil)
	require.NoError(t, err)
	template := &x509.Certificate{NotAfter: time.Now().Add(time.Hour), IsCA: true, BasicConstraintsValid: true}
	banks, err := x509.CreateCertificate(rand.Reader, template, template, public, private)
	require.NoError(t, err)
	p.roots = pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: banks})
	assert.ErrorContains(t, p.run(t.Context()), "not paired", "with an unknown certificate")
	assert.Contains(t, out.String(), "not trusted")

	p, _ = programFor(t, stranger, "")
	require.NoError(t, (&pairing{"https://idv.bank.example", chiprelay.Pairing{Credential: "secret"}}).save(p.file))
	assert.ErrorContains(t, p.run(t.Context()), "not paired", "with another server's credential")
}

func TestProgramStopsWhileItWaitsForACode(t *testing.T) {
	p, _ := programFor(t, http.NotFound, "")
	keyboard, _ := io.Pipe()
	defer keyboard.Close()
	p.in = bufio.NewReader(keyboard)
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	assert.ErrorIs(t, p.run(ctx), context.Canceled)
}
