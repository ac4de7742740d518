package egress_test

import (
	"errors"
	"net/http"
	"strings"
	"testing"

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
		if err := p.Add(setting); err == nil || strings.Contains(err.Error(), "hunter2") {
			t.Errorf("%q: %v", setting, err)
		}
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
		if _, err := client.Get(address); !errors.Is(err, egress.ErrForbidden) {
			t.Errorf("%s: %v", address, err)
		}
	}
	if got := network.Attempts(); len(got) > 0 {
		t.Errorf("attempts: %q", got)
	}
}
