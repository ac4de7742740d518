package egress

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/netip"
	"net/url"
	"regexp"
	"strings"
)

// Proxies maps destinations, as HOST:PORT, to the HTTP proxies that lead to them. A proxy resolves names itself, so
// the node cannot check the destination's network. It therefore sends a proxy only the hosts that its operator has
// named, and never takes one from the environment.
type Proxies map[string]*url.URL

// destinationPattern matches a host name or an IPv4 address with an optional port, and no wildcard.
var destinationPattern = regexp.MustCompile(`^([a-z0-9_.-]+)(?::([1-9][0-9]{0,4}))?$`)

// Add parses a setting of the form HOST[:PORT]=http://PROXY:PORT. Its errors do not quote the proxy, which may have
// been given with a password.
func (p *Proxies) Add(setting string) error {
	destination, address, _ := strings.Cut(setting, "=")
	parts := destinationPattern.FindStringSubmatch(strings.ToLower(destination))
	proxy, err := url.Parse(address)
	if parts == nil || err != nil || proxy.Hostname() == "" || proxy.Port() == "" || strings.TrimSuffix(address, "/") != "http://"+proxy.Host {
		return errors.New("use the form login.example.com=http://proxy.bank.example:3128, without a wildcard or a password")
	}
	for _, host := range []string{parts[1], proxy.Hostname()} {
		if a, err := netip.ParseAddr(host); err == nil && IsBlocked(a) {
			return fmt.Errorf("%s is link-local, multicast or a cloud's metadata service, and is never allowed", a)
		}
	}
	destination = net.JoinHostPort(parts[1], cmp.Or(parts[2], "443"))
	if (*p)[destination] != nil {
		return fmt.Errorf("%s already has a proxy: name each host once", destination)
	}
	if *p == nil {
		*p = Proxies{}
	}
	(*p)[destination] = proxy
	return nil
}

// For returns the proxy for an address, or nil. Only HTTPS goes through a proxy, which then cannot read or change it.
func (p Proxies) For(u *url.URL) *url.URL {
	if u.Scheme != "https" {
		return nil
	}
	return p[net.JoinHostPort(strings.ToLower(u.Hostname()), cmp.Or(u.Port(), "443"))]
}

// Tunnel returns a copy of t that connects only to the proxies, which may be in any network that is not blocked. It
// returns ErrForbidden for a destination without a proxy.
func (p Proxies) Tunnel(t *http.Transport, d Dialer) *http.Transport {
	t = t.Clone()
	t.DialContext = mustParseNetworks("0.0.0.0/0", "::/0", "127.0.0.0/8", "::1/128").Restrict(d)
	t.Proxy = func(r *http.Request) (*url.URL, error) {
		if proxy := p.For(r.URL); proxy != nil {
			return proxy, nil
		}
		return nil, fmt.Errorf("%w: %s", ErrForbidden, r.URL.Host)
	}
	t.OnProxyConnectResponse = func(_ context.Context, proxy *url.URL, connect *http.Request, answer *http.Response) error {
		if answer.StatusCode != http.StatusOK {
			return fmt.Errorf("the proxy %s answered with status %d: let the node connect to %s there, without a password",
				proxy.Host, answer.StatusCode, connect.Host)
		}
		return nil
	}
	return t
}
