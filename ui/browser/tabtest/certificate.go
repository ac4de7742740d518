package tabtest

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// certificate returns the only certificate that the shared Chromium trusts. Ignoring certificate errors instead would
// turn off its cache and passkeys.
var certificate = sync.OnceValues(func() (tls.Certificate, error) {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return tls.Certificate{}, err
	}
	template := &x509.Certificate{
		Subject:     pkix.Name{CommonName: "localhost"},
		DNSNames:    []string{"localhost"},
		IPAddresses: []net.IP{net.IPv4(127, 0, 0, 1)},
		NotBefore:   time.Now().Add(-time.Hour),
		NotAfter:    time.Now().AddDate(1, 0, 0),
	}
	der, err := x509.CreateCertificate(rand.Reader, template, template, key.Public(), key)
	if err != nil {
		return tls.Certificate{}, err
	}
	leaf, err := x509.ParseCertificate(der)
	return tls.Certificate{Certificate: [][]byte{der}, PrivateKey: key, Leaf: leaf}, err
})

// CertificateFiles writes the certificate that the browser trusts and its key, and returns their paths.
func CertificateFiles(t testing.TB) (certFile, keyFile string) {
	t.Helper()
	trusted, err := certificate()
	require.NoError(t, err, "create the certificate")
	key, err := x509.MarshalPKCS8PrivateKey(trusted.PrivateKey)
	require.NoError(t, err, "encode the key")
	dir := t.TempDir()
	write := func(name, kind string, der []byte) string {
		path := filepath.Join(dir, name)
		require.NoError(t, os.WriteFile(path, pem.EncodeToMemory(&pem.Block{Type: kind, Bytes: der}), 0o600), "write %s", name)
		return path
	}
	return write("cert.pem", "CERTIFICATE", trusted.Leaf.Raw), write("key.pem", "PRIVATE KEY", key)
}

// Serve runs an HTTPS server that the browser trusts until the test ends, and returns its origin.
func Serve(t testing.TB, handler http.Handler) string {
	t.Helper()
	trusted, err := certificate()
	require.NoError(t, err, "create the certificate")
	server := httptest.NewUnstartedServer(handler)
	server.TLS = &tls.Config{Certificates: []tls.Certificate{trusted}}
	server.EnableHTTP2 = true
	server.StartTLS()
	t.Cleanup(server.Close)
	return server.URL
}
