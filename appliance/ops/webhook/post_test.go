package webhook_test

import (
	"bytes"
	"encoding/pem"
	"errors"
	"io"
	"log"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/base/egress"
	"gatehouse/appliance/base/egress/egresstest"
	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/ops/webhook"
	"gatehouse/store/testport"
)

// Testing a webhook reports how the receiver misbehaves.
func TestBadReceivers(t *testing.T) {
	w := found(t)
	elsewhere := receive(t, ok)
	release := make(chan struct{})
	r := httptest.NewServer(http.HandlerFunc(func(a http.ResponseWriter, q *http.Request) {
		switch q.URL.Path {
		case "/silent":
			<-release
		case "/redirect":
			http.Redirect(a, q, elsewhere.URL, http.StatusTemporaryRedirect)
		case "/500":
			a.WriteHeader(http.StatusInternalServerError)
		case "/gigabyte":
			piece := make([]byte, 64<<10)
			for range 1 << 14 {
				if _, err := a.Write(piece); err != nil {
					return
				}
			}
			t.Error("a gigabyte was read")
		case "/headers":
			a.Header().Set("X-Long", strings.Repeat("x", 1<<20))
		case "/cut":
			panic(http.ErrAbortHandler)
		}
	}))
	t.Cleanup(r.Close)
	t.Cleanup(func() { close(release) }) // before that
	n := w.notifier()
	hasty := w.notifier(func(c *webhook.Config) { c.Timeout = 20 * time.Millisecond })
	h := w.add(n, r.URL)
	for _, c := range []struct {
		url, code, says string
		by              *webhook.Notifier
	}{
		{r.URL + "/fine", "", "", n},
		{r.URL + "/gigabyte", "", "", n},
		{r.URL + "/redirect", egress.Redirected, "set the URL to the final address", n},
		{r.URL + "/500", egress.RefusedStatus, "answered 500", n},
		{r.URL + "/headers", egress.NotConnected, "the connection failed", n},
		{r.URL + "/cut", egress.NotConnected, "the connection failed", n},
		{r.URL + "/silent", egress.TimedOut, "did not answer", hasty},
		{"http://" + testport.Reserve(t), egress.NotConnected, "connection refused", n},
	} {
		_, err := n.Change(t.Context(), admin(), h.Id, c.url, webhook.Subscription{})
		must(t, err)
		got, err := c.by.Test(t.Context(), admin(), h.Id, nil)
		must(t, err)
		if c.code == "" {
			assert.Nil(t, got.Failure, "%s: Failure", c.url)
			assert.Equal(t, 200, got.Status, "%s: Status: %+v", c.url, got)
			continue
		}
		require.NotNil(t, got.Failure, "%s: Failure", c.url)
		assert.Equal(t, c.code, got.Failure.Code, "%s: Failure.Code", c.url)
		assert.Contains(t, got.Failure.Text(), c.says, c.url)
	}
	if n := len(elsewhere.all()); n != 0 {
		t.Errorf("%d redirects were followed", n)
	}
}

// A certificate is trusted if a system CA or the bank's own CA issued it.
func TestAuthority(t *testing.T) {
	w := found(t)
	r := httptest.NewUnstartedServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {}))
	r.Config.ErrorLog = log.New(io.Discard, "", 0)
	r.StartTLS()
	t.Cleanup(r.Close)
	file := filepath.Join(t.TempDir(), "ca.pem")
	must(t, os.WriteFile(file, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: r.Certificate().Raw}), 0o600))
	must(t, egress.CheckAuthority(file))
	n, trusting := w.notifier(), w.notifier(func(c *webhook.Config) { c.Authority = file })
	h := w.add(n, r.URL)
	got, err := n.Test(t.Context(), admin(), h.Id, nil)
	require.NoError(t, err)
	require.NotNil(t, got.Failure, "Failure")
	assert.Equal(t, egress.Certificate, got.Failure.Code, "Failure.Code")
	assert.Contains(t, got.Failure.Text(), "--webhook-ca")
	got, err = trusting.Test(t.Context(), admin(), h.Id, nil)
	require.NoError(t, err)
	assert.Nil(t, got.Failure, "Failure")
	must(t, os.WriteFile(file, []byte("none"), 0o600))
	assert.ErrorIs(t, egress.CheckAuthority(file), egress.ErrAuthority)
}

