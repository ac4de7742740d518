package appliance_test

import (
	"context"
	"crypto"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"math/big"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance"
	"gatehouse/appliance/api"
	"gatehouse/appliance/appliancetest"
	"gatehouse/appliance/base/proposal"
	"gatehouse/appliance/ops/membership"
	"gatehouse/appliance/web/https"
	"gatehouse/cluster"
	"gatehouse/cluster/pki"
	"gatehouse/store/audit"
	"gatehouse/store/command"
	"gatehouse/store/disk"
	"gatehouse/store/testtier"
	"gatehouse/store/testwait"
)

// newCertificate creates a self-signed certificate.
func newCertificate(t *testing.T, name string, until time.Time) (tls.Certificate, string) {
	t.Helper()
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	require.NoError(t, err)
	template := &x509.Certificate{SerialNumber: big.NewInt(1), Subject: pkix.Name{CommonName: name},
		NotBefore: time.Now().Add(-48 * time.Hour), NotAfter: until,
		DNSNames: []string{name}, IPAddresses: []net.IP{net.IPv4(127, 0, 0, 1)}}
	der, err := x509.CreateCertificate(rand.Reader, template, template, &key.PublicKey, key)
	require.NoError(t, err)
	return tls.Certificate{Certificate: [][]byte{der}, PrivateKey: key}, string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der}))
}

// A node announces a name that its certificate covers, even if its settings have none.
func TestNodeIsKnownByItsCertificatesName(t *testing.T) {
	t.Parallel()
	n := appliancetest.NodeOf(t)
	files := membership.APIFiles{Data: n.Data}
	own, err := tls.LoadX509KeyPair(files.Own(), files.Key())
	require.NoError(t, err)
	chain, err := pki.IssueServer(nil, own.PrivateKey.(crypto.Signer), []string{"*.bank.test", "idv-1.bank.test"}, time.Now(), rand.Reader)
	require.NoError(t, err)
	trust := &tls.Config{RootCAs: x509.NewCertPool(), ServerName: "idv-1.bank.test"}
	trust.RootCAs.AppendCertsFromPEM(membership.EncodeCertificates(chain...))
	admin := n.At(n.Home.Admin)
	admin.HTTP = &http.Client{Transport: &http.Transport{TLSClientConfig: trust, DisableKeepAlives: true}}
	require.NoError(t, disk.WriteFile(files.Bank(), membership.EncodeCertificates(chain...), 0o644))
	nodes := admin.Do(t, "GET", "/v1/cluster/ca", nil).Want(t, 200).Body
	assert.Contains(t, string(nodes), "https://idv-1.bank.test:")
}

func TestOnlyTLS13(t *testing.T) {
	t.Parallel()
	n := appliancetest.NodeOf(t)
	for _, version := range []uint16{tls.VersionTLS10, tls.VersionTLS12} {
		c, err := tls.Dial("tcp", n.Address(), &tls.Config{RootCAs: n.Roots(t), MinVersion: tls.VersionTLS10, MaxVersion: version})
		if err == nil {
			c.Close()
			t.Errorf("TLS version %x was taken", version)
		}
	}
	plain, err := net.Dial("tcp", n.Address())
	require.NoError(t, err)
	defer plain.Close()
	_, err = io.WriteString(plain, "GET /livez HTTP/1.1\r\nHost: x\r\n\r\n")
	require.NoError(t, err)
	b, _ := io.ReadAll(plain)
	assert.NotContains(t, string(b), " 200 ", "without TLS")
	assert.NotContains(t, string(b), "ok\n", "without TLS")
	r, err := http.NewRequestWithContext(t.Context(), "GET", "https://"+n.Address()+"/livez", nil)
	require.NoError(t, err)
	res, err := n.Dial(t, nil).Do(r)
	require.NoError(t, err)
	res.Body.Close()
	assert.EqualValues(t, tls.VersionTLS13, res.TLS.Version, "res.TLS.Version")
	assert.Equal(t, 2, res.ProtoMajor, "res.ProtoMajor")
	assert.NotEmpty(t, res.Header.Get("Strict-Transport-Security"), "Strict-Transport-Security")
}

