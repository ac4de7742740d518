package capture_test

import (
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"encoding/base64"
	"errors"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance"
	"gatehouse/appliance/api"
	"gatehouse/appliance/appliancetest"
	"gatehouse/appliance/ops/membership"
	"gatehouse/appliance/web/https"
	"gatehouse/store/testwait"
)

// newCertificate writes cert.pem and key.pem, and returns the certificate.
func newCertificate(t *testing.T, dir string) *x509.Certificate {
	t.Helper()
	files := membership.APIFiles{Data: t.TempDir()}
	if err := errors.Join(files.Renew(nil, nil, time.Now()), os.MkdirAll(dir, 0o700), os.Rename(files.Key(), filepath.Join(dir, "key.pem")),
		os.Rename(files.Own(), filepath.Join(dir, "cert.pem"))); err != nil {
		t.Fatal(err)
	}
	c := https.NewCertificate(nil, filepath.Join(dir, "key.pem"), filepath.Join(dir, "cert.pem"))
	served, err := c.Get(nil)
	if err != nil {
		t.Fatal(err)
	}
	return served.Leaf
}

func wantPin(t *testing.T, n *appliancetest.Node, cert *x509.Certificate) {
	t.Helper()
	var got api.CapturePins
	n.Home.Admin.Do(t, "GET", "/v1/capture-pins", nil).Want(t, 200).JSON(t, &got)
	if sum := sha256.Sum256(cert.RawSubjectPublicKeyInfo); len(got.Pins) != 1 || got.Pins[0].SpkiSha256 != base64.StdEncoding.EncodeToString(sum[:]) {
		t.Errorf("pins %+v", got)
	}
}

func transportTrusting(t *testing.T, cert *x509.Certificate) *http.Transport {
	roots := x509.NewCertPool()
	roots.AddCert(cert)
	transport := &http.Transport{TLSClientConfig: &tls.Config{RootCAs: roots}}
	t.Cleanup(transport.CloseIdleConnections)
	return transport
}

func TestOwnListenerBehindAProxy(t *testing.T) {
	t.Parallel()
	dir, routes := t.TempDir(), http.NewServeMux()
	cert, proxy := newCertificate(t, dir), httptest.NewTLSServer(routes)
	defer proxy.Close()
	n := appliancetest.Start(t, appliancetest.Config(func(c *appliance.Config) {
		c.Capture = appliance.CaptureConfig{Listen: "127.0.0.1:0", URL: proxy.URL + "/verify/",
			Certificate: filepath.Join(dir, "cert.pem"), Key: filepath.Join(dir, "key.pem")}
	}))
	direct := newDevice(t, n)
	direct.HTTP.Transport = transportTrusting(t, cert)
	forward := httputil.NewSingleHostReverseProxy(&url.URL{Scheme: "https", Host: n.Appliance().CaptureAddress()})
	forward.Transport = direct.HTTP.Transport
	routes.Handle("/verify/", forward)
	routes.Handle("POST /verify/", http.StripPrefix("/verify", forward)) // proxies do either

	l, browser := newLink(t, n), newBrowser(t, n)
	browser.Origin, browser.HTTP.Transport = proxy.URL, proxy.Client().Transport
	if !strings.HasPrefix(l.url, proxy.URL+"/verify/capture/start/") {
		t.Fatalf("the link is %s", l.url)
	}
	browser.Do(t, "GET", find(t, l.start(t, browser), `stylesheet" href="([^"]+)"`), nil).Want(t, 200)

	for _, path := range []string{"/", "/v1/status", "/v1/openapi.yaml", "/console", "/metrics", "/livez", "/capture/../v1/status"} {
		direct.Do(t, "GET", path, nil, "Authorization: Bearer "+n.Home.Admin.Key).Want(t, 404)
	}
	newDevice(t, n).Do(t, "GET", "https://"+n.Address()+"/capture/start/"+l.ticket(), nil).Want(t, 404)

	wantPin(t, n, cert)
	for _, name := range []string{"cert.pem", "key.pem"} {
		if err := os.Remove(filepath.Join(dir, name)); err != nil {
			t.Fatal(err)
		}
	}
	renewed := newCertificate(t, dir)
	wantPin(t, n, renewed)
	direct.HTTP.Transport = transportTrusting(t, renewed)
	testwait.Until(t, func() bool { return direct.Do(t, "GET", "/capture/ready", nil).Status == 200 }, n.Log)

	n.Clock.Advance(16 * time.Minute)
	late := newLinkFrom(t, n, l.branch)
	n.Clock.Advance(16 * time.Minute)
	wantPage(t, browser.Do(t, "GET", late.url, nil), 410, "expired")
}

func TestSettingsAreChecked(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	newCertificate(t, dir)
	cert, key := filepath.Join(dir, "cert.pem"), filepath.Join(dir, "key.pem")
	for _, c := range []struct {
		config  appliance.CaptureConfig
		setting string
	}{
		{appliance.CaptureConfig{URL: "http://id.bank.example"}, "capture-url"},
		{appliance.CaptureConfig{Certificate: cert, Key: key}, "capture-certificate"},
		{appliance.CaptureConfig{Listen: "127.0.0.1:0", Certificate: cert}, "capture-certificate"},
		{appliance.CaptureConfig{Listen: "127.0.0.1:0", Certificate: key, Key: cert}, "capture-certificate"},
		{appliance.CaptureConfig{Listen: "127.0.0.1:0", Certificate: cert, Key: key + ".missing"}, "capture-key"},
		{appliance.CaptureConfig{Listen: "127.0.0.1:99999"}, "capture"},
	} {
		refusals, _ := appliance.Config{Data: filepath.Join(dir, "data"), Listen: "127.0.0.1:0", Capture: c.config}.Preflight()
		require.Len(t, refusals, 1, "%+v: refusals", c.config)
		assert.Equal(t, c.setting, refusals[0].Setting, "%+v: refusals[0].Setting", c.config)
	}
}
