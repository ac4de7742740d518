package main_test

import (
	"crypto/x509"
	"encoding/pem"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/cmd/internal/process"
	"gatehouse/store/testtier"
)

// serviceUser is the id of the user nobody on Debian.
const serviceUser = 65534

// newRootOwnedNode returns an unstarted node in a directory that only root may write to.
func newRootOwnedNode(t *testing.T) (p process.Program, log *lockedBuffer) {
	t.Helper()
	if os.Getuid() != 0 {
		t.Skip("only root can give a directory to another user")
	}
	dir, err := publicDir()
	require.NoError(t, err)
	t.Cleanup(func() { os.RemoveAll(dir) })
	log = &lockedBuffer{}
	return process.Program{Binary: binary, Data: filepath.Join(dir, "data"), Log: log}, log
}

// requireStartsUnsealed starts a node, which must not be sealed, and stops it.
func requireStartsUnsealed(t *testing.T, p process.Program, log *lockedBuffer) {
	t.Helper()
	n, err := p.Start(t.Context())
	require.NoError(t, err, "%s", log)
	if n.Sealed {
		t.Errorf("the node is sealed:\n%s", log)
	}
	require.NoError(t, n.Stop())
}

// assertStartFails runs a node that must fail with advice.
func assertStartFails(t *testing.T, p process.Program, code int, words ...string) {
	t.Helper()
	c := command(t, append([]string{"run", "--data", p.Data, "--listen", "127.0.0.1:0", "--json"}, p.Flags...)...)
	if p.User != nil {
		c.SysProcAttr = &syscall.SysProcAttr{Credential: p.User}
	}
	run(t, c).assertProblem(t, code, "", words...)
}

func TestNodeIsHandedOverToAServiceUser(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	p, log := newRootOwnedNode(t)
	requireStartsUnsealed(t, p, log)
	root := p
	p.User = &syscall.Credential{Uid: serviceUser, Gid: serviceUser}
	assertStartFails(t, p, 1, "chown -R 65534 "+p.Data)
	out, err := exec.Command("chown", "-R", "65534", p.Data, p.Data+".seal").CombinedOutput()
	require.NoError(t, err, "%s", out)
	requireStartsUnsealed(t, p, log)
	// The service user could not read files that root created there.
	assertStartFails(t, root, 12, "belongs to user id 65534", "run gatehouse as that user")
}

// The parent of the data directory is root's, so the key file cannot be beside it.
func TestFirstStartAsAServiceUser(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	p, log := newRootOwnedNode(t)
	keys := filepath.Join(filepath.Dir(p.Data), "keys")
	for _, dir := range []string{p.Data, keys} {
		require.NoError(t, os.Mkdir(dir, 0o700))
		require.NoError(t, os.Chown(dir, serviceUser, serviceUser))
	}
	p.User = &syscall.Credential{Uid: serviceUser, Gid: serviceUser}
	assertStartFails(t, p, 1, p.Data+".seal cannot be created", "--seal-file")
	p.Flags = []string{"--seal-file", filepath.Join(keys, "first")}
	requireStartsUnsealed(t, p, log)
	p.Flags = nil
	requireStartsUnsealed(t, p, log)
}

func TestKeyFileIsMoved(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	s := startNode(t)
	s.stop(t)
	s.moveKeyFile(t)
	stick := filepath.Join(s.dir, "stick")
	s.Flags = []string{"--seal-file", stick}
	s.start(t)
	if s.Sealed {
		t.Error("the node is sealed, although it was told where the key file is")
	}
	s.stop(t)
	s.Flags = nil
	s.start(t)
	slots := runJSON[sealJSON](t, s, "admin", "seal", "status")
	assert.False(t, slots.Sealed, "the node does not remember the key file's place: slots.Sealed")
	assert.Equal(t, stick, slots.Slots[0].Path, "the node does not remember the key file's place: slots.Slots[0].Path")
	s.stop(t)
}

// Log rotation sends SIGHUP.
func TestHangup(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	s := startNode(t)
	require.NoError(t, s.Signal(syscall.SIGHUP))
	for !strings.Contains(s.log.String(), "SIGHUP is ignored") {
		if code, _ := s.get(t, "/livez", ""); code != 200 {
			t.Fatalf("livez: %d", code)
		}
		time.Sleep(10 * time.Millisecond)
	}
	s.stop(t)
}

// A new name enters the node's certificate, and the copy that clients have still verifies it.
func TestNameGivenLater(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	const name = "idv.bank.example"
	s := startNode(t)
	file, roots := s.CA, x509.NewCertPool()
	roots.AppendCertsFromPEM(readFile(t, file))
	s.stop(t)
	s.Flags = []string{"--name", name}
	s.start(t)
	block, _ := pem.Decode(readFile(t, file))
	c, err := x509.ParseCertificate(block.Bytes)
	if err == nil {
		_, err = c.Verify(x509.VerifyOptions{Roots: roots, DNSName: name})
	}
	assert.NoError(t, err)
	s.stop(t)
}

// When a node listens on all addresses, as in the README, the setup command that it prints works unchanged.
func TestNodeOnAllAddresses(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	s := startNode(t, "--listen", "0.0.0.0:0", "--name", "idv-1.bank.example")
	if !strings.HasPrefix(s.Address, "https://127.0.0.1:") {
		t.Errorf("it gives the address %s", s.Address)
	}
	s.stop(t)
}
