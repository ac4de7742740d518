package membership_test

import (
	"crypto/rand"
	"crypto/tls"
	"io"
	"log/slog"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/ops/membership"
	"gatehouse/cluster/peer"
	"gatehouse/cluster/pki"
)

func peersWithSecret(t *testing.T, text string, mode os.FileMode) membership.Peers {
	t.Helper()
	p := membership.Peers{SecretFile: filepath.Join(t.TempDir(), "secret")}
	require.NoError(t, os.WriteFile(p.SecretFile, []byte(text), mode))
	require.NoError(t, os.Chmod(p.SecretFile, mode))
	return p
}

// serveJoinChannel returns the address of a peer port with a certificate that nobody knows.
func serveJoinChannel(t *testing.T, h http.Handler) string {
	t.Helper()
	key, err := pki.NewKey(rand.Reader)
	require.NoError(t, err)
	chain, err := pki.IssueServer(nil, key, nil, time.Now(), rand.Reader)
	require.NoError(t, err)
	l, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)

	identity := &peer.Identity{Certificate: tls.Certificate{Certificate: chain, PrivateKey: key}}
	port := peer.New(peer.Config{Listener: l, Identity: func() (*peer.Identity, error) { return identity, nil }, Log: slog.New(slog.DiscardHandler)})
	port.Serve(peer.Join, h)
	go func() { _ = port.Run() }()
	t.Cleanup(func() { assert.NoError(t, port.Close()) })
	return l.Addr().String()
}

func TestPeersBelieveOnlyWhoHasTheSecret(t *testing.T) {
	secret := strings.Repeat("s", 32)
	asker := peersWithSecret(t, "\ufeff"+secret+"\r\n", 0o440)
	describe := func() *membership.PeerAnswer { return &membership.PeerAnswer{WasMember: true} }
	honest := serveJoinChannel(t, peersWithSecret(t, secret, 0o600).WaitingHandler(describe))
	answer, err := asker.Ask(t.Context(), honest)
	require.NoError(t, err)
	assert.Equal(t, &membership.PeerAnswer{WasMember: true}, answer)

	relayed := make(chan int, 1)
	for name, h := range map[string]http.HandlerFunc{
		"another secret": peersWithSecret(t, secret+"x", 0o600).WaitingHandler(describe).ServeHTTP,
		"the asker's own proof": func(w http.ResponseWriter, r *http.Request) {
			w.Header().Set("Gatehouse-Proof", r.Header.Get("Gatehouse-Proof"))
			_, _ = io.WriteString(w, "{}")
		},
		"a relay": func(w http.ResponseWriter, r *http.Request) {
			defer close(relayed)
			next, err := peer.DialStranger(r.Context(), honest)
			if !assert.NoError(t, err) {
				return
			}
			defer next.Close()
			if response, body, err := next.Do(r, 1<<20); assert.NoError(t, err) {
				relayed <- response.StatusCode
				w.Header().Set("Gatehouse-Proof", response.Header.Get("Gatehouse-Proof"))
				_, _ = w.Write(body)
			}
		},
	} {
		_, err := asker.Ask(t.Context(), serveJoinChannel(t, h))
		assert.ErrorIs(t, err, membership.ErrOtherSecret, name)
	}
	assert.Equal(t, http.StatusForbidden, <-relayed, "the honest peer's status for a relayed proof")
}

func TestWeakSecretsAreRefused(t *testing.T) {
	_, err := peersWithSecret(t, strings.Repeat("s", 31)+"\n", 0o600).ReadSecret()
	assert.ErrorContains(t, err, "fewer than 32 characters")
	_, err = peersWithSecret(t, strings.Repeat("s", 32), 0o644).ReadSecret()
	assert.ErrorContains(t, err, "every user can access")
	_, err = membership.Peers{SecretFile: t.TempDir()}.ReadSecret()
	assert.ErrorContains(t, err, "is not a file")
}

func TestAPeerIsFoundByItsName(t *testing.T) {
	p := membership.Peers{Addresses: []string{"idv-1.bank:1", "idv-10.bank:1", "idv.north:1", "idv.south:1", "10.0.0.1:1"}}
	require.NoError(t, p.Check())
	for name, want := range map[string]string{"IDV-1": "idv-1.bank:1", "idv.south": "idv.south:1", "idv": "", "10": "", "": ""} {
		got, found := p.Find(name)
		assert.Equal(t, want, got, "the address of %q", name)
		assert.Equal(t, want != "", found, "whether %q is found", name)
	}
}

func TestWrongListsOfPeers(t *testing.T) {
	for list, says := range map[string]string{
		"a:1 b:1 c:1 d:1":   "3, 5 or 7",
		"a:1 b:1 a:1":       "listed twice",
		"a:1 b:1 c":         "HOST:PORT",
		"a:1 b:1 c:70000":   "HOST:PORT",
		"a:1 b:1 c:0":       "HOST:PORT",
		"a:1 b:1 0.0.0.0:1": "HOST:PORT",
		"a:1,b:1,c:1":       "one HOST:PORT",
	} {
		assert.ErrorContains(t, membership.Peers{Addresses: strings.Fields(list)}.Check(), says, list)
	}
}
