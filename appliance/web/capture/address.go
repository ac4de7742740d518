package capture

import (
	"fmt"
	"net/http"
	"net/netip"
	"net/url"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// basePathPattern admits only paths that need no escaping in a URL, a cookie or a proxy's configuration.
var basePathPattern = regexp.MustCompile(`^(/[A-Za-z0-9._~-]+)*$`)

// ParseBase parses the URL at which customers reach the node, and removes a final slash.
func ParseBase(text string) (*url.URL, error) {
	u, err := url.Parse(text)
	if err != nil || u.Scheme != "https" || u.Hostname() == "" {
		return nil, fmt.Errorf("%q is not a URL such as https://id.bank.example; browsers allow the camera only over HTTPS", text)
	}
	if u.User != nil || strings.ContainsAny(text, "?#") {
		return nil, fmt.Errorf("%q must have only a host and a path, because the links continue it", u.Redacted())
	}
	if port, err := strconv.ParseUint(u.Port(), 10, 16); u.Port() != "" && (err != nil || port == 0) {
		return nil, fmt.Errorf("the port of %q must be between 1 and 65535", text)
	}
	if ip, err := netip.ParseAddr(u.Hostname()); err == nil && ip.IsUnspecified() {
		return nil, fmt.Errorf("no phone can open %q: use the name by which customers reach the server", text)
	}
	u.Path = strings.TrimSuffix(u.Path, "/")
	if u.RawPath != "" || !basePathPattern.MatchString(u.Path) || u.Path != "" && path.Clean(u.Path) != u.Path {
		return nil, fmt.Errorf("the path of %q may have only letters, digits and . _ ~ - between single slashes", text)
	}
	return u, nil
}

// ParseProxy parses the address or the network of a trusted reverse proxy.
func ParseProxy(text string) (netip.Prefix, error) {
	if ip, err := netip.ParseAddr(text); err == nil {
		ip = ip.Unmap().WithZone("")
		return netip.PrefixFrom(ip, ip.BitLen()), nil
	}
	network, err := netip.ParsePrefix(text)
	if err != nil || network.Addr().Is4In6() {
		return netip.Prefix{}, fmt.Errorf("%q is not an address such as 10.1.0.5 or a network such as 10.1.0.0/24", text)
	}
	if network.Bits() == 0 {
		return netip.Prefix{}, fmt.Errorf("%s would let every client choose its own address: name only the reverse proxies", text)
	}
	return network.Masked(), nil
}

// clientAddress returns the address of the customer's device. Each proxy appends its peer to X-Forwarded-For, so
// the header is read from the right, and only as far as trusted proxies wrote it. The client wrote the rest.
func clientAddress(r *http.Request, proxies []netip.Prefix) netip.Addr {
	address, _ := parseHop(r.RemoteAddr)
	isProxy := func() bool {
		return slices.ContainsFunc(proxies, func(p netip.Prefix) bool { return p.Contains(address) })
	}
	if !isProxy() {
		return address
	}
	for _, hop := range slices.Backward(strings.Split(strings.Join(r.Header.Values("X-Forwarded-For"), ","), ",")) {
		next, ok := parseHop(hop)
		if !ok {
			break
		}
		if address = next; !isProxy() {
			break
		}
	}
	return address
}

// parseHop parses an address, to which some proxies add the port.
func parseHop(text string) (netip.Addr, bool) {
	text = strings.TrimSpace(text)
	ip, err := netip.ParseAddr(text)
	if err != nil {
		var withPort netip.AddrPort
		withPort, err = netip.ParseAddrPort(text)
		ip = withPort.Addr()
	}
	return ip.Unmap().WithZone(""), err == nil
}

// addressKey returns what a client's requests are counted under. An IPv6 subscriber has at least a /64.
func addressKey(address netip.Addr) string {
	if address.Is6() {
		return netip.PrefixFrom(address, 64).Masked().String()
	}
	return address.String()
}
