package egress_test

import (
	"errors"
	"io"
	"math"
	"net"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/base/egress"
	"gatehouse/appliance/base/egress/egresstest"
)

// post sends a message without checking its URL first, and returns the failure.
func post(t *testing.T, s egress.Sender, url string) *egress.Failure {
	t.Helper()
	_, err := s.Post(t.Context(), egress.Message{URL: url, Timeout: 5 * time.Minute}, func(io.Reader) error { return nil })
	var f *egress.Failure
	require.ErrorAs(t, err, &f, url)
	return f
}

// intercepted returns a sender that cannot connect. It proves that first, with a port that nothing can listen on.
func intercepted(t *testing.T, allow egress.Networks) (egress.Sender, *egresstest.Network) {
	t.Helper()
	if f := post(t, egress.Sender{Allow: loopback(), Dialer: egresstest.New().Dialer()}, "http://127.0.0.1:0"); !errors.Is(f, egresstest.ErrIntercepted) {
		t.Fatalf("the sender does not use the test's dialer: %v", f)
	}
	network := egresstest.New()
	return egress.Sender{Allow: allow, Dialer: network.Dialer()}, network
}

func loopback() egress.Networks { return egress.Networks{netip.MustParsePrefix("127.0.0.1/32")} }

func TestInternalAddressesAreNeverDialled(t *testing.T) {
	everything := egress.Networks{netip.MustParsePrefix("0.0.0.0/0"), netip.MustParsePrefix("::/0")}
	for _, allow := range []egress.Networks{nil, everything} {
		s, network := intercepted(t, allow)
		for _, address := range []string{"127.0.0.1", "127.1.2.3", "::1", "0.0.0.0", "::", "169.254.0.1", "fe80::1", "224.0.0.1",
			"::ffff:127.0.0.1", "::ffff:169.254.0.1"} {
			network.Resolve("receiver.test", address)
			for _, host := range []string{address, "receiver.test"} {
				f := post(t, s, "https://"+net.JoinHostPort(host, "443"))
				// A host without IPv6 cannot create the socket, which happens before the check.
				if f.Code != egress.NotAllowed && (netip.MustParseAddr(address).Unmap().Is4() || f.Code != egress.NotConnected) {
					t.Errorf("%s as %s: %v", address, host, f)
				}
			}
		}
		// The C library reads these names as 127.0.0.1.
		for _, host := range []string{"2130706433", "0177.0.0.1", "0x7f000001", "0x7f.1", "127.1"} {
			network.Resolve(host, "127.0.0.1")
			f := post(t, s, "https://"+host)
			assert.Contains(t, []string{egress.NotAllowed, egress.NameUnknown}, f.Code, "%s: Code", host)
		}
		if got := network.Attempts(); len(got) > 0 {
			t.Errorf("%v let %q through", allow, got)
		}
	}
}

func TestNameIsCheckedAtEachConnection(t *testing.T) {
	s, network := intercepted(t, nil)
	for _, step := range [][2]string{{"10.0.0.1", egress.NotConnected}, {"127.0.0.1", egress.NotAllowed}, {"192.0.2.1", egress.NotAllowed}} {
		network.Resolve("receiver.test", step[0])
		f := post(t, s, "https://receiver.test/")
		assert.Equal(t, step[1], f.Code, "%s: Code", step[0])
	}
	if got := network.Attempts(); !slices.Equal(got, []string{"10.0.0.1:443"}) {
		t.Errorf("attempts: %q", got)
	}
}

func TestOtherSchemesAreNeverDialled(t *testing.T) {
	s, network := intercepted(t, nil)
	network.Resolve("receiver.test", "10.0.0.1")
	for _, url := range []string{"file:///no/such/file", "file://receiver.test/x", "gopher://receiver.test/", "ftp://receiver.test/"} {
		if s.CheckAddress(url) == nil || post(t, s, url).Status != 0 {
			t.Errorf("%s is accepted", url)
		}
	}
	if got := slices.Concat(network.Lookups(), network.Attempts()); len(got) > 0 {
		t.Errorf("asked for %q", got)
	}
}

// The target is in an allowed network, so only the refusal to follow keeps the sender from it.
func TestRedirectIsNeverDialled(t *testing.T) {
	s, network := intercepted(t, append(loopback(), egress.PrivateNetworks()...))
	receiver := network.NewServer(t, http.RedirectHandler("https://10.0.0.1/", http.StatusTemporaryRedirect))
	receiver.Start()
	own := receiver.Listener.Addr().String()
	if f := post(t, s, receiver.URL); f.Code != egress.Redirected || !slices.Equal(network.Attempts(), []string{own}) {
		t.Errorf("%v; attempts: %q", f, network.Attempts())
	}
}

func TestRetryAfterIsRead(t *testing.T) {
	for text, want := range map[string]time.Duration{
		"600":                           10 * time.Minute,
		"99999999999999999999":          math.MaxInt32 * time.Second,
		"Fri, 20 Nov 2026 09:02:00 GMT": 2 * time.Minute,
		"Fri, 20 Nov 2026 08:00:00 GMT": 0,
		"-5":                            0,
		"soon":                          0,
		"":                              0,
	} {
		receiver := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			w.Header().Set("Date", "Fri, 20 Nov 2026 09:00:00 GMT")
			w.Header().Set("Retry-After", text)
			w.WriteHeader(http.StatusTooManyRequests)
		}))
		assert.Equal(t, want, post(t, egress.Sender{Allow: loopback()}, receiver.URL).RetryAfter, "the wait after %q", text)
		receiver.Close()
	}
}
