package egress_test

import (
	"net/http"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/base/egress"
	"gatehouse/appliance/base/egress/egresstest"
)

func TestBadProxiesAreRefused(t *testing.T) {
	var p egress.Proxies
	if err := p.Add("login.test=http://proxy.test:3128/"); err != nil {
		t.Fatal(err)
	}
	for _, setting := range []string{"", "http://proxy.test:3128", "a.test=proxy.test:3128", "a.test=http://proxy.test", "*.test=http://proxy.test:3128",
		"a.test=socks5://proxy.test:1080", "a.test=http://me:hunter2@proxy.test:3128", "169.254.0.1=http://proxy.test:3128",
		"a.test=http://169.254.0.1:3128", "LOGIN.test:443=http://other.test:3128"} {
		err := p.Add(setting)
		require.Error(t, err, "%q", setting)
		assert.NotContains(t, err.Error(), "hunter2", "%q", setting)
	}
}

func TestTunnelKeepsTheGuards(t *testing.T) {
	network := egresstest.New()
	network.Resolve("proxy.test", "169.254.0.1")
	network.Resolve("other.test", "10.0.0.1")
	var p egress.Proxies
	if err := p.Add("login.test=http://proxy.test:3128"); err != nil {
		t.Fatal(err)
	}
	client := http.Client{Transport: p.Tunnel(&http.Transport{}, network.Dialer())}
	for _, address := range []string{"https://login.test", "http://login.test:443", "https://other.test"} {
		_, err := client.Get(address)
		assert.ErrorIs(t, err, egress.ErrForbidden, address)
	}
	if got := network.Attempts(); len(got) > 0 {
		t.Errorf("attempts: %q", got)
	}
}