func TestClientCertificate(t *testing.T) {
	t.Parallel()
	n := appliancetest.NodeOf(t)
	home := n.Tenant(t)
	mine, text := newCertificate(t, "branch", time.Now().Add(time.Hour))
	other, _ := newCertificate(t, "branch", time.Now().Add(time.Hour))
	old, oldText := newCertificate(t, "old", time.Now().Add(-time.Hour))
	var id string
	for _, pem := range []string{text, oldText} {
		a := home.Admin.Do(t, "POST", "/v1/clients",
			appliancetest.JSON(map[string]any{"name": "branch", "roles": []string{"operator"}, "certificate": pem})).Want(t, 201)
		assert.Empty(t, a.Text(t, "key"), "key")
		assert.Equal(t, "certificate", a.Text(t, "client.credential"), "client.credential")
		if pem == text {
			id = a.Text(t, "client.id")
		}
	}
	a := home.Admin.Do(t, "POST", "/v1/clients", appliancetest.JSON(map[string]any{"name": "again", "roles": []string{"operator"},
		"certificate": text}))
	assert.Equal(t, 409, a.Status, "a certificate was registered twice: Status: %s", a.Body)
	assert.Contains(t, string(a.Body), "another client has a certificate with this key", "a certificate was registered twice")
	with := func(c tls.Certificate) *appliancetest.Client {
		who := n.Anonymous()
		who.HTTP = n.Dial(t, &c)
		return who
	}
	branch := with(mine)
	branch.Create(t)
	branch.Do(t, "GET", "/v1/clients", nil).Refused(t, "forbidden")
	with(other).Do(t, "GET", "/v1/sessions", nil).Refused(t, "unauthorized")
	with(old).Do(t, "GET", "/v1/sessions", nil).Refused(t, "unauthorized")
	found := false
	for _, l := range home.Leaves(t) {
		found = found || l.Action == "session.create" && l.Actor["id"] == id && l.Actor["authn"] == "certificate"
	}
	if !found {
		t.Error("the log does not say that a certificate was shown")
	}
	home.Admin.Do(t, "DELETE", "/v1/clients/"+id, nil).Want(t, 200)
	branch.Do(t, "GET", "/v1/sessions", nil).Refused(t, "unauthorized") // on the connection that it has
}

// The bank's certificate is served, and read again when it changes.
func TestCertificateIsReadAgain(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	dir := t.TempDir()
	certFile, keyFile := filepath.Join(dir, "cert.pem"), filepath.Join(dir, "key.pem")
	at := time.Now().Add(-time.Hour)
	write := func(c tls.Certificate, text string) {
		t.Helper()
		der, err := x509.MarshalPKCS8PrivateKey(c.PrivateKey)
		require.NoError(t, err)
		at = at.Add(time.Minute)
		for path, b := range map[string][]byte{certFile: []byte(text), keyFile: pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: der})} {
			require.NoError(t, os.WriteFile(path, b, 0o600))
			require.NoError(t, os.Chtimes(path, at, at))
		}
	}
	served := func(n *appliancetest.Node) string {
		t.Helper()
		c, err := tls.Dial("tcp", n.Address(), &tls.Config{InsecureSkipVerify: true}) // the test looks at it
		require.NoError(t, err)
		defer c.Close()
		return c.ConnectionState().PeerCertificates[0].Subject.CommonName
	}
	write(newCertificate(t, "first", time.Now().Add(time.Hour)))
	var lost atomic.Bool
	n := appliancetest.Start(t, appliancetest.Config(func(c *appliance.Config) { c.Certificate, c.Key = certFile, keyFile }),
		appliancetest.Opened(func(n *appliance.Node) {
			n.WrapCluster(func(c proposal.Cluster) proposal.Cluster {
				return proposeFunc(func(ctx context.Context, cmd *command.Command) (*command.Answer, error) {
					a, err := c.Propose(ctx, cmd)
					if len(cmd.Events) > 0 && cmd.Events[0].Action == string(audit.NodeAlarm) && lost.CompareAndSwap(false, true) {
						return nil, fmt.Errorf("%w: the answer is lost", cluster.ErrUnavailable)
					}
					return a, err
				})
			})
		}))
	if got := served(n); got != "first" {
		t.Errorf("served %q", got)
	}
	waitForLog(t, n, `"alarm":"certificate_expiring","measured"`)
	var status api.Status
	n.Home.Admin.Do(t, "GET", "/v1/status", nil).Want(t, 200).JSON(t, &status)
	require.NotNil(t, status.Alarms, "the status has the alarms %v: status.Alarms", status.Alarms)
	assert.True(t, slices.ContainsFunc(*status.Alarms, func(a api.StatusAlarm) bool { return a.Alarm == "certificate_expiring" }),
		"the status has the alarms %v: want a match in status.Alarms", status.Alarms)
	write(newCertificate(t, "second", time.Now().Add(time.Hour)))
	if got := served(n); got != "second" {
		t.Errorf("served %q after the change", got)
	}
	at = at.Add(time.Minute)
	require.NoError(t, os.WriteFile(certFile, []byte("damaged"), 0o600))
	if got := served(n); got != "second" {
		t.Errorf("served %q while the new one is damaged", got)
	}
	if !strings.Contains(n.Log(), "the new certificate cannot be used") {
		t.Error("nobody is told of the damaged certificate")
	}
	write(newCertificate(t, "third", time.Now().Add(31*24*time.Hour)))
	if got := served(n); got != "third" {
		t.Errorf("served %q", got)
	}
	waitForLog(t, n, `"an alarm has ended","alarm":"certificate_expiring"`)
	got := certificateAlarms(t, n)
	assert.Equal(t, []string{"certificate_expiring", "certificate_expiring ended"}, got, "the audit log has %q: certificateAlarms", got)
	assert.True(t, lost.Load(), "the audit log has %q: lost", got)
}