// The allowlist is checked against the resolved address at each attempt. No connection is opened.
func TestAReceiverThatMoves(t *testing.T) {
	w, network := found(t), egresstest.New()
	n := w.notifier(func(c *webhook.Config) { c.Dialer = network.Dialer() })
	h := w.add(n, "https://branch.bank.test/")
	network.Resolve("branch.bank.test", "127.0.0.1")
	got, err := n.Test(t.Context(), admin(), h.Id, nil)
	require.NoError(t, err)
	require.NotNil(t, got.Failure, "Failure")
	assert.True(t, errors.Is(got.Failure, egresstest.ErrIntercepted), "whether the error is egresstest.ErrIntercepted: %+v", got)
	network.Resolve("branch.bank.test", "127.0.0.2")
	got, err = n.Test(t.Context(), admin(), h.Id, nil)
	require.NoError(t, err)
	require.NotNil(t, got.Failure, "Failure")
	assert.Equal(t, egress.NotAllowed, got.Failure.Code, "Failure.Code")
	assert.Contains(t, got.Failure.Text(), "127.0.0.2")
	assert.Contains(t, got.Failure.Text(), "--webhook-allow")
	if got := network.Attempts(); !slices.Equal(got, []string{"127.0.0.1:443"}) {
		t.Errorf("attempts: %q", got)
	}
}

// Addresses are checked against the allowlist without connecting.
func TestNetworks(t *testing.T) {
	wide, err := egress.ParseNetwork("0.0.0.0/1")
	must(t, err)
	local, err := egress.ParseNetwork("127.0.0.1")
	must(t, err)
	for _, c := range []struct {
		list    egress.Networks
		yes, no string
	}{
		{egress.PrivateNetworks(), "10.0.0.1 172.31.255.255 192.168.1.1 fd12::1 ::ffff:10.0.0.1",
			"127.0.0.1 ::1 0.0.0.0 :: 169.254.169.254 169.254.1.1 fe80::1 fe80::1%eth0 ::ffff:169.254.169.254 fd00:ec2::254 fd20:ce::254 " +
				"100.100.100.200 168.63.129.16 8.8.8.8 172.32.0.1 224.0.0.1 255.255.255.255 ff02::1 2001:db8::1 64:ff9b::a00:1"},
		{egress.Networks{wide}, "10.0.0.1 100.64.0.1 8.8.8.8", "127.0.0.1 0.0.0.1 100.100.100.200 169.254.169.254 192.168.1.1"},
		{egress.Networks{local}, "127.0.0.1 ::ffff:127.0.0.1", "127.0.0.2 ::1 10.0.0.1"},
	} {
		for _, a := range strings.Fields(c.yes) {
			assert.NoError(t, webhook.Control(c.list, netip.AddrPortFrom(netip.MustParseAddr(a), 443).String()), "%v", c.list)
		}
		for _, a := range strings.Fields(c.no) {
			if webhook.Control(c.list, netip.AddrPortFrom(netip.MustParseAddr(a), 443).String()) == nil {
				t.Errorf("%v allows %s", c.list, a)
			}
		}
	}
	for _, s := range []string{"", "x", "10.0.0.0/33", "169.254.0.0/16", "169.254.169.254", "fe80::/64", "::ffff:10.0.0.0/104",
		"fd00:ec2::254", "10.0.0.1:80"} {
		if p, err := egress.ParseNetwork(s); !errors.Is(err, egress.ErrNetwork) {
			t.Errorf("%q is read as %v, %v", s, p, err)
		}
	}
}

func TestRefusedAddresses(t *testing.T) {
	w := found(t)
	n := w.notifier()
	for _, url := range []string{"", "x", "ftp://10.0.0.1/", "http://branch.test/", "http://10.0.0.1/", "https://",
		"https://u:p@branch.test/", "https://branch.test/#x",
		"https://branch.test/a b", "https://10.0.0.1/", "https://[fe80::1]/", "https://169.254.169.254/latest",
		"https://brücke.test/", "https://branch.test/" + strings.Repeat("x", 2048)} {
		_, err := n.Add(t.Context(), admin(), url, webhook.Subscription{}, nil)
		assert.ErrorIs(t, err, problem.New(problem.BadValue, ""), "%.60q", url)
	}
	_, err := n.Add(t.Context(), admin(), "https://branch.test/", webhook.Subscription{Types: []string{"session.unknown"}}, nil)
	assert.ErrorIs(t, err, problem.New(problem.BadValue, ""))
	for _, id := range []string{"", "x", "whk_00000000000000000000000000", "ses_065svpb8fdrkv0000000000000"} {
		_, err := n.Remove(t.Context(), admin(), id)
		assert.ErrorIs(t, err, problem.New(problem.NotFound, ""), "%q", id)
	}
}

// An accepted address makes a valid request, and only to the host that it names.
func FuzzAddress(f *testing.F) {
	for _, s := range []string{"https://branch.test/hooks?token=1", "http://127.0.0.1:80/", "https://[::1%25lo]/",
		"https://a\x00b/", "//x", "https:opaque", "HTTPS://X"} {
		f.Add(s)
	}
	f.Fuzz(func(t *testing.T, s string) {
		if webhook.CheckAddress(egress.PrivateNetworks(), s) != nil {
			return
		}
		r, err := http.NewRequest(http.MethodPost, s, bytes.NewReader(nil))
		if err != nil || r.URL.Host == "" || r.URL.User != nil || r.URL.Scheme != "https" && r.URL.Hostname() != "localhost" {
			t.Errorf("%q is taken: %v, %v", s, r, err)
		}
	})
}