// certificateAlarms returns the certificate's alarms in the system's log, once one has ended. A slow disk may raise others.
func certificateAlarms(t *testing.T, n *appliancetest.Node) (all []string) {
	t.Helper()
	testwait.For(t, "an alarm to end", func() (ended bool) {
		all = nil
		for _, l := range n.Home.Admin.Leaves(t, "system") {
			if l.Action == string(audit.NodeAlarm) && l.Data["alarm"] == "certificate_expiring" {
				name := fmt.Sprint(l.Data["alarm"])
				if l.Data["ended"] == "true" {
					name, ended = name+" ended", true
				}
				all = append(all, name)
			}
		}
		return ended
	})
	return all
}

// waitForLog waits until the node's log has a text.
func waitForLog(t *testing.T, n *appliancetest.Node, text string) {
	t.Helper()
	testwait.Until(t, func() bool { return strings.Contains(n.Log(), text) }, func() string {
		return fmt.Sprintf("the log does not have %q:\n%s", text, n.Log())
	})
}

func TestCertificateThatCannotBeUsed(t *testing.T) {
	t.Parallel()
	own, first := newCertificate(t, "own", time.Now().Add(time.Hour))
	_, issuer := newCertificate(t, "issuer", time.Now().Add(time.Hour))
	der, err := x509.MarshalPKCS8PrivateKey(own.PrivateKey)
	require.NoError(t, err)
	key := string(pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: der}))
	for _, c := range []struct{ name, cert, key, says string }{
		{"a passphrase", first, string(pem.EncodeToMemory(&pem.Block{Type: "ENCRYPTED PRIVATE KEY", Bytes: der[1:]})), "the key has a passphrase"},
		{"a passphrase, in OpenSSL's old form", first, string(pem.EncodeToMemory(&pem.Block{Type: "EC PRIVATE KEY",
			Headers: map[string]string{"Proc-Type": "4,ENCRYPTED"}, Bytes: der[1:]})), "the key has a passphrase"},
		{"the issuer first", issuer + first, key, "the key belongs to certificate 2 in the file"},
		{"another's key", issuer, key, "private key does not match public key"},
	} {
		t.Run(c.name, func(t *testing.T) {
			dir := t.TempDir()
			config := appliance.Config{Data: filepath.Join(dir, "data"), Listen: "127.0.0.1:0", Certificate: filepath.Join(dir, "cert.pem"),
				Key: filepath.Join(dir, "key.pem"), Log: slog.New(slog.DiscardHandler)}
			require.NoError(t, errors.Join(os.WriteFile(config.Certificate, []byte(c.cert), 0o600), os.WriteFile(config.Key, []byte(c.key), 0o600)))
			n, err := appliance.New(config)
			require.NoError(t, err)
			err = n.Open(t.Context())
			assert.ErrorIs(t, err, https.ErrCertificate, "%v; wanted", err)
			assert.ErrorContains(t, err, c.says, "%v; wanted", err)
		})
	}
}
